/**
 * An immutable queue of bytes. Each chunk is more than twice as long as the next when that is added, so a queue of n
 * bytes has at most log₂ n + 2 chunks, and a byte is copied O(log n) times however small the pieces are.
 */

export type ByteQueue = { readonly chunks: readonly Uint8Array[]; readonly length: number };

export const emptyQueue: ByteQueue = { chunks: [], length: 0 };

/** Concatenates the chunks. Unlike `concatBytes`, it takes any number of chunks, and does not copy a single one. */
export function joined(chunks: readonly Uint8Array[]): Uint8Array {
  if (chunks.length === 1) return chunks[0]!;
  const whole = new Uint8Array(chunks.reduce((sum, chunk) => sum + chunk.length, 0));
  let at = 0;
  for (const chunk of chunks) {
    whole.set(chunk, at);
    at += chunk.length;
  }
  return whole;
}

/** Returns the queue with `bytes` appended. The queue shares `bytes`, which must not change afterwards. */
export function append(queue: ByteQueue, bytes: Uint8Array): ByteQueue {
  if (bytes.length === 0) return queue;
  let kept = queue.chunks.length;
  for (let tail = bytes.length; kept > 0 && queue.chunks[kept - 1]!.length <= 2 * tail; kept -= 1) {
    tail += queue.chunks[kept - 1]!.length;
  }
  return {
    chunks: [...queue.chunks.slice(0, kept), joined([...queue.chunks.slice(kept), bytes])],
    length: queue.length + bytes.length,
  };
}

/** The first `count` bytes, or all if there are fewer. */
export function peek({ chunks }: ByteQueue, count: number): Uint8Array {
  const parts: Uint8Array[] = [];
  for (let index = 0, rest = count; rest > 0 && index < chunks.length; index += 1) {
    parts.push(chunks[index]!.subarray(0, rest));
    rest -= chunks[index]!.length;
  }
  return joined(parts);
}

/** Returns the queue without its first `count` bytes. */
export function skip({ chunks, length }: ByteQueue, count: number): ByteQueue {
  if (count >= length) return emptyQueue;
  let index = 0;
  let rest = count;
  for (; rest >= chunks[index]!.length; index += 1) rest -= chunks[index]!.length;
  return { chunks: [chunks[index]!.subarray(rest), ...chunks.slice(index + 1)], length: length - count };
}
