/**
 * How a message of a client's owner is cut into parts, each of which is the text of one letter: its index (2 bytes),
 * the length of the whole message (2), and its share of the message.
 */
import { ownMessageBytesMax } from '../../authoring/protocols/own-messages.ts';
import { privateHandle, type Handle } from '../../kernel/vault.ts';

const headBytes = 4;

/** The messages that wait for the owner are on disk, below this handle. */
export const inboxPrefix: Handle = privateHandle('mixnet/inbox/');

/** The id that the owner confirmed last. An owner may pass it again, so no later message may have it. */
export const confirmedHandle: Handle = 'mixnet/confirmed';

export type Part = { readonly index: number; readonly messageBytes: number; readonly share: Uint8Array };

/** `size` is the room in a packet, here and below. An empty message has one part. */
export const partCount = (messageBytes: number, size: number): number =>
  Math.max(1, Math.ceil(messageBytes / (size - headBytes)));

export const startOfPart = (index: number, size: number): number => index * (size - headBytes);

/** All parts of a message must fit into the outbox. */
export const messageBytesMax = (size: number, queueMax: number): number =>
  Math.min(ownMessageBytesMax, startOfPart(queueMax, size));

/** The id of a part's letter from that of its message, and the reverse. */
export function withIndex(id: string, index: number): string {
  const low = Number.parseInt(id.slice(-4), 16) ^ index;
  return id.slice(0, -4) + low.toString(16).padStart(4, '0');
}

export function cutPart(message: Uint8Array, index: number, size: number): Uint8Array {
  const share = message.subarray(startOfPart(index, size), startOfPart(index + 1, size));
  const text = new Uint8Array(headBytes + share.length);
  const view = new DataView(text.buffer);
  view.setUint16(0, index);
  view.setUint16(2, message.length);
  text.set(share, headBytes);
  return text;
}

/** Undefined if `cutPart` cannot have made the text. */
export function readPart(text: Uint8Array, size: number): Part | undefined {
  if (text.length < headBytes) return undefined;
  const view = new DataView(text.buffer, text.byteOffset);
  const index = view.getUint16(0);
  const messageBytes = view.getUint16(2);
  const share = text.subarray(headBytes);
  if (messageBytes > ownMessageBytesMax || index >= partCount(messageBytes, size)) return undefined;
  const end = Math.min(messageBytes, startOfPart(index + 1, size));
  return startOfPart(index, size) + share.length === end ? { index, messageBytes, share } : undefined;
}

/** The text of the reply to a part. Only `whole` promises anything: a restart loses the parts that are held. */
export const receiptOf = (isWhole: boolean): Uint8Array => Uint8Array.of(Number(isWhole));
export const saysWhole = (receipt: Uint8Array): boolean => receipt[0] === 1;
