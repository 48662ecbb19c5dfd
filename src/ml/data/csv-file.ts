/**
 * Tables from CSV files as spreadsheets, pandas, R and the archives of data sets write them. Typed tables, which come
 * from Parquet, share the rules for labels, classes and categories, but nothing in them is detected.
 *
 * The separator, decimal mark and header are detected. Ambiguous input is refused with the file, the line, the value
 * and the option that resolves it. The file is read twice at most, in chunks. Besides the file itself, reading takes 8
 * bytes per cell, 4 more in text columns, and a few MB.
 *
 * What Orrery reads in a table:
 * - fields: between commas, semicolons, tabs, "|" or spaces; in quotes (RFC 4180); a line `sep=;` is respected.
 * - text: UTF-8, UTF-16, or a code page of Excel, with a note; any line ends; optionally gzipped.
 * - header: the row that names the label column, at any position; titles and remarks above it, empty rows and remarks
 *   below the table are skipped. Columns without names are called `1`, `2` ….
 * - label: `training.label`; else the column `label`, `labels`, `class` or `target`, in any letter case; else the last
 *   column, if it is the only one of texts.
 * - classes: 2 to 65,535. Equal numbers (1, 01, 1.0) are one, and so are texts that look alike (Unicode NFC, spaces)
 *   or differ in their usual spelling (`Yes`, `yes`, `<=50K.`), unless `training.verbatim` names the column. Short
 *   codes such as `Aa` and `aa` stay apart.
 * - numbers: `1234.5`, `1,234.5`, `1.234,5`, `1 234,5`, `1'234.5`, `$12`, `50%`, `(12)`, `1.2e3`; one decimal mark
 *   holds for the whole file, and a column of the other one is refused.
 * - texts: two distinct values become one binary feature; 3 to 100 are one-hot encoded, since texts have no order.
 * - skipped and reported: dates and times; texts that are the same or different in every row, or more than 100; the
 *   unnamed first column of pandas and R. Where it may be half of a number such as `1,5` between commas, the file is
 *   refused.
 * - missing values: an empty field, `?`, `NA`, `N/A`, `NaN`, `null`, `-`, `#N/A` and the like: the row is left out, and
 *   the count is reported. It adds no category or class. Under `missing: fill` only a gap in the label loses a row.
 * - persons: a column that identifies persons is no feature, and keeps a person's rows on one side of the split.
 * - consent: a column that asks for consent is no feature, and leaves out the persons without a yes.
 * - free text: the columns of `training.text` are the only features, and stay as they are written (table/prose.ts).
 * - totals: a row that begins or ends with a word such as `Total` or `Subtotal`, and holds the sums of the rows above
 *   it, is left out and reported.
 */
import { compareText } from '../../kernel/ids.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { classesMax, DatasetRefused, type NamedFile } from './dataset.ts';
import type { Gunzip } from './datasets.ts';
import { areHardlyClasses, byteClassesMax, labelsOf, type LabelArray } from './labels.ts';
import { notesOnNegativeLabels } from './negative-labels.ts';
import type { OwnOptions } from './own-options.ts';
import { fewOf, inNaturalOrder, type DataFile, type OwnSamples, type SamplePersons } from './own-samples.ts';
import { textRowsOf } from './persons/column-search.ts';
import { screenDataSet, type ScreenedDataSet } from './persons/data-set-rows.ts';
import { findTablePersons, findUnusableRows, numberSamplePersons, type TablePersons } from './persons/person-rows.ts';
import { otherText, type TableCells } from './table/cells.ts';
import { columnsOf, gapsOf, proseColumnsOf, withCategoriesIn, type Columns, type Feature } from './table/columns.ts';
import { notesOnUnit } from './table/earlier-model.ts';
import { countGaps, fillGaps, rowReader } from './table/feature-rows.ts';
import { countsRows } from './table/label-leaks.ts';
import { columnNamed, type Layout } from './table/layout.ts';
import type { TableOptions, TableReading } from './table/reading.ts';
import { readTable, type ReadTable } from './table/table-files.ts';
import { isMissing, isWeaklyMissing, quoted } from './table/values.ts';
import { fitsTextLimit, listNeededTexts, textBytesMax } from './texts.ts';

export interface CsvTable extends OwnSamples {
  readonly reading: TableReading;
}

/** The table of a file. Throws `DatasetRefused`. */
export function parseCsv(file: NamedFile, options: OwnOptions, gunzip: Gunzip): CsvTable {
  return parseCsvFiles(file.name, [{ ...file, isTest: false }], options, gunzip);
}

/**
 * The rows of several files as one table, so that classes and categories are numbered alike in all. Throws
 * `DatasetRefused`.
 */
export function parseCsvFiles(name: string, files: readonly DataFile[], options: OwnOptions, gunzip: Gunzip): CsvTable {
  const table = readTable(name, files, options, gunzip);
  const { cells, layout, encoding, decimal, outputs, client, trainingRows } = table;
  const hasTargets = options.predict === 'numbers';
  const learned = outputs.map((column) => layout.columns[column]!);
  const persons = findTablePersons(table, options);
  const unusable = findUnusableRows(table, persons);
  const screened = screenDataSet(table.files, {
    learned,
    isLabelGuessed: options.label === undefined,
    declarations: options.consentColumns,
    keys: persons.keys,
    at: options.consentDate,
  });
  const ofAllRows = chooseFeatures(table, { persons, screened }, options);
  requireColumns(table, ofAllRows, files[0]!.name);
  if (hasTargets) requireNumbers(cells, outputs, 'training.predict is numbers');
  if (options.features === 'tokens' && table.prose.length === 0) {
    requireNumbers(
      cells,
      ofAllRows.features.map(({ at }) => at),
      'training.features is tokens',
    );
  }
  const kept = keptRows(table, ofAllRows, options, new Set([...screened.leftOut, ...unusable.rows]));
  const classes =
    hasTargets || outputs.length === 0
      ? { names: [], counts: [], labels: new Uint8Array(kept.rows.length) }
      : classesOf(cells, layout, kept.rows);
  if (options.verbatim?.includes(cells.columns[layout.label]!) !== true) refuseStrayLabel(cells, classes, kept.rows);
  const columns = withCategoriesIn(kept.rows, ofAllRows, cells);
  const trained = kept.rows.filter((row) => row < trainingRows);
  const filled = options.missing === 'fill' ? countGaps(cells, columns, kept.rows) : undefined;
  const units = [...columns.features.map(({ at }) => at), ...outputs].flatMap((at) => {
    const unit = table.units[at];
    return unit === undefined ? [] : [{ column: layout.columns[at]!, ...unit }];
  });
  const byColumn = client !== undefined && options.given !== 'files';
  const clientsByColumn = byColumn ? clientsOfRows(table, trained, persons) : undefined;
  const keptPersons = numberSamplePersons(persons, kept.rows);
  const { separator, headerLine } = layout;
  const reading: TableReading = {
    file: name,
    encoding,
    separator,
    decimal,
    headerLine,
    label: learned.join(', '),
    classes: classes.names.map((one, index) => ({ name: one, rows: classes.counts[index]! })),
    features: columns.features.map(({ column, kind, texts }) => ({ column, kind, texts })),
    ...(screened.questions.length > 0 && { askingConsent: screened.questions }),
    ...(screened.changesOn !== undefined && { consentsChangeOn: screened.changesOn }),
    columnsLeftOut: columns.leftOut,
    rowsLeftOut: { rows: kept.withGaps, columns: kept.gaps },
    ...(filled && { rowsFilled: filled }),
    notes: [
      ...screened.notes,
      ...unusable.notes,
      ...notesOf(table, columns, { kept, classes, clients: clientsByColumn }),
      ...notesOnPersons(keptPersons),
      ...[...outputs, ...columns.features.map(({ at }) => at)].flatMap((at) => notesOnCodes(cells, at)),
      ...notesOnFilling(filled),
      ...units.flatMap((unit) => notesOnUnit(unit.column, unit)),
    ],
  };
  const hasClientFiles = !byColumn && files[1]?.isTest === false;
  const fileOfRow = (row: number): string => cells.fileAt(cells.lineOf(row)).client;
  const clientsByFile = hasClientFiles ? Array.from(trained, fileOfRow) : undefined;
  return {
    name,
    kind: options.features === 'tokens' ? 'tokens' : 'columns',
    ...(table.prose.length > 0 && { kind: 'text', readTexts: makeTextReader(table, kept.rows) }),
    shape: { channels: 1, height: 1, width: columns.width },
    classes: hasTargets ? learned.length : Math.max(1, classes.names.length),
    outputs: hasTargets ? learned : classes.names,
    labels: classes.labels,
    durations: units.map(({ column, ticksPerSecond }) => ({ column, ticksPerSecond })),
    readRow: rowReader(cells, columns, kept.rows),
    ...(options.missing === 'fill' && { fillGaps: (rows) => fillGaps(cells, columns, kept.rows, rows, options) }),
    readTargets: hasTargets
      ? (row, into) => into.set(outputs.map((column) => cells.numberAt(kept.rows[row]!, column)))
      : undefined,
    featureName: (feature) => `column ${quoted(columns.features.findLast(({ slot }) => slot <= feature)!.column)}`,
    firstTested: trainingRows < cells.rows ? trained.length : undefined,
    clients: clientsByColumn ?? clientsByFile,
    persons: keptPersons,
    identifying: persons.identifying,
    findOrigin: (row) => cells.findOrigin(kept.rows[row]!),
    notes: reading.notes,
    reading,
  };
}

/** Reads the free texts of the `kept` rows as they are written. Throws `DatasetRefused`. */
function makeTextReader({ files, cells, prose }: ReadTable, kept: Uint32Array): (row: number) => readonly string[] {
  const rows = files.flatMap((file) => {
    const places = prose.map((at) => columnNamed(file.name, file.layout.columns, cells.columns[at]!));
    return [...textRowsOf(file, places)];
  });
  const long = kept.find((row) => !rows[row]!.every(fitsTextLimit));
  if (long === undefined) return (row) => rows[kept[row]!]!;
  const remedy = 'split it into several rows';
  throw new DatasetRefused(cells.placeOf(cells.lineOf(long)), `a text has more than ${textBytesMax} bytes: ${remedy}`);
}

const whyPersonIsNoFeature = 'it seems to identify persons (training.person decides)';
const whyQuestionIsNoFeature = 'it asks for consent, so it chooses the rows and is no feature';

/** Chooses the features among the columns that neither identify persons nor ask for consent. Throws `DatasetRefused`. */
function chooseFeatures(
  table: ReadTable,
  { persons, screened }: { readonly persons: TablePersons; readonly screened: ScreenedDataSet },
  options: OwnOptions,
): Columns {
  const { outputs, client } = table;
  const taken = client === undefined ? outputs : [...outputs, client];
  if (table.prose.length > 0) return proseColumnsOf(table, taken);

  const reasons = new Map([
    ...persons.identifying.map((column) => [column, whyPersonIsNoFeature] as const),
    ...screened.questions.map((column) => [column, whyQuestionIsNoFeature] as const),
  ]);
  const unused = new Map(table.unused);
  for (const [at, column] of table.layout.columns.entries()) {
    if (reasons.has(column)) unused.set(at, reasons.get(column)!);
  }
  return columnsOf({ ...table, unused }, options, taken);
}

/** Refuses a file that lacks a column of the first one, unless that column is left out. */
function requireColumns({ layout, lacking }: ReadTable, { leftOut }: Columns, firstFile: string): void {
  for (const [at, file] of lacking) {
    const column = layout.columns[at]!;
    if (leftOut.some((one) => one.column === column)) continue;
    throw new DatasetRefused(
      file,
      `there is no column ${quoted(column)}, which ${firstFile} has: add it, or use training.ignore`,
    );
  }
}

function requireNumbers(cells: TableCells, columns: readonly number[], why: string): void {
  for (const column of columns) {
    const { texts = [], lines = [] } = cells.texts[column] ?? {};
    const odd = texts.findIndex((text) => !isWeaklyMissing(text));
    if (odd < 0) continue;
    const found = `column ${quoted(cells.columns[column]!)} holds ${quoted(texts[odd]!)}`;
    throw new DatasetRefused(cells.placeOf(lines[odd]!), `${found}, which is not read as a number, and ${why}`);
  }
}

function clientIn(cells: TableCells, column: number, row: number): string {
  const texts = cells.texts[column]!;
  if (texts.at(row) !== otherText) return texts.texts[texts.at(row) - 1]!;
  throw new DatasetRefused(
    cells.name,
    `column ${quoted(cells.columns[column]!)} names more than ${texts.texts.length} clients`,
  );
}

/** The client of each of these rows. Clients are shown in notes and reports, so those who are persons get numbers. */
function clientsOfRows(
  { cells, client }: ReadTable,
  rows: Uint32Array,
  { identifying, unit, keys }: TablePersons,
): string[] {
  const column = cells.columns[client!]!;
  const names = Array.from(rows, (row) => (column === unit ? keys[row]! : clientIn(cells, client!, row)));
  if (!identifying.includes(column)) return names;
  const numbered = new Map(inNaturalOrder(names).map((name, place) => [name, `person ${place + 1}`]));
  return names.map((name) => numbered.get(name)!);
}

interface KeptRows {
  readonly rows: Uint32Array;
  /** How many rows are left out only because of their gaps. */
  readonly withGaps: number;
  /** How many values are missing, by column. */
  readonly gaps: Readonly<Record<string, number>>;
  readonly firstGapLine: number;
}

/**
 * The rows with all required values, apart from the `excluded` ones. Throws `DatasetRefused` if `missing` forbids
 * dropping rows, or is unset and most would be dropped.
 */
function keptRows(
  table: ReadTable,
  { features }: Columns,
  { missing, predict }: TableOptions,
  excluded: ReadonlySet<number>,
): KeptRows {
  const {
    cells,
    layout: { label },
    outputs,
    client,
    trainingRows,
  } = table;
  const learned = outputs.map((at) => ({ at, gaps: gapsOf(cells.texts[at], { isNumeric: predict === 'numbers' }) }));
  const texts = table.prose.length > 0 ? listNeededTexts(features, predict) : [];
  const required = missing === 'fill' || texts.length > 0 ? learned : [...learned, ...features];
  const hasGapAt = (one: Pick<Feature, 'at' | 'gaps'>, row: number): boolean =>
    one.gaps.has(cells.texts[one.at]!.at(row));
  const inTests = required.filter(({ at }) => cells.texts[at] !== undefined);
  const needed =
    client === undefined
      ? inTests
      : [...inTests, { at: client, gaps: gapsOf(cells.texts[client], { isNumeric: false }) }];
  const rows: number[] = [];
  const gaps = new Map<string, number>();
  let firstGapLine = 0;
  for (let row = 0; row < cells.rows; row += 1) {
    if (excluded.has(row)) continue;
    const hasGap = (one: Pick<Feature, 'at' | 'gaps'>): boolean => hasGapAt(one, row);
    const lacking = (row < trainingRows ? needed : inTests).filter(hasGap);
    if (texts.every(hasGap)) lacking.push(...texts);
    if (lacking.length === 0) rows.push(row);
    else if (firstGapLine === 0) firstGapLine = cells.lineOf(row);
    for (const { at } of lacking) gaps.set(cells.columns[at]!, (gaps.get(cells.columns[at]!) ?? 0) + 1);
  }
  const withGaps = cells.rows - excluded.size - rows.length;
  const [worst, count] = [...gaps].reduce((most, one) => (one[1] > most[1] ? one : most), ['', 0]);
  const where = cells.placeOf(firstGapLine);
  if (gaps.get(cells.columns[label]!) === cells.rows) {
    throw new DatasetRefused(
      cells.name,
      `the column ${quoted(cells.columns[label]!)}, which is to be learned, is empty`,
    );
  }
  if (count > 0 && missing === 'refuse') {
    throw new DatasetRefused(
      where,
      `a value is missing, as in ${withGaps} rows; training.missing: skip leaves them out`,
    );
  }
  if (rows.length < withGaps && missing === undefined) {
    const fix =
      worst === cells.columns[label] || table.prose.length > 0
        ? ''
        : `training.ignore: [${quoted(worst)}] leaves the column out, training.missing: fill fills the gaps, `;
    const lost = `values are missing in ${withGaps} of ${cells.rows} rows, most in column ${quoted(worst)} (${count})`;
    // If a single row has that column, the slip is in that row.
    const filled = needed.find(({ at }) => cells.columns[at] === worst && count === cells.rows - 1);
    const loneRow = filled && Array.from({ length: cells.rows }).findIndex((_, row) => !hasGapAt(filled, row));
    const place = loneRow === undefined ? where : cells.placeOf(cells.lineOf(loneRow));
    throw new DatasetRefused(place, `${lost}: ${fix}training.missing: skip goes on without those rows`);
  }
  return { rows: Uint32Array.from(rows), withGaps, gaps: Object.fromEntries(gaps), firstGapLine };
}

interface Classes {
  readonly names: readonly string[];
  readonly counts: readonly number[];
  readonly labels: LabelArray;
}

/**
 * The classes: the distinct values of the label column, sorted numerically if all are integers and as strings
 * otherwise.
 */
function classesOf(cells: TableCells, { label }: Layout, rows: Uint32Array): Classes {
  const { texts } = cells.texts[label]!;
  const counts = new Map<number, number>();
  for (const row of rows) {
    const code = cells.texts[label]!.at(row);
    counts.set(code, (counts.get(code) ?? 0) + 1);
  }
  const column = quoted(cells.columns[label]!);
  if (counts.size < 2 && !counts.has(otherText)) {
    const found =
      counts.size === 0 ? 'no row has all values' : `every label is ${quoted(texts[[...counts.keys()][0]! - 1]!)}`;
    throw new DatasetRefused(cells.name, `${found}; at least 2 classes are needed`);
  }
  if (areHardlyClasses(counts.size, rows.length) || counts.has(otherText)) {
    const many = counts.has(otherText) ? `more than ${texts.length}` : String(counts.size);
    const limit = counts.has(otherText)
      ? `at most ${classesMax} are possible`
      : `${rows.length} rows are too few for them`;
    const hint = texts.every((text) => !Number.isNaN(Number(text)))
      ? ': a measured quantity needs training.predict: numbers (in orrery data show, --predict numbers)'
      : '';
    throw new DatasetRefused(cells.name, `there are ${many} different labels in column ${column}; ${limit}${hint}`);
  }
  const isWhole = [...counts.keys()].every((code) => /^-?\d{1,15}$/u.test(texts[code - 1]!));
  const byName = (a: number, b: number): number =>
    (isWhole ? Number(texts[a - 1]!) - Number(texts[b - 1]!) : 0) || compareText(texts[a - 1]!, texts[b - 1]!);
  const codes = [...counts.keys()].sort(byName);
  const classOf = new Map(codes.map((code, index) => [code, index]));
  return {
    names: codes.map((code) => texts[code - 1]!),
    counts: codes.map((code) => counts.get(code)!),
    labels: labelsOf(codes.length, rows, (row) => classOf.get(cells.texts[label]!.at(row))!),
  };
}

/** Tells of a column that may hold codes which the reading has changed: 250.10, or NA among EU and APAC. */
function notesOnCodes(cells: TableCells, at: number): string[] {
  const { texts = [], hasNa = false, shortened } = cells.texts[at] ?? {};
  const losesNa = hasNa && texts.length > 0 && texts.every((text) => /^[A-Z]{2,5}$/u.test(text));
  if (!losesNa && shortened === undefined) return [];

  const column = quoted(cells.columns[at]!);
  const change = shortened === undefined ? '"NA" is a gap' : `${quoted(shortened)} is read as "${Number(shortened)}"`;
  return [`In ${column}, ${change}: training.verbatim: [${column}] takes codes as they are written.`];
}

function notesOnPersons(persons: SamplePersons | undefined): string[] {
  if (persons === undefined) return [];
  const { column, count } = persons;
  return [`By ${quoted(column)}, the rows belong to ${counted(count, 'person')}. Each is on one side of the split.`];
}

function notesOnFilling(filled: TableReading['rowsFilled']): string[] {
  if (filled === undefined || filled.rows === 0) return [];
  const where = Object.entries(filled.columns).map(([column, count]) => `${quoted(column)} (${count})`);
  const more = where.length > 5 ? ` and ${where.length - 5} more` : '';
  return [`Gaps are filled in ${filled.rows} of ${filled.of} rows: ${where.slice(0, 5).join(', ')}${more}.`];
}

/** In fewer rows, a true class may well occur only once. */
const strayLabelRowsMin = 20;

/** A single word among numbers is a slip. As a class, it would also renumber the others. Throws `DatasetRefused`. */
function refuseStrayLabel(cells: TableCells, { names, counts, labels }: Classes, rows: Uint32Array): void {
  const [word, ...others] = names.filter((name) => Number.isNaN(Number(name)));
  if (word === undefined || others.length > 0 || names.length < 3 || rows.length < strayLabelRowsMin) return;
  const stray = names.indexOf(word);
  if (counts[stray] !== 1) return;
  const remedy = 'correct it, or name the column under training.verbatim if it is a class';
  const place = cells.placeOf(cells.lineOf(rows[labels.indexOf(stray)]!));
  throw new DatasetRefused(place, `the label ${quoted(word)} is the only one that is no number: ${remedy}`);
}

/** If more numeric labels than this occur only once, the column is probably a quantity and not a class. */
const amountClassesMin = 10;

/** Notes for the user on how a table was read. */
function notesOf(
  { cells, encoding, layout: { label, columns }, outputs, trainingRows, surplus }: ReadTable,
  { features, leftOut }: Columns,
  { kept, classes, clients = [] }: { kept: KeptRows; classes: Classes; clients: readonly string[] | undefined },
): string[] {
  const notes: string[] = [];
  const lost = kept.withGaps;
  if (!encoding.startsWith('UTF-')) notes.push(`It is not UTF-8 text and was read as ${encoding}.`);
  const isObvious = outputs.length !== 1 || /^(?:label|labels|class|target)$/iu.test(columns[label]!);
  if (!isObvious) notes.push(`The column ${quoted(columns[label]!)} is what is learned.`);
  if (lost > 0) {
    const where = Object.entries(kept.gaps)
      .map(([column, count]) => `${quoted(column)} (${count})`)
      .slice(0, 5)
      .join(', ');
    const first = cells.lineInWords(kept.firstGapLine);
    notes.push(
      `${lost} of ${cells.rows} rows are left out, because values are missing in ${where}; the first is in ${first}.`,
    );
  }
  const { remarks } = cells;
  if (remarks !== undefined) {
    notes.push(
      `Lines that are not rows are left out: ${remarks.count}, the first of them ${cells.lineInWords(remarks.firstLine)}.`,
    );
  }
  for (const { column, why } of leftOut) if (why !== 'as asked') notes.push(`${quoted(column)} is left out: ${why}.`);
  if (surplus.length > 0) notes.push(`Columns that the first file lacks are left out: ${fewOf(surplus)}.`);
  const marks = classes.names.filter(isMissing);
  if (marks.length > 0) {
    notes.push(`Labels that look like gaps are classes: ${fewOf(marks)}; store them as nulls if they are gaps.`);
  }
  notes.push(...notesOnNegativeLabels(classes.names));
  const single = classes.names.filter((_, index) => classes.counts[index] === 1);
  const areNumbers = classes.names.every((name) => !Number.isNaN(Number(name)));
  const areMostlySingle = single.length > amountClassesMin && 2 * single.length > classes.names.length;
  if (areNumbers && (areMostlySingle || classes.names.length > byteClassesMax)) {
    notes.push(
      `${quoted(columns[label]!)} holds ${classes.names.length} different numbers, and each is a class of its own: ` +
        'training.predict: numbers learns amounts, and training.label names another column.',
    );
  }
  if (single.length > 0 && trainingRows === cells.rows) {
    notes.push(`The test set lacks the classes that have only one row: ${single.slice(0, 10).map(quoted).join(', ')}.`);
  }
  for (const texts of [classes.names, [...new Set(clients)], ...features.map((feature) => feature.texts)]) {
    for (const names of nearlyEqual(texts)) {
      notes.push(
        `${names.map(quoted).join(' and ')} are treated as different values: spell them alike if they are the same.`,
      );
    }
  }
  for (const { column, at } of features.filter(({ kind }) => kind === 'number')) {
    if (!countsRows(cells, at)) continue;
    notes.push(
      `${quoted(column)} only counts the rows, and may give their order away: training.ignore: [${quoted(column)}] leaves it out.`,
    );
  }
  return notes;
}

/** Groups of names that differ only in case, character width, spaces, full stops or underscores. */
function nearlyEqual(names: readonly string[]): (readonly string[])[] {
  const groups = new Map<string, string[]>();
  for (const name of names) {
    if (!Number.isNaN(Number(name))) continue;
    const key = name
      .normalize('NFKC')
      .toLowerCase()
      .replaceAll(/[\s._]+/gu, '');
    groups.set(key, [...(groups.get(key) ?? []), name]);
  }
  return [...groups].filter(([key, group]) => key !== '' && group.length > 1).map(([, group]) => group);
}
