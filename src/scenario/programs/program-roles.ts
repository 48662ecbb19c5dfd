/**
 * Roles that are ordinary Node programs.
 *
 * Threads, processes and run folders know a role by its name and path alone. The path of a program therefore ends with
 * its options: `./server.ts?program=%7B%7D`. Scenario files never show that form.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import { emptyPostgres, isEmptyPostgres } from '../../kernel/user-code/program-placeholders.ts';
import type { ProgramOptions } from '../../programs/program.ts';
import type { ResolvedScenario } from '../resolved.ts';
import type { DecodedProgram } from './program-words.ts';

const mark = '?program=';

export const isProgramPath = (path: string): boolean => path.includes(mark);

/** The order in which a file has its keys must not make another role. */
function inKeyOrder(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** The path that identifies a role: its file, or its program with the options appended. */
export function pathOfRole(words: string | DecodedProgram): string {
  if (typeof words === 'string') return words;
  const { program, ...options } = words;
  return program + mark + encodeURIComponent(JSON.stringify(options, inKeyOrder));
}

/** Splits a path from `pathOfRole` into the program and its options. */
export function programAt(path: string): DecodedProgram {
  const index = path.lastIndexOf(mark);
  const options = JSON.parse(decodeURIComponent(path.slice(index + mark.length))) as ProgramOptions;
  return { program: path.slice(0, index), ...options };
}

/** The file of a role or program, as people read it. */
export const fileOfRole = (path: string): string => (isProgramPath(path) ? programAt(path).program : path);

/** The path of a program with the same options in another file. */
export const withProgramFile = (path: string, file: string): string =>
  pathOfRole({ ...programAt(path), program: file });

/** The names of the programs among a scenario's `roles`. */
export const programsAmong = (roles: Readonly<Record<string, string>>): string[] =>
  Object.keys(roles).filter((name) => isProgramPath(roles[name]!));

/** The nodes of a scenario that run programs. */
export function programNodesOf({ roles, nodes }: Pick<ResolvedScenario, 'roles' | 'nodes'>): Set<NodeId> {
  return new Set(programsAmong(roles).flatMap((role) => (nodes[role] ?? []).map((index) => makeNodeId(role, index))));
}

/** The key `roles` as a scenario file has it. */
export function roleWordsOf(roles: Readonly<Record<string, string>>): ValueMap {
  const wordsAt = (path: string): DecodedProgram =>
    isEmptyPostgres(fileOfRole(path)) ? { ...programAt(path), program: emptyPostgres } : programAt(path);
  const entries = Object.entries(roles).map(([name, path]) => [name, isProgramPath(path) ? wordsAt(path) : path]);
  return Object.fromEntries(entries) as ValueMap;
}
