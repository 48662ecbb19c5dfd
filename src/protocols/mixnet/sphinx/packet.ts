/**
 * Sphinx packets and single-use reply blocks (Danezis and Goldberg, 2009, §3.3 to §3.7). All functions throw
 * `ActRefused` for bad input from outside, and change none of their arguments. Headers are Katzenpost's; payloads use
 * LIONESS where Katzenpost uses AEZ.
 */
import { ActRefused } from '../../../crypto/acts.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { idBytes, payloadCheckBytes, payloadKeyBytes, type Geometry } from './geometry.ts';
import { openHeader, writeHeader, type Hop } from './header.ts';
import { keysOfSender, type Random } from './keys.ts';
import { decryptBlock, encryptBlock } from './lioness.ts';

/** A mix must refuse a `tag` that it has seen under the same key. The payload of a `reply` is for `openReply`. */
export type Unwrapped = { readonly tag: Uint8Array; readonly delay?: number } & (
  | { readonly kind: 'forward'; readonly next: Uint8Array; readonly packet: Uint8Array }
  | { readonly kind: 'deliver'; readonly recipient?: Uint8Array; readonly payload: Uint8Array }
  | {
      readonly kind: 'reply';
      readonly recipient?: Uint8Array;
      readonly replyId: Uint8Array;
      readonly payload: Uint8Array;
    }
);

/** The `block` goes to the party that may reply. The `keys` are secret, and stay with its maker. */
export type ReplyBlock = { readonly block: Uint8Array; readonly keys: Uint8Array };

function headerFor(
  primitives: Primitives,
  geometry: Geometry,
  path: readonly Hop[],
  random: Random,
): { readonly header: Uint8Array; readonly payloadKeys: readonly Uint8Array[] } {
  assert(path.length >= 1 && path.length <= geometry.hops, `a path of this geometry has 1 to ${geometry.hops} hops`);
  const isHop = ({ id, publicKey }: Hop): boolean => id?.length === idBytes && publicKey instanceof Uint8Array;
  assert(path.every(isHop), `a hop has an id of ${idBytes} bytes and a publicKey`);
  const keys = keysOfSender(
    primitives,
    geometry,
    path.map(({ publicKey }) => publicKey),
    random,
  );
  const padding = random((geometry.hops - path.length) * geometry.hopBytes);
  return {
    header: writeHeader(primitives, geometry, path, keys, padding),
    payloadKeys: keys.map(({ payload }) => payload),
  };
}

function blockOf({ payloadBytes }: Geometry, payload: Uint8Array): Uint8Array {
  assert(payload.length === payloadBytes, `a payload of this geometry has ${payloadBytes} bytes`);
  return concatBytes(new Uint8Array(payloadCheckBytes), payload);
}

function payloadOf(block: Uint8Array): Uint8Array {
  if (block.subarray(0, payloadCheckBytes).reduce((bits, byte) => bits | byte) !== 0) {
    throw new ActRefused('badPayload');
  }
  return block.slice(payloadCheckBytes);
}

export function wrap(
  primitives: Primitives,
  geometry: Geometry,
  path: readonly Hop[],
  payload: Uint8Array,
  random: Random,
): Uint8Array {
  assert(path.at(-1)?.replyId === undefined, 'only the path of a reply block has a reply id');
  const { header, payloadKeys } = headerFor(primitives, geometry, path, random);
  const block = blockOf(geometry, payload);
  for (const key of payloadKeys.toReversed()) encryptBlock(primitives, key, block);
  return concatBytes(header, block);
}

/** Takes off one layer. A changed header is refused here; a changed payload only at the last hop, or by `openReply`. */
export function unwrap(primitives: Primitives, geometry: Geometry, secret: Uint8Array, arrived: Uint8Array): Unwrapped {
  if (arrived.length !== geometry.packetBytes) throw new ActRefused('badLength');
  const packet = new Uint8Array(arrived);
  const { keys, commands } = openHeader(primitives, geometry, secret, packet);
  const { tag } = keys;
  const block = packet.subarray(geometry.headerBytes);
  decryptBlock(primitives, keys.payload, block);
  // What a mix does most has a literal of its own, because the rest of an object is slow to copy.
  if (commands.next !== undefined && commands.delay !== undefined && commands.recipient === undefined) {
    return { kind: 'forward', tag, next: commands.next.slice(0, idBytes), packet, delay: commands.delay };
  }
  const { next, replyId, ...others } = commands;
  if (next !== undefined) return { kind: 'forward', tag, next: next.slice(0, idBytes), packet, ...others };
  if (replyId !== undefined) return { kind: 'reply', tag, replyId, payload: block.slice(), ...others };
  return { kind: 'deliver', tag, payload: payloadOf(block), ...others };
}

export function makeReplyBlock(
  primitives: Primitives,
  geometry: Geometry,
  path: readonly Hop[],
  random: Random,
): ReplyBlock {
  assert(path.at(-1)?.replyId !== undefined, 'the last hop of a reply block has a reply id');
  const { header, payloadKeys } = headerFor(primitives, geometry, path, random);
  const key = random(payloadKeyBytes);
  return { block: concatBytes(header, path[0]!.id, key), keys: concatBytes(key, ...payloadKeys) };
}

/** No mix but the last can tell the result from a packet of `wrap`. */
export function wrapReply(
  primitives: Primitives,
  geometry: Geometry,
  replyBlock: Uint8Array,
  payload: Uint8Array,
): { readonly first: Uint8Array; readonly packet: Uint8Array } {
  const { headerBytes, replyBlockBytes } = geometry;
  if (replyBlock.length !== replyBlockBytes) throw new ActRefused('badLength');
  const block = blockOf(geometry, payload);
  encryptBlock(primitives, replyBlock.subarray(-payloadKeyBytes), block);
  return {
    first: replyBlock.slice(headerBytes, headerBytes + idBytes),
    packet: concatBytes(replyBlock.subarray(0, headerBytes), block),
  };
}

/** Undoes what each mix did to a reply, and then what its sender did. */
export function openReply(
  primitives: Primitives,
  geometry: Geometry,
  keys: Uint8Array,
  payload: Uint8Array,
): Uint8Array {
  if (payload.length !== payloadCheckBytes + geometry.payloadBytes) throw new ActRefused('badLength');
  const block = new Uint8Array(payload);
  for (let end = keys.length; end > payloadKeyBytes; end -= payloadKeyBytes) {
    encryptBlock(primitives, keys.subarray(end - payloadKeyBytes, end), block);
  }
  decryptBlock(primitives, keys.subarray(0, payloadKeyBytes), block);
  return payloadOf(block);
}
