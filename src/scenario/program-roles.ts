/**
 * Roles that are ordinary Node programs. src/programs runs them, and is loaded only for a scenario that has one.
 *
 * Threads, processes and run folders know a role by its name and path alone. The path of a program therefore ends with
 * its options: `./server.ts?program=%7B%7D`. Scenario files never show that form.
 */
import type { RoleDefinition } from '../actors/define.ts';
import { present } from '../kernel/assert.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { Property } from '../kernel/properties.ts';
import type { KnownProgram } from '../programs/load.ts';
import type { ProgramOptions } from '../programs/program.ts';
import type { ProgramWords } from './program-words.ts';

const mark = '?program=';

export const isProgramPath = (path: string): boolean => path.includes(mark);

/** The order in which a file has its keys must not make another role. */
function inKeyOrder(_: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

export function pathOfRole(words: string | ProgramWords): string {
  if (typeof words === 'string') return words;
  const { program, ...options } = words;
  return program + mark + encodeURIComponent(JSON.stringify(options, inKeyOrder));
}

export function programAt(path: string): ProgramWords {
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

/** The key `roles` as a scenario file has it. */
export function roleWordsOf(roles: Readonly<Record<string, string>>): ValueMap {
  const entries = Object.entries(roles).map(([name, path]) => [name, isProgramPath(path) ? programAt(path) : path]);
  return Object.fromEntries(entries) as ValueMap;
}

/** By absolute path, as they were last imported. */
const imported = new Map<string, KnownProgram>();

let reportInputs: ((paths: readonly string[]) => void) | undefined;

/** Reports the files of each program that this process imports, even if it cannot be bundled. */
export function followPrograms(report: (paths: readonly string[]) => void): void {
  reportInputs = report;
}

/** The role of the program at an absolute path, or what is wrong with it, as the end of a sentence. */
export async function importProgram(
  path: string,
  name: string,
  properties: readonly Property[],
): Promise<RoleDefinition | string> {
  const { loadProgram } = await import('../programs/load.ts');
  const { program: file, ...options } = programAt(path);
  const inputs = new Set<string>();
  const loaded = await loadProgram(name, file, options, properties, inputs);
  reportInputs?.([...inputs]);
  if (typeof loaded === 'string') return loaded;
  imported.set(path, loaded.known);
  return loaded.role;
}

export const importedProgram = (path: string): KnownProgram =>
  present(imported.get(path), `the program ${programAt(path).program}`);
