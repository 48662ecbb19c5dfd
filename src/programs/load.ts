/** The entry point of this folder: loads an ordinary Node program from its file, and makes a role of it. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { runOutsideStep } from '../host/tripwires.ts';
import { encode, type ValueMap } from '../kernel/codec.ts';
import type { Property } from '../kernel/properties.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import { debuggedBundle } from './bundle/debugging.ts';
import { findCode, type ProgramCode } from './bundle/find.ts';
import { isFile } from './bundle/image/project-files.ts';
import { listUnsimulated, makeMissingFileReporter } from './bundle/lacks.ts';
import { namesFile } from './bundle/start/scripts.ts';
import { storedBytesOf } from './bundle/stored.ts';
import { withholdUnread, type StorableCode } from './bundle/withhold.ts';
import { isImage, type Program, type ProgramOptions } from './program.ts';
import { programRole } from './role.ts';
import { refusalOfNode } from './runtime/fit.ts';
import { guardHeap } from './runtime/heap-guard.ts';

export { isStartable } from './bundle/start/scripts.ts';

/** What ids and run folders need of a program. */
export interface KnownProgram {
  readonly code: ProgramCode;
  /** Names the bundle, the options, and the version of Node, whose library the program runs on. */
  readonly digest: Uint8Array;
  /** What a run folder may hold of it, after a run with these reads. */
  readonly storable: (reads: ReadonlySet<string>) => StorableProgram;
}

/** A program without the ignored files that its run has not read. */
export interface StorableProgram extends StorableCode {
  /** Its file in a run folder, from where `source` leads to its first file. Undefined if it is too large. */
  readonly storedBytes: (source: string) => Uint8Array | undefined;
}

export interface LoadedProgram {
  readonly program: Program;
  readonly role: RoleDefinition;
  readonly known: KnownProgram;
}

function knownProgram(code: ProgramCode, options: ProgramOptions): KnownProgram {
  const digest = new Uint8Array(hash('sha256', encode([code.digest, options as ValueMap, process.version]), 'buffer'));
  const storable = (reads: ReadonlySet<string>): StorableProgram => {
    const rest = withholdUnread(code, reads);
    return { ...rest, storedBytes: (source) => storedBytesOf({ ...rest.code, source }) };
  };
  return { code, digest, storable };
}

/** The program in `file`, or what is wrong with it, as the end of a sentence. Its files are added to `inputs`. */
export async function loadProgram(
  name: string,
  file: string,
  options: ProgramOptions,
  properties: readonly Property[] = [],
  inputs = new Set<string>(),
  noteRead?: (digest: string, file: string) => void,
): Promise<LoadedProgram | string> {
  const refusal = refusalOfNode();
  if (refusal !== undefined) return refusal;
  guardHeap();
  const code = await findCode(file, options.files ?? [], inputs, options.start);
  const warn = (warning: string): void => warnOnce(`the program of the role "${name}" ${warning}`);
  if (!namesFile(file)) for (const warning of listUnsimulated(inputs)) warn(warning);
  if (typeof code === 'string') return code;
  for (const warning of code.warnings ?? []) warn(warning);
  if (isImage(code.bundle)) for (const command of code.bundle.skipped ?? []) warn(`starts without ${command}`);
  if (options.start !== undefined && code.isCurrent && !isFile(join(code.source, 'package.json'))) {
    warn("is no project's folder, so its `start` has no effect");
  }

  const { postgres } = code.bundle;
  const server = postgres && (await import('./postgres/load.ts')).loadPostgres(postgres.sql);
  if (server?.kind === 'refused') return server.reason;

  const onRead = (read: string): void => noteRead?.(code.digest, read);
  const onMissing = makeMissingFileReporter(code, warn);
  const program = {
    bundle: debuggedBundle(code),
    options,
    onRead,
    onMissing,
    warn: (text: string) => runOutsideStep(() => warn(text)),
    ...(server && { startServer: server.start }),
  };
  return {
    program,
    role: programRole(name, program, Object.values(code.texts), properties),
    known: knownProgram(code, options),
  };
}
