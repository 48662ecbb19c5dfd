/** The files of `orrery vm`. Their first bytes tell their kind; their names do not. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { requireText } from '../../../../kernel/text/text-encoding.ts';
import { isEmptyOrBeginsAs, readHead } from '../../../../platform/own-files.ts';
import { replaceFile as replaceWholeFile } from '../../../../platform/whole-file.ts';
import { assemble, type Place } from '../../../../protocols/market/vm/assembler.ts';
import { bytecodeVersion, decodeProgram, isBytecode, type Program } from '../../../../protocols/market/vm/bytecode.ts';
import {
  decodeCheckpoint,
  isCheckpointFile,
  type Checkpoint,
} from '../../../../protocols/market/vm/checkpoint-file.ts';
import { isTensorFile } from '../../../../protocols/market/vm/tensor-bytes.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

/** About twice the largest checkpoint. */
const fileBytesMax = 32 * 1_048_576;

export const digestOf = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');

export function readBytes(file: string): Uint8Array {
  const bytes = new Uint8Array(readHead(file, fileBytesMax + 1));
  if (bytes.length > fileBytesMax) {
    throw new CommandRefused(`${file} is larger than ${fileBytesMax} bytes: name a program or tensors`);
  }
  return bytes;
}

export interface Loaded {
  readonly code: Uint8Array;
  readonly program: Program;
  /** Where each instruction stands in the file, if the file is source text. */
  readonly places?: readonly Place[];
  readonly checkpoint?: Checkpoint;
}

function programOf(file: string, code: Uint8Array): Program {
  const program = decodeProgram(code);
  if ('trap' in program) {
    throw new CommandRefused(`${file} is refused as bytecode: ${program.message}; assemble its source again`);
  }
  return program;
}

export function loadProgram(file: string): Loaded {
  const bytes = readBytes(file);
  if (isBytecode(bytes)) return { code: bytes, program: programOf(file, bytes) };
  if (isTensorFile(bytes)) {
    throw new CommandRefused(`${file} holds tensors, not a program: pass it as --input @${file}`);
  }
  if (isCheckpointFile(bytes)) {
    const checkpoint = decodeCheckpoint(bytes);
    if (checkpoint !== undefined) {
      return { code: checkpoint.code, program: programOf(file, checkpoint.code), checkpoint };
    }
    throw new CommandRefused(
      `${file} is a damaged checkpoint, or not of version ${bytecodeVersion}: run its program from the start`,
    );
  }
  const assembly = assemble(requireText(file, bytes, CommandRefused));
  if ('code' in assembly) return { ...assembly, program: programOf(file, assembly.code) };
  throw new CommandRefused(
    assembly.problems.map(({ line, column, message }) => `${file}:${line}:${column}: ${message}`).join('\n'),
  );
}

const kinds = { bytecode: isBytecode, checkpoint: isCheckpointFile, tensors: isTensorFile };

/** Refuses to overwrite a file of another kind, so that a mistyped name cannot destroy a source file. */
export function checkReplaceable(kind: keyof typeof kinds, file: string): void {
  if (!existsSync(file) || isEmptyOrBeginsAs(file, kinds[kind])) return;
  throw new CommandRefused(`${file} exists, and holds no ${kind}: name another file`);
}

export function replaceFile(kind: keyof typeof kinds, file: string, bytes: Uint8Array): void {
  checkReplaceable(kind, file);
  replaceWholeFile(file, bytes);
}
