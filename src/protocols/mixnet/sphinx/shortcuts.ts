/** The byte work of a mix, by the fastest means that its primitives have. All means give the same bytes. */
import type { Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** The mask may be longer than the target. */
export function xorInto(target: Uint8Array, mask: Uint8Array): Uint8Array {
  let at = 0;
  // By words, a payload takes a fifth of the time. A view of a small array would cost more than it saves.
  if (target.length > 64) {
    const words = viewOf(target);
    const masks = viewOf(mask);
    for (const last = target.length - 4; at <= last; at += 4) {
      words.setInt32(at, words.getInt32(at, true) ^ masks.getInt32(at, true), true);
    }
  }
  for (; at < target.length; at += 1) target[at]! ^= mask[at]!;
  return target;
}

export function xorStream(primitives: Primitives, key: Uint8Array, target: Uint8Array): void {
  if (primitives.xorKeystream === undefined) xorInto(target, primitives.keystream(key, target.length));
  else primitives.xorKeystream(key, target);
}

/** The hashes of `head` and each tail. The tails are equally long. */
export function hashesAfter(primitives: Primitives, head: Uint8Array, tails: readonly Uint8Array[]): Uint8Array[] {
  if (primitives.hashesAfter !== undefined) return primitives.hashesAfter(head, tails);
  const joined = concatBytes(head, tails[0]!);
  return tails.map((tail) => {
    joined.set(tail, head.length);
    return primitives.hash('SHA256', joined);
  });
}
