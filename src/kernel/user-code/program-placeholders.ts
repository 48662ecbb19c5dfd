/**
 * The placeholders, such as `{node}`, that the `args` and `env` of a program may contain, and the names that make a
 * program a PostgreSQL server.
 */
import { looksLike } from '../text/misspelt.ts';

export const placeholdersOf = (roles: readonly string[]): string[] => [
  'node',
  'index',
  ...roles.flatMap((role) => [`nodes.${role}`, `others.${role}`]),
];

/** Whether a word in braces is a placeholder, or probably a misspelt one. */
export const resemblesPlaceholder = (name: string, roles: readonly string[]): boolean =>
  /^(?:nodes?|others?)(?:\.|$)/u.test(name) ||
  placeholdersOf(roles).some((right) => name === right || looksLike(name, right));

/** Stands in the place of a program's file, for PostgreSQL without any tables. */
export const emptyPostgres = 'orrery:postgres';

/** Whether a path is that word. Like any other, it may have been resolved against a folder. */
export const isEmptyPostgres = (path: string): boolean => path.endsWith(emptyPostgres);

/** Whether the file of a program makes it a PostgreSQL server. */
export const isPostgresFile = (path: string): boolean => isEmptyPostgres(path) || /\.sql$/iu.test(path);
