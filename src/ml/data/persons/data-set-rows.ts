/** Leaves the persons who do not consent out of a data set that is a table, such as `csv:visits.csv`. */
import { DatasetRefused } from '../dataset.ts';
import { columnNamed } from '../table/layout.ts';
import type { TableFile } from '../table/table-file.ts';
import { quoted } from '../table/values.ts';
import type { TextColumn } from './column-answers.ts';
import { findConsentColumns, textRowsOf, toSearchedFile } from './column-search.ts';
import { judgeColumns, meaningOf, type Finding } from './consent-columns.ts';
import { adviseOnKey, type ConsentDeclarations } from './declarations.ts';
import { describeWho, screenRows, type ScreeningRules } from './row-screening.ts';

/** What the columns about consent mean for a data set. */
export interface ScreenedDataSet {
  /** The rows that must not be used, counted through all files. */
  readonly leftOut: ReadonlySet<number>;
  /** The columns that clearly ask for consent. */
  readonly questions: readonly string[];
  readonly notes: readonly string[];
}

/** The columns of a data set by their use. */
export interface DataSetColumns {
  readonly learned: readonly string[];
  readonly declarations: ConsentDeclarations | undefined;
  /** The key of each row's person. It is empty where no column identifies persons. */
  readonly keys: readonly (string | undefined)[];
}

const adviceOnShow = '`orrery data show` has --means-yes, --means-no and --ignore-column for that';
const advice = `${adviseOnKey('in the scenario')}. ${adviceOnShow}`;

/** For each name, its cells in all files. A cell is undefined where its file lacks the column. */
export function readColumns(files: readonly TableFile[], names: readonly string[]): (string | undefined)[][] {
  const columns = names.map((): (string | undefined)[] => []);
  for (const file of files) {
    const places = names.map((name) => columnNamed(file.name, file.layout.columns, name));
    for (const cells of textRowsOf(file, places)) {
      for (const [at, column] of columns.entries()) column.push(places[at]! < 0 ? undefined : cells[at]);
    }
  }
  return columns;
}

/** The person of each row. A row without an id counts as its own person. */
const listPersons = (keys: DataSetColumns['keys'], rows: number): string[] =>
  Array.from({ length: rows }, (_, row) => keys[row] ?? `unnamed person of row ${row}`);

/** The columns that may say who consents, with their cells. The label is not among them, unless it is declared. */
function readConsentColumns(
  files: readonly TableFile[],
  learned: readonly string[],
  declarations: ConsentDeclarations,
): TextColumn[] {
  const heads = findConsentColumns(files.map(toSearchedFile), declarations).filter((head) => {
    if (head.declared !== undefined) return true;
    const { holds, match } = meaningOf(head) ?? {};
    // In a data set, a column such as `status` is an ordinary one.
    const isStatus = holds === 'decisions' && match !== 'unambiguous';
    return !learned.includes(head.name) && holds !== 'starts' && holds !== 'ends' && !isStatus;
  });
  const names = heads.map(({ name }) => name);
  const cells = heads.length === 0 ? [] : readColumns(files, names);
  return heads.map((head, at) => ({ ...head, cells: cells[at]! }));
}

/** What the columns that clearly ask for consent say. */
const judgeQuestions = (columns: readonly TextColumn[], persons: readonly string[]): Finding[] =>
  judgeColumns(columns, persons).filter(({ weight }) => weight === 'certain');

/** Describes who has not consented, as in "no consent of 9 persons (5 with a clear no)". */
function describeRefusals(
  { answers, persons: unconsenting }: Finding,
  persons: readonly string[],
  rules: ScreeningRules,
): string {
  const refusing = new Set(persons.filter((_, row) => answers[row] === 'no'));
  return `no consent ${describeWho(unconsenting.size, rules)} (${refusing.size} with a clear no)`;
}

/** Tells what it means that the owner has declared a question to be something else, because `ignore` has two uses. */
function describeDisregarded(
  files: readonly TableFile[],
  { learned, declarations = {}, keys }: DataSetColumns,
  rules: ScreeningRules,
): string[] {
  const entries = Object.entries(declarations);
  const disregarded = entries.filter(([, declared]) => declared === 'ignore').map(([name]) => name);
  if (disregarded.length === 0) return [];

  const columns = readConsentColumns(files, learned, Object.fromEntries(entries.filter(([, one]) => one !== 'ignore')));
  const persons = listPersons(keys, columns[0]?.cells.length ?? 0);
  return judgeQuestions(columns, persons)
    .filter(({ column, persons: { size } }) => size > 0 && columnNamed(column.name, disregarded, column.name) >= 0)
    .map(
      (finding) =>
        `The column ${quoted(finding.column.name)} is declared to say nothing about consent, so it leaves out nobody. ` +
        `As a question it would have ${describeRefusals(finding, persons, rules)}. To leave these rows out, and to ` +
        'learn nothing from the column, name it under training.ignore (--ignore) instead of consentColumns (--ignore-column).',
    );
}

/**
 * Finds the rows of the persons who do not consent. A data set has no day of training, so the dates of consents are not
 * judged. Throws `DatasetRefused`.
 */
export function screenDataSet(files: readonly TableFile[], given: DataSetColumns): ScreenedDataSet {
  const { learned, declarations = {}, keys } = given;
  const rules: ScreeningRules = { advice, unit: keys.length === 0 ? 'row' : 'person' };
  const all = readConsentColumns(files, learned, declarations);
  const disregardedNotes = describeDisregarded(files, given, rules);
  if (all.length === 0) return { leftOut: new Set(), questions: [], notes: disregardedNotes };

  const persons = listPersons(keys, all[0]!.cells.length);
  const questions = judgeQuestions(all, persons);
  const { unconsenting, warnings } = screenRows(all, persons, rules);
  const leftOut = new Set([...persons.keys()].filter((row) => unconsenting.has(persons[row]!)));
  if (leftOut.size === persons.length) {
    throw new DatasetRefused(files[0]!.name, `no person consents. ${warnings.join(' ')}`);
  }

  return {
    leftOut,
    questions: questions.map(({ column }) => column.name),
    notes: [...warnings, ...disregardedNotes],
  };
}
