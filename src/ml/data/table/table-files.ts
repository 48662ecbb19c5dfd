/**
 * Reads the files of a table into one set of cells. Each file has its own layout; its columns are matched with the
 * first's by name.
 */
import { DatasetRefused } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import type { OwnOptions } from '../own-options.ts';
import type { DataFile } from '../own-samples.ts';
import { isNamedForScreening } from '../persons/column-search.ts';
import { namedPersonColumn } from '../sites/site-policy.ts';
import { TableCells, type Spelling } from './cells.ts';
import { columnsNamed } from './columns.ts';
import { commonDecimal, isUnclear } from './decimal-marks.ts';
import { hasVerbatimCategories, makeSpellingMatcher, type DurationUnit } from './earlier-model.ts';
import { findLabelLeaks } from './label-leaks.ts';
import { columnNamed, labelNames, listed, type Layout } from './layout.ts';
import { isPartFile } from './partition-keys.ts';
import type { TableOptions } from './reading.ts';
import { rowsOf, type Row } from './rows.ts';
import { isText, openTableFile, type TableFile, type TextFile } from './table-file.ts';
import type { TableText } from './text.ts';
import { categoryReader, durationUnitOf, numberReader, type CellReader } from './typed-cells.ts';
import type { TypedColumn } from './typed-table.ts';
import { withUsedColumns, type ColumnUse } from './used-columns.ts';
import { quoted, visibleText, type Decimal } from './values.ts';

export interface ReadTable {
  readonly cells: TableCells;
  readonly files: readonly TableFile[];
  /** Layout, encoding and decimal mark are those of the first file. */
  readonly layout: Layout;
  readonly encoding: string;
  readonly decimal: Decimal;
  /** The columns that are learned, and the one that names clients. */
  readonly outputs: readonly number[];
  readonly client: number | undefined;
  /** The columns of free text. `cells` tells only whether each of their cells is blank. */
  readonly prose: readonly number[];
  /** The number of rows from training files, which come first. */
  readonly trainingRows: number;
  /** Columns of the first file that another one lacks, each with such a file. Test data need no clients. */
  readonly lacking: ReadonlyMap<number, string>;
  /** Columns that only later files have. */
  readonly surplus: readonly string[];
  /** Columns that are no features whatever their kind, each with the reason. */
  readonly unused: ReadonlyMap<number, string>;
  /** The keys of partitions, which are categories even where they look like numbers. */
  readonly keys: ReadonlySet<number>;
  /** For each column its unit, if it has durations that are read as numbers. */
  readonly units: readonly (DurationUnit | undefined)[];
}

interface ColumnUses extends Pick<ReadTable, 'outputs' | 'client' | 'prose'> {
  readonly ignored: readonly number[];
  /** The columns whose cells stay text even where they look like numbers. */
  readonly texts: readonly number[];
  readonly spellings: readonly (Spelling | undefined)[];
}

/** All free texts count as one category, so that `TableCells` finds their gaps and does not keep them. */
const markProse: Spelling = (text) => (text === '' ? null : 'text');

function findProseColumns(fileName: string, { columns }: Layout, options: TableOptions, outputs: readonly number[]) {
  const prose = (options.text ?? []).map((name) => {
    const at = columnNamed(fileName, columns, name);
    if (at >= 0) return at;
    throw new DatasetRefused(fileName, `there is no column ${quoted(name)} for the text; there are ${listed(columns)}`);
  });
  const learned = prose.find((at) => outputs.includes(at));
  if (learned === undefined) return [...new Set(prose)];
  const remedy = 'name the classes with training.label, or write training.predict: text to learn the text itself';
  throw new DatasetRefused(fileName, `the column ${quoted(columns[learned]!)} is both text and label: ${remedy}`);
}

/** Finds the columns that the options name. */
function columnUsesOf(fileName: string, layout: Layout, options: TableOptions): ColumnUses {
  const furtherLabels = [options.label ?? []].flat().slice(1);
  const findColumns = (names: readonly string[] | undefined): number[] => [
    ...columnsNamed(fileName, layout.columns, names),
  ];
  const outputs = options.predict === 'text' ? [] : [...new Set([layout.label, ...findColumns(furtherLabels)])];
  const clients = findColumns([options.partitionBy ?? []].flat());
  const [client] = clients;
  if (options.predict === 'numbers' && outputs.some((column) => column === client)) {
    throw new DatasetRefused(
      fileName,
      'training.partitionBy names a column of the numbers to predict: name that of the clients',
    );
  }
  const prose = findProseColumns(fileName, layout, options, outputs);
  const unused = prose.length === 0 ? findColumns(options.ignore) : [...layout.columns.keys()];
  const ignored = unused.filter((column) => ![...outputs, ...prose, client].includes(column));
  const verbatim = findColumns(options.verbatim);
  const known = new Map(options.modelColumns);
  const spellings = layout.columns.map((column, at): Spelling | undefined => {
    if (prose.includes(at) && at !== client) return markProse;
    if (verbatim.includes(at)) return (text) => (text === '' ? null : text);
    const model = known.get(column);
    return model !== undefined && hasVerbatimCategories(model) ? makeSpellingMatcher(model) : undefined;
  });
  const spelled = [...spellings.keys()].filter((at) => spellings[at] !== undefined);
  const texts = [...(options.predict === 'numbers' ? [] : outputs), ...clients, ...findColumns(options.categories)];
  return { outputs, client, prose, ignored, texts: [...texts, ...spelled], spellings };
}

/** A file with the place in it of each column of the first; −1 where it lacks one. */
interface MatchedFile {
  readonly source: DataFile;
  readonly file: TableFile;
  readonly order: readonly number[];
}

function matchFile(source: DataFile, file: TableFile, first: TableFile): MatchedFile {
  const own = file.layout;
  const order = first.layout.columns.map((column, at) =>
    own.columns[at] === column ? at : columnNamed(file.name, own.columns, column),
  );
  if (own.headerLine !== null || file.ownColumns === first.ownColumns) return { source, file, order };
  throw new DatasetRefused(
    file.name,
    `${file.ownColumns} columns without names do not match the ${first.ownColumns} of ${first.name}`,
  );
}

/** How the typed cells of a column are read, or why they are not. */
interface TypedUse {
  readonly readerOf: (column: TypedColumn) => CellReader;
  readonly unused?: string;
  readonly unit?: DurationUnit | undefined;
}

const noCell: CellReader = () => null;

/** Decides by the options, then by the earlier model, and then by the types in all files. */
function typedUseOf(
  at: number,
  name: string,
  parts: readonly TypedColumn[],
  uses: ColumnUses,
  options: TableOptions,
): TypedUse {
  const model = options.modelColumns?.find(([column]) => column === name)?.[1];
  const has = (type: TypedColumn['type']): boolean => parts.some((column) => column.type === type);
  const unit = durationUnitOf(parts, model);
  const asNumbers: TypedUse = { readerOf: (column) => numberReader(column, unit?.ticksPerSecond), unit };
  const hasNames = model !== undefined && model.texts.length > 0;
  const asCategories: TypedUse = { readerOf: (column) => categoryReader(column, hasNames ? model : undefined) };
  const skipColumn = (unused: string): TypedUse => ({ readerOf: () => noCell, unused });

  if (uses.ignored.includes(at)) return skipColumn('as asked');
  if (uses.spellings[at] === markProse) {
    return { readerOf: (column) => (row) => markProse(visibleText(String(column.cellAt(row) ?? ''))) };
  }
  if (uses.texts.includes(at)) return asCategories;
  if (uses.outputs.includes(at)) return asNumbers;
  const whyUnused = parts.find((column) => column.whyUnused !== undefined)?.whyUnused;
  if (whyUnused !== undefined) return skipColumn(whyUnused);
  if (model !== undefined && !hasNames) return asNumbers;
  if (model === undefined && parts.some((column) => column.isIndex === true)) {
    return skipColumn('it is the index of the DataFrame');
  }
  if (hasNames && parts.some(({ period }) => period !== undefined)) return asCategories;
  if (has('time')) return skipColumn('it holds dates or times');
  const hasTexts = parts.some(({ type, isMostlyNumbers }) => type === 'category' && (hasNames || !isMostlyNumbers));
  return (hasTexts || has('truth')) && options.features !== 'tokens' ? asCategories : asNumbers;
}

function partsAt(at: number, files: readonly MatchedFile[]): TypedColumn[] {
  return files.flatMap(({ file, order }) => (isText(file) || order[at]! < 0 ? [] : [file.columns[order[at]!]!]));
}

function unusedColumns(first: TableFile, typed: readonly TypedUse[]): Map<number, string> {
  const { index } = first.layout;
  const isNamed = (at: number): boolean => !isText(first) && first.columns[at]!.isIndex === true;
  const unnamed = [...index].filter((at) => !isNamed(at));
  return new Map([
    ...unnamed.map((at) => [at, 'it has no name and only numbers or names the rows'] as const),
    ...typed.flatMap(({ unused }, at) => (unused === undefined ? [] : [[at, unused] as const])),
  ]);
}

/** The columns that some file lacks, and those that the first does not have. */
function differencesOf(
  files: readonly MatchedFile[],
  client: number | undefined,
): Pick<ReadTable, 'lacking' | 'surplus'> {
  const lacking = new Map<number, string>();
  const surplus = new Set<string>();
  for (const { source, file, order } of files) {
    for (const [column, at] of order.entries()) {
      if (at < 0 && !(source.isTest && column === client)) lacking.set(column, file.name);
    }
    const matched = new Set([...order, ...file.layout.index]);
    for (const [at, column] of file.layout.columns.entries()) if (!matched.has(at)) surplus.add(column);
  }
  return { lacking, surplus: [...surplus] };
}

function decimalIn(file: TextFile, withoutNumbers: readonly number[], options: TableOptions): Decimal {
  return file.decimal ?? options.decimal ?? decimalOf(file.name, file.text, file.layout, new Set(withoutNumbers));
}

/** Where the text itself is learned, its column takes the place of the label in the layout. Throws `DatasetRefused`. */
function openFirstFile(file: DataFile, { label, text, predict, isDecoded }: TableOptions, gunzip: Gunzip): TableFile {
  const asked = [label ?? []].flat()[0];
  if (text === undefined || asked !== undefined) return openTableFile(file, asked, gunzip, isDecoded);

  const { layout } = openTableFile(file, null, gunzip, isDecoded);
  const [first] = findProseColumns(file.name, layout, { text }, []);
  if (predict === 'text') return openTableFile(file, layout.columns[first!], gunzip, isDecoded);
  const usual = labelNames.find((name) => columnNamed(file.name, layout.columns, name) >= 0);
  if (usual !== undefined) return openTableFile(file, usual, gunzip, isDecoded);
  throw new DatasetRefused(
    file.name,
    `no column is called "label": name the one to learn with training.label, which may be ${listed(layout.columns)}, ` +
      'or write training.predict: text to learn the text itself',
  );
}

function columnUseOf(options: OwnOptions): ColumnUse {
  const { label, text, predict, partitionBy, categories, verbatim, ignore = [] } = options;
  const declared = Object.keys(options.consentColumns ?? {});
  const named = [label, text, partitionBy, categories, verbatim, declared, namedPersonColumn(options)];
  const ofModel = (options.modelColumns ?? []).map(([column]) => column);
  return {
    named: [...named.flatMap((names) => names ?? []), ...ofModel],
    guessed: label === undefined && predict !== 'text' ? labelNames : [],
    ignored: ignore,
    usesOthers: text === undefined,
  };
}

/** Throws `DatasetRefused`. */
export function readTable(name: string, given: readonly DataFile[], options: OwnOptions, gunzip: Gunzip): ReadTable {
  const { isDecoded } = options;
  const ofModel = options.modelColumns?.flatMap(([column, { texts }]) => [column, ...texts]) ?? [];
  const sources = given.map((file) => ({ ...file, textColumns: options.text, knownTexts: ofModel }));
  const files = withUsedColumns(sources, columnUseOf(options), gunzip);
  const first = openFirstFile(files[0]!, options, gunzip);
  const { layout } = first;
  // A small file has too few words to tell its encoding, so it is read as the first file spells them.
  const [beginning = ''] = isText(first) ? first.text.pieces() : [];
  const knownTexts = [...ofModel, ...layout.columns, beginning];
  const openLater = (source: DataFile): TableFile =>
    openTableFile({ ...source, knownTexts }, layout.columns[layout.label], gunzip, isDecoded);
  const open = (source: DataFile, at: number): MatchedFile =>
    matchFile(source, at === 0 ? first : openLater(source), first);
  const matched = files.map(open);

  const uses = columnUsesOf(first.name, layout, options);
  const { outputs, client, prose, ignored, texts, spellings } = uses;
  const typed = isText(first)
    ? []
    : layout.columns.map((column, at) => typedUseOf(at, column, partsAt(at, matched), uses, options));
  const isKey = (at: number): boolean => at >= first.ownColumns && !outputs.includes(at);
  const areTexts = layout.columns.map((_, at) => texts.includes(at) || isKey(at));
  const cells = new TableCells(name, layout.columns, areTexts, client, layout.label);

  let firstDecimal: Decimal | undefined;
  let trainingRows = 0;
  const readFiles: TableFile[] = [];
  for (const { source, file, order } of matched) {
    const withoutNumbers = [...texts, ...ignored].map((column) => order[column]!);
    const decimal = isText(file) ? decimalIn(file, withoutNumbers, options) : 'point';
    firstDecimal ??= decimal;
    const before = cells.rows;
    cells.beginFile({
      name: file.name,
      decimal,
      order,
      isTyped: !isText(file),
      client: source.client ?? file.name,
      spellings,
    });
    readFiles.push(addRows(cells, file, order, typed));

    const mayBeEmpty = files.length > 1 && (isPartFile(file.name) || !isText(file));
    const needed =
      files.length === 1 && (options.predict ?? 'classes') === 'classes' ? '; at least 2 classes are needed' : '';
    if (cells.rows === before && !mayBeEmpty) throw new DatasetRefused(file.name, `there are no rows${needed}`);
    if (!source.isTest) trainingRows = cells.rows;
  }
  if (cells.rows === 0) throw new DatasetRefused(name, 'there are no rows');

  const unused = unusedColumns(first, typed);
  const isCandidate = (at: number): boolean =>
    options.features !== 'tokens' &&
    ![outputs, prose, ignored, texts].some((columns) => columns.includes(at)) &&
    !unused.has(at);
  const leaks = findLabelLeaks(cells, [...layout.columns.keys()].filter(isCandidate), outputs);
  return {
    cells,
    files: readFiles,
    layout,
    encoding: isText(first) ? first.text.encoding : 'UTF-8',
    decimal: firstDecimal!,
    outputs,
    client,
    prose,
    trainingRows,
    unused: new Map([...unused, ...leaks]),
    keys: new Set([...layout.columns.keys()].filter(isKey)),
    units: typed.map(({ unit }) => unit),
    ...differencesOf(matched, client),
  };
}

/** Gives the file, with the cells that the search for persons and consent would else need another pass for. */
function addRows(cells: TableCells, file: TableFile, order: readonly number[], typed: readonly TypedUse[]): TableFile {
  if (isText(file)) {
    const { columns } = file.layout;
    const places = [...columns.keys()].filter((place) => isNamedForScreening(columns[place]!));
    const kept = places.map((place) => ({ place, texts: [] as string[] }));
    for (const row of file.records({ onRemark: (line) => cells.addRemark(line) })) {
      cells.add(row);
      for (const { place, texts } of kept) texts.push(row.fields[place] ?? '');
    }
    return { ...file, keptCells: new Map(kept.map(({ place, texts }) => [place, texts])) };
  }
  if (typed.length === 0) throw new DatasetRefused(file.name, 'it has typed columns, and the first file is text');
  cells.addTyped(
    file.rows,
    order.map((at, column) => (at < 0 ? noCell : typed[column]!.readerOf(file.columns[at]!))),
  );
  return file;
}

/**
 * Detects the decimal mark from the first unambiguous numbers. Throws if there are only ambiguous ones such as 1.234,
 * except that in a comma-separated file such a point is taken as the decimal mark.
 */
function decimalOf(name: string, text: TableText, layout: Layout, withoutNumbers: ReadonlySet<number>): Decimal {
  const { separator, firstLine } = layout;
  const mayTell = (piece: string): boolean => (separator === 'comma' ? piece.includes('"') : /\d[.,]/u.test(piece));
  if (!hasPiece(text, mayTell)) return 'point';
  const columns = [...layout.columns.keys()].filter((column) => !withoutNumbers.has(column));
  function* readBody(): Generator<Row> {
    for (const row of rowsOf(name, text.pieces(), separator)) if (row.line >= firstLine) yield row;
  }
  const common = commonDecimal(readBody(), columns);
  if (common !== undefined) return common;

  for (const { line, fields } of readBody()) {
    const cell = columns.map((column) => fields[column] ?? '').find((field) => isUnclear(field, separator));
    if (cell === undefined) continue;
    const [asPoint, asComma] = cell.includes('.') ? ['a fraction', 'thousands'] : ['thousands', 'a fraction'];
    throw new DatasetRefused(
      `${name}:${line}`,
      `${quoted(cell.trim())} could be ${asPoint} or ${asComma}, and no other number tells: say training.decimal: point, or comma`,
    );
  }
  return 'point';
}

/** Whether any chunk of the text satisfies the predicate; only one chunk is in memory at a time. */
function hasPiece({ pieces }: TableText, isSuch: (piece: string) => boolean): boolean {
  for (const piece of pieces()) if (isSuch(piece)) return true;
  return false;
}
