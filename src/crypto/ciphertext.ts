/**
 * Ciphertexts of medium size share buffers, as Node's Buffers do: a buffer for each would add a tenth to the cost of
 * sealing.
 */

const sharedBytes = 16_384;
/** V8 keeps arrays up to this size on its heap, which is cheaper still. */
const heapBytesMax = 64;
/** Kept free before each ciphertext, so that a counter can be put before the latest one without a copy. */
const roomBytes = 8;
let latest: Uint8Array | undefined;
let memory = new ArrayBuffer(0);
let shared = new Uint8Array(memory);
let used = 0;

const isShared = (length: number): boolean => length > heapBytesMax && length <= sharedBytes / 4;

/** Zeros, aligned to eight bytes. Never for secrets: the result's buffer shows its neighbours. */
export function publicBytes(length: number): Uint8Array {
  if (!isShared(length)) return new Uint8Array(length);
  if (used + 2 * roomBytes + length > shared.length) {
    memory = new ArrayBuffer(sharedBytes);
    shared = new Uint8Array(memory);
    used = 0;
  }
  const start = Math.ceil(used / 8) * 8 + roomBytes;
  used = start + length;
  return (latest = new Uint8Array(memory, start, length));
}

/** Concatenates into `publicBytes`. */
export function joinCiphertext(head: Uint8Array, tail: Uint8Array): Uint8Array {
  const length = head.length + tail.length;
  if (tail === latest && head.length <= roomBytes) {
    latest = undefined;
    shared.set(head, used - length);
    return new Uint8Array(memory, used - length, length);
  }
  const whole = publicBytes(length);
  whole.set(head);
  whole.set(tail, head.length);
  return whole;
}
