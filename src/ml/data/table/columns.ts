/**
 * Classifies each column of a table as numeric, categorical or unused.
 *
 * Categories have no order, so they are one-hot encoded; two categories need only one feature. A text column does not
 * generalise if it is constant, differs in every row, has more than 100 distinct values or holds dates; it is dropped
 * with a note.
 */
import { compareText } from '../../../kernel/ids.ts';
import { DatasetRefused, sampleSideMax } from '../dataset.ts';
import { missing, type ColumnTexts, type TableCells } from './cells.ts';
import { columnNamed, isNumber } from './layout.ts';
import type { FeatureReading, TableOptions } from './reading.ts';
import { isDate, isWeaklyMissing, quoted, writtenNumber } from './values.ts';

/** Maximum number of categories in a feature column. */
const categoriesMax = 100;

/** A column that a model sees. */
export interface Feature extends FeatureReading {
  readonly at: number;
  /** The index of its first value in a sample. */
  readonly slot: number;
  readonly width: number;
  /** Codes of cells that count as missing. */
  readonly gaps: ReadonlySet<number>;
  /** For categorical columns: the category index of each code. */
  readonly places: ReadonlyMap<number, number>;
}

export interface Columns {
  readonly features: readonly Feature[];
  readonly width: number;
  readonly leftOut: readonly { readonly column: string; readonly why: string }[];
}

/** The indices of the columns that an option names. Throws `DatasetRefused` for an unknown name. */
export function columnsNamed(
  where: string,
  columns: readonly string[],
  names: readonly string[] = [],
): ReadonlySet<number> {
  return new Set(
    names.map((name) => {
      const found = columnNamed(where, columns, name);
      if (found < 0) throw new DatasetRefused(where, `there is no column ${quoted(name)}`);
      return found;
    }),
  );
}

/** The codes that mean a missing value. In a text column "-" is one of them, unless the column also contains "+". */
export function gapsOf(
  texts: ColumnTexts | undefined,
  { isNumeric }: { readonly isNumeric: boolean },
): ReadonlySet<number> {
  const gaps = new Set([missing]);
  if (texts?.isTyped === true) return gaps;
  texts?.texts.forEach((text, index) => {
    const meansMissing = isNumeric ? isWeaklyMissing(text) : text === '-' && !texts.texts.includes('+');
    if (meansMissing) gaps.add(index + 1);
  });
  return gaps;
}

/** The features of a table with free text, which are its columns of text alone. */
export function proseColumnsOf(
  { cells, prose }: { cells: TableCells; prose: readonly number[] },
  taken: readonly number[],
): Columns {
  const features = prose.map((at, slot): Feature => {
    const column = cells.columns[at]!;
    return { column, kind: 'text', texts: [], at, slot, width: 1, gaps: new Set([missing]), places: new Map() };
  });
  const others = cells.columns.filter((_, at) => !prose.includes(at) && !taken.includes(at));
  return { features, width: prose.length, leftOut: others.map((column) => ({ column, why: 'as asked' })) };
}

/** Classifies every column except those that are `taken` for labels and clients. Throws `DatasetRefused`. */
export function columnsOf(
  { cells, unused, keys }: { cells: TableCells; unused: ReadonlyMap<number, string>; keys: ReadonlySet<number> },
  options: TableOptions,
  taken: readonly number[],
): Columns {
  const ignored = columnsNamed(cells.name, cells.columns, options.ignore);
  const asked = columnsNamed(cells.name, cells.columns, [...(options.categories ?? []), ...(options.verbatim ?? [])]);
  const leftOut: { column: string; why: string }[] = [];
  const features: Feature[] = [];
  let width = 0;
  for (const [at, column] of cells.columns.entries()) {
    if (taken.includes(at)) continue;
    const hasNames = asked.has(at) || keys.has(at);
    const reading = ignored.has(at) ? 'as asked' : (unused.get(at) ?? readingOf(cells, at, hasNames));
    if (typeof reading === 'string') {
      if (asked.has(at) && !ignored.has(at)) {
        throw new DatasetRefused(cells.name, `column ${quoted(column)} gives no categories: ${reading}`);
      }
      leftOut.push({ column, why: reading });
      continue;
    }
    features.push({ ...reading, slot: width });
    width += reading.width;
  }
  if (width > sampleSideMax) {
    throw new DatasetRefused(
      cells.name,
      `its columns make ${width} features, and ${sampleSideMax} are possible: name some under training.ignore`,
    );
  }
  return withSomeFeature({ features, width, leftOut }, cells);
}

function withSomeFeature(columns: Columns, { name }: TableCells): Columns {
  if (columns.width > 0) return columns;
  const why = columns.leftOut.map((one) => `${quoted(one.column)} (${one.why})`).join(', ');
  const hint = /different text/u.test(why) ? '; training.text (--text) gives a column of free text to a trainer' : '';
  throw new DatasetRefused(name, `no column is left to learn from: ${why}${hint}`);
}

/**
 * Classifies a column, or returns why it is dropped. Throws `DatasetRefused` if strings may be numbers, unless `asked`
 * declares the column categorical.
 */
function readingOf(cells: TableCells, at: number, asked: boolean): Omit<Feature, 'slot'> | string {
  const texts = cells.texts[at];
  const column = cells.columns[at]!;
  const numbers = cells.numbers[at]!;
  const gaps = gapsOf(texts, { isNumeric: true });
  const words = [...(texts?.texts.keys() ?? [])].filter((index) => !gaps.has(index + 1));
  const inWords = words.reduce((sum, index) => sum + texts!.counts[index]!, texts?.others ?? 0);
  if (numbers + inWords === 0) return 'it is empty';
  if (inWords === 0) {
    return { column, kind: 'number', texts: [], at, width: 1, gaps, places: new Map() };
  }
  const isDated = numbers <= inWords && texts!.texts.filter(isDate).length * 2 > texts!.texts.length;
  if (isDated) return 'it holds dates or times';
  if (texts!.isTyped && numbers === 0) return typedTextsOf(cells, at, texts!);
  const otherMark = cells.fileAt(texts!.lines[words[0]!] ?? 0).decimal === 'comma' ? 'point' : 'comma';
  const isOfOtherMark = !asked && words.every((index) => !Number.isNaN(writtenNumber(texts!.texts[index]!, otherMark)));
  if (isOfOtherMark) throw mixedColumn(cells, at, words[0]!);
  const reading = numbers > inWords ? undefined : textsOf(cells, at, texts!);
  if (numbers === 0 || typeof reading === 'string') return reading!;
  throw numbers < inWords ? numberAmongTexts(cells, at) : mixedColumn(cells, at, words[0]!);
}

function adviseOnMixed(column: string): string {
  const names = `take all of its values as names (training.categories: [${quoted(column)}])`;
  const whole = quoted(column.replace(/\[\d+\]$/u, ''));
  return `correct it, leave the column out (training.ignore: [${whole}]), or ${names}`;
}

function numberAmongTexts(cells: TableCells, at: number): DatasetRefused {
  let row = 0;
  while (Number.isNaN(cells.numberAt(row, at))) row += 1;
  const found = `column ${quoted(cells.columns[at]!)} holds the number ${cells.numberAt(row, at)} among texts`;
  return new DatasetRefused(cells.placeOf(cells.lineOf(row)), `${found}: ${adviseOnMixed(cells.columns[at]!)}`);
}

function typedTextsOf(cells: TableCells, at: number, texts: ColumnTexts): Omit<Feature, 'slot'> | string {
  const reading = textsOf(cells, at, texts);
  const mayBeAmounts = typeof reading === 'string' && texts.texts.length > 1 && texts.texts.every(isNumber);
  return mayBeAmounts ? `${reading}; if they are amounts, store them as numbers` : reading;
}

function mixedColumn(cells: TableCells, at: number, text: number): DatasetRefused {
  const name = quoted(cells.columns[at]!);
  const { texts, lines } = cells.texts[at]!;
  const fix = adviseOnMixed(cells.columns[at]!);
  const { decimal } = cells.fileAt(lines[text]!);
  const mark = /\d[.,]\d/u.test(texts[text]!)
    ? `, where a ${decimal} marks decimals (training.decimal says otherwise)`
    : '';
  return new DatasetRefused(
    cells.placeOf(lines[text]!),
    `column ${name} holds ${quoted(texts[text]!)}, which is not a valid number${mark}: ${fix}`,
  );
}

function textsOf(cells: TableCells, at: number, texts: ColumnTexts): Omit<Feature, 'slot'> | string {
  const gaps = gapsOf(texts, { isNumeric: false });
  const codes = [...texts.texts.keys()].map((index) => index + 1).filter((code) => !gaps.has(code));
  const filled = cells.rows - texts.missing;
  if (texts.others > 0 || codes.length > categoriesMax) {
    return `it holds more than ${texts.others > 0 ? texts.texts.length : categoriesMax} different texts`;
  }
  if (codes.length < 2) {
    return codes.length === 0 ? 'it is empty' : `it says ${quoted(texts.texts[codes[0]! - 1]!)} in every row`;
  }
  if (codes.length === filled && filled > 4) return 'it holds a different text in every row';
  return categoriesOf(cells, at, codes, gaps);
}

/** The columns without the categories that only skipped rows have. `rows` are those that are kept. */
export function withCategoriesIn(rows: Uint32Array, columns: Columns, cells: TableCells): Columns {
  if (rows.length === cells.rows || rows.length === 0) return columns;
  const features: Feature[] = [];
  const leftOut = [...columns.leftOut];
  let width = 0;
  for (const feature of columns.features) {
    const { at, kind, column, gaps } = feature;
    const codes = kind === 'number' || kind === 'text' ? undefined : codesIn(rows, cells.texts[at]!, gaps);
    const kept = codes === undefined ? feature : categoriesOf(cells, at, codes, gaps);
    if (codes !== undefined && kept.texts.length < 2) {
      const [only] = kept.texts;
      leftOut.push({ column, why: only === undefined ? 'it is empty' : `it says ${quoted(only)} in every row` });
      continue;
    }
    features.push({ ...kept, slot: width });
    width += kept.width;
  }
  return withSomeFeature({ features, width, leftOut }, cells);
}

function codesIn(rows: Uint32Array, texts: ColumnTexts, gaps: Feature['gaps']): number[] {
  const codes = new Set<number>();
  for (const row of rows) codes.add(texts.at(row));
  return [...codes].filter((code) => !gaps.has(code));
}

function categoriesOf(
  cells: TableCells,
  at: number,
  codes: readonly number[],
  gaps: Feature['gaps'],
): Omit<Feature, 'slot'> {
  const texts = cells.texts[at]!;
  const ordered = codes.toSorted((a, b) => compareText(texts.texts[a - 1]!, texts.texts[b - 1]!));
  const isPair = ordered.length === 2;
  return {
    column: cells.columns[at]!,
    kind: isPair ? 'two texts' : 'texts',
    texts: ordered.map((code) => texts.texts[code - 1]!),
    at,
    width: isPair ? 1 : ordered.length,
    gaps,
    places: new Map(ordered.map((code, place) => [code, place])),
  };
}
