/** The words that stand in braces in the `args` and `env` of a program. */
import { looksLike } from './misspelt.ts';

export const placeholdersOf = (roles: readonly string[]): string[] => [
  'node',
  'index',
  ...roles.flatMap((role) => [`nodes.${role}`, `others.${role}`]),
];

/** Whether a word in braces is a placeholder, or probably a misspelt one. */
export const resemblesPlaceholder = (name: string, roles: readonly string[]): boolean =>
  /^(?:nodes?|others?)(?:\.|$)/u.test(name) ||
  placeholdersOf(roles).some((right) => name === right || looksLike(name, right));
