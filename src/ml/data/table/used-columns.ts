/**
 * Takes the columns that a training does not use out of its JSON Lines and Parquet files, before any work is done for
 * each row and column. An unused object with thousands of keys, or an unused embedding, then costs only its bytes.
 */
import { DatasetRefused, sampleSideMax } from '../dataset.ts';
import type { Gunzip } from '../datasets.ts';
import { mayConcernPersons } from '../persons/column-search.ts';
import { folded } from './layout.ts';
import { readTypedTable, type TableSource } from './table-file.ts';
import type { TypedColumn, TypedTable } from './typed-table.ts';
import { quoted } from './values.ts';

/** What the options say about the columns of a table. */
export interface ColumnUse {
  /** The columns that are asked for by their names. */
  readonly named: readonly string[];
  /** Columns that are read if the table has them, such as the usual names of a label. */
  readonly guessed?: readonly string[];
  /** The columns, objects and lists that are left out. */
  readonly ignored?: readonly string[];
  /** Whether all other columns are features. */
  readonly usesOthers: boolean;
}

/** If a named column is missing, this many others stay, so that the refusal can list them. */
const listedColumnsMax = 1_000;

/** The cells of the columns that few rows have. They take memory although the file has no bytes for them. */
const sparseCellsMax = 64 * 1024 * 1024;

const listOf = (name: string): string => name.replace(/\[\d+\]$/u, '');
/** The objects and the list in which a column lies: `a` and `a.b` for `a.b[0]`. */
const parentsOf = (name: string): string[] => Array.from(name.matchAll(/[.[]/gu), ({ index }) => name.slice(0, index));
const namesIn = (columns: readonly TypedColumn[]): Set<string> => new Set(columns.map(({ name }) => folded(name)));

/** A named list stays whole. Any other one gives its items, unless it is ignored and none of them is named. */
function withUsedItems(
  { rows, columns }: TypedTable,
  named: ReadonlySet<string>,
  isIgnored: (name: string) => boolean,
) {
  const namedLists = new Set(Array.from(named, listOf));
  const itemsOf = (column: TypedColumn): readonly TypedColumn[] => {
    const name = folded(column.name);
    const staysWhole = named.has(name) || (isIgnored(name) && !namedLists.has(name));
    return (staysWhole ? undefined : column.readItems?.()) ?? [column];
  };
  return { rows, columns: columns.flatMap(itemsOf) };
}

function refuseSparseColumns(file: string, { rows, columns }: TypedTable): void {
  const sparse = columns.filter(({ filledRows }) => filledRows !== undefined);
  if (sparse.length <= sampleSideMax && sparse.length * rows <= sparseCellsMax) return;
  const { name } = sparse.at(-1)!;
  const remedy = `training.ignore: [${quoted(parentsOf(name).at(-1) ?? name)}] leaves an object out with all its keys`;
  throw new DatasetRefused(file, `${sparse.length} keys such as ${quoted(name)} occur in few rows: ${remedy}`);
}

/** The files, each typed one with its `table` of the columns that are used or may concern persons. Throws `DatasetRefused`. */
export function withUsedColumns(files: readonly TableSource[], use: ColumnUse, gunzip: Gunzip): TableSource[] {
  const guessed = (use.guessed ?? []).map(folded);
  const required = use.named.map(folded);
  const named = new Set([...required, ...guessed]);
  const ignored = new Set(use.ignored?.map(folded));
  const isIgnored = (name: string): boolean =>
    !use.usesOthers || ignored.has(name) || (ignored.size > 0 && parentsOf(name).some((parent) => ignored.has(parent)));
  const tables = files.map((file) => {
    const table = readTypedTable(file, gunzip);
    return table && withUsedItems(table, named, isIgnored);
  });

  // A column that one file keeps is kept by all, because a file that lacked it would count as giving no answer.
  const isUsed = (name: string): boolean => named.has(name) || ignored.has(name) || !isIgnored(name);
  const kept = namesIn(
    tables.flatMap((table) =>
      (table?.columns ?? []).filter((column) => isUsed(folded(column.name)) || mayConcernPersons(column, table!.rows)),
    ),
  );

  return files.map((file, at) => {
    const table = tables[at];
    if (table === undefined) return file;
    const present = new Set([...namesIn(table.columns), ...[...(file.keys?.keys() ?? [])].map(folded)]);
    const isPresent = (name: string): boolean => present.has(name);
    const isComplete = required.every(isPresent) && (guessed.length === 0 || guessed.some(isPresent));
    const listed = isComplete || use.usesOthers ? 0 : listedColumnsMax;
    const columns = table.columns
      .filter(({ name }, place) => place < listed || kept.has(folded(name)))
      .map((column) => (isUsed(folded(column.name)) ? column : { ...column, whyUnused: 'as asked' }));

    if (use.usesOthers) refuseSparseColumns(file.name, { rows: table.rows, columns });

    // An ignored object or list is one empty column, so that its name is found.
    const parents = new Set(ignored.size === 0 ? [] : [...present].flatMap(parentsOf));
    const wholes = (use.ignored ?? [])
      .filter((name) => !isPresent(folded(name)) && parents.has(folded(name)))
      .map((name): TypedColumn => ({ name, type: 'number', cellAt: () => null }));
    return { ...file, table: { rows: table.rows, columns: [...wholes, ...columns] } };
  });
}
