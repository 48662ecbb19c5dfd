/** Decides to whom the rows of a site's table belong, and whose rows the site must not use. */
import { compareText } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { DatasetRefused } from '../dataset.ts';
import { adviseOnKey } from '../persons/declarations.ts';
import { findPersonColumns, personKeyOf, type DeclaredFeature } from '../persons/person-column.ts';
import { screenRows, type DataColumn } from '../persons/row-screening.ts';
import { quoted } from '../table/values.ts';
import type { SitePolicy } from './site-policy.ts';
import { SiteRefused } from './site-refused.ts';
import { onePersonEachRow, type Persons } from './site-split.ts';
import { selectRows, type IdColumn, type SiteTable } from './site-table.ts';

/** The rows that a site may use. Only the site's owner may see the notes and warnings. */
export interface AssignedRows {
  readonly table: SiteTable;
  readonly persons: Persons;
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** The rules for a site's persons that do not come from its files. */
export interface PersonRules {
  readonly policy: SitePolicy;
  /** The ids of the persons whom the site's owner has erased. */
  readonly erased?: readonly string[] | undefined;
  /** The time against which the expiry of consents is judged: a live site's clock, or a run's `consent.date`. */
  readonly at?: string | undefined;
  /** Set under `privacy`. How a person's rows are read, and whether they are kept, then depends on no other person. */
  readonly isPrivate?: boolean;
}

/** A warning gives the location of at most this many rows without a person. */
const namedRowsMax = 20;

const inPolicy = "in the site's policy.yaml";

/** What other nodes hear of a site that cannot keep its erased persons out. It does not tell that there are any. */
export const ownerMustAct = 'its owner must change its files first';

/** Throws `SiteRefused` if the owner has erased persons. It is for data in which no column tells whose a row is. */
export function refuseUncheckedErasures({ erased = [] }: PersonRules): void {
  if (erased.length === 0) return;
  const remedy = `Name that column as person ${inPolicy}. If their rows are gone, remove erased-persons.json from the node's folder`;
  throw new SiteRefused(
    ownerMustAct,
    `It cannot keep its erased persons out: no column identifies persons. ${remedy}.`,
  );
}

/**
 * The column that tells whose each row is, if there is one. `asked` are all columns that the scenario reads. None of
 * them counts as data for being the label or for its declared categories, because the coordinator could then choose who
 * a person is. Throws `SiteRefused`.
 */
export function findIdColumn(
  { name, header, idColumns }: SiteTable,
  asked: readonly DeclaredFeature[],
  { policy, isPrivate }: PersonRules,
): IdColumn | undefined {
  const columnOf = (wanted: string | undefined): IdColumn | undefined => idColumns.find((one) => one.name === wanted);
  const search = {
    file: name,
    columns: header,
    person: policy.person,
    personKey: `person ${inPolicy}`,
    features: asked,
    cellsOf: (column: string) => cellsOf(columnOf(column)!),
    isPrivate,
  };
  try {
    return columnOf(findPersonColumns(search).unit);
  } catch (error) {
    if (!(error instanceof DatasetRefused)) throw error;
    throw new SiteRefused(
      'the scenario reads a column that identifies persons, or its policy must name one',
      error.message,
    );
  }
}

const cellsOf = ({ categories, values }: IdColumn): (string | undefined)[] =>
  Array.from(values, (place) => categories[place]);

/** Being a feature does not make a column data: the coordinator could otherwise make a site train on who said no. */
function consentColumnsOf({ consentColumns }: SiteTable): DataColumn[] {
  return consentColumns.map(({ isLabel, categories, values, ...head }) => ({
    ...head,
    ...(isLabel && { labelChosenBy: 'requester' as const }),
    cells: Array.from(values, (place) => (place === Infinity ? undefined : (categories[place] ?? ''))),
  }));
}

/** The rows of the persons who consent. `keys` has the person of each row, or undefined where a row names nobody. */
function screenTable(
  table: SiteTable,
  keys: readonly (string | undefined)[],
  unit: 'person' | 'row',
  { at, isPrivate = false }: PersonRules,
): { readonly consenting: number[]; readonly warnings: readonly string[] } {
  const persons = keys.map((key) => key ?? '');
  const rules = { file: table.name, isPrivate, at, unit, advice: adviseOnKey(inPolicy) };
  const { unconsenting, warnings } = screenRows(consentColumnsOf(table), persons, rules);
  return { consenting: [...keys.keys()].filter((row) => !unconsenting.has(persons[row]!)), warnings };
}

function describeUnnamed({ placeOf }: SiteTable, { name }: IdColumn, rowsWithoutId: readonly number[]): string[] {
  if (rowsWithoutId.length === 0) return [];
  const places = rowsWithoutId.slice(0, namedRowsMax).map(placeOf).join(', ');
  const more = rowsWithoutId.length > namedRowsMax ? ', …' : '';
  const remedy = `Fill in the id in its column ${quoted(name)}.`;
  return [`It leaves out ${counted(rowsWithoutId.length, 'row')} without a person: ${places}${more}. ${remedy}`];
}

/** A found column with too few different values stops the site. It may hold a yes or a no, and not the persons. */
function describeFewIds({ idColumns }: SiteTable, { name, categories }: IdColumn, { policy }: PersonRules): string[] {
  if (policy.person !== undefined || categories.length >= policy.personsMin) return [];
  const orOff = idColumns.length > 1 ? '' : ', or to off if none does';
  const remedy = `If that is wrong, set person ${inPolicy} to the column that does${orOff}.`;
  return [`It assumes that its column ${quoted(name)} identifies the persons. ${remedy}`];
}

/** Numbers the persons of these rows. A person's id is the first of their spellings in the order of texts. */
function numberSitePersons(keys: readonly string[], spellings: readonly string[]): Persons {
  const numberOfKey = new Map<string, number>();
  const ids: string[] = [];
  const numberOfRow = Uint32Array.from(keys, (key, row) => {
    const person = numberOfKey.get(key) ?? ids.length;
    const spelling = spellings[row]!;
    numberOfKey.set(key, person);
    if (person === ids.length || compareText(spelling, ids[person]!) < 0) ids[person] = spelling;
    return person;
  });
  return { ids, of: (row) => numberOfRow[row]! };
}

/** Without a column of persons, a refusal covers only its own row. */
function assignRows(table: SiteTable, rules: PersonRules): AssignedRows {
  refuseUncheckedErasures(rules);
  if (table.consentColumns.length === 0) return { table, persons: onePersonEachRow, notes: [], warnings: [] };
  const keys = Array.from({ length: table.rows }, (_, row) => String(row));
  const { consenting, warnings } = screenTable(table, keys, 'row', rules);
  return { table: selectRows(table, consenting), persons: onePersonEachRow, notes: [], warnings };
}

/**
 * Leaves out the rows of persons who do not consent or are erased, as if the files did not have them. It also leaves
 * out the rows without an id, because such a row could belong to any person, who would then count twice. Throws
 * `SiteRefused` or `DatasetRefused`.
 */
export function assignPersons(table: SiteTable, asked: readonly DeclaredFeature[], rules: PersonRules): AssignedRows {
  const column = findIdColumn(table, asked, rules);
  if (column === undefined) return assignRows(table, rules);
  if (column.lackingFile !== undefined) {
    const remedy = `Add the column, or write person: off ${inPolicy} if it does not identify persons`;
    const detail = `${column.lackingFile} lacks the column ${quoted(column.name)}, which the other files have. ${remedy}.`;
    throw new SiteRefused('not all of its files say whose their rows are', detail);
  }

  const keyOfCategory = column.categories.map(personKeyOf);
  const keys = Array.from(column.values, (place) => keyOfCategory[place]);
  const { consenting, warnings } = screenTable(table, keys, 'person', rules);
  const erasedKeys = new Set(rules.erased?.flatMap((id) => personKeyOf(id) ?? []));
  const isErased = (key: string | undefined): boolean => key !== undefined && erasedKeys.has(key);
  const kept = consenting.filter((row) => keys[row] !== undefined && !isErased(keys[row]));

  const rowsWithoutId = [...keys.keys()].filter((row) => keys[row] === undefined);
  const erasedRows = keys.filter(isErased).length;
  const foundNote = `Its column ${quoted(column.name)} identifies the persons.`;
  const erasedNote = `It leaves out ${counted(erasedRows, 'row')} of erased persons, which its files still hold.`;
  return {
    table: selectRows(table, kept),
    persons: numberSitePersons(
      kept.map((row) => keys[row]!),
      kept.map((row) => column.categories[column.values[row]!]!),
    ),
    notes: [...(rules.policy.person === undefined ? [foundNote] : []), ...(erasedRows === 0 ? [] : [erasedNote])],
    warnings: [...describeFewIds(table, column, rules), ...describeUnnamed(table, column, rowsWithoutId), ...warnings],
  };
}
