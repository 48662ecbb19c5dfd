/**
 * The acts that wrap letters into Sphinx packets and unwrap them. Ephemeral secrets and the keys of reply blocks stay
 * in the vault.
 */
import { ActRefused, defineAct, type ActContext } from '../../crypto/acts.ts';
import { concatBytes, fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Handle } from '../../kernel/vault.ts';
import { secretOf } from './key-acts.ts';
import { inPieces, type Pieces } from './messages.ts';
import type { MixnetOptions } from './options.ts';
import type { Route } from './routes.ts';
import { geometryOf, idBytes, replyIdBytes, type Geometry } from './sphinx/geometry.ts';
import type { Hop } from './sphinx/header.ts';
import { makeReplyBlock, openReply, unwrap, wrap, wrapReply, type Unwrapped } from './sphinx/packet.ts';
import { tagBytes } from './tag-log.ts';

/** A `message` is made up, a `part` belongs to a message of the client's owner, and a `piece` to a carriage. */
const letterKinds = ['drop', 'loop', 'message', 'reply', 'part', 'piece'] as const;

/** Holds the text of the latest part or piece with the tag of its packet, until the client has it moved on. */
export const arrivedHandle: Handle = 'mixnet/arrived';
export type Arrived = { readonly tag: string; readonly text: Uint8Array };

/**
 * What only the last hop reads. It names no sender. `id` has 16 hexadecimal digits, and `born` is the epoch of the
 * first attempt.
 */
export type Letter = {
  readonly kind: (typeof letterKinds)[number];
  readonly id: string;
  readonly born: number;
  readonly text: Uint8Array;
};

/** A payload is: kind (1 byte), id (8), born (4), length of the text (2), reply block or zeros, text, zeros. */
const letterHeadBytes = 15;

/** The receiver is the last hop, so no mix reads a letter. */
export function geometryFor({ format, layers, size }: Pick<MixnetOptions, 'format' | 'layers' | 'size'>): Geometry {
  const { replyBlockBytes } = geometryOf({ format, hops: layers + 1, payloadBytes: 32 });
  return geometryOf({ format, hops: layers + 1, payloadBytes: letterHeadBytes + replyBlockBytes + size });
}

function payloadOf(
  { payloadBytes, replyBlockBytes }: Geometry,
  { kind, id, born, text }: Letter,
  block?: Uint8Array,
): Uint8Array {
  const payload = new Uint8Array(payloadBytes);
  const view = new DataView(payload.buffer);
  payload[0] = letterKinds.indexOf(kind);
  payload.set(fromHex(id), 1);
  view.setUint32(9, born);
  view.setUint16(13, text.length);
  if (block !== undefined) payload.set(block, letterHeadBytes);
  payload.set(text, letterHeadBytes + replyBlockBytes);
  return payload;
}

function letterIn(
  { replyBlockBytes }: Geometry,
  payload: Uint8Array,
): { readonly letter: Letter; readonly block: Pieces } {
  const view = new DataView(payload.buffer, payload.byteOffset);
  const kind = letterKinds[payload[0]!];
  const start = letterHeadBytes + replyBlockBytes;
  const end = start + view.getUint16(13);
  if (kind === undefined || end > payload.length) throw new ActRefused('badLetter');
  const letter = { kind, id: toHex(payload.subarray(1, 9)), born: view.getUint32(9), text: payload.slice(start, end) };
  const hasBlock = kind === 'message' || kind === 'part';
  return { letter, block: hasBlock ? inPieces(payload.subarray(letterHeadBytes, start)) : [] };
}

/** A node's Sphinx id is its name, padded with zeros. */
function hopsOf(route: Route): Hop[] {
  return route.map(({ node, publicKey, delay }, place) => {
    const id = new Uint8Array(idBytes);
    for (let index = 0; index < node.length; index += 1) id[index] = node.charCodeAt(index);
    return place === route.length - 1 ? { id, publicKey } : { id, publicKey, delay };
  });
}

const nodeOf = (id: Uint8Array): NodeId =>
  String.fromCharCode(...id.subarray(0, id.findLastIndex((byte) => byte !== 0) + 1));

/** Names a packet on one link, for properties and scores: the end of its header's MAC. */
const nameOf = ({ headerBytes }: Geometry, packet: Uint8Array): string =>
  toHex(packet.subarray(headerBytes - 8, headerBytes));

export type Outgoing = { readonly to: NodeId; readonly name: string; readonly packet: Pieces };

const outgoing = (geometry: Geometry, to: NodeId, packet: Uint8Array): Outgoing => ({
  to,
  name: nameOf(geometry, packet),
  packet: inPieces(packet),
});

const replyHandle = (replyId: Uint8Array): Handle => `mixnet/reply/${toHex(replyId)}`;

/** The id of the reply block for one attempt at a message. Only the maker of a reply block sees its id. */
const replyIdOf = (id: string, attempt: number): Uint8Array =>
  fromHex(id + attempt.toString(16).padStart(replyIdBytes, '0'));

/** A late reply can still be read for this many attempts to send a message. */
const blocksKept = 4;

export type Wrapping = {
  readonly geometry: Geometry;
  readonly route: Route;
  readonly letter: Letter;
  readonly back?: { readonly route: Route; readonly attempt: number };
};

/** With `back`, the packet carries a new reply block for that route. */
export const wrapLetter = defineAct('mixnet/wrap', ({ geometry, route, letter, back }: Wrapping, vault): Outgoing => {
  let block: Uint8Array | undefined;
  if (back !== undefined) {
    const replyId = replyIdOf(letter.id, back.attempt);
    const path = hopsOf(back.route);
    if (back.attempt > blocksKept) vault.forget(replyHandle(replyIdOf(letter.id, back.attempt - blocksKept)));
    const made = makeReplyBlock(
      vault.primitives,
      geometry,
      [...path.slice(0, -1), { ...path.at(-1)!, replyId }],
      vault.random,
    );
    vault.put(replyHandle(replyId), made.keys, 'memory');
    block = made.block;
  }
  const packet = wrap(vault.primitives, geometry, hopsOf(route), payloadOf(geometry, letter, block), vault.random);
  return outgoing(geometry, route[0]!.node, packet);
});

type Answering = { readonly geometry: Geometry; readonly block: Pieces; readonly letter: Letter };

export const wrapAnswer = defineAct('mixnet/answer', ({ geometry, block, letter }: Answering, vault): Outgoing => {
  const { first, packet } = wrapReply(vault.primitives, geometry, concatBytes(...block), payloadOf(geometry, letter));
  return outgoing(geometry, nodeOf(first), packet);
});

/** Erases the keys of all reply blocks of a message. */
export const forgetReplies = defineAct('mixnet/forget-replies', ({ id }: { readonly id: string }, vault): null => {
  for (const handle of vault.list(replyHandle(fromHex(id)))) vault.forget(handle);
  return null;
});

/** `key` names the key that opened the packet, and `name` the packet as it arrived. */
export type Opened = { readonly key: string; readonly tag: string; readonly name: string } & (
  | { readonly kind: 'forward'; readonly delay: number; readonly onward: Outgoing }
  | { readonly kind: 'letter'; readonly letter: Letter; readonly block: Pieces }
);

type Opening = { readonly geometry: Geometry; readonly keys: readonly string[]; readonly packet: Pieces };

/** A packet does not show its epoch, so each live key is tried. */
export const unwrapPacket = defineAct('mixnet/unwrap', ({ geometry, keys, packet: pieces }: Opening, vault): Opened => {
  const packet = pieces.length === 1 ? pieces[0]! : concatBytes(...pieces);
  for (const key of keys) {
    const secret = secretOf(vault, key);
    const layer = secret && unwrapUnder(vault, geometry, secret, packet);
    if (layer === undefined) continue;
    const tag = toHex(vault.primitives.mac('SHA256', secret!, layer.tag).subarray(0, tagBytes));
    const known = { key, tag, name: nameOf(geometry, packet) };
    if (layer.kind !== 'forward') {
      return { ...known, kind: 'letter', ...withheld(vault, tag, letterOf(vault, geometry, layer)) };
    }
    return {
      ...known,
      kind: 'forward',
      delay: layer.delay ?? 0,
      onward: outgoing(geometry, nodeOf(layer.next), layer.packet),
    };
  }
  throw new ActRefused('badMac');
});

/** The text of a part or piece is private, so the actor gets the letter without it. */
function withheld(vault: ActContext, tag: string, read: ReturnType<typeof letterIn>): ReturnType<typeof letterIn> {
  const { kind, text } = read.letter;
  if (kind !== 'part' && kind !== 'piece') return read;
  vault.put(arrivedHandle, { tag, text } satisfies Arrived, 'memory');
  return { ...read, letter: { ...read.letter, text: new Uint8Array(0) } };
}

function unwrapUnder(
  { primitives }: ActContext,
  geometry: Geometry,
  secret: Uint8Array,
  packet: Uint8Array,
): Unwrapped | undefined {
  try {
    return unwrap(primitives, geometry, secret, packet);
  } catch (error) {
    if (error instanceof ActRefused && error.message === 'badMac') return undefined;
    throw error;
  }
}

/** Only a packet that came by a reply block is a reply, and it answers the message that carried the block. */
function letterOf(
  vault: ActContext,
  geometry: Geometry,
  layer: Exclude<Unwrapped, { kind: 'forward' }>,
): ReturnType<typeof letterIn> {
  if (layer.kind === 'deliver') {
    const read = letterIn(geometry, layer.payload);
    if (read.letter.kind === 'reply') throw new ActRefused('badLetter');
    return read;
  }
  const keys = vault.get(replyHandle(layer.replyId)) as Uint8Array | undefined;
  if (keys === undefined) throw new ActRefused('spentReplyBlock');
  vault.forget(replyHandle(layer.replyId));
  const { letter } = letterIn(geometry, openReply(vault.primitives, geometry, keys, layer.payload));
  return { letter: { ...letter, kind: 'reply', id: toHex(layer.replyId.subarray(0, replyIdBytes / 2)) }, block: [] };
}
