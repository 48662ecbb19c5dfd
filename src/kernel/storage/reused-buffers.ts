/**
 * Reuses the shared memory of updates, which a simulation makes and drops in every round.
 *
 * V8 frees shared memory only in a full collection, and fresh pages cost more than the copy into them. So the holders
 * of such a buffer are counted: a blob store, a task's cached answer, a job. After the last release it is a spare for the
 * next update. A buffer that any other code gets is retired, and left to the garbage collector, as is one whose holder
 * never releases it.
 */
import { allocateBlob, isSharedBlob } from './shared-bytes.ts';

/** Above this size, memory is scarcer than time. */
export const reusedBlobBytesMax = 128 * 1024 * 1024;

const spareBytesMax = 4 * reusedBlobBytesMax;

const holderCounts = new WeakMap<ArrayBufferLike, number>();

/** The spare buffers all have the same length, because the updates of a run do. */
let spares: Uint8Array[] = [];
let takenBytes = 0;
let reusesPlainMemory = false;

/**
 * Calls `compute`, and counts the holders of the plain memory that it allocates too. A thread that makes many small
 * updates would otherwise have V8 mark its whole heap every few rounds.
 */
export function withPlainMemoryReused<Result>(compute: () => Result): Result {
  reusesPlainMemory = true;
  try {
    return compute();
  } finally {
    reusesPlainMemory = false;
  }
}

/** Memory for a blob, with any content. The caller overwrites all of it, and keeps no view once its task has ended. */
export function allocateReusable(length: number): Uint8Array {
  const spare = takeSpare(length);
  const bytes = spare ?? allocateBlob(length);
  const mayBeReused = (reusesPlainMemory || isSharedBlob(bytes)) && length <= reusedBlobBytesMax;
  if (spare !== undefined || mayBeReused) adoptBuffer(bytes);
  return bytes;
}

/** Begins to count the holders of a buffer, of which the caller is the first. */
export function adoptBuffer({ buffer }: Uint8Array): void {
  holderCounts.set(buffer, 1);
}

/** Whether the holders of these bytes are counted on this thread. */
export const isReusable = ({ buffer }: Uint8Array): boolean => holderCounts.has(buffer);

/** Adds a holder. Like the next two functions, it ignores bytes that are not reusable. */
export function holdBuffer({ buffer }: Uint8Array): void {
  const count = holderCounts.get(buffer);
  if (count !== undefined) holderCounts.set(buffer, count + 1);
}

/** Removes a holder, which must not read the bytes again. */
export function releaseBuffer({ buffer }: Uint8Array): void {
  const count = holderCounts.get(buffer);
  if (count === undefined) return;
  if (count > 1) {
    holderCounts.set(buffer, count - 1);
    return;
  }

  holderCounts.delete(buffer);
  addSpare(new Uint8Array(buffer));
}

/** Keeps these bytes from ever being reused. */
export function retireBuffer({ buffer }: Uint8Array): void {
  holderCounts.delete(buffer);
}

/** Offers a whole buffer that no thread reads any more. */
export function addSpare(bytes: Uint8Array): void {
  if (spares[0]?.length !== bytes.length) dropSpares();
  if ((spares.length + 1) * bytes.length <= spareBytesMax) spares.push(bytes);
}

/** Removes a spare of this length, if there is one. */
export function takeSpare(length: number): Uint8Array | undefined {
  if (spares[0]?.length !== length) return undefined;
  takenBytes += length;
  return spares.pop();
}

/** Leaves this thread's spares to the garbage collector. */
export function dropSpares(): void {
  spares = [];
}

/** The length of all spares that this thread has taken so far. */
export const countReusedBytes = (): number => takenBytes;
