/**
 * The acts of a client on texts that its actor never sees: the messages of its owner, and the pieces of other nodes'
 * frames that it carries (authoring/actors/carrier.ts).
 *
 * An *act* is a function that runs inside a node's vault (kernel/vault.ts).
 */
import { ActRefused, defineAct, type ActContext, type AnyAct } from '../../crypto/acts.ts';
import { privateHandle, type Handle, type PrivateRef } from '../../kernel/vault.ts';
import { arrivedHandle, wrapLetter, type Arrived, type Outgoing, type Wrapping } from './packet-acts.ts';
import {
  confirmedHandle,
  cutPart,
  inboxPrefix,
  partCount,
  readPart,
  startOfPart,
  withIndex,
  type Part,
} from './parts.ts';

/**
 * The most messages that wait for the owner. The limit is low because each write of the vault's file includes them all.
 */
export const inboxMax = 256;
/** The most messages that are being reassembled from parts. If a message is evicted, its sender sends it again. */
export const joiningMax = 256;
/**
 * The most messages that one `receive` returns. With their texts in hexadecimal, they still fit into what a client
 * reads.
 */
export const listedMax = 64;

const contentOf = (vault: ActContext, text: PrivateRef): Uint8Array => vault.get(text.private) as Uint8Array;

export const measureText = defineAct(
  'mixnet/measure',
  ({ text }: { readonly text: PrivateRef }, vault): number => contentOf(vault, text).length,
);

type PrivateWrapping = Wrapping & {
  readonly content: PrivateRef;
  /** The part of the content that the letter carries; by default all of it. */
  readonly part?: { readonly index: number; readonly size: number };
};

/** `wrapLetter`, with the text from the vault. */
export const wrapPrivate = defineAct(
  'mixnet/wrap-private',
  ({ content, part, ...wrapping }: PrivateWrapping, vault): Outgoing => {
    const wholeText = contentOf(vault, content);
    const text = part === undefined ? wholeText : cutPart(wholeText, part.index, part.size);
    return wrapLetter.run({ ...wrapping, letter: { ...wrapping.letter, text } }, vault);
  },
);

function takeArrived(vault: ActContext, tag: string): Uint8Array {
  const arrived = vault.get(arrivedHandle) as Arrived | undefined;
  if (arrived?.tag !== tag) throw new ActRefused('badLetter');
  vault.forget(arrivedHandle);
  return arrived.text;
}

export const keepPiece = defineAct('mixnet/keep-piece', ({ tag }: { readonly tag: string }, vault): PrivateRef => {
  const handle = privateHandle(`mixnet/piece/${tag}`);
  vault.put(handle, takeArrived(vault, tag), 'memory');
  return { private: handle };
});

// The inbox, and the messages that are being joined, are lists of entries with the handles `PREFIX/PLACE/ID`.

const joiningPrefix = 'mixnet/joining/';

const idOf = (handle: Handle): string => handle.slice(handle.lastIndexOf('/') + 1);

function handleAfter(handles: readonly Handle[], prefix: string, id: string): Handle {
  const place = Number.parseInt(handles.at(-1)?.slice(prefix.length) ?? '0', 10) + 1;
  return `${prefix}${String(place).padStart(15, '0')}/${id}`;
}

/** A message that still lacks parts. `held` has a 1 for each part that has arrived. */
type PartialMessage = { readonly born: number; readonly text: Uint8Array; readonly held: Uint8Array };

type Joining = {
  readonly tag: string;
  readonly size: number;
  /** The id of the letter that carried the part. */
  readonly id: string;
  readonly born: number;
  /** Messages whose `born` is earlier than this have expired. */
  readonly oldest: number;
};

/** The id of the message of the part that has just arrived. */
export const nameMessage = defineAct('mixnet/name-message', ({ id, size }: Pick<Joining, 'id' | 'size'>, vault) => {
  const { text } = vault.get(arrivedHandle) as Arrived;
  return withIndex(id, partIn(text, size).index);
});

function partIn(text: Uint8Array, size: number): Part {
  const part = readPart(text, size);
  if (part === undefined) throw new ActRefused('badLetter');
  return part;
}

function withPart(partialMessage: PartialMessage | undefined, part: Part, { born, size }: Joining): PartialMessage {
  const text = partialMessage?.text.slice() ?? new Uint8Array(part.messageBytes);
  if (text.length !== part.messageBytes) throw new ActRefused('badLetter');
  text.set(part.share, startOfPart(part.index, size));
  const held = partialMessage?.held ?? new Uint8Array(partCount(part.messageBytes, size));
  return { born, text, held: held.with(part.index, 1) };
}

/**
 * `held`: parts are still missing. `stored`: this part has completed the message. `known`: the message is already in
 * the inbox, or was the last message that the owner confirmed.
 */
export type Joined = 'held' | 'stored' | 'known';

/** Adds the part that has just arrived to its message. A whole message is durable when the actor hears of it. */
export const joinPart = defineAct('mixnet/join', (joining: Joining, vault): Joined => {
  const part = partIn(takeArrived(vault, joining.tag), joining.size);
  const id = withIndex(joining.id, part.index);
  const inbox = vault.list(inboxPrefix);
  if (vault.get(confirmedHandle) === id || inbox.some((handle) => idOf(handle) === id)) return 'known';
  for (const handle of vault.list(joiningPrefix)) {
    if ((vault.get(handle) as PartialMessage).born < joining.oldest) vault.forget(handle);
  }
  const partialHandles = vault.list(joiningPrefix);
  const partialHandle = partialHandles.find((handle) => idOf(handle) === id);
  const message = withPart(
    partialHandle === undefined ? undefined : (vault.get(partialHandle) as PartialMessage),
    part,
    joining,
  );
  if (partialHandle !== undefined) vault.forget(partialHandle);
  if (message.held.includes(0)) {
    if (partialHandle === undefined && partialHandles.length >= joiningMax) vault.forget(partialHandles[0]!);
    vault.put(handleAfter(partialHandles, joiningPrefix, id), message, 'memory');
    return 'held';
  }
  if (inbox.length >= inboxMax) throw new ActRefused('inboxFull');
  vault.put(handleAfter(inbox, inboxPrefix, id), message.text, 'disk');
  return 'stored';
});

export type Listed = { readonly id: string; readonly text: PrivateRef };

/** Erases the message `after` and all earlier messages, and lists the oldest remaining messages. */
export const readInbox = defineAct('mixnet/read-inbox', ({ after }: { readonly after?: string }, vault): Listed[] => {
  const inbox = vault.list(inboxPrefix);
  const confirmedCount = inbox.findIndex((handle) => idOf(handle) === after) + 1;
  for (const handle of inbox.slice(0, confirmedCount)) vault.forget(handle);
  if (confirmedCount > 0) vault.put(confirmedHandle, after!, 'disk');
  return inbox
    .slice(confirmedCount, confirmedCount + listedMax)
    .map((handle) => ({ id: idOf(handle), text: { private: handle } }));
});

export const privateActs: readonly AnyAct[] = [measureText, wrapPrivate, keepPiece, nameMessage, joinPart, readInbox];
