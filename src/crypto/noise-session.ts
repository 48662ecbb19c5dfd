/**
 * Noise transport messages over links that may lose, repeat and reorder (revision 34, §11.3 and §11.4).
 *
 * A sealed message is its first nonce in 8 bytes, big-endian, and then Noise messages of at most 65,535 bytes. If there
 * are several, each is bound to that nonce and to their number, so that none can be cut off or pass as a message of its
 * own.
 */
import { concatBytes } from '../kernel/encoding/bytes.ts';
import { ActRefused } from './acts.ts';
import { joinCiphertext } from './ciphertext.ts';
import {
  decrypt,
  encrypt,
  noBytes,
  noiseMessageBytesMax,
  rekey,
  writeCounter,
  type CipherKey,
} from './noise-cipher.ts';
import type { TransportKeys } from './noise.ts';
import { tagBytes, type Primitives } from './primitives.ts';

/** Each direction is rekeyed after this many nonces. */
export const noncesPerKey = 65_536;
/** A message that is overtaken by more nonces counts as a replay. */
export const replayWindow = 1_024;
/** Bounds the work that a forged nonce can cause. */
const rekeysAheadMax = 4;
const counterBytes = 8;
const pieceBytes = noiseMessageBytesMax - tagBytes;

/** `key` is that of the oldest nonce that may still be used, so rekeying erases all earlier keys. */
type Direction = { readonly key: CipherKey; readonly epoch: number; readonly next: number };

export type NoiseSession = {
  readonly send: Direction | null;
  readonly receive: Direction | null;
  /** The nonces in the window that have not arrived, in ascending order. */
  readonly missing: readonly number[];
  readonly exporter: Uint8Array;
};

const directionOf = (key: CipherKey | null): Direction | null => (key === null ? null : { key, epoch: 0, next: 0 });

export function sessionOf({ send, receive, exporter }: TransportKeys): NoiseSession {
  return { send: directionOf(send), receive: directionOf(receive), missing: [], exporter };
}

const epochOf = (nonce: number): number => Math.floor(nonce / noncesPerKey);
const counterOf = (count: number): Uint8Array =>
  writeCounter(new Uint8Array(counterBytes), counterBytes - 1, -1, count);

function keyAt(primitives: Primitives, direction: Direction, nonce: number): CipherKey {
  let { key } = direction;
  for (let { epoch } = direction; epoch < epochOf(nonce); epoch += 1) key = rekey(primitives, key);
  return key;
}

function advanceDirection(primitives: Primitives, direction: Direction, oldest: number, next: number): Direction {
  return { key: keyAt(primitives, direction, oldest), epoch: epochOf(oldest), next };
}

/** Encrypts or decrypts `bytes` in pieces of `size`, under consecutive nonces. */
function inPieces(
  primitives: Primitives,
  use: typeof encrypt,
  key: CipherKey,
  first: number,
  bytes: Uint8Array,
  size: number,
): Uint8Array {
  if (bytes.length <= size) return use(primitives, key, first, noBytes, bytes);
  const length = Math.ceil(bytes.length / size);
  const bound = concatBytes(counterOf(first), counterOf(length));
  const pieces = Array.from({ length }, (_, index) => bytes.subarray(index * size, (index + 1) * size));
  return concatBytes(...pieces.map((piece, index) => use(primitives, key, first + index, bound, piece)));
}

const countNonces = (plaintext: Uint8Array): number => Math.max(1, Math.ceil(plaintext.length / pieceBytes));

/** Encrypts a plaintext in pieces, prefixed with the first nonce that it uses, and returns the advanced session too. */
export function sealInSession(
  primitives: Primitives,
  { send, receive, missing, exporter }: NoiseSession,
  plaintext: Uint8Array,
): { readonly state: NoiseSession; readonly sealed: Uint8Array } {
  if (send === null) throw new ActRefused('oneWay');
  const sealed = joinCiphertext(
    counterOf(send.next),
    inPieces(primitives, encrypt, send.key, send.next, plaintext, pieceBytes),
  );
  const next = send.next + countNonces(plaintext);
  return { state: { send: advanceDirection(primitives, send, next, next), receive, missing, exporter }, sealed };
}

/**
 * Decrypts what `sealInSession` made, and returns the advanced session too. Messages may arrive out of order within the
 * replay window, but each is accepted only once.
 */
export function openInSession(
  primitives: Primitives,
  session: NoiseSession,
  sealed: Uint8Array,
): { readonly state: NoiseSession; readonly plaintext: Uint8Array } {
  const { send, receive, exporter } = session;
  if (receive === null) throw new ActRefused('oneWay');
  if (sealed.length < counterBytes + tagBytes) throw new ActRefused('malformed');
  const first = sealed.subarray(0, counterBytes).reduce((sum, byte) => sum * 256 + byte, 0);
  if (first < receive.next && !session.missing.includes(first)) throw new ActRefused('replayed');
  if (epochOf(first) > receive.epoch + rekeysAheadMax) throw new ActRefused('notAuthentic');
  const key = keyAt(primitives, receive, first);
  const plaintext = inPieces(primitives, decrypt, key, first, sealed.subarray(counterBytes), noiseMessageBytesMax);
  const end = first + countNonces(plaintext);
  const next = Math.max(receive.next, end);
  const missing = session.missing.filter((nonce) => nonce >= next - replayWindow && (nonce < first || nonce >= end));
  for (let nonce = Math.max(receive.next, next - replayWindow); nonce < first; nonce += 1) missing.push(nonce);
  return {
    state: { send, receive: advanceDirection(primitives, receive, missing[0] ?? next, next), missing, exporter },
    plaintext,
  };
}
