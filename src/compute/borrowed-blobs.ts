/** Computes a task on the event loop's thread in such a way that later updates can reuse the memory of its blobs. */
import type { TaskAnswer } from '../host/task-runner.ts';
import type { Value } from '../kernel/codec.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import type { BlobRef, BlobStore } from '../kernel/storage/blobs.ts';
import { releaseBuffer } from '../kernel/storage/reused-buffers.ts';
import { runTask } from './inline-runner.ts';

/** Like `runTask`, for a task that keeps no blobs: it holds what it reads and writes only until it has ended. */
export function runTaskOnBorrowedBlobs(
  task: TaskDefinition,
  input: Value,
  blobs: BlobStore,
  putTransient?: (bytes: Uint8Array) => BlobRef,
): TaskAnswer {
  // The key is the buffer, so that bytes which the task reads and then writes back are released only once.
  const held = new Map<ArrayBufferLike, Uint8Array>();
  const hold = (bytes: Uint8Array): Uint8Array => {
    held.set(bytes.buffer, bytes);
    return bytes;
  };
  const borrow = (ref: BlobRef): Uint8Array => {
    const bytes = blobs.borrow(ref);
    if (held.has(bytes.buffer)) releaseBuffer(bytes);
    return hold(bytes);
  };
  const answer = runTask(task, input, {
    sha256: blobs.sha256,
    get: borrow,
    put: (bytes) => blobs.put(hold(bytes)),
    putTransient: putTransient && ((bytes) => putTransient(hold(bytes))),
  });
  for (const bytes of held.values()) releaseBuffer(bytes);
  return answer;
}
