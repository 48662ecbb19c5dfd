/**
 * Lets a task on a compute thread read a blob that was not sent with it. The thread blocks until the event loop's
 * thread has answered.
 *
 * A resident task names hundreds of megabytes of weights at every step and reads them once, so neither side has to
 * track what the other has, and no lasting copy lies between the blob and what the task makes of it.
 */
import { MessageChannel, receiveMessageOnPort, type MessagePort } from 'node:worker_threads';
import type { BlobRef } from '../kernel/storage/blobs.ts';

/** One end of the line between two threads. `answered[0]` is 1 once the answer is in the port. */
export interface BlobLine {
  readonly port: MessagePort;
  readonly answered: Int32Array;
}

export function openBlobLine(): { readonly near: BlobLine; readonly far: BlobLine } {
  const { port1, port2 } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  return { near: { port: port1, answered }, far: { port: port2, answered } };
}

/** Sends a copy, or null if there is no memory for one. */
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

/** `ask` tells the other thread to call `supplyBlob`. */
export function demandBlob({ port, answered }: BlobLine, ref: BlobRef, ask: () => void): Uint8Array {
  Atomics.store(answered, 0, 0);
  ask();
  while (Atomics.load(answered, 0) === 0) Atomics.wait(answered, 0, 0);
  const bytes: unknown = receiveMessageOnPort(port)?.message;
  if (bytes instanceof Uint8Array) return bytes;
  throw new RangeError(`there is no memory for a copy of a blob of ${ref.bytes} bytes`);
}
