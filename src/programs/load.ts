/** The way into this folder: from the file of a program to its role. */
import { hash } from 'node:crypto';
import type { RoleDefinition } from '../actors/define.ts';
import type { Property } from '../kernel/properties.ts';
import { makeBundle } from './bundle/make.ts';
import type { Program, ProgramOptions } from './program.ts';
import { programRole } from './role.ts';

export interface LoadedProgram {
  readonly program: Program;
  readonly role: RoleDefinition;
  /** Names the bundle and the options. */
  readonly digest: Uint8Array;
}

/** The program in `file`, or what is wrong with it, as the end of a sentence. */
export async function loadProgram(
  name: string,
  file: string,
  options: ProgramOptions,
  properties: readonly Property[] = [],
): Promise<LoadedProgram | string> {
  const bundle = await makeBundle(file);
  if (typeof bundle === 'string') return bundle;
  const program = { bundle, options };
  const digest = new Uint8Array(hash('sha256', JSON.stringify(program), 'buffer'));
  return { program, role: programRole(name, program, properties), digest };
}
