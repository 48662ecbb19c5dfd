/** Decides to whom the rows of a site's table belong, and whose rows the site must not use. */
import { counted } from '../../../kernel/text/plain-words.ts';
import { adviseOnKey } from '../persons/declarations.ts';
import { screenRows, type DataColumn, type ScreeningRules } from '../persons/row-screening.ts';
import { checkSpellings, spellingKeyOf } from '../persons/spelling.ts';
import { quoted } from '../table/values.ts';
import { allowsColumn, type SitePolicy } from './site-policy.ts';
import { onePersonEachRow, type Persons } from './site-split.ts';
import { selectRows, type SiteColumn, type SiteTable } from './site-table.ts';

/** The rows that a site may use. Only the site's owner may see the notes and warnings. */
export interface AssignedRows {
  readonly table: SiteTable;
  readonly persons: Persons;
  readonly notes: readonly string[];
  readonly warnings: readonly string[];
}

/** The rules for a site's persons that come from neither its files nor its policy. */
export interface PersonRules {
  /** The ids of the persons whom the site's owner has erased. They apply only if the policy names a `person` column. */
  readonly erased?: readonly string[] | undefined;
  /** The time against which the expiry of consents is judged: a live site's clock, or a run's `consent.date`. */
  readonly at?: string | undefined;
  /** See `FillRules`. */
  readonly treatsRowsSingly?: boolean;
}

/** A warning gives the location of at most this many rows without a person. */
const namedRowsMax = 20;

/**
 * The columns that may hold consents. The label counts as data whatever its name, and so does a column that the policy
 * lists under `columns`. Being a feature does not make a column data: the coordinator chooses the features, and could
 * otherwise make the site train on persons who said no. A column whose answers the policy declares is never data.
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
 * Finds the `kept` rows whose person has refused in another row. That is possible only if the table has `likelyIds`.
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
 * Removes the rows without consent at a site whose policy names no `person` column. A refusal also covers the other
 * rows with the same likely id, unless noise protects single rows. That noise assumes that no row affects whether
 * another row is used.
 */
function screenSingleRows(
  wholeTable: SiteTable,
  columns: readonly DataColumn[],
  rules: ScreeningRules,
  treatsRowsSingly: boolean,
): AssignedRows {
  const common = { table: wholeTable, persons: onePersonEachRow, notes: [] };
  if (columns.length === 0) return { ...common, warnings: [] };

  const ids = Array.from({ length: wholeTable.rows }, (_, row) => String(row));
  const { unconsenting, warnings } = screenRows(columns, ids, { ...rules, unit: 'row' });
  const kept = [...ids.keys()].filter((row) => !unconsenting.has(ids[row]!));
  const refusersRows = findRowsOfRefusers(wholeTable, kept, columns, rules);
  if (refusersRows.persons === 0) return { ...common, table: selectRows(wholeTable, kept), warnings };

  const findingText =
    `By its column ${quoted(wholeTable.likelyIds!.name)}, it has ${counted(refusersRows.rows.size, 'further row')} of ` +
    `${counted(refusersRows.persons, 'person')} without a consent in another row`;
  const effect = treatsRowsSingly
    ? "It uses these rows, because privacy protects each row apart: to leave them out, name that column as person in the site's policy.yaml"
    : 'These rows are left out too';
  const used = treatsRowsSingly ? kept : kept.filter((row) => !refusersRows.rows.has(row));
  return { ...common, table: selectRows(wholeTable, used), warnings: [...warnings, `${findingText}. ${effect}.`] };
}

function describeUnnamed({ placeOf }: SiteTable, rowsWithoutId: readonly number[]): string[] {
  if (rowsWithoutId.length === 0) return [];
  const places = rowsWithoutId.slice(0, namedRowsMax).map(placeOf).join(', ');
  const more = rowsWithoutId.length > namedRowsMax ? ', …' : '';
  return [`It leaves out ${counted(rowsWithoutId.length, 'row')} without a person: ${places}${more}. Fill in the id.`];
}

/**
 * Leaves out the rows of persons who do not consent or are `erased`, as if the files did not have them. It also leaves
 * out the rows without an id, because such a row could belong to any person, who would then count twice. `column` has
 * the ids.
 */
export function assignPersons(
  wholeTable: SiteTable,
  column: SiteColumn | undefined,
  policy: SitePolicy,
  { erased = [], at, treatsRowsSingly = false }: PersonRules,
): AssignedRows {
  const consentColumns = consentColumnsOf(wholeTable, policy);
  const rules = { at, advice: adviseOnKey("in the site's policy.yaml") };
  if (column === undefined) return screenSingleRows(wholeTable, consentColumns, rules, treatsRowsSingly);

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

  const rowsWithoutId = rows.filter((row) => idOfRow[row] === '');
  const erasedRows = rows.filter((row) => erasedIds.has(idOfRow[row]!)).length;
  const erasedNote = `It leaves out ${counted(erasedRows, 'row')} of erased persons, which its files still hold.`;
  return {
    table: kept.length === wholeTable.rows ? wholeTable : selectRows(wholeTable, kept),
    persons: { ids, of: (row) => numberOfRow[row]! },
    notes: erasedRows === 0 ? [] : [erasedNote],
    warnings: [...describeUnnamed(wholeTable, rowsWithoutId), ...warnings, ...checkSpellings(ids)],
  };
}
