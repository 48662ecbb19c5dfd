/**
 * Finds the columns of a table that identify persons, and the one among them that tells whose each row is. Data sets,
 * sites, posted jobs, leases and peers all ask here, so that they agree on who a person is.
 */
import { DatasetRefused } from '../dataset.ts';
import { columnNamed } from '../table/layout.ts';
import { isMissing, isWeaklyMissing, quoted, visibleText } from '../table/values.ts';
import { holdingOf, type Holding } from './person-names.ts';
import { spellingKeyOf } from './spelling.ts';

/** The value of the key `person` which says that no column identifies persons. */
export const noPersonColumn = 'off';

/** A column that a scenario names as a feature, with its categories if the scenario declares them. */
export interface DeclaredFeature {
  readonly name: string;
  readonly categories?: readonly string[] | undefined;
}

export interface PersonSearch {
  /** The table's name, for messages. */
  readonly file: string;
  readonly columns: readonly string[];
  /** The value of the key `person`: the name of a column, or `off`. */
  readonly person: string | undefined;
  /** How a message names that key, as in "training.person" or "person in the site's policy.yaml". */
  readonly personKey: string;
  /** The columns that the model learns to predict, or reads as free text. */
  readonly learned?: readonly string[] | undefined;
  readonly features?: readonly DeclaredFeature[] | undefined;
  /**
   * The cells of a column as texts, one for each row. Leave it out under `privacy`, where no row may sway how another
   * is treated. The answer then follows from the header and the declarations alone.
   */
  readonly cellsOf?: ((column: string) => Iterable<string | undefined>) | undefined;
}

export interface PersonColumns {
  /** None of these columns may be a feature, and none of their values may reach a model, a report or metadata. */
  readonly identifying: readonly string[];
  /** The one of them that tells whose each row is. Where it is undefined, each row is a person. */
  readonly unit: string | undefined;
}

/**
 * The key of the person whom a cell names. Two spellings of an id have one key, so that they share a side of the split,
 * a refusal and a budget. It is undefined for a cell that names nobody.
 */
export function personKeyOf(cell: string | undefined): string | undefined {
  const text = visibleText(cell ?? '');
  return isMissing(text) || isWeaklyMissing(text) ? undefined : spellingKeyOf(text);
}

/** Whether the name of a column allows that it identifies persons, so that `findPersonColumns` may ask for its cells. */
export const isNamedForPersons = (column: string): boolean => holdingOf(column) !== undefined;

/** The different values of a column, and the number of rows that have one. */
interface Values {
  readonly texts: readonly string[];
  readonly filledRows: number;
}

interface Candidate {
  readonly column: string;
  readonly holding: Holding;
  /** Undefined where the cells may not be read. */
  readonly values: Values | undefined;
}

function valuesOf(cells: Iterable<string | undefined>): Values {
  const counts = new Map<string, number>();
  for (const cell of cells) counts.set(cell ?? '', (counts.get(cell ?? '') ?? 0) + 1);
  const filled = [...counts].filter(([cell]) => personKeyOf(cell) !== undefined);
  return {
    texts: filled.map(([cell]) => visibleText(cell)),
    filledRows: filled.reduce((sum, [, count]) => sum + count, 0),
  };
}

const flagForm = /^(?:[01](?:[.,]0+)?|y|n|yes|no|t|f|true|false|ja|nein|oui|non|s[ií]|unknown)$/iu;
const fractionForm = /^[+-]?\d*[.,]\d*[1-9]\d*$/u;
const schoolSubjectForm =
  /^(?:math|english|reading|writing|science|physics|chemistry|biology|history|geography|economics|arts?$|music)/iu;

const isTrueOfMost = (texts: readonly string[], test: (text: string) => boolean): boolean =>
  2 * texts.filter(test).length > texts.length;

/** Whether these values show that a column is ordinary data in spite of its name. */
function holdsData(holding: Holding, texts: readonly string[]): boolean {
  if (texts.length === 0) return true;
  if (holding === 'email') return !isTrueOfMost(texts, (text) => text.includes('@') || text.length >= 16);
  if (holding === 'phone') return !isTrueOfMost(texts, (text) => /(?:\d[ ()/-]*){6}/u.test(text));
  if (holding === 'person id') return false;
  if (texts.every((text) => flagForm.test(text))) return true;
  if (isTrueOfMost(texts, (text) => fractionForm.test(text))) return true;
  if (holding !== 'role') return false;
  const holdsSentences = isTrueOfMost(texts, (text) => text.split(' ').length > 4);
  return texts.length <= 2 || holdsSentences || texts.some((text) => schoolSubjectForm.test(text));
}

/** The kinds of column that can tell whose a row is, the most reliable first. */
const unitOrder: readonly Holding[] = ['person id', 'person', 'role', 'id', 'email', 'phone', 'name', 'last name'];

const repeats = ({ values }: Candidate): boolean => values !== undefined && values.texts.length < values.filledRows;

function chooseUnit(candidates: readonly Candidate[]): string | undefined {
  const ranked = unitOrder.flatMap((holding) => candidates.filter((candidate) => candidate.holding === holding));
  const [first] = ranked;
  // An `id` that is different in every row may number the visits.
  if (first?.holding === 'id' && !repeats(first)) return (ranked.find(repeats) ?? first).column;
  return first?.column;
}

/** Whether a column is listed among `names`, which may spell it in another letter case. */
const isAmong = (names: readonly string[], column: string): boolean =>
  names.some((name) => columnNamed(column, [column], name) === 0);

/** The column as a candidate; none if it does not identify persons. */
function judgeColumn(column: string, { person, learned = [], features = [], cellsOf }: PersonSearch): Candidate[] {
  const holding = holdingOf(column);
  if (holding === undefined) return [];

  const feature = features.find(({ name }) => isAmong([name], column));
  const isVague = holding === 'role' || holding === 'name' || holding === 'id';
  if (isVague && isAmong(learned, column)) return [];
  if (isVague && feature !== undefined && person !== undefined) return [];

  const values = cellsOf === undefined ? undefined : valuesOf(cellsOf(column));
  const texts = values?.texts ?? feature?.categories;
  return texts !== undefined && holdsData(holding, texts) ? [] : [{ column, holding, values }];
}

/**
 * Finds the columns that identify persons. Throws `DatasetRefused` if the scenario would learn from one of them, or if
 * only the key `person` can tell which one is the unit. No message quotes a cell.
 */
export function findPersonColumns(search: PersonSearch): PersonColumns {
  const { file, columns, person, personKey, learned = [], features = [] } = search;
  if (person === noPersonColumn) return { identifying: [], unit: undefined };

  const declared = person === undefined ? undefined : columns[columnNamed(file, columns, person)];
  if (person !== undefined && declared === undefined) {
    throw new DatasetRefused(file, `there is no column ${quoted(person)}, which ${personKey} names`);
  }
  const candidates = columns.flatMap((column) => judgeColumn(column, search));
  const identifying = columns.filter((name) => name === declared || candidates.some(({ column }) => column === name));

  const usedNames = [...learned, ...features.map(({ name }) => name)];
  const used = identifying.find((column) => isAmong(usedNames, column));
  if (used !== undefined) {
    const remedy = `use another column, or set ${personKey} to off if no column identifies persons`;
    throw new DatasetRefused(
      file,
      `the column ${quoted(used)} identifies persons, so no model may learn it: ${remedy}`,
    );
  }
  return { identifying, unit: declared ?? chooseUnit(candidates) };
}
