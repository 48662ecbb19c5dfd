/** Ciphertexts of medium size share buffers, as Node's Buffers do: a buffer for each would add a tenth to the cost of sealing. */
import { concatBytes } from '../kernel/bytes.ts';

const sharedBytes = 16_384;
/** V8 keeps arrays up to this size on its heap, which is cheaper still. */
const heapBytesMax = 64;
/** Kept free before each ciphertext, so that a counter can be put before the latest one without a copy. */
const roomBytes = 8;
let latest: Uint8Array | undefined;
let shared = new Uint8Array(0);
let used = 0;

/** Never for secrets: the result's buffer shows its neighbours. */
export function joinCiphertext(head: Uint8Array, tail: Uint8Array): Uint8Array {
  const length = head.length + tail.length;
  if (length <= heapBytesMax || length > sharedBytes / 4) return concatBytes(head, tail);
  if (tail === latest && head.length <= roomBytes) {
    latest = undefined;
    shared.set(head, used - length);
    return shared.subarray(used - length, used);
  }
  if (used + roomBytes + length > shared.length) [shared, used] = [new Uint8Array(sharedBytes), 0];
  used += roomBytes + length;
  latest = shared.subarray(used - length, used);
  latest.set(head);
  latest.set(tail, head.length);
  return latest;
}
