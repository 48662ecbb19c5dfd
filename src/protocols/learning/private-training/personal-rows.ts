/**
 * Reads the rows of persons from a CSV file into the layout of a scenario's data set.
 *
 * Columns, categories, classes and scaling all come from that public data set, so no person's rows change how another's
 * are encoded.
 */
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { present } from '../../../kernel/assert.ts';
import {
  DatasetRefused,
  featuresPerSample,
  selectSamples,
  type Dataset,
  type DatasetSplit,
  type NamedFile,
} from '../../../ml/data/dataset.ts';
import { findDataset, type Gunzip } from '../../../ml/data/datasets.ts';
import { labelsOf } from '../../../ml/data/labels.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { findConsentColumns } from '../../../ml/data/persons/column-search.ts';
import { adviceOnFlags, type ConsentDeclarations } from '../../../ml/data/persons/declarations.ts';
import { findPersonColumns, personKeyOf } from '../../../ml/data/persons/person-column.ts';
import { screenRows, type ScreenedRows, type ScreeningRules } from '../../../ml/data/persons/row-screening.ts';
import { scaledRows } from '../../../ml/data/standardised-features.ts';
import { categoryFinder } from '../../../ml/data/table/category-names.ts';
import { decimalInRow, type RowEvidence } from '../../../ml/data/table/decimal-marks.ts';
import { columnNamed, layoutOf, type Layout } from '../../../ml/data/table/layout.ts';
import { privateRowsOf } from '../../../ml/data/table/private-rows.ts';
import type { FeatureReading, TableOptions } from '../../../ml/data/table/reading.ts';
import { isBlank, type Row } from '../../../ml/data/table/rows.ts';
import { openText, type TableText } from '../../../ml/data/table/text.ts';
import {
  categoryText,
  isMissing,
  isWeaklyMissing,
  quoted,
  visibleText,
  writtenNumber,
  type Decimal,
} from '../../../ml/data/table/values.ts';
import { loadTrainAndTest, readingOptionsOf } from '../training/data.ts';

/** How a scenario's data set encodes a row. */
export interface RowForm extends Pick<TableOptions, 'decimal' | 'missing'> {
  /** The training set without its samples. */
  readonly empty: Dataset;
  readonly scales: DatasetSplit['scales'];
  /** The column of the class, or those of the numbers to predict. */
  readonly outputs: readonly string[];
  /** The names by which a class may be given: lists in the order of the classes. */
  readonly classNames: readonly (readonly string[])[];
  /** Undefined where the data set is no table: all other columns are then the values of a sample, in order. */
  readonly features: readonly FeatureReading[] | undefined;
  /** Columns that the data set itself does not learn from. */
  readonly unused: readonly string[];
  /** Set if the persons have privacy budgets, so that no person's cells may decide how another is screened. */
  readonly isPrivate?: boolean;
  /** For messages: what gives this form, and its key for missing values. By default they are a scenario's. */
  readonly source?: typeof scenarioSource;
}

const scenarioSource = { name: "the scenario's data set", missingKey: 'training.missing' };

/**
 * Loads the dataset and derives the form of its rows. Throws `SectionRefused` for data that cannot be enrolled, such as
 * text.
 */
export function rowFormOf(
  words: Parameters<typeof loadTrainAndTest>[0],
  input: Pick<PrepareInput, 'files' | 'gunzip'>,
): RowForm {
  const { train, scales, encoding } = loadTrainAndTest(words, input);
  if (encoding?.kind === 'text') {
    const remedy = "keep it in a site's table (dataset: sites), where a column of consent and erasures apply";
    throw new SectionRefused(`text cannot be enrolled person by person: ${remedy}`, ['text']);
  }
  const definition = present(
    findDataset(words.dataset, readingOptionsOf(words, input.files)),
    `dataset ${words.dataset}`,
  );
  const samples = definition.samples?.(input);
  const indices = Array.from({ length: train.classes }, (_, index) => String(index));
  return {
    empty: selectSamples(train, []),
    scales,
    decimal: words.decimal,
    missing: words.missing,
    outputs: train.targets === undefined ? [samples?.reading?.label ?? 'label'] : encoding!.outputs,
    classNames: encoding === undefined ? [indices, definition.classNames ?? []] : [encoding.outputs],
    features: encoding?.columns ?? undefined,
    unused: samples?.reading?.columnsLeftOut.map(({ column }) => column) ?? [],
    isPrivate: 'privacy' in words && words.privacy !== undefined,
  };
}

export interface PersonalRows {
  /** By subject; under '' if the file has no column of subjects. */
  readonly persons: ReadonlyMap<string, Dataset>;
  /** The subjects whose rows were not read, because the caller excludes them or they are `unconsenting`. */
  readonly excluded: ReadonlySet<string>;
  /** The subjects of whom a column of the file itself says that they do not consent. */
  readonly unconsenting: ReadonlySet<string>;
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** A column of the file, with the lists of names that it may hold; a column of numbers has none. */
type Column = { readonly column: string; readonly at: number; readonly names: readonly (readonly string[])[] };
/** `fill` is the number, or the place of the name, that a gap becomes. */
type Feature = Column & Pick<FeatureReading, 'kind'> & { readonly fill?: number | undefined };
type Columns = { readonly subject: number; readonly outputs: readonly Column[]; readonly features: readonly Feature[] };

function columnsOf(name: string, { columns, index }: Layout, form: RowForm, subjectColumn: string): Columns {
  const { source = scenarioSource } = form;
  const place = (column: string): number => {
    const at = columnNamed(name, columns, column);
    if (at < 0) {
      throw new DatasetRefused(name, `there is no column ${quoted(column)}, which ${source.name} has: add it`);
    }
    return at;
  };
  const subject = columnNamed(name, columns, subjectColumn);
  const outputs = form.outputs.map((column) => ({
    column,
    at: place(column),
    names: form.empty.targets ? [] : form.classNames,
  }));
  const isOther = (at: number): boolean => at !== subject && !index.has(at) && outputs.every((one) => one.at !== at);
  const features =
    form.features?.map(({ column, kind, texts, fill }) => ({
      column,
      kind,
      fill: typeof fill === 'string' ? texts.indexOf(fill) : fill,
      at: place(column),
      names: texts.length > 0 ? [texts] : [],
    })) ?? columns.flatMap((column, at): Feature[] => (isOther(at) ? [{ column, kind: 'number', at, names: [] }] : []));
  if ([...outputs, ...features].some(({ at }) => at === subject)) {
    throw new DatasetRefused(
      name,
      `the model learns from column ${quoted(subjectColumn)}, so it cannot name the persons: take another`,
    );
  }
  const wanted = featuresPerSample(form.empty);
  if (form.features !== undefined || features.length === wanted) return { subject, outputs, features };
  const found = `it has ${features.length} columns beside the label${subject < 0 ? '' : ' and the subject'}`;
  throw new DatasetRefused(name, `${found}, and the model takes ${wanted} values: give one column for each`);
}

/** The number in a cell, or the place of its name; undefined if it is missing. Throws `DatasetRefused`. */
function valueOf(
  where: string,
  fields: readonly string[],
  { column, at, names }: Column,
  decimal: Decimal,
  source: string,
): number | undefined {
  const cell = fields[at]!;
  const isNumeric = names.length === 0;
  const text = visibleText(cell);
  const placeIn = (list: readonly string[]): number =>
    list.includes(text) ? list.indexOf(text) : (categoryFinder(list)(categoryText(cell, decimal)) ?? -1);
  const value = isNumeric
    ? writtenNumber(cell, decimal)
    : (names.map(placeIn).find((place) => place >= 0) ?? Number.NaN);
  if (!Number.isNaN(value)) return value;
  if (isMissing(text) || (isNumeric ? isWeaklyMissing(text) : text === '-')) return undefined;
  const wanted = isNumeric
    ? `a number with a decimal ${decimal}`
    : `one of those of ${source} (${fewOf(names.flat())})`;
  throw new DatasetRefused(where, `column ${quoted(column)} holds ${quoted(text)}, which is not ${wanted}: correct it`);
}

/** The whole numbers from 0 that a value must be below, where the data set holds pixels or token ids. */
const wholeBelow = ({ empty }: RowForm): number | undefined => ('pixels' in empty ? 256 : empty.vocabulary);

function encodedFeatures(
  where: string,
  values: readonly number[],
  features: readonly Feature[],
  form: RowForm,
): number[] {
  const below = wholeBelow(form);
  return features.flatMap(({ column, kind, names }, place) => {
    const value = values[place]!;
    if (kind === 'texts') return names[0]!.map((_, text) => Number(text === value));
    if (below === undefined || (Number.isInteger(value) && value >= 0 && value < below)) return value;
    throw new DatasetRefused(
      where,
      `column ${quoted(column)} holds ${value}, and the model takes whole numbers from 0 to ${below - 1}`,
    );
  });
}

type ReadRow = { readonly outputs: readonly number[]; readonly features: Float64Array };

function datasetOf(name: string, rows: readonly ReadRow[], { empty, scales }: RowForm): Dataset {
  const labels = labelsOf(empty.classes, rows, ({ outputs }) => (empty.targets ? 0 : outputs[0]!));
  const scaled = (part: keyof ReadRow, scale: NonNullable<RowForm['scales']>['features']): Float32Array =>
    scaledRows(
      {
        name,
        labels,
        classes: empty.classes,
        shape: { channels: 1, height: 1, width: rows[0]![part].length },
        readRow: (row, into) => into.set(rows[row]![part]),
        featureName: (feature) => `value ${feature + 1} of a row`,
      },
      [...rows.keys()],
      scale,
    );
  const common = { labels, ...(empty.targets && { targets: scaled('outputs', scales?.targets) }) };
  return 'pixels' in empty
    ? { ...empty, ...common, pixels: Uint8Array.from(scaled('features', undefined)) }
    : { ...empty, ...common, values: scaled('features', scales?.features) };
}

const noteLines = (words: string, lines: readonly number[]): string[] =>
  lines.length === 0 ? [] : [`${words}: ${lines.length}, the first in line ${lines[0]}.`];

function refuseUnnamed(where: string, column: string, canSkip: boolean): never {
  const remedy = canSkip ? '. In a deployment, you can also enrol with --skip-unconsented' : '';
  throw new DatasetRefused(where, `column ${quoted(column)} is empty: name the person, or remove the row${remedy}`);
}

/** Each row is parsed by itself, so that one person's quote cannot swallow the rows of others. */
function* filledRowsOf(name: string, text: TableText, layout: Layout): Generator<Row> {
  for (const row of privateRowsOf({ name, text, declaredColumns: [], textColumns: [] }, layout)) {
    if (row.line >= layout.firstLine && !isBlank(row.fields)) yield row;
  }
}

/** The decimal mark of a cell, which no other person's row sways. Throws `DatasetRefused`. */
function decimalOfCell(where: string, { at, names }: Column, evidence: RowEvidence): Decimal {
  const cell = evidence.fields[at]!;
  const decimal = evidence.asked ?? decimalInRow(cell, evidence);
  if (decimal !== undefined || names.length > 0) return decimal ?? 'point';
  const why = `${quoted(cell.trim())} could be a fraction or thousands, and no other number of its row tells`;
  throw new DatasetRefused(where, `${why}: write the numbers without marks for thousands, or say training.decimal`);
}

function* cellsOf(rows: Iterable<Row>): Generator<readonly string[]> {
  for (const { fields } of rows) yield fields;
}

interface ScreenedFile {
  readonly name: string;
  readonly layout: Layout;
  /** The place of the column of subjects, and those of the columns that the model predicts. */
  readonly subject: number;
  readonly labels: readonly number[];
  readonly readRows: () => Iterable<Row>;
  /** The person for whom the answers in a row hold. */
  readonly answererOf: (row: Row) => string;
}

/** Judges the columns about consent. */
function screenFile(
  { name, layout, subject, labels, readRows, answererOf }: ScreenedFile,
  declarations: ConsentDeclarations | undefined,
  rules: ScreeningRules,
): ScreenedRows {
  const heads = findConsentColumns([{ name, layout, rows: cellsOf(readRows()) }], declarations);
  const columns = heads.flatMap((head) => {
    const at = layout.columns.indexOf(head.name);
    const labelChosenBy = labels.includes(at) ? ('owner' as const) : undefined;
    return at === subject ? [] : { ...head, at, labelChosenBy, cells: [] as string[] };
  });
  const persons: string[] = [];
  if (columns.length > 0) {
    for (const row of readRows()) {
      persons.push(answererOf(row));
      for (const { at, cells } of columns) cells.push(row.fields[at] ?? '');
    }
  }
  return screenRows(columns, persons, rules);
}

/** How the file's own columns about consent are read. */
export interface ConsentReading {
  readonly declarations?: ConsentDeclarations | undefined;
  /** How the file's owner declares a column. By default it names the flags of the commands. */
  readonly advice?: string;
  /** Set for a file of many persons that has no subjects. A no then holds for the person that its row names, if any. */
  readonly findsPersons?: boolean;
  /** With `findsPersons`: the value of the flag `--person`. */
  readonly person?: string | undefined;
}

/** The place of the column that tells whose each row is, or -1. Throws `DatasetRefused`. */
function findUnitPlace(file: string, { columns }: Layout, rows: readonly Row[], person: string | undefined): number {
  const readColumn = (column: string): (string | undefined)[] =>
    rows.map(({ fields }) => fields[columns.indexOf(column)]);
  const { unit } = findPersonColumns({ file, columns, person, personKey: '--person', cellsOf: readColumn });
  return unit === undefined ? -1 : columns.indexOf(unit);
}

/**
 * Throws `DatasetRefused`. Nothing is left out in silence: a row that does not fit refuses the whole file, unless its
 * subject `isExcluded` or does not consent by the file itself. `isExcluded` gets '' for a row without a subject.
 * `time` is the moment against which the file's own expiry dates of consent are checked.
 */
export function readPersonalRows(
  file: NamedFile,
  form: RowForm,
  subjectColumn: string,
  gunzip: Gunzip,
  isExcluded?: (subject: string) => boolean,
  time?: string,
  { declarations, advice = adviceOnFlags, findsPersons = false, person: personColumn }: ConsentReading = {},
): PersonalRows {
  const { name } = file;
  const { source = scenarioSource } = form;
  const featureTexts = form.features?.flatMap(({ column, texts }) => [column, ...texts]) ?? [];
  const declaredTexts = [...form.outputs, ...form.classNames.flat(), ...featureTexts];
  const text = openText({ ...file, declaredTexts, isPrivate: true }, gunzip);
  const layout = layoutOf(name, text.pieces, form.outputs[0]);
  const { subject, outputs, features } = columnsOf(name, layout, form, subjectColumn);
  const read = [...outputs, ...features];
  const width = layout.columns.length;
  const numeric = read.filter(({ names }) => names.length === 0).map(({ at }) => at);
  const used = new Set([subject, ...layout.index, ...read.map(({ at }) => at)]);
  const personOf = ({ fields }: Row): string => visibleText(fields[subject] ?? '');
  const readRows = (): Iterable<Row> => filledRowsOf(name, text, layout);
  const unit = findsPersons ? findUnitPlace(name, layout, [...readRows()], personColumn) : subject;
  const answererOf = (row: Row): string =>
    personKeyOf(row.fields[unit]) ?? (findsPersons ? `unnamed person of line ${row.line}` : personOf(row));
  const screened = { name, layout, subject, labels: outputs.map(({ at }) => at), readRows, answererOf };
  const rules = { file: name, at: time, advice, isPrivate: form.isPrivate === true };
  const { unconsenting: objectors, warnings } = screenFile(screened, declarations, rules);
  const bySubject = new Map<string, ReadRow[]>();
  const skipped: number[] = [];
  const filled: number[] = [];
  const unnamed: number[] = [];
  const excluded = new Set<string>();
  const unconsenting = new Set<string>();
  for (const row of readRows()) {
    const { line, fields } = row;
    const where = `${name}:${line}`;
    if (fields.length < width || !isBlank(fields.slice(width))) {
      throw new DatasetRefused(
        where,
        `the table has ${width} columns, and this line ${fields.length}: correct or remove it`,
      );
    }
    const person = personOf(row);
    const objects = objectors.has(answererOf(row));
    if (objects) unconsenting.add(person);
    if (subject >= 0 && isExcluded?.(person) === true) {
      if (person === '') unnamed.push(line);
      else excluded.add(person);
      continue;
    }
    if (subject >= 0 && person === '') refuseUnnamed(where, subjectColumn, isExcluded !== undefined);
    if (objects) {
      excluded.add(person);
      continue;
    }
    const evidence = { fields, numeric, separator: layout.separator, scale: undefined, asked: form.decimal };
    const found = read.map((column) =>
      valueOf(where, fields, column, decimalOfCell(where, column, evidence), source.name),
    );
    const values = found.map((value, at) => value ?? features[at - outputs.length]?.fill);
    const gap = read[values.indexOf(undefined)];
    if (gap !== undefined) {
      const problem = `column ${quoted(gap.column)} has no value: fill it in, or leave such rows out with ${source.missingKey}: skip`;
      if (form.missing !== 'skip' && form.missing !== 'fill') throw new DatasetRefused(where, problem);
      skipped.push(line);
      continue;
    }
    if (found.includes(undefined)) filled.push(line);
    const encoded = encodedFeatures(where, values.slice(outputs.length) as number[], features, form);
    if (!bySubject.has(person)) bySubject.set(person, []);
    bySubject
      .get(person)!
      .push({ outputs: values.slice(0, outputs.length) as number[], features: Float64Array.from(encoded) });
  }
  if (bySubject.size + excluded.size === 0) throw new DatasetRefused(name, 'there is no row with all values');
  const surplus = layout.columns.filter((column, at) => !used.has(at) && !form.unused.includes(column));
  return {
    persons: new Map(Array.from(bySubject, ([person, rows]) => [person, datasetOf(name, rows, form)])),
    excluded,
    unconsenting,
    warnings,
    notes: [
      ...noteLines('Rows that name no person are left out', unnamed),
      ...noteLines('Rows that lack a value are left out', skipped),
      ...noteLines('Rows whose gaps are filled', filled),
      ...noteSurplus(surplus),
    ],
  };
}

const noteSurplus = (columns: readonly string[]): string[] =>
  columns.length === 0 ? [] : [`Columns that the model does not learn from are not stored: ${fewOf(columns)}.`];
