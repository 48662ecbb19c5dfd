/**
 * How a phone writes and reads messages with its keys (keys.ts).
 *
 *     letter           lock 16 | Noise X message of (signing key 32 | receipt 16 | time 8 | text)
 *     envelope         a signed packet whose content is: recipient's tag 16 | letter
 *     an owner's text  0 | voucher | salt 16 | what the owner wrote; a made-up text begins with another byte
 *
 * The lock is the hash of the receipt. Only the recipient learns the receipt, and every courier can check it.
 *
 * The file defines *acts*: functions that run inside a node's vault (kernel/vault.ts).
 */
import { ownMessageBytesMax } from '../../authoring/protocols/own-messages.ts';
import { ActRefused, defineAct, type ActContext } from '../../crypto/acts.ts';
import { readMessage, startHandshake, writeMessage, type Suite } from '../../crypto/noise.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import { concatBytes, fromHex, toHex } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  begin,
  beginWithCards,
  idOf,
  keepCard,
  keysBytes,
  noiseKeyIn,
  ownKeys,
  ownVoucher,
  publicKeysOf,
  readVoucher,
  saveKeys,
  makeSignedPacket,
  signingKeyIn,
  verify,
} from './keys.ts';
import { packetTypes, readNumber, shortDigest, writeNumber, type Packet, type PeerId } from './packet.ts';
import { openPiece, sealPiece } from './pieces.ts';
import { dayOf } from './rules.ts';

const suite: Suite = { pattern: 'X', cipher: 'ChaChaPoly', hash: 'SHA256' };
const tagBytes = 16;
export const receiptBytes = 16;
/** Where the parts of a letter, and of its plaintext, begin. */
const letterAt = { ephemeral: 16, sealedKey: 48, payload: 96 } as const;
const plainAt = { receipt: 32, time: 48, text: 56 } as const;

const timeBytes = (time: number): Uint8Array => writeNumber(new Uint8Array(8), 0, 8, Math.max(0, time));

/** A tag that names the recipient of an envelope to anyone who knows the recipient's key. It changes daily. */
const tagOf = (primitives: Primitives, keys: Uint8Array, day: number): string =>
  toHex(primitives.mac('SHA256', noiseKeyIn(keys), timeBytes(day)).subarray(0, tagBytes));

export const tagIn = ({ payload }: Packet): string => toHex(payload.subarray(keysBytes, keysBytes + tagBytes));
export const letterIn = ({ payload }: Packet): Uint8Array => payload.subarray(keysBytes + tagBytes);
export const lockOf = (letter: Uint8Array): string => toHex(letter.subarray(0, letterAt.ephemeral));

/** A message as its recipient reads it. `message` is a digest of its authenticated author, its time and its text. */
export type Read = {
  readonly message: string;
  readonly author: PeerId;
  readonly sentAtMs: number;
  readonly receipt: Uint8Array | null;
  /** Set if an owner wrote the message, so that it belongs in the inbox. */
  readonly isOwners?: true;
};

/** `note` is set if an owner wrote the message. */
type Opened = Read & { readonly note?: { readonly from: NodeId; readonly text: Uint8Array } };

const ownersMark = 0;
/** A salt gives equal texts different ids, and keeps an id from confirming a guess of its text. */
const saltBytes = 16;

/** What a phone sends for a text of its owner. */
export const ownersText = (vault: ActContext, self: NodeId, text: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(ownersMark), ownVoucher(vault, self), vault.random(saltBytes), text);

const messageOf = (primitives: Primitives, author: PeerId, sentAtMs: number, text: Uint8Array): string =>
  toHex(primitives.hash('SHA256', concatBytes(fromHex(author), timeBytes(sentAtMs), text)).subarray(0, 16));

function readOf(
  vault: ActContext,
  keys: Uint8Array,
  sentAtMs: number,
  text: Uint8Array,
  receipt: Uint8Array | null,
): Opened {
  const author = idOf(vault.primitives, keys);
  const opened = { message: messageOf(vault.primitives, author, sentAtMs, text), author, sentAtMs, receipt };
  if (text[0] !== ownersMark) return opened;
  const [from, saltedText] = readVoucher(vault, keys, text.subarray(1));
  if (saltedText.length < saltBytes || saltedText.length > saltBytes + ownMessageBytesMax) {
    throw new ActRefused('malformed');
  }
  return { ...opened, note: { from, text: saltedText.slice(saltBytes) } };
}

function handshake(vault: ActContext, lock: Uint8Array, peerKey?: Uint8Array) {
  const { noiseSecret, both } = ownKeys(vault);
  const own = { secret: noiseSecret, publicKey: noiseKeyIn(both) };
  return startHandshake(vault.primitives, suite, { initiator: peerKey !== undefined, prologue: lock, own, peerKey });
}

function openLetter(vault: ActContext, letter: Uint8Array): Opened {
  const { state, payload } = readMessage(vault.primitives, handshake(vault, letter.subarray(0, letterAt.ephemeral)), {
    ephemeral: letter.subarray(letterAt.ephemeral, letterAt.sealedKey),
    sealedKey: letter.subarray(letterAt.sealedKey, letterAt.payload),
    payload: letter.subarray(letterAt.payload),
  });
  if (payload.length < plainAt.text) throw new ActRefused('malformed');
  const keys = concatBytes(state.rs!, payload.subarray(0, plainAt.receipt));
  const receipt = payload.slice(plainAt.receipt, plainAt.time);
  return readOf(vault, keys, readNumber(payload, plainAt.time, 8), payload.subarray(plainAt.text), receipt);
}

type Draft = { readonly to: NodeId | null; readonly text: Uint8Array; readonly nowMs: number };
export type Written = { readonly message: string; readonly packet: Packet; readonly recipient: PeerId | null };

/**
 * Signs a post, or seals a text for `to` and puts it into an envelope. Journals hold the text, so this act suits only a
 * made-up workload.
 */
export const write = defineAct('mesh/write', ({ to, text, nowMs }: Draft, vault): Written => {
  const { primitives } = vault;
  const message = messageOf(primitives, ownKeys(vault).id, nowMs, text);
  if (to === null) return { message, packet: makeSignedPacket(vault, packetTypes.post, nowMs, text), recipient: null };
  const recipientKeys = publicKeysOf(vault, to);
  const recipient = idOf(primitives, recipientKeys);
  const receipt = vault.random(receiptBytes);
  const lock = fromHex(shortDigest(receipt));
  const plaintext = concatBytes(signingKeyIn(ownKeys(vault).both), receipt, timeBytes(nowMs), text);
  const noiseMessage = writeMessage(primitives, handshake(vault, lock, noiseKeyIn(recipientKeys)), plaintext, (bytes) =>
    vault.random(bytes),
  ).message;
  const content = concatBytes(
    fromHex(tagOf(primitives, recipientKeys, dayOf(nowMs))),
    lock,
    noiseMessage.ephemeral!,
    noiseMessage.sealedKey!,
    noiseMessage.payload!,
  );
  return { message, packet: makeSignedPacket(vault, packetTypes.envelope, nowMs, content), recipient };
});

/** Verifies an announce, and returns its sender's tags of yesterday and today. */
export const checkAnnounce = defineAct(
  'mesh/check-announce',
  ({ packet, day }: { packet: Packet; day: number }, vault): string[] => {
    verify(vault, packet);
    return [day - 1, day].map((tagDay) => tagOf(vault.primitives, packet.payload, tagDay));
  },
);

/** Opens a post, a direct message or an envelope. Null for a genuine envelope to another phone. */
export function openPacket(vault: ActContext, packet: Packet): Opened | null {
  const { type, timestampMs, payload } = packet;
  if (type === packetTypes.direct) return openLetter(vault, payload);
  verify(vault, packet);
  if (type === packetTypes.post) {
    return readOf(vault, payload.subarray(0, keysBytes), timestampMs, payload.subarray(keysBytes), null);
  }
  if (letterIn(packet).length < letterAt.payload) throw new ActRefused('malformed');
  return tagIn(packet) === tagOf(vault.primitives, ownKeys(vault).both, dayOf(timestampMs))
    ? openLetter(vault, letterIn(packet))
    : null;
}

/** What an actor may know of an opened packet. */
export const read = defineAct('mesh/read', ({ packet }: { packet: Packet }, vault): Read | null => {
  const opened = openPacket(vault, packet);
  if (opened?.note === undefined) return opened;
  const { note: _, ...publicFields } = opened;
  return { ...publicFields, isOwners: true };
});

export const meshActs = [begin, beginWithCards, saveKeys, keepCard, write, checkAnnounce, read, sealPiece, openPiece];
