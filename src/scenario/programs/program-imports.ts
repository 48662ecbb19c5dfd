/** Imports the programs of a scenario. src/programs is loaded here, and only for a program or a credential. */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { present } from '../../kernel/assert.ts';
import type { Property } from '../../kernel/properties.ts';
import { isMasking, mayHoldCredentials } from '../../platform/masking.ts';
import type { KnownProgram } from '../../programs/load.ts';
import { programAt } from './program-roles.ts';

/** By absolute path, as they were last imported. */
const imported = new Map<string, KnownProgram>();

let reportInputs: ((paths: readonly string[]) => void) | undefined;

/** Reports the files of each program that this process imports, even if it cannot be bundled. */
export function reportProgramInputs(report: (paths: readonly string[]) => void): void {
  reportInputs = report;
}

/** The files that programs have read, by the digests of their bundles. */
export type ProgramReads = Map<string, Set<string>>;

const collectors = new Set<ProgramReads>();

function noteRead(digest: string, file: string): void {
  for (const reads of collectors) reads.set(digest, (reads.get(digest) ?? new Set<string>()).add(file));
}

/** Collects what the programs of this process read, until `stop` is called. */
export function collectProgramReads(): { readonly reads: ProgramReads; readonly stop: () => void } {
  const reads: ProgramReads = new Map();
  collectors.add(reads);
  return { reads, stop: () => void collectors.delete(reads) };
}

/** Has the credentials of a scenario masked from now on. It may be as written, or resolved. */
export async function learnCredentials(scenario: unknown): Promise<void> {
  if (!isMasking() || !mayHoldCredentials(JSON.stringify(scenario))) return;
  (await import('./learn-secrets.ts')).learnFromScenario(scenario);
}

/** Whether an absolute path names a file, the folder of a project, or the command of an installed package. */
export const isStartable = async (program: string): Promise<boolean> =>
  (await import('../../programs/load.ts')).isStartable(program);

/** The role of the program at an absolute path, or what is wrong with it, as the end of a sentence. */
export async function importProgram(
  path: string,
  name: string,
  properties: readonly Property[],
): Promise<RoleDefinition | string> {
  const { loadProgram } = await import('../../programs/load.ts');
  const { program: file, ...options } = programAt(path);
  const inputs = new Set<string>();
  const loaded = await loadProgram(name, file, options, properties, inputs, noteRead);
  reportInputs?.([...inputs]);
  if (typeof loaded === 'string') return loaded;
  imported.set(path, loaded.known);
  if (isMasking()) (await import('./learn-secrets.ts')).learnFromProgram(loaded.known.code);
  return loaded.role;
}

export const importedProgram = (path: string): KnownProgram =>
  present(imported.get(path), `the program ${programAt(path).program}`);
