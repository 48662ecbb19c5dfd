/**
 * Sealed messages: how the host turns a message into the `Sealed` that travels, and back.
 *
 * The session's cipher encrypts the message's canonical bytes. If the message names blobs, it encrypts `[key, message]`
 * instead, and each blob travels encrypted under that fresh key. So a session spends one nonce on a message of any
 * size. A large message travels under such a key too, as `content`, and the session encrypts `[key, isData]`.
 */
import { ActRefused } from '../crypto/acts.ts';
import { keyBytes, tagBytes } from '../crypto/primitives.ts';
import type { Vault } from '../crypto/vault.ts';
import { decode, encode, type Value, type ValueMap } from '../kernel/codec.ts';
import type { Message } from '../kernel/contract.ts';
import { equalBytes } from '../kernel/encoding/bytes.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { forEachBlobRef, isBlobRef, namesBlobs, type BlobRef } from '../kernel/storage/blobs.ts';
import {
  isPrivateRef,
  privateHandle,
  sealedKind,
  sessionHandle,
  type Handle,
  type SealedMessage,
} from '../kernel/vault.ts';
import { decodeMessage, type Vocabulary } from './frames.ts';
import { isTooLarge } from './large-messages.ts';

/** A message as the actors at both ends see it. */
export interface Plain {
  readonly session: string;
  readonly message: Message;
  /** Its canonical bytes. */
  readonly bytes: Uint8Array;
}

/**
 * Room in a frame for the session's name, a blob key and what the cipher adds; and for the reference to each encrypted
 * blob.
 */
const reservedBytes = 512;
const blobRefBytes = 84;
const receivedHandle = privateHandle('received');
const nothing = new Uint8Array(0);

/** By session, and then by peer. A string that is kept is hashed once, and not at each look-up of an entry. */
const handles = new Map<string, Map<NodeId, Handle>>();
const handlesMax = 8_192;
let handleCount = 0;

function handleOf(peer: NodeId, session: string): Handle {
  const known = handles.get(session)?.get(peer);
  if (known !== undefined) return known;
  handleCount = (handleCount + 1) % handlesMax;
  if (handleCount === 0) handles.clear();
  const handle = sessionHandle(peer, session);
  handles.set(session, (handles.get(session) ?? new Map<NodeId, Handle>()).set(peer, handle));
  return handle;
}

/** The distinct blobs of a message, by name: the order of an object's keys differs between sender and receiver. */
function blobsIn(message: Message): readonly BlobRef[] {
  if (!namesBlobs(message)) return [];
  const refs = new Map<string, BlobRef>();
  forEachBlobRef(message, (ref) => refs.set(`${ref.blob} ${ref.bytes}`, ref));
  return [...refs.keys()].sort().map((name) => refs.get(name)!);
}

function nonceOf(index: number): Uint8Array {
  const nonce = new Uint8Array(12);
  new DataView(nonce.buffer).setUint32(8, index);
  return nonce;
}

/** No blob has this index. */
const contentNonce = nonceOf(0xffff_ffff);

/** Whether a message from outside is a well-formed `Sealed`. */
export function isSealedMessage(message: Message): message is SealedMessage {
  const { kind, session, body, blobs, content } = message;
  if (kind !== sealedKind || typeof session !== 'string' || session.length > limits.sessionNameLengthMax) return false;
  const fields = 3 + Number(blobs !== undefined) + Number(content instanceof Uint8Array);
  if (!(body instanceof Uint8Array) || Object.keys(message).length !== fields) return false;
  return blobs === undefined || (Array.isArray(blobs) && blobs.every(isBlobRef));
}

/** The message with private content in place of its reference. */
function withContent(vault: Vault, plain: Plain, field: string): Plain {
  const ref = plain.message[field];
  if (ref === undefined) return plain;
  const content = isPrivateRef(ref) ? vault.get(ref.private) : undefined;
  if (!(content instanceof Uint8Array)) throw new ActRefused('unknownContent');
  const message = { ...plain.message, [field]: content };
  return { session: plain.session, message, bytes: encode(message) };
}

/** Throws `ActRefused`, and has then spent no nonce. */
export function sealMessage(
  vault: Vault,
  to: NodeId,
  plain: Plain,
  privateField?: string,
  { isLarge = false, isData = false }: { readonly isLarge?: boolean; readonly isData?: boolean } = {},
): SealedMessage {
  const { session, message, bytes } = privateField === undefined ? plain : withContent(vault, plain, privateField);
  const handle = handleOf(to, session);
  const refs = isData ? [] : blobsIn(message);
  const sealedBytes = bytes.length + reservedBytes + refs.length * blobRefBytes;
  const hasContent = isData || sealedBytes > limits.frameBytesMax;
  const fits = !hasContent || (isLarge && sealedBytes <= limits.messageBytesMax && !isTooLarge(bytes));
  if (!fits || refs.some((ref) => ref.bytes + tagBytes > limits.blobBytesMax)) throw new ActRefused('tooLarge');
  if (session.length > limits.sessionNameLengthMax) throw new ActRefused('unknownSession');
  if (refs.length === 0 && !hasContent) return { kind: sealedKind, session, body: vault.seal(handle, bytes) };
  const key = vault.transact((context) => context.random(keyBytes));
  const body = vault.seal(handle, encode([key, hasContent ? isData : message]));
  const encrypted = vault.transact(({ primitives, blobs }) =>
    refs.map((ref, index) => blobs.write(primitives.seal('ChaChaPoly', key, nonceOf(index), nothing, blobs.read(ref)))),
  );
  if (!hasContent) return { kind: sealedKind, session, body, blobs: encrypted };
  const content = vault.transact(({ primitives }) => primitives.seal('ChaChaPoly', key, contentNonce, nothing, bytes));
  return { kind: sealedKind, session, body, blobs: encrypted, content };
}

/** The message in the `content` of a `Sealed`; undefined if there is none under this key. */
function openContent(vault: Vault, key: Value | undefined, content: Uint8Array): Message | undefined {
  if (!(key instanceof Uint8Array) || key.length !== keyBytes) return undefined;
  const bytes = vault.transact(({ primitives }) => primitives.open('ChaChaPoly', key, contentNonce, nothing, content));
  return bytes === undefined || isTooLarge(bytes) ? undefined : decodeMessage(bytes);
}

/** A message as its receiver's actor sees it, with that node's own reference in the private field. */
export function asReceived<Sent extends ValueMap>(message: Sent, field: string | undefined): Sent {
  return field === undefined || message[field] === undefined
    ? message
    : { ...message, [field]: { private: receivedHandle } };
}

/** Why a decrypted message with these blobs is refused; undefined if it is valid. */
export type CheckOpened = (message: Message, blobs: readonly BlobRef[]) => string | undefined;

/**
 * Decrypts a message and checks it. Only then do its blobs go into the store, and its private content into the vault,
 * under `receivedHandle`. A simulator knows what was `sent`, which saves decoding it. Throws `ActRefused`.
 */
export function openMessage(
  vault: Vault,
  from: NodeId,
  sealed: SealedMessage,
  check: CheckOpened,
  kinds?: Pick<Vocabulary, 'privateFieldOf'> & Partial<Pick<Vocabulary, 'isLarge' | 'mayBeData'>>,
  sent?: Plain,
): Plain {
  const { session, body, blobs: encrypted = [] } = sealed;
  const plaintext = vault.open(handleOf(from, session), body);
  const value = sent !== undefined && equalBytes(sent.bytes, plaintext) ? sent.message : decode(plaintext);
  const [key, second] = (Array.isArray(value) && value.length === 2 ? value : [undefined, value]) as [
    Value?,
    (Message | boolean)?,
  ];
  const decoded = sealed.content === undefined ? second : openContent(vault, key, sealed.content);
  if (typeof decoded === 'boolean' || typeof decoded?.kind !== 'string') throw new ActRefused('malformed');
  if (sealed.content !== undefined && kinds?.isLarge?.(decoded.kind) !== true) throw new ActRefused('tooLarge');
  const field = kinds?.privateFieldOf(decoded.kind);
  const content = field === undefined ? undefined : decoded[field];
  if (content !== undefined && !(content instanceof Uint8Array)) throw new ActRefused('schema');
  const message = asReceived(decoded, field);
  const isData = second === true && kinds?.mayBeData?.(decoded.kind) === true;
  const refs = isData ? [] : blobsIn(message);
  const refusal = check(message, refs) ?? (refs.length === encrypted.length ? undefined : 'missingBlob');
  if (refusal !== undefined) throw new ActRefused(refusal);
  if (message === value && refs.length === 0) return { session, message, bytes: plaintext };
  vault.transact(({ primitives, blobs, put }) => {
    for (const [index, ref] of refs.entries()) {
      if (!(key instanceof Uint8Array) || key.length !== keyBytes) throw new ActRefused('malformed');
      const bytes = primitives.open('ChaChaPoly', key, nonceOf(index), nothing, blobs.read(encrypted[index]!));
      if (bytes?.length !== ref.bytes || blobs.write(bytes).blob !== ref.blob) throw new ActRefused('badBlob');
    }
    if (content !== undefined) put(receivedHandle, content, 'memory');
  });
  return { session, message, bytes: encode(message) };
}

/** Erases the private content of the message whose step is over. */
export function forgetReceived(vault: Vault): void {
  if (vault.keepOf(receivedHandle) === 'memory') vault.transact(({ forget }) => forget(receivedHandle));
}
