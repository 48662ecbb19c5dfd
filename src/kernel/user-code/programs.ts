/**
 * The messages and calls between a task and a user's external process, such as a Python trainer. "Program" here means
 * that process, and not a Node program that runs as an actor (src/programs, and the program-*.ts files here).
 *
 * Tasks are synchronous and a program is not. A call without an answer therefore suspends its task, and the runner
 * (compute/program-runner) runs the task again from its beginning when the answer has come. A task is pure, so it makes
 * the same calls in the same order.
 */
import type { ValueMap } from '../codec.ts';
import { TaskRefused } from '../node/tasks.ts';
import type { AbortCode } from '../verdicts/aborts.ts';

/** On the wire: `head` as a line of JSON, then the parts of `body` without gaps. */
export interface ProgramRequest {
  readonly head: ValueMap;
  readonly body: readonly Uint8Array[];
  /** The program that gets the request in place of the scenario's. */
  readonly packed?: PackedProgram;
  readonly rows?: ProgramRows;
}

/** The last arrays of a request. Many requests have the same rows, so a process may keep them. */
export interface ProgramRows {
  /** Bytes that determine the arrays. */
  readonly identity: readonly Uint8Array[];
  /** The memory that the rows take in the process. */
  readonly bytes: number;
  /** The entries for the head's `arrays`, and the parts of the body. It is called only for a process that lacks them. */
  convert(): { readonly arrays: readonly ValueMap[]; readonly parts: readonly Uint8Array[] };
}

/** A program whose files a task brings along. Each of its processes runs in a new temporary folder with these files. */
export interface PackedProgram {
  /** Programs with the same id have the same files and command, and so share their processes. */
  readonly id: string;
  /** The paths are relative, and stay within the folder. */
  readonly files: readonly { readonly path: string; readonly bytes: Uint8Array }[];
  /** A shell command. Null stands for Orrery's own process that computes tasks (packed-tasks.ts). */
  readonly command: string | null;
}

/** Untrusted: only its framing has been checked. */
export interface ProgramReply {
  readonly head: Readonly<Record<string, unknown>>;
  readonly body: Uint8Array;
}

/** A reply, or what the program did instead, as the end of a sentence about it: "ended with code 1". */
export type ProgramAnswer = ProgramReply | ProgramFault;

/** `abort` is set where the fault says nothing about the program, such as after a full disk. */
export type ProgramFault = { readonly fault: string; readonly abort?: AbortCode };

/** What a run folder keeps of the replies that have a body. */
export type KeptAnswers = 'whole' | 'checksums';

/** The request is made only when a process is free for it, and never in a replay. */
export type ProgramCall = (request: () => ProgramRequest) => ProgramAnswer;

/** Among a scenario's data files, the name of its program's first reply. No path has this form. */
export const programFileName = '/program';

/** The name of that file for a further program of a run, such as the trainer of a submitted training. */
export const furtherProgramFile = (name: string): string => `${programFileName}/${name}`;

export const isProgramFile = (name: string): boolean => `${name}/`.startsWith(`${programFileName}/`);

let current: ProgramCall | undefined;

/** Runs a task whose calls go to `call`. */
export function runWithProgram<T>(call: ProgramCall, run: () => T): T {
  current = call;
  try {
    return run();
  } finally {
    current = undefined;
  }
}

/** Runs a part of a task whose calls go to a packed program. */
export function runWithPackedProgram<T>(packed: PackedProgram, run: () => T): T {
  const outer = current;
  current = outer && ((request) => outer(() => ({ ...request(), packed })));
  try {
    return run();
  } finally {
    current = outer;
  }
}

/** Calls the scenario's program, from a task whose `asksProgram` says so. */
export const askProgram: ProgramCall = (request) => {
  if (current === undefined) {
    throw new TaskRefused('this task needs the process that the scenario names, and cannot call it here');
  }
  return current(request);
};

export const lineEnd = 0x0a;

/** A head as a line, padded so that numbers behind it are aligned. */
export function headLine(head: ProgramReply['head']): Uint8Array {
  const text = new TextEncoder().encode(JSON.stringify(head));
  const line = new Uint8Array(8 * Math.ceil((text.length + 1) / 8)).fill(0x20);
  line.set(text);
  line[line.length - 1] = lineEnd;
  return line;
}

/** The JSON object in a line; undefined for anything else. */
export function parseHead(line: Uint8Array): ProgramReply['head'] | undefined {
  try {
    const head: unknown = JSON.parse(new TextDecoder().decode(line));
    return typeof head === 'object' && head !== null && !Array.isArray(head)
      ? (head as ProgramReply['head'])
      : undefined;
  } catch {
    return undefined;
  }
}

/** A line of JSON with all bytes behind it, which are not copied. */
export function parseReply(bytes: Uint8Array): ProgramReply | undefined {
  const end = bytes.indexOf(lineEnd) + 1;
  const head = parseHead(bytes.subarray(0, end));
  return head === undefined
    ? undefined
    : { head, body: new Uint8Array(bytes.buffer, bytes.byteOffset + end, bytes.length - end) };
}
