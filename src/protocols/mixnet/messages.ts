/** The messages of a mixnet. Messages, replies, loops and drop cover all travel as `MixPacket`, with one size. */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { between, CountSchema, defineMessage, listOf, NodeIdSchema, type MessageDefinition } from '../define.ts';

/** The keys of so many mixes and clients fit into one message. */
export const membersMax = 256;
export const epochMax = 0xffff_ffff;

/** A node's public key for one epoch, signed with its key of the roster. A higher `serial` replaces a retired key. */
export type Announcement = {
  readonly node: NodeId;
  readonly epoch: number;
  readonly serial: number;
  readonly publicKey: Uint8Array;
  readonly signature: Uint8Array;
};

/** A packet in pieces, because one value of a message is limited. */
export type Pieces = readonly Uint8Array[];

export type MixPacket = { readonly kind: 'MixPacket'; readonly packet: Pieces };
/** `epoch` and `revision` say which directory the node has. */
export type MixKeysAnnounced = {
  readonly kind: 'MixKeysAnnounced';
  readonly epoch: number;
  readonly revision: number;
  readonly keys: readonly Announcement[];
};
export type MixKeysPublished = {
  readonly kind: 'MixKeysPublished';
  readonly epoch: number;
  readonly keys: readonly Announcement[];
};
export type MixnetMessage = MixPacket | MixKeysAnnounced | MixKeysPublished;

const pieceBytes = limits.inlineValueBytesMax;
const bytesUpTo = (length: number) => Schema.Uint8Array.check(Schema.isMaxLength(length));
const Epoch = between(0, epochMax);
const Key = Schema.Struct({
  node: NodeIdSchema,
  epoch: Epoch,
  serial: Epoch,
  publicKey: bytesUpTo(32),
  signature: bytesUpTo(64),
});

export const mixnetMessages: readonly MessageDefinition[] = [
  defineMessage('MixPacket', { packet: listOf(bytesUpTo(pieceBytes), 20) }),
  defineMessage('MixKeysAnnounced', { epoch: Epoch, revision: CountSchema, keys: listOf(Key, 3) }, [], { exact: true }),
  defineMessage('MixKeysPublished', { epoch: Epoch, keys: listOf(Key, membersMax) }, [], { exact: true }),
];

export function inPieces(packet: Uint8Array): Pieces {
  const pieces: Uint8Array[] = [];
  for (let start = 0; start < packet.length; start += pieceBytes) pieces.push(packet.slice(start, start + pieceBytes));
  return pieces;
}

/** Rises with every key that is added or replaced. */
export const revisionOf = (keys: readonly Announcement[]): number =>
  keys.reduce((sum, { serial }) => sum + serial + 1, 0);
