/**
 * Reads columns whose names and kinds are known beforehand, for a site or for a trained model. No cell is refused, and
 * the rows are the same whichever columns are read.
 */
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { fileEndings } from '../own-options.ts';
import type { DataFile } from '../own-samples.ts';
import { cellsMax } from './cells.ts';
import { layoutOf, plainLayoutOf, type Layout } from './layout.ts';
import { recordsOf } from './records.ts';
import { openText, type TableText } from './text.ts';
import {
  decimalShownBy,
  isMissing,
  isWeaklyMissing,
  plainNumber,
  quickNumber,
  visibleText,
  writtenNumber,
  type Decimal,
} from './values.ts';

/** A column by its name, and how its cells are read. */
export interface WantedColumn {
  readonly name: string;
  readonly as: 'number' | 'category';
}

/** The cells of one column. */
export interface ColumnValues {
  /** The different values, however many there are. Empty for numbers. */
  readonly categories: readonly string[];
  /** For each row its number, or its place in `categories`. NaN is a gap, and Infinity a value that is no number. */
  readonly values: Float64Array;
}

/** A file whose columns are known. */
export interface TableFile {
  readonly file: DataFile;
  readonly text: TableText;
  readonly layout: Layout;
}

/** Such a file was decoded to text where it was read. */
const isParquet = ({ name }: DataFile): boolean => fileEndings.parquet.test(name);

/** Throws `DatasetRefused`. */
export function openTableFile(file: DataFile, gunzip: Gunzip): TableFile {
  if (file.problem !== undefined) throw new DatasetRefused(file.name, file.problem);
  const text = openText(file, gunzip);
  return { file, text, layout: (isParquet(file) ? plainLayoutOf : layoutOf)(file.name, text.pieces, null) };
}

/** A list of numbers that grows. */
class Numbers {
  length = 0;
  #values = new Float64Array(64);

  push(value: number): void {
    if (this.length === this.#values.length) {
      const longer = new Float64Array(2 * this.length);
      longer.set(this.#values);
      this.#values = longer;
    }
    this.#values[this.length] = value;
    this.length += 1;
  }

  get values(): Float64Array {
    return this.#values.subarray(0, this.length);
  }
}

class ColumnBuilder extends Numbers {
  readonly #places = new Map<string, number>();

  placeOf(category: string): number {
    if (!this.#places.has(category)) this.#places.set(category, this.#places.size);
    return this.#places.get(category)!;
  }

  get categories(): string[] {
    return [...this.#places.keys()];
  }
}

/** So many numbers that show their decimal mark decide that of a file. */
const decimalVotes = 25;

/** The mark that most of the first numbers show; undefined where none does. */
function commonDecimal({ file, text, layout }: TableFile, columns: readonly number[]): Decimal | undefined {
  const votes = { point: 0, comma: 0, either: 0 };
  for (const { fields } of recordsOf(file.name, text, layout)) {
    for (const at of columns) {
      const shown = decimalShownBy(fields[at] ?? '');
      if (shown !== undefined) votes[shown] += 1;
    }
    if (votes.point + votes.comma >= decimalVotes) break;
  }
  if (votes.point + votes.comma === 0) return undefined;
  return votes.comma > votes.point ? 'comma' : 'point';
}

/** Where the decimal mark is unknown, 1.234 is no number, unless commas separate the fields. */
function numberIn(cell: string, decimal: Decimal | undefined, { separator }: Layout): number {
  const isUnclear = decimal === undefined && decimalShownBy(cell) === 'either';
  if (isUnclear && (separator !== 'comma' || cell.includes(','))) return Infinity;

  const quick = quickNumber(cell, decimal === 'comma' ? 0x2c : 0x2e);
  const value = Number.isNaN(quick) ? writtenNumber(cell, decimal ?? 'point') : quick;
  if (!Number.isNaN(value)) return value;
  const text = visibleText(cell);
  return isMissing(text) || isWeaklyMissing(text) ? Number.NaN : Infinity;
}

function categoryIn(cell: string, decimal: Decimal | undefined, builder: ColumnBuilder): number {
  const text = visibleText(cell);
  if (isMissing(text)) return Number.NaN;
  const hasDecimalComma = decimal === 'comma' && !Number.isNaN(plainNumber(text, decimal));
  return builder.placeOf(hasDecimalComma ? text.replace(',', '.') : text);
}

/** Collects the wanted columns of one file after another. */
export class NamedColumns {
  readonly #wanted: readonly WantedColumn[];
  readonly #builders: readonly ColumnBuilder[];
  readonly #lines = new Numbers();
  readonly #files: { readonly name: string; readonly firstRow: number }[] = [];
  #cells = 0;

  constructor(wanted: readonly WantedColumn[]) {
    this.#wanted = wanted;
    this.#builders = wanted.map(() => new ColumnBuilder());
  }

  get rows(): number {
    return this.#lines.length;
  }

  get columns(): ColumnValues[] {
    return this.#builders.map(({ categories, values }) => ({ categories, values }));
  }

  /** `order` has the file's column for each wanted one; −1 gives gaps. Throws `DatasetRefused`. */
  addFile(table: TableFile, order: readonly number[], asked: Decimal | undefined): void {
    const { file, text, layout } = table;
    this.#files.push({ name: file.name, firstRow: this.rows });
    const areNumbers = this.#wanted.map(({ as }) => as === 'number');
    const numeric = order.filter((_, at) => areNumbers[at]);
    const decimal = isParquet(file) ? 'point' : (asked ?? commonDecimal(table, numeric));

    for (const { line, fields } of recordsOf(file.name, text, layout)) {
      this.#count(file.name, layout.columns.length);
      this.#lines.push(line);
      for (const [at, builder] of this.#builders.entries()) {
        const cell = fields[order[at]!] ?? '';
        builder.push(areNumbers[at] ? numberIn(cell, decimal, layout) : categoryIn(cell, decimal, builder));
      }
    }
  }

  /** The file and line of a row. */
  placeOf(row: number): string {
    const { name } = this.#files.findLast(({ firstRow }) => firstRow <= row)!;
    return `${name}:${this.#lines.values[row]}`;
  }

  /** Counts the cells of all columns, so that the limit does not depend on which are wanted. */
  #count(name: string, cells: number): void {
    this.#cells += cells;
    if (this.#cells <= cellsMax) return;
    throw new DatasetRefused(name, `the table has more than ${cellsMax} values: take fewer rows or columns`);
  }
}
