/**
 * Finds the columns of a table that identify persons, and the one among them that tells whose each row is. Data sets,
 * sites, posted jobs, leases and peers all ask here, so that they agree on who a person is.
 */
import { DatasetRefused } from '../dataset.ts';
import { fewOf } from '../own-samples.ts';
import { columnNamed } from '../table/layout.ts';
import { isMissing, isWeaklyMissing, quoted, visibleText } from '../table/values.ts';
import { judgeCells } from './person-cells.ts';
import { noPersonColumn } from './person-key.ts';
import { holdingOf, type Holding } from './person-names.ts';
import { spellingKeyOf } from './spelling.ts';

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

const isGap = (text: string): boolean => isMissing(text) || isWeaklyMissing(text);

/**
 * The key of the person whom a cell names. Two spellings of an id have one key, so that they share a side of the split,
 * a refusal and a budget. It is undefined for a cell that names nobody.
 */
export function personKeyOf(cell: string | undefined): string | undefined {
  const text = visibleText(cell ?? '');
  return isGap(text) ? undefined : spellingKeyOf(text);
}

/** Whether the name of a column allows that it identifies persons, so that `findPersonColumns` may ask for its cells. */
export const isNamedForPersons = (column: string): boolean => holdingOf(column) !== undefined;

/** A column that identifies persons. */
interface Candidate {
  readonly column: string;
  readonly holding: Holding;
  /** The key of each row's person. It is undefined where the cells may not be read. */
  readonly keys: readonly (string | undefined)[] | undefined;
  /** Whether its few values may as well name kinds of thing. */
  readonly isUnclear: boolean;
}

/** Whether a column is listed among `names`, which may spell it in another letter case. */
const isAmong = (names: readonly string[], column: string): boolean =>
  names.some((name) => columnNamed(column, [column], name) === 0);

/** These names fit other things too, so a user who names such a column for a purpose is believed. */
const vagueHoldings: ReadonlySet<Holding> = new Set(['role', 'id', 'short form', 'name']);

/** The column as a candidate; none if it does not identify persons. */
function judgeColumn(column: string, { person, learned = [], features = [], cellsOf }: PersonSearch): Candidate[] {
  const holding = holdingOf(column);
  if (holding === undefined) return [];

  const feature = features.find(({ name }) => isAmong([name], column));
  const isClearedByOwner = feature !== undefined && person !== undefined;
  if (vagueHoldings.has(holding) && (isClearedByOwner || isAmong(learned, column))) return [];

  const cells = cellsOf && Array.from(cellsOf(column), (cell) => visibleText(cell ?? ''));
  const texts = cells?.filter((text) => !isGap(text)) ?? feature?.categories;
  const verdict = texts === undefined ? 'persons' : judgeCells(holding, texts);
  if (verdict === 'data') return [];
  return [{ column, holding, keys: cells?.map(personKeyOf), isUnclear: verdict === 'unclear' }];
}

/** The kinds of column that can tell whose a row is, the most reliable first. */
const unitOrder: readonly Holding[] = [
  'person id',
  'person',
  'role id',
  'role',
  'id',
  'short form',
  'full name',
  'last name',
  'email',
  'phone',
  'name',
  'first name',
];

/** Many rows lack these, and many persons share them. So they are a unit only where rows must be kept together. */
const weakHoldings: ReadonlySet<Holding> = new Set(['last name', 'email', 'phone', 'name', 'first name']);

const countPersons = ({ keys = [] }: Candidate): number => new Set(keys.filter((key) => key !== undefined)).size;
const countNamedRows = ({ keys = [] }: Candidate): number => keys.filter((key) => key !== undefined).length;
const repeats = (candidate: Candidate): boolean => countPersons(candidate) < countNamedRows(candidate);

/** Whether the rows that one column gives to a person all belong to one person of the `outer` column too. */
function isNestedIn({ keys: outerKeys = [] }: Candidate, { keys: innerKeys = [] }: Candidate): boolean {
  const outerOfInner = new Map<string, string>();
  return innerKeys.every((inner, row) => {
    const outer = outerKeys[row];
    if (inner === undefined || outer === undefined) return true;
    if (!outerOfInner.has(inner)) outerOfInner.set(inner, outer);
    return outerOfInner.get(inner) === outer;
  });
}

/** Persons share first and last names. A person has several rows only if both names repeat together. */
function repeatsAsPerson(candidate: Candidate, all: readonly Candidate[]): boolean {
  const isPartOfName = ({ holding }: Candidate): boolean => holding === 'first name' || holding === 'last name';
  if (!isPartOfName(candidate)) return repeats(candidate);
  const parts = all.filter(isPartOfName);
  const keys = candidate.keys?.map((key, row) => key && parts.map((part) => part.keys?.[row]).join(' '));
  return repeats({ ...candidate, keys });
}

/** The units between which only the key `person` can decide, or the one unit, or none. */
type Choice = readonly Candidate[];

const ofFirstKind = (ranked: Choice): Choice => ranked.filter(({ holding }) => holding === ranked[0]!.holding);

function chooseByCells(ranked: Choice, all: readonly Candidate[]): Choice {
  const usable = ranked.filter((candidate) => {
    if (vagueHoldings.has(candidate.holding) && countPersons(candidate) === 1) return false;
    return !weakHoldings.has(candidate.holding) || repeatsAsPerson(candidate, all);
  });
  const clear = usable.filter(({ isUnclear }) => !isUnclear);
  // An `id` that is different in every row may number the visits.
  const others = clear.filter((candidate) => candidate.holding !== 'id' || repeats(candidate));
  const unclear = usable.filter(({ isUnclear }) => isUnclear);
  const best = ofFirstKind([others, unclear, clear].find((some) => some.length > 0) ?? []);
  // An `id` that repeats may number the visits of each person.
  const names = others.filter((one) => (one.holding === 'full name' || one.holding === 'email') && repeats(one));
  const choice = best[0]?.holding === 'id' ? [...best, ...names] : best;
  if (choice.length <= 1) return choice;

  const widest = choice.filter((outer) => choice.every((inner) => isNestedIn(outer, inner)));
  return widest.length === 0 ? choice : widest.toSorted((a, b) => countNamedRows(b) - countNamedRows(a)).slice(0, 1);
}

function chooseByHeader(ranked: Choice): Choice {
  const [first] = ranked;
  if (first?.holding === 'role id') return ofFirstKind(ranked);
  if (first?.holding !== 'id') return ranked.slice(0, 1);

  // An `id` may number the visits. A person's name covers all of them, and an email address or a plain name may not.
  const name = ranked.find(({ holding }) => holding === 'full name' || holding === 'last name');
  return name === undefined ? [first, ...ranked.filter(({ holding }) => holding !== 'id')] : [name];
}

/** Throws `DatasetRefused` if only the key `person` can tell. */
function chooseUnit(candidates: readonly Candidate[], { file, personKey, cellsOf }: PersonSearch): string | undefined {
  const ranked = unitOrder.flatMap((holding) => candidates.filter((candidate) => candidate.holding === holding));
  const choice = cellsOf === undefined ? chooseByHeader(ranked) : chooseByCells(ranked, candidates);
  const [first] = choice;
  if (choice.length <= 1 && first?.isUnclear !== true) return first?.column;

  const names = fewOf(choice.map(({ column }) => column));
  const doubt = choice.length === 1 ? `the column ${names} may name` : `each of the columns ${names} may name`;
  const remedy = `set ${personKey} to the column that does, or to off if no column identifies persons`;
  throw new DatasetRefused(file, `${doubt} the person of a row, whose rows must stay together: ${remedy}`);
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
  return { identifying, unit: declared ?? chooseUnit(candidates, search) };
}
