/**
 * Detects the layout of a table file: its separator, header and label column.
 *
 * Only the first rows are inspected. A row that names the label column is the header wherever it is, so that titles and
 * remarks above it do no harm. If two readings are possible and neither is the usual reading, the file is refused with
 * advice on how to resolve the ambiguity.
 */
import { DatasetRefused, sampleSideMax } from '../dataset.ts';
import { isBlank, rowsOf, separators, type Row, type Separator } from './rows.ts';
import { isMissing, quoted, visibleText, writtenNumber } from './values.ts';

export interface Layout {
  readonly separator: Separator;
  /** The line of the header, or null where the columns have no names. */
  readonly headerLine: number | null;
  /** Where the rows of the table begin. */
  readonly firstLine: number;
  /** The column names; unnamed columns are named by their number, from 1. */
  readonly columns: readonly string[];
  /** The text of each column's question, where an export of Qualtrics has it below the names. */
  readonly questions?: readonly string[];
  /** The index of the label column; −1 if no label was looked for. */
  readonly label: number;
  /** Columns that only number or name the rows, as pandas and R write them. */
  readonly index: ReadonlySet<number>;
}

/** How many non-blank rows, and how many lines, are inspected at most. */
const headRows = 200;
const headLines = 20_000;
/** Names that a label column usually has. */
export const labelNames = ['label', 'labels', 'class', 'target'];
const unnamed = /^(?:unnamed: ?\d+)?$/iu;

export const folded = (name: string): string =>
  visibleText(name)
    .normalize('NFKC')
    .toLowerCase()
    .replaceAll(/[\s_]+/gu, ' ');
/** Whether a cell is a number with either decimal mark. */
export const isNumber = (cell: string): boolean =>
  !Number.isNaN(writtenNumber(cell, 'point')) || !Number.isNaN(writtenNumber(cell, 'comma'));
const isFilled = (cell: string): boolean => cell.trim() !== '';
const filledCells = ({ fields }: Row): readonly string[] => fields.filter(isFilled);

/** The label column that the scenario names. Null finds the layout from the file alone, and looks for no label. */
export type AskedLabel = string | undefined | null;

/** Finds the layout. `textColumns` names the columns of free text. Throws `DatasetRefused`. */
export function layoutOf(
  name: string,
  pieces: () => Iterable<string>,
  askedLabel: AskedLabel,
  textColumns: readonly string[] = [],
): Layout {
  const hasProse = textColumns.length > 0;
  const problems = new Map<Separator, DatasetRefused>();
  const read = (separator: Separator): Row[] =>
    firstRows(name, pieces, separator, (error) => problems.set(separator, error));
  const declaredSeparator = /^\uFEFF?"?sep=(.)/iu.exec(read('comma')[0]?.fields.join(',') ?? '')?.[1];
  const names = typeof askedLabel !== 'string' ? ['label'] : /^\d+$/u.test(askedLabel) ? [] : [folded(askedLabel)];
  const readings = (Object.keys(separators) as Separator[])
    .filter((separator) =>
      declaredSeparator === undefined
        ? !hasProse || separator !== 'spaces'
        : separators[separator] === declaredSeparator,
    )
    .map((separator) => ({
      separator,
      rows: read(separator).filter(({ fields }) => declaredSeparator === undefined || !/^sep=/iu.test(fields[0]!)),
      isCutShort: problems.has(separator),
    }));
  if (readings[0] === undefined) {
    throw new DatasetRefused(
      `${name}:1`,
      `${quoted(declaredSeparator!)} is not a known separator: comma, semicolon, tab, "|" or spaces`,
    );
  }
  if (readings.every(({ rows }) => rows.length === 0)) {
    throw [...problems.values()][0] ?? new DatasetRefused(name, 'is empty; a table was expected');
  }
  // The numbers of a single column may have decimal commas, so only its header shows that the file has one column.
  const lines = readings.find(({ separator }) => separator === 'tab')?.rows ?? [];
  const isSingle = askedLabel === null && !problems.has('tab') && isSingleColumn(lines);
  if (isSingle) return withColumns(name, 'tab', lines, lines[0], 1, askedLabel);

  // A first row that names a text column is the header, whatever the texts below it hold.
  const textNames = textColumns.map(folded);
  for (const { separator, rows } of readings) {
    const fields = rows[0]?.fields ?? [];
    if (
      fields.length > 1 &&
      namesAny(fields, textNames) &&
      (typeof askedLabel !== 'string' || namesAny(fields, names))
    ) {
      return withColumns(name, separator, rows, rows[0], fields.length, askedLabel);
    }
  }

  const isHeader = ({ fields }: Row): boolean => fields.length > 1 && namesAny(fields, textNames);
  const hasLaterHeader = readings.some(({ rows }) => rows.some(isHeader));
  const single = hasProse && !hasLaterHeader ? findSingleColumnOfProse(readings) : undefined;
  if (single !== undefined) {
    const layout = withColumns(name, single.separator, single.rows, single.rows[0], 1, null);
    return askedLabel === null ? layout : { ...layout, label: labelIn(name, layout.columns, [], askedLabel) };
  }

  // A title such as "Class list" names no column, so the other usual names do not count between spaces.
  const namesUsualLabel = (reading: Reading): boolean =>
    askedLabel === undefined && reading.separator !== 'spaces' && namesLabel(reading, readings, labelNames, hasProse);
  const readingWithLabel =
    readings.find((reading) => namesLabel(reading, readings, names, hasProse)) ?? readings.find(namesUsualLabel);
  const { separator, rows } = readingWithLabel ?? mostRegular(readings);
  const width = usualWidth(rows);
  if (width < 2 && readingWithLabel === undefined) {
    throw new DatasetRefused(
      `${name}:${rows[0]?.line ?? 1}`,
      'there is one column only: commas, semicolons, tabs, "|" or spaces were expected between fields',
    );
  }
  const header = askedLabel === null ? unaidedHeaderOf(rows, width) : headerOf(rows, width, names);
  return withColumns(name, separator, rows, header, width, askedLabel);
}

/** The layout of a text that has commas between its fields, and the names of its columns in the first line. */
export function plainLayoutOf(name: string, pieces: () => Iterable<string>, askedLabel: AskedLabel): Layout {
  const rows = firstRows(name, pieces, 'comma', () => {});
  const [header] = rows;
  if (header === undefined) throw new DatasetRefused(name, 'is empty; a table was expected');
  return withColumns(name, 'comma', rows, header, header.fields.length, askedLabel);
}

/** The layout that a header gives by itself, without a label. `rows` begin with the header. Throws `DatasetRefused`. */
export function headerLayoutOf(name: string, separator: Separator, rows: readonly Row[]): Layout {
  const header = rows[0]!;
  const subheaders = subheadersOf(header, rows);
  const [questions, ids] = subheaders;
  // Some cells of one person must not turn the row above them into questions.
  const hasAllIds = header.fields.every((_, column) => isImportId(ids?.fields[column] ?? ''));
  if (ids !== undefined && !hasAllIds && !asksResponseId(header, questions!)) {
    const why = 'it is unclear whether this is a row of questions, as Qualtrics writes it';
    throw new DatasetRefused(`${name}:${questions!.line}`, `${why}: export the column ResponseId too`);
  }
  return withColumns(name, separator, [header, ...subheaders], header, header.fields.length, null);
}

/** The layout of a table whose format names its columns. `body` has some of its rows, as texts. */
export function knownLayoutOf(
  name: string,
  names: readonly string[],
  marked: ReadonlySet<number>,
  body: readonly (readonly string[])[],
  askedLabel: AskedLabel,
  hasProse = false,
): Layout {
  const columns = withUniqueNames(names.map(visibleText));
  if (!hasProse && askedLabel !== null) refuseWidth(name, columns, askedLabel);

  // A stored index comes after the other columns, and becomes the label only if it is named as such.
  const dataColumns = [...columns.keys()].filter((at) => !marked.has(at));
  const rows = body.map((fields) => ({ line: 0, fields }));
  const label = askedLabel === null ? -1 : labelIn(name, columns, rows, askedLabel, dataColumns);
  const index = new Set(names[0] === '' && names.length > 2 ? [0, ...marked] : marked);
  index.delete(label);
  return { separator: 'comma', headerLine: 1, firstLine: 2, columns, label, index };
}

function refuseWidth(where: string, { length }: readonly string[], askedLabel: AskedLabel): void {
  if (length < 2 && askedLabel !== null) throw new DatasetRefused(where, 'there is no column beside the label');
  if (length - 1 <= sampleSideMax) return;
  throw new DatasetRefused(where, `${length - 1} columns of features are more than ${sampleSideMax}`);
}

function isSingleColumn([header, ...body]: readonly Row[]): boolean {
  if (header?.fields.length !== 1 || /[,;|]/u.test(header.fields[0]!) || isNumber(header.fields[0]!)) return false;
  return body.every(({ fields }) => fields.length === 1 && (isNumber(fields[0]!) || !/[,;| ]/u.test(fields[0]!)));
}

/** Whether a field is one of the `names`, which are folded. */
export const namesAny = (fields: readonly string[], names: readonly string[]): boolean =>
  fields.some((field) => names.includes(folded(field.replace(/^#\s*/u, ''))));

function firstRows(
  name: string,
  pieces: () => Iterable<string>,
  separator: Separator,
  onProblem: (error: DatasetRefused) => void,
): Row[] {
  const rows: Row[] = [];
  try {
    for (const row of rowsOf(name, pieces(), separator)) {
      if (!isBlank(row.fields)) rows.push(row);
      if (rows.length >= headRows || row.line > headLines) break;
    }
  } catch (error) {
    // A stray quote may be an error with one separator only. The full read reports the errors for the chosen separator.
    if (!(error instanceof DatasetRefused)) throw error;
    onProblem(error);
  }
  return rows;
}

/** The number of fields that most rows have. */
function usualWidth(rows: readonly Row[]): number {
  const counts = new Map<number, number>();
  for (const { fields } of rows) counts.set(fields.length, (counts.get(fields.length) ?? 0) + 1);
  return [...counts].reduce(
    (best, entry) => (entry[1] > best[1] || (entry[1] === best[1] && entry[0] > best[0]) ? entry : best),
    [0, 0],
  )[0];
}

interface Reading {
  readonly separator: Separator;
  readonly rows: readonly Row[];
  /** Whether a stray quote has ended the rows early. */
  readonly isCutShort: boolean;
}

/** The share of the rows that have the usual number of fields; 0 if that number is 1. */
function regularity({ rows }: Reading): number {
  const width = usualWidth(rows);
  return width < 2 ? 0 : rows.filter(({ fields }) => fields.length === width).length / rows.length;
}

/**
 * Below a title, at least this share of the rows has the same number of fields. Commas in free text are less regular.
 */
const titledRegularityMin = 0.75;

/** Titles and notes may make the right reading less regular than another one by this share of the rows. */
const regularityMargin = 0.25;

/**
 * Whether a reading has a header that names the label. A cell may have that name between commas or spaces, so below the
 * first row, and in free text, the name counts only in a reading that is about as regular as any.
 */
function namesLabel(reading: Reading, all: readonly Reading[], names: readonly string[], hasProse: boolean): boolean {
  const { separator, rows } = reading;
  const naming = rows.filter(({ fields }) => fields.length > 1 && namesAny(fields, names));
  if (naming.length === 0) return false;
  if (naming[0] === rows[0] && !hasProse) return true;

  const best = Math.max(...all.filter((other) => other !== reading).map(regularity), 0);
  if (separator === 'spaces' && best >= titledRegularityMin) return false;
  // Its few rows say nothing of its regularity, and the full read names the line of the quote.
  if (reading.isCutShort && separator !== 'spaces' && naming[0] === rows.find(({ fields }) => fields.length > 1)) {
    return true;
  }
  const width = usualWidth(rows);
  return regularity(reading) >= best - regularityMargin && naming.some((row) => filledCells(row).length <= width);
}

/** The reading of a file that has only a name in its first line, and a text in each further row. */
function findSingleColumnOfProse(readings: readonly Reading[]): Reading | undefined {
  if (readings.some((reading) => reading.rows[0]?.fields.length !== 1 || regularity(reading) >= titledRegularityMin)) {
    return undefined;
  }
  // Tabs come first, because a file of one column need not put its commas in quotes.
  const isSingle = ({ rows }: Reading): boolean => rows.every(({ fields }) => fields.length === 1);
  return readings.find((reading) => reading.separator === 'tab' && isSingle(reading)) ?? readings.find(isSingle);
}

/**
 * The separator that gives most rows the same number of fields. On a tie the comma has low priority, since it may mark
 * decimals.
 */
function mostRegular(readings: readonly Reading[]): Reading {
  const rank = ['semicolon', 'tab', 'bar', 'comma', 'spaces'];
  return readings.toSorted(
    (a, b) => regularity(b) - regularity(a) || rank.indexOf(a.separator) - rank.indexOf(b.separator),
  )[0]!;
}

/** Whether at least half of a row's cells occur in their columns in rows that are not copies of it. */
function hasRecurringCells(row: Row, rows: readonly Row[]): boolean {
  const others = rows.filter(({ fields }) => fields.some((cell, column) => cell !== row.fields[column]));
  const recurs = (cell: string, column: number): boolean =>
    isFilled(cell) && others.some(({ fields }) => fields[column] === cell);
  return 2 * row.fields.filter(recurs).length >= filledCells(row).length;
}

/** The row that names the columns; undefined if the table has no header. */
function headerOf(rows: readonly Row[], width: number, names: readonly string[]): Row | undefined {
  const filledRows = rows.filter((row) => filledCells(row).length >= Math.max(2, width / 2));
  // A cell may equal a column's name, so a row with numbers or recurring values can be the header only if it is the first.
  const isData = (row: Row): boolean => row.fields.some(isNumber) || hasRecurringCells(row, filledRows);
  const naming = rows.filter(({ fields }) => fields.length > 1 && namesAny(fields, [...names, ...labelNames]));
  const mayName = naming.filter((row) => row === filledRows[0] || (!isData(row) && filledCells(row).length <= width));
  const rowWithLabel =
    mayName.find(({ fields }) => namesAny(fields, names)) ??
    mayName.find(({ fields }) => fields.length >= width - 1 && namesAny(fields, labelNames));
  if (rowWithLabel !== undefined) return rowWithLabel;
  const isNumeric = Array.from({ length: width }, (_, column) => {
    const cells = filledRows.map(({ fields }) => fields[column] ?? '').filter((cell) => !isMissing(cell.trim()));
    return cells.filter(isNumber).length * 2 >= cells.length && cells.length > 1;
  });
  const first = filledRows[0];
  if (first === undefined) return undefined;
  if (!isNumeric.includes(true)) {
    // All columns are text. Values tend to recur in their column, and column names do not.
    const recurs = first.fields.some(
      (cell, column) => isFilled(cell) && filledRows.slice(1).some(({ fields }) => fields[column] === cell),
    );
    return recurs ? undefined : first;
  }
  const body = filledRows.findIndex(({ fields }) =>
    fields.some((cell, column) => isNumeric[column] === true && isNumber(cell)),
  );
  const above = filledRows.slice(0, body);
  if (above.length === 0) return isCounting(first) ? first : undefined;
  const countDistinctCells = (row: Row): number => new Set(filledCells(row)).size;
  return above.reduce((best, row) => (countDistinctCells(row) > countDistinctCells(best) ? row : best));
}

/**
 * Whether the first row has a text for each column that does not recur below it, while some column's values do recur.
 */
function isNameList([first, ...below]: readonly Row[], width: number): boolean {
  if (first?.fields.length !== width || first.fields.some(isNumber)) return false;
  const columns = first.fields.map((_, column) => below.map(({ fields }) => fields[column]));
  if (columns.some((cells, column) => cells.includes(first.fields[column]))) return false;
  return columns.some((cells) => 2 * new Set(cells).size <= cells.length);
}

/** Finds the header when no column's name is known. Titles are skipped, and some names may be numbers. */
function unaidedHeaderOf(rows: readonly Row[], width: number): Row | undefined {
  // Only the header of R's tables is one field short.
  const short = rows.findIndex(({ fields }) => fields.length >= width - 1);
  const isTitle = rows[short]?.fields.length === width - 1 && isNameList(rows.slice(short + 1), width);
  const full = rows.slice(isTitle ? short + 1 : 0).filter(({ fields }) => fields.length >= width - 1);
  const found = headerOf(full, width, []);
  const start = full.findIndex((row) => new Set(filledCells(row)).size >= Math.max(2, width - 1));
  const [first, ...below] = start < 0 ? [] : full.slice(start);
  if (first === undefined || (found !== undefined && found.line >= first.line)) return found;

  // A name is a text that occurs once, above a column of numbers or of recurring texts.
  const isName = (cell: string, column: number): boolean => {
    const cells = below.map(({ fields }) => fields[column] ?? '');
    if (isNumber(cell) || isMissing(cell.trim()) || cells.includes(cell)) return false;
    return cells.every(isNumber) || 2 * new Set(cells).size <= cells.length;
  };
  return first.fields.some(isName) ? first : found;
}

/** Whether a row is 0, 1, 2 … or 1, 2, 3 …, which is how pandas names unnamed columns. Its index has an empty name. */
function isCounting({ fields }: Row): boolean {
  const names = fields[0]!.trim() === '' ? fields.slice(1) : fields;
  return (
    names.length > 2 &&
    names.every((cell, index) => /^\d+$/u.test(cell) && Number(cell) === Number(names[0]) + index) &&
    Number(names[0]) < 2
  );
}

const isImportId = (field: string): boolean => field.startsWith('{"ImportId":');
const asksResponseId = (header: Row, { fields }: Row): boolean =>
  fields[header.fields.indexOf('ResponseId')] === 'Response ID';

/** The rows that Qualtrics writes below the names: the questions, and usually also their ids for an import. */
function subheadersOf(header: Row, rows: readonly Row[]): Row[] {
  const [questions, ids] = rows.filter(({ line }) => line > header.line);
  if (questions === undefined) return [];
  if (ids?.fields.some(isImportId) === true) return [questions, ids];
  return asksResponseId(header, questions) ? [questions] : [];
}

/** The other rows of a table with row names are notes, or are refused with their own lines. */
const rowNamesShareMin = 0.75;

function withColumns(
  name: string,
  separator: Separator,
  rows: readonly Row[],
  header: Row | undefined,
  width: number,
  askedLabel: AskedLabel,
): Layout {
  const subheaders = header === undefined ? [] : subheadersOf(header, rows);
  const lastHeader = subheaders.at(-1) ?? header;
  const body =
    lastHeader === undefined
      ? rows.filter(({ fields }) => fields.length >= width)
      : rows.filter(({ line }) => line > lastHeader.line);
  const written = header === undefined ? Array.from({ length: width }, () => '') : header.fields.map(visibleText);
  written[0] = written[0]!.replace(/^#\s*/u, '');
  while (
    written.length > 1 &&
    unnamed.test(written.at(-1)!) &&
    body.every(({ fields }) => !isFilled(fields[written.length - 1] ?? ''))
  ) {
    written.pop();
  }
  const index = new Set<number>();
  // R writes row names in a first column that has no header field.
  const longer = body.filter(({ fields }) => fields.length === written.length + 1);
  const hasRowNames =
    header !== undefined &&
    longer.length > rowNamesShareMin * body.length &&
    longer.some(({ fields }) => isFilled(fields.at(-1)!)) &&
    namesRows(longer, separator);
  if (hasRowNames) written.unshift('');
  if (header !== undefined && written.length > 2 && written[0] === '') index.add(0);
  const columns = header === undefined ? written.map((_, column) => `${column + 1}`) : withUniqueNames(written);
  const where = `${name}:${header?.line ?? rows[0]!.line}`;
  refuseWidth(where, columns, askedLabel);
  const label = askedLabel === null ? -1 : labelIn(where, columns, body, askedLabel);
  index.delete(label);
  if (written.filter((text) => text !== '' && text === columns[label]).length > 1) {
    throw new DatasetRefused(where, `two columns are called ${quoted(columns[label]!)}`);
  }
  const firstLine = lastHeader === undefined ? body[0]!.line : lastHeader.line + 1;
  const questions = subheaders[0] && { questions: subheaders[0].fields.map(visibleText) };
  return { separator, headerLine: header?.line ?? null, firstLine, columns, ...questions, label, index };
}

/**
 * Whether the extra field of each row is a leading row name. R's row names are unique. With commas as separators, the
 * extra field could also be the decimals of a number such as 1,5, which would shift all later values by one column.
 */
function namesRows(body: readonly Row[], separator: Separator): boolean {
  const names = body.map(({ fields }) => fields[0]!.trim());
  if (new Set(names).size < names.length) return false;
  const areCounted = names.every((name, row) => /^\d+$/u.test(name) && Number(name) === Number(names[0]) + row);
  if (separator !== 'comma' || areCounted || body.some(({ fields }) => fields.some((cell) => /\d\.\d/u.test(cell)))) {
    return true;
  }
  const areDigits = body[0]!.fields.map((_, column) =>
    body.every(({ fields }) => /^\s*-?\d+\s*$/u.test(fields[column]!)),
  );
  return !areDigits.some((isDigits, column) => isDigits && areDigits[column + 1] === true);
}

/** Gives every column a unique name. */
function withUniqueNames(written: readonly string[]): readonly string[] {
  const taken = new Set<string>();
  return written.map((name, index) => {
    let uniqueName = name === '' ? `column ${index + 1}` : name;
    for (let number = 2; taken.has(uniqueName); number += 1) uniqueName = `${name} (${number})`;
    taken.add(uniqueName);
    return uniqueName;
  });
}

/**
 * The index of a named column, ignoring case if there is no exact match; −1 without a match. Throws if the name is
 * ambiguous.
 */
export function columnNamed(where: string, columns: readonly string[], wanted: string): number {
  const exact = columns.indexOf(visibleText(wanted));
  if (exact >= 0) return exact;
  const alike = [...columns.keys()].filter((column) => folded(columns[column]!) === folded(wanted));
  if (alike.length > 1) {
    throw new DatasetRefused(
      where,
      `${alike.map((column) => quoted(columns[column]!)).join(' and ')} could both be ${quoted(wanted)}: write the one that is meant`,
    );
  }
  return alike[0] ?? -1;
}

/**
 * The index of the label column. If no name identifies it, it is the last of the `candidates`, provided that this is
 * the only column of texts.
 */
function labelIn(
  where: string,
  columns: readonly string[],
  body: readonly Row[],
  askedLabel: string | undefined,
  candidates: readonly number[] = [...columns.keys()],
): number {
  if (askedLabel !== undefined) {
    const found = columnNamed(where, columns, askedLabel);
    if (found >= 0) return found;
    throw new DatasetRefused(
      where,
      `there is no column ${quoted(askedLabel)} for the label; there are ${listed(columns)}`,
    );
  }
  for (const name of labelNames) {
    const found = columnNamed(where, columns, name);
    if (found >= 0) return found;
  }
  const last = candidates.at(-1)!;
  const texts = candidates.filter((column) => {
    const cells = body.map(({ fields }) => (fields[column] ?? '').trim()).filter((cell) => !isMissing(cell));
    return cells.length > 0 && !cells.some(isNumber);
  });
  if (texts.length === 1 && texts[0] === last) return last;
  throw new DatasetRefused(
    where,
    `no column is called "label": name the one to learn with training.label, which may be ${listed(columns)}`,
  );
}

/** Lists column names for a message, and abridges a long list. */
export function listed(columns: readonly string[]): string {
  const shown =
    columns.length > 12 ? [...columns.slice(0, 10).map(quoted), '…', quoted(columns.at(-1)!)] : columns.map(quoted);
  return shown.join(', ');
}
