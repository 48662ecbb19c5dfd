/**
 * Computes a task in another process, which imports a module from the files of a packed program
 * (compute/task-process.ts). The node's own process never imports that module, so its code ends with the other process.
 */

import { decode, encode, type Value } from '../codec.ts';
import { TaskRefused, type TaskContext } from '../node/tasks.ts';
import { forEachBlobRef } from '../storage/blobs.ts';
import { askProgram, runWithPackedProgram, type PackedProgram } from './programs.ts';

/** A task of a built-in role, and the module that its input names as `PATH#DIGEST`. */
export type PackedTask = {
  readonly role: string;
  readonly task: string;
  readonly input: Value;
  readonly module: { readonly path: string; readonly digest: string };
};

/** The body of a request. `blobs` are those that the input names, by their digests. */
export type PackedTaskRequest = PackedTask & { readonly blobs: { readonly [digest: string]: Uint8Array } };

/** The body of a reply. `blobs` are those that the task has written. */
export type PackedTaskReply =
  | { readonly result: Value; readonly blobs: readonly Uint8Array[] }
  | { readonly refused: string };

/** Gives the result of the task. The calling task must say `asksProgram`. Throws `TaskRefused`. */
export function computePackedTask(
  program: Omit<PackedProgram, 'command'>,
  task: PackedTask,
  context: TaskContext,
): Value {
  const blobs: Record<string, Uint8Array> = {};
  forEachBlobRef(task.input, (ref) => void (blobs[ref.blob] = context.read(ref)));
  const answer = runWithPackedProgram({ ...program, command: null }, () =>
    askProgram(() => ({ head: { call: 'task' }, body: [encode({ ...task, blobs })] })),
  );
  if ('fault' in answer) throw new TaskRefused(`the process of ${task.module.path} ${answer.fault}`);

  const reply = decode(answer.body) as PackedTaskReply;
  if ('refused' in reply) throw new TaskRefused(reply.refused);
  // A copy is aligned for the numbers in it.
  for (const bytes of reply.blobs) context.write(new Uint8Array(bytes));
  return reply.result;
}
