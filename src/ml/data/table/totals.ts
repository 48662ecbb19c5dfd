/** Recognises the rows of totals that spreadsheets put below a table, or below a part of it. */

const totalWord =
  /(?<!\p{L})(?:(?:sub)?tota(?:l|ls|le|al)|sum|suma|somme|(?:zwischen)?summe|(?:ins)?gesamt\p{L}*)(?!\p{L})/iu;
/** A total may differ from the sum by this share, because cells are saved as they are shown: rounded. */
const roundingShare = 1e-3;

export const namesTotal = (cell: string): boolean => totalWord.test(cell);

/** The sums of the columns of a file's rows, which are added up only when a row calls itself a total. */
export class ColumnSums {
  readonly #rowAt: (row: number) => Float64Array;
  readonly #ofFile: number[] = [];
  #sinceTotal: number[] = [];
  readonly #firstRow: number;
  #nextRow: number;

  constructor(firstRow: number, rowAt: (row: number) => Float64Array) {
    this.#rowAt = rowAt;
    this.#firstRow = firstRow;
    this.#nextRow = firstRow;
  }

  /** Whether at least half of the numbers are the sums of the rows before `row`: all, or those since the last total. */
  isTotal(numbers: readonly number[], row: number): boolean {
    this.#addUpTo(row);
    const filled = [...numbers.entries()].filter(([, value]) => Math.abs(value) > 0);
    const fits = (sums: readonly number[]): boolean => {
      const equal = filled.filter(([column, value]) => Math.abs(1 - (sums[column] ?? 0) / value) <= roundingShare);
      return equal.length > 0 && 2 * equal.length >= filled.length;
    };
    if (row - this.#firstRow < 2 || ![this.#ofFile, this.#sinceTotal].some(fits)) return false;
    this.#sinceTotal = [];
    return true;
  }

  #addUpTo(row: number): void {
    for (; this.#nextRow < row; this.#nextRow += 1) {
      for (const [column, value] of this.#rowAt(this.#nextRow).entries()) {
        if (Number.isNaN(value)) continue;
        this.#ofFile[column] = (this.#ofFile[column] ?? 0) + value;
        this.#sinceTotal[column] = (this.#sinceTotal[column] ?? 0) + value;
      }
    }
  }
}
