/** Recognises the rows of totals that spreadsheets put below a table, or below a part of it. */
import { isNumber } from './layout.ts';
import type { Row } from './rows.ts';
import { writtenNumber, type Decimal } from './values.ts';

const totalWord =
  /(?<!\p{L})(?:(?:sub)?tota(?:l|ls|le|al)|sum|suma|somme|(?:zwischen)?summe|(?:ins)?gesamt\p{L}*)(?!\p{L})/iu;
/** A total may differ from the sum by this share, because cells are saved as they are shown: rounded. */
const roundingShare = 1e-3;

const totalCaption = new RegExp(`^(?:grand )?${totalWord.source}:?$`, 'iu');

/** Whether a row is a total by its own form: a caption such as "Total", and beside it numbers and an empty cell. */
export function looksLikeTotal(fields: readonly string[]): boolean {
  const filled = fields.map((field) => field.trim()).filter((field) => field !== '');
  const [caption = '', ...others] = filled;
  return (
    filled.length < fields.length && /^\p{Lu}/u.test(caption) && totalCaption.test(caption) && others.every(isNumber)
  );
}

/** The sums of the columns, as they are with one decimal mark. */
class ColumnSums {
  readonly #decimal: Decimal;
  readonly #ofFile: number[] = [];
  #sinceTotal: number[] = [];

  constructor(decimal: Decimal) {
    this.#decimal = decimal;
  }

  add(fields: readonly string[]): void {
    for (const [column, field] of fields.entries()) {
      const value = writtenNumber(field, this.#decimal);
      if (Number.isNaN(value)) continue;
      this.#ofFile[column] = (this.#ofFile[column] ?? 0) + value;
      this.#sinceTotal[column] = (this.#sinceTotal[column] ?? 0) + value;
    }
  }

  /** Whether at least half of the numbers are the sums of the rows so far: all, or those since the last total. */
  areIn(fields: readonly string[]): boolean {
    const numbers = fields.map((field) => writtenNumber(field, this.#decimal));
    const filled = [...numbers.entries()].filter(([, value]) => Math.abs(value) > 0);
    return [this.#ofFile, this.#sinceTotal].some((sums) => {
      const equal = filled.filter(([column, value]) => Math.abs(1 - (sums[column] ?? 0) / value) <= roundingShare);
      return equal.length > 0 && 2 * equal.length >= filled.length;
    });
  }

  beginPart(): void {
    this.#sinceTotal = [];
  }
}

/** Finds the totals of a file. Its rows are read again and added up only when one calls itself a total. */
export class Totals {
  readonly #rowsAgain: Iterator<Row>;
  readonly #sums = [new ColumnSums('point'), new ColumnSums('comma')];
  /** Words such as "Total" that rows of data have, each with its column. */
  readonly #ordinary = new Set<string>();
  #rowsAdded = 0;

  constructor(rows: () => Iterator<Row>) {
    this.#rowsAgain = rows();
  }

  /** Whether a row begins or ends with a word such as "Total" that is new in its column, and holds sums. */
  isTotal({ line, fields }: Row): boolean {
    const first = fields[0] === '' ? fields.findIndex((field) => field !== '') : 0;
    if (!totalWord.test(fields[first]!) && !totalWord.test(fields.at(-1)!)) return false;

    const ends = [first, fields.length - 1];
    const captions = ends.filter((at) => totalWord.test(fields[at]!)).map((at) => `${at} ${fields[at]}`);
    if (captions.every((caption) => this.#ordinary.has(caption))) return false;

    for (let row = this.#nextRow(); row.line < line; row = this.#nextRow()) this.#add(row.fields);
    if (this.#rowsAdded >= 2 && this.#sums.some((sums) => sums.areIn(fields))) {
      for (const sums of this.#sums) sums.beginPart();
      return true;
    }

    this.#add(fields);
    for (const caption of captions) this.#ordinary.add(caption);
    return false;
  }

  #nextRow(): Row {
    return this.#rowsAgain.next().value as Row;
  }

  #add(fields: readonly string[]): void {
    for (const sums of this.#sums) sums.add(fields);
    this.#rowsAdded += 1;
  }
}
