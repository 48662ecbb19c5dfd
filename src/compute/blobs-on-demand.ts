/**
 * Lets a task on a compute thread read a blob that was not sent with the task. The thread blocks until the event loop's
 * thread has answered.
 *
 * A resident task names hundreds of megabytes of weights at every step, but reads them only once. With copies on
 * demand, neither thread must track which blobs the other has, and no copy is kept after the task has read it.
 */
import { MessageChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import type { BlobRef } from '../kernel/storage/blobs.ts';

/** One end of the channel between two threads. `answered[0]` is 1 once the answer can be read from the port. */
export interface BlobLine {
  readonly port: MessagePort;
  readonly answered: Int32Array;
}

export function openBlobLine(): { readonly near: BlobLine; readonly far: BlobLine } {
  const { port1, port2 } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  return { near: { port: port1, answered }, far: { port: port2, answered } };
}

/** Sends a copy of a blob to the waiting thread and wakes that thread. Sends null if there is no memory for a copy. */
export function supplyBlob({ port, answered }: BlobLine, bytes: Uint8Array): void {
  try {
    const copy = new Uint8Array(bytes);
    port.postMessage(copy, [copy.buffer]);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    port.postMessage(null);
  }
  Atomics.store(answered, 0, 1);
  Atomics.notify(answered, 0);
}

/**
 * Blocks until the other thread has sent a blob, and returns its bytes. `ask` must make that thread call `supplyBlob`.
 */
export function demandBlob({ port, answered }: BlobLine, ref: BlobRef, ask: () => void): Uint8Array {
  Atomics.store(answered, 0, 0);
  ask();
  while (Atomics.load(answered, 0) === 0) Atomics.wait(answered, 0, 0);
  const bytes: unknown = receiveMessageOnPort(port)?.message;
  if (bytes instanceof Uint8Array) return bytes;
  throw new RangeError(`there is no memory for a copy of a blob of ${ref.bytes} bytes`);
}
