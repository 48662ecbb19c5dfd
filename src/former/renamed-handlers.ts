/** Gives earlier programs a table of guards, handlers or actions with the keys that it had before they were renamed. */

/** The type of a table that `withFormerKeys` has extended. */
export type WithFormerKeys<Table, Renames> = Table & {
  -readonly [Former in keyof Renames as Renames[Former] extends keyof Table ? Former : never]: Table[Renames[Former] &
    keyof Table];
};

/**
 * A copy of the table that has each renamed entry under its former key too. `renames` maps former keys to present ones.
 */
export function withFormerKeys<Table extends object, Renames extends Readonly<Record<string, string>>>(
  table: Table,
  renames: Renames,
): WithFormerKeys<Table, Renames> {
  const aliases = Object.entries(renames)
    .filter(([, key]) => key in table)
    .map(([former, key]) => [former, table[key as keyof Table]]);
  return { ...table, ...Object.fromEntries(aliases) };
}
