/** Decides to whom the rows of a site's table belong, and whose rows the site must not use. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { adviseOnKey } from '../persons/declarations.ts';
import { screenRows, type DataColumn, type ScreeningRules } from '../persons/row-screening.ts';
import { checkSpellings, spellingKeyOf } from '../persons/spelling.ts';
import { quoted } from '../table/values.ts';
import { allowsColumn, type SitePolicy } from './site-policy.ts';
import { onePersonEachRow, type Persons } from './site-split.ts';
import { selectRows, type SiteColumn, type SiteTable } from './site-table.ts';

/** The rows that a site may use. The sentences are for its owner alone. */
export interface AssignedRows {
  readonly table: SiteTable;
  readonly persons: Persons;
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** What decides on a site's persons, apart from its files and its policy. */
export interface PersonRules {
  /** The ids of the persons whom the site's owner has erased. They count only with the policy's `person`. */
  readonly erased?: readonly string[] | undefined;
  /** The time by which the ends of consents are judged: that of a live site's clock, or a run's `consent.date`. */
  readonly at?: string | undefined;
  /** See `FillRules`. */
  readonly treatsRowsSingly?: boolean;
}

/** This many rows without a person are named by their place. */
const namedRowsMax = 20;

/**
 * The label is data whatever its name, and so is a column that the policy lists under `columns`. A feature is not, because
 * the coordinator chooses the features, and could otherwise have the site train on those who said no. A column
 * whose answers the policy declares is never data.
 */
function consentColumnsOf({ consentColumns }: SiteTable, policy: SitePolicy): DataColumn[] {
  return consentColumns
    .filter(
      ({ name, declared }) => declared !== undefined || policy.columns === undefined || !allowsColumn(policy, name),
    )
    .map(({ isLabel, categories, values, ...head }) => ({
      ...head,
      isUsedByModel: isLabel,
      cells: Array.from(values, (place) => (place === Infinity ? undefined : (categories[place] ?? ''))),
    }));
}

/**
 * Finds the `kept` rows whose person has refused in another row. It finds none unless `likelyIds` names the persons.
 */
function findRowsOfRefusers(
  { likelyIds }: SiteTable,
  kept: readonly number[],
  columns: readonly DataColumn[],
  rules: ScreeningRules,
): { readonly rows: ReadonlySet<number>; readonly persons: number } {
  if (likelyIds === undefined) return { rows: new Set(), persons: 0 };
  const { values, categories } = likelyIds;
  const ids = Array.from(values, (place, row) => categories[place] || `unnamed person of row ${row}`);
  const { unconsenting } = screenRows(columns, ids, rules);
  const rows = kept.filter((row) => unconsenting.has(ids[row]!));
  return { rows: new Set(rows), persons: new Set(rows.map((row) => ids[row])).size };
}

/**
 * For a site whose policy names no persons. A refusal also covers the other rows with the same likely id. That must not
 * happen if noise protects single rows, because the noise assumes that no row decides about another one.
 */
function screenSingleRows(
  whole: SiteTable,
  columns: readonly DataColumn[],
  rules: ScreeningRules,
  treatsRowsSingly: boolean,
): AssignedRows {
  const common = { table: whole, persons: onePersonEachRow, notes: [] };
  if (columns.length === 0) return { ...common, warnings: [] };

  const ids = Array.from({ length: whole.rows }, (_, row) => String(row));
  const { unconsenting, warnings } = screenRows(columns, ids, { ...rules, unit: 'row' });
  const kept = [...ids.keys()].filter((row) => !unconsenting.has(ids[row]!));
  const further = findRowsOfRefusers(whole, kept, columns, rules);
  if (further.persons === 0) return { ...common, table: selectRows(whole, kept), warnings };

  const found =
    `By its column ${quoted(whole.likelyIds!.name)}, it has ${counted(further.rows.size, 'further row')} of ` +
    `${counted(further.persons, 'person')} without a consent in another row`;
  const effect = treatsRowsSingly
    ? "It uses these rows, because privacy protects each row apart: to leave them out, name that column as person in the site's policy.yaml"
    : 'These rows are left out too';
  const used = treatsRowsSingly ? kept : kept.filter((row) => !further.rows.has(row));
  return { ...common, table: selectRows(whole, used), warnings: [...warnings, `${found}. ${effect}.`] };
}

function describeUnnamed({ placeOf }: SiteTable, unnamed: readonly number[]): string[] {
  if (unnamed.length === 0) return [];
  const places = unnamed.slice(0, namedRowsMax).map(placeOf).join(', ');
  const more = unnamed.length > namedRowsMax ? ', …' : '';
  return [`It leaves out ${counted(unnamed.length, 'row')} without a person: ${places}${more}. Fill in the id.`];
}

/**
 * Leaves out the rows of persons who do not consent or are `erased`, as if the files did not have them. It also leaves
 * out the rows without an id: each could be of any person, who would then count twice. `column` has the ids.
 */
export function assignPersons(
  whole: SiteTable,
  column: SiteColumn | undefined,
  policy: SitePolicy,
  { erased = [], at, treatsRowsSingly = false }: PersonRules,
): AssignedRows {
  const consentColumns = consentColumnsOf(whole, policy);
  const rules = { at, advice: adviseOnKey("in the site's policy.yaml") };
  if (column === undefined) return screenSingleRows(whole, consentColumns, rules, treatsRowsSingly);

  const idOfRow = Array.from(column.values, (place) => column.categories[place] ?? '');
  const { unconsenting, warnings } = screenRows(consentColumns, idOfRow, rules);
  const erasedKeys = new Set(erased.map(spellingKeyOf));
  const erasedIds = new Set(
    erased.length === 0 ? [] : column.categories.filter((id) => erasedKeys.has(spellingKeyOf(id))),
  );

  const rows = [...idOfRow.keys()];
  const isLeftOut = (id: string): boolean => id === '' || unconsenting.has(id) || erasedIds.has(id);
  const kept = rows.filter((row) => !isLeftOut(idOfRow[row]!));
  const ids = [...new Set(kept.map((row) => idOfRow[row]!))];
  const numberOfId = new Map(ids.map((id, number) => [id, number]));
  const numberOfRow = Uint32Array.from(kept, (row) => numberOfId.get(idOfRow[row]!)!);

  const unnamed = rows.filter((row) => idOfRow[row] === '');
  const erasedRows = rows.filter((row) => erasedIds.has(idOfRow[row]!)).length;
  const erasedNote = `It leaves out ${counted(erasedRows, 'row')} of erased persons, which its files still hold.`;
  return {
    table: kept.length === whole.rows ? whole : selectRows(whole, kept),
    persons: { ids, of: (row) => numberOfRow[row]! },
    notes: erasedRows === 0 ? [] : [erasedNote],
    warnings: [...describeUnnamed(whole, unnamed), ...warnings, ...checkSpellings(ids)],
  };
}
