/** Reads a table as the inputs of a trained model, by the reader of the sites and the rule for gaps that it stores. */
import { present } from '../../../kernel/assert.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { fillOf, placedColumns, type Encoding } from '../encoding.ts';
import { fewOf, type DataFile } from '../own-samples.ts';
import { categoryFinder } from './category-names.ts';
import { placeIn } from './cells.ts';
import { columnsNamed } from './columns.ts';
import { modelColumnsOf, notesOnUnit } from './earlier-model.ts';
import { columnNamed } from './layout.ts';
import { NamedColumns, type ColumnValues, type WantedColumn } from './named-columns.ts';
import type { FeatureReading } from './reading.ts';
import { rowsOf, type Row } from './rows.ts';
import {
  compareWithScale,
  describeScale,
  findOtherUnit,
  isFarFrom,
  isKnownScale,
  type ColumnScale,
} from './scale-check.ts';
import { isText, openTableFile, type TableFile } from './table-file.ts';
import { durationUnitOf } from './typed-cells.ts';
import { textOfCell } from './typed-table.ts';
import { withUsedColumns } from './used-columns.ts';
import { isMissing, quoted, type Decimal } from './values.ts';

export interface InputOptions {
  readonly decimal?: Decimal | undefined;
  /** What becomes of a row with a value that the model cannot take, or with a gap that it has no rule for. */
  readonly missing: 'skip' | 'refuse';
  /** The columns that have the model's unit, however far their numbers lie from its scaling. */
  readonly sameUnit: readonly string[];
  /** Further columns, whose texts are kept. */
  readonly keep: readonly string[];
  /** The site of all rows, among the categories of the model's `siteColumn`. Without it, the files have that column. */
  readonly site?: string | undefined;
  /** Whether the model's file names the version that wrote it. */
  readonly hasVersion: boolean;
}

/** Every row of the files, in their order. */
export interface ModelInputs {
  readonly rows: number;
  /** Writes the inputs of a row, not yet scaled. False if the row has a value that does not fit, or an unfilled gap. */
  readonly readRow: (row: number, into: Float64Array) => boolean;
  readonly placeOf: (row: number) => string;
  /** The texts of the columns of `keep`. */
  readonly keptAt: (row: number) => readonly string[];
  readonly notes: readonly string[];
}

/** Finds the header as the training of a data set does, by a name in it, or else as a site does. */
function openByName(file: DataFile, name: string, gunzip: Gunzip): TableFile {
  try {
    return openTableFile(file, name, gunzip);
  } catch (error) {
    if (error instanceof DatasetRefused) return openTableFile(file, null, gunzip);
    throw error;
  }
}

function placesIn({ name, layout: { columns } }: TableFile, names: readonly string[], siteColumn?: string): number[] {
  const places = names.map((wanted) => columnNamed(name, columns, wanted));
  const lacking = names.filter((_, at) => places[at]! < 0);
  if (lacking.length === 0) return places;
  const lacksSite = siteColumn !== undefined && lacking.includes(siteColumn);
  const remedy = lacksSite ? `. The model takes the site as a feature: name it with --site, or add that column` : '';
  throw new DatasetRefused(name, `there is no column ${fewOf(lacking)}, only ${fewOf(columns)}${remedy}`);
}

/** The number or the category's place in each row. NaN is a gap, and Infinity a value that the model cannot take. */
function convertColumnValues(
  { texts }: FeatureReading,
  { categories, values }: ColumnValues,
  factor: number,
): Float64Array {
  if (texts.length === 0) return factor === 1 ? values : values.map((value) => factor * value);
  const exact = new Map(texts.map((text, place) => [text, place]));
  const findAlike = categoryFinder(texts);
  const markOf = (unknown: string): number => (isMissing(unknown) || unknown === '-' ? Number.NaN : Infinity);
  const places = categories.map((category) => exact.get(category) ?? findAlike(category) ?? markOf(category));
  return values.map((value) => places[value] ?? Number.NaN);
}

interface Input extends FeatureReading {
  readonly slot: number;
  readonly values: Float64Array;
  /** The number or place that a gap becomes. */
  readonly gap: number | undefined;
}

/** Says what each column lacks, and what becomes of it. Throws `DatasetRefused` where `missing` says so. */
function notesOnGaps(input: Input, own: ColumnValues, read: NamedColumns, { missing }: InputOptions): string[] {
  const { column, texts, values, gap, fill } = input;
  return [Number.NaN, Infinity].flatMap((mark) => {
    const first = values.findIndex((value) => Object.is(value, mark));
    if (first < 0) return [];
    const misfit =
      texts.length === 0
        ? 'a value that is no number'
        : `${quoted(own.categories[own.values[first]!] ?? '')}, or another value that is not one of ${fewOf(texts)},`;
    const count = values.reduce((sum, value) => sum + Number(Object.is(value, mark)), 0);
    const found = `${quoted(column)} has ${Number.isNaN(mark) ? 'a missing value' : misfit} in ${counted(count, 'row')}`;

    const isFilled = gap !== undefined && Number.isNaN(mark);
    if (!isFilled && missing === 'refuse') {
      const why = Number.isNaN(mark) ? 'the model has no rule to fill gaps' : 'the model cannot take it';
      throw new DatasetRefused(read.placeOf(first), `column ${found}, and ${why}`);
    }
    const filled = typeof fill === 'string' ? quoted(fill) : Number(gap?.toPrecision(6));
    const outcome = isFilled ? `It counts as ${filled}` : 'Such a row gets no prediction';
    return [`Column ${found}, first at ${read.placeOf(first)}. ${outcome}.`];
  });
}

/** A few rows may all be unusual. */
const comparedRowsMin = 10;

/** The scale that a column had in the training; undefined if it is unknown, or the model ignores the column. */
function scaleOfInput({ kind, slot }: Input, { features }: Encoding): ColumnScale | undefined {
  const scale = { mean: features?.means[slot] ?? 0, deviation: features?.deviations[slot] ?? 1 };
  return kind === 'number' && isKnownScale(scale) ? scale : undefined;
}

/** Throws `DatasetRefused` if a column of numbers evidently has another unit than in the training. */
function requireSameUnit(file: string, { column, values }: Input, scale: ColumnScale): void {
  const median = findOtherUnit(values, scale);
  if (median === undefined) return;
  const found = `its median is ${median}, and the model learned from ${describeScale(scale)}`;
  const remedy = `Convert it, or say with --same-unit ${quoted(column)} that the unit is right`;
  throw new DatasetRefused(file, `column ${quoted(column)} seems to have another unit or scale: ${found}. ${remedy}`);
}

/** A note on unusual numbers, which may as well be those of other patients. */
function notesOnScale({ column, values }: Input, scale: ColumnScale, read: NamedColumns): string[] {
  const learned = `the model learned from ${describeScale(scale)}, so its predictions are less certain than they seem`;
  const far = values.findIndex((value) => Number.isFinite(value) && isFarFrom(scale, value));
  if (far >= 0) return [`Column ${quoted(column)} has ${values[far]} at ${read.placeOf(far)}, but ${learned}.`];

  const mismatch = values.length >= comparedRowsMin ? compareWithScale(values, scale) : undefined;
  if (mismatch === undefined || mismatch.isOnlyNarrower) return [];
  return [`Column ${quoted(column)} has ${describeScale(mismatch.own)}, but ${learned}.`];
}

function writeRow(inputs: readonly Input[], row: number, into: Float64Array): boolean {
  into.fill(0);
  for (const { kind, slot, values, gap } of inputs) {
    const value = Number.isNaN(values[row]) ? gap : values[row];
    if (value === undefined || value === Infinity) return false;
    if (kind === 'texts') into[slot + value] = 1;
    else into[slot] = value;
  }
  return true;
}

interface OpenedFile {
  readonly file: TableFile;
  /** The places of the model's features, and of the columns that are kept. */
  readonly order: readonly number[];
  readonly kept: readonly number[];
}

/** The kept cells of every row as the files have them, and a note on the lines that are no rows. */
function readKept(files: readonly OpenedFile[]): { cells: string[]; notes: string[] } {
  const cells: string[] = [];
  let omitted = 0;
  let firstPlace = '';
  for (const { file, kept } of files) {
    if (isText(file)) {
      const omit = (line: number): void => {
        omitted += 1;
        firstPlace ||= placeIn(file.name, line, false);
      };
      // Records have their runs of white space collapsed, so the texts come from a second reading.
      const exactRows = rowsOf(file.name, file.text.pieces(), file.layout.separator, { keepsSpaces: true });
      for (const { line, fields } of file.records({ onRemark: omit, onEmptyRow: omit })) {
        if (kept.length === 0) continue;
        const exact = skipToLine(exactRows, line).fields;
        for (const at of kept) cells.push(at < file.ownColumns ? exact[at]! : fields[at]!);
      }
      continue;
    }
    const columns = kept.map((at) => file.columns[at]!);
    for (let row = 0; row < file.rows; row += 1) {
      for (const column of columns) cells.push(textOfCell(column.cellAt(row) ?? '', column));
    }
  }
  const note = `Remarks, totals and rows without any value are left out: ${counted(omitted, 'line')}`;
  return { cells, notes: omitted === 0 ? [] : [`${note}, first at ${firstPlace}.`] };
}

function skipToLine(rows: Iterator<Row>, line: number): Row {
  for (;;) {
    const row = present<Row>(rows.next().value, 'the row of a record');
    if (row.line === line) return row;
  }
}

function unknownUnit(file: string, column: string): DatasetRefused {
  const why = `this earlier model does not tell in which unit it counts the duration ${quoted(column)}`;
  return new DatasetRefused(file, `${why}: store the column as numbers, in the unit of the file that it learned from`);
}

/** `encoding` has columns. Throws `DatasetRefused`. */
export function readModelInputs(
  files: readonly DataFile[],
  encoding: Encoding,
  options: InputOptions,
  gunzip: Gunzip,
): ModelInputs {
  const placed = [...placedColumns(encoding.columns!).values()];
  const siteFeature = placed.find(({ column }) => column === encoding.siteColumn && options.site !== undefined);
  const features = placed.filter((feature) => feature !== siteFeature);
  const wanted = features.map(({ column, texts }): WantedColumn => ({
    name: column,
    as: texts.length > 0 ? 'category' : 'number',
    known: new Set(texts),
  }));
  const names = wanted.map(({ name }) => name);
  const knownTexts = [...names, ...features.flatMap(({ texts }) => texts), ...encoding.outputs];
  const sources = files.map((file) => ({ ...file, knownTexts }));
  const opened = withUsedColumns(sources, { named: [...names, ...options.keep], usesOthers: false }, gunzip)
    .map((source) => openByName(source, names[0]!, gunzip))
    .map((file) => ({ file, order: placesIn(file, names, encoding.siteColumn), kept: placesIn(file, options.keep) }));

  const read = new NamedColumns(wanted);
  const spans = opened.map(({ file, order }) => {
    const start = read.rows;
    read.addFile(file, order, options.decimal);
    return { name: file.name, start, end: read.rows };
  });
  if (read.unclear !== undefined) {
    const { place, cell } = read.unclear;
    const why = `${quoted(cell)} could be a fraction or thousands, and no other number tells`;
    throw new DatasetRefused(place, `${why}: say whether the decimal mark is a point or a comma`);
  }

  const { columns } = read;
  const model = modelColumnsOf(encoding, options.hasVersion);
  const notes: string[] = [];
  const inputs = features.map((feature, at): Input => {
    const parts = opened.flatMap(({ file, order }) => (isText(file) ? [] : [file.columns[order[at]!]!]));
    const unit = feature.kind === 'number' ? durationUnitOf(parts, model.get(feature.column)) : undefined;
    if (unit?.isDoubtful === true) throw unknownUnit(files[0]!.name, feature.column);
    if (unit !== undefined) notes.push(...notesOnUnit(feature.column, unit));

    const factor = unit?.ticksPerSecond ?? 1;
    return {
      ...feature,
      values: convertColumnValues(feature, columns[at]!, factor),
      gap: fillOf(encoding, feature.column),
    };
  });
  const largeParts = spans.length === 1 ? [] : spans.filter(({ start, end }) => end - start >= comparedRowsMin);
  const trusted = columnsNamed('--same-unit', names, options.sameUnit);
  for (const [at, input] of inputs.entries()) {
    const scale = scaleOfInput(input, encoding);
    if (scale === undefined || trusted.has(at)) continue;
    // A file in another unit would pass for outliers among the rows of the others.
    for (const { name, start, end } of largeParts) {
      requireSameUnit(name, { ...input, values: input.values.subarray(start, end) }, scale);
    }
    requireSameUnit(files[0]!.name, input, scale);
    notes.push(...notesOnScale(input, scale, read));
  }
  const kept = readKept(opened);
  const sitePlace = siteFeature?.texts.indexOf(options.site!) ?? 0;
  const filledIn = siteFeature
    ? [{ ...siteFeature, values: new Float64Array(read.rows).fill(sitePlace), gap: undefined }]
    : [];
  const allInputs = [...inputs, ...filledIn];
  return {
    rows: read.rows,
    readRow: (row, into) => writeRow(allInputs, row, into),
    placeOf: (row) => read.placeOf(row),
    keptAt: (row) => kept.cells.slice(row * options.keep.length, (row + 1) * options.keep.length),
    notes: [...kept.notes, ...notes, ...inputs.flatMap((input, at) => notesOnGaps(input, columns[at]!, read, options))],
  };
}
