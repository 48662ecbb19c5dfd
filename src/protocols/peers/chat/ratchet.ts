/**
 * The double ratchet (Perrin and Marlinspike, "The Double Ratchet Algorithm", 2016, §3), as pure functions over
 * immutable state. Keys are derived as in Signal; the cipher is AES-256-GCM.
 *
 * A new ratchet key is made when a message is sent, not when one arrives (§6.5). A stolen state therefore holds no
 * future key, and one round trip locks the thief out. Nonces are random, so that even a restored backup repeats none.
 */
import { joinCiphertext } from '../../../crypto/ciphertext.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import { concatBytes, equalBytes } from '../../../kernel/encoding/bytes.ts';

export const nonceBytes = 12;
/** How many keys one message may skip in a chain. */
export const skipMax = 256;
/** How many keys of skipped messages are kept; the oldest go first. */
export const skippedKeysMax = 512;

/** An `ActContext` is one. */
export interface Cryptography {
  readonly primitives: Primitives;
  random(bytes: number): Uint8Array;
}

/** `key` is the public ratchet key of the chain's sender, and `next` the index of its next message. */
type Chain = { readonly key: Uint8Array; readonly chainKey: Uint8Array; readonly next: number };
type SkippedKey = { readonly key: Uint8Array; readonly index: number; readonly messageKey: Uint8Array };

export type Ratchet = {
  readonly rootKey: Uint8Array;
  /** Null, like `sending`, from the arrival of a new ratchet key until the next message is sent. */
  readonly ownSecret: Uint8Array | null;
  readonly theirKey: Uint8Array | null;
  readonly sending: Chain | null;
  readonly receiving: Chain | null;
  /** The length of the previous sending chain. */
  readonly previous: number;
  readonly skipped: readonly SkippedKey[];
};

export type RatchetHeader = { readonly key: Uint8Array; readonly previous: number; readonly index: number };
export type RatchetMessage = RatchetHeader & { readonly nonce: Uint8Array; readonly sealed: Uint8Array };

const utf8 = new TextEncoder();
const rootInfo = utf8.encode('WhisperRatchet');
const messageInfo = utf8.encode('WhisperMessageKeys');
const messageLabel = Uint8Array.of(1);
const chainLabel = Uint8Array.of(2);
const noSalt = new Uint8Array(keyBytes);
const unused = { ownSecret: null, theirKey: null, sending: null, receiving: null, previous: 0, skipped: [] };

/** `signedPrekey` is the responder's public key, which X3DH has found valid. */
export const initiatorRatchet = (shared: Uint8Array, signedPrekey: Uint8Array): Ratchet => ({
  ...unused,
  rootKey: shared,
  theirKey: signedPrekey,
});

/** The responder can send once it has received. */
export const responderRatchet = (shared: Uint8Array, signedPrekeySecret: Uint8Array): Ratchet => ({
  ...unused,
  rootKey: shared,
  ownSecret: signedPrekeySecret,
});

/** One step of the symmetric ratchet. */
export function stepChain(
  primitives: Primitives,
  chainKey: Uint8Array,
): { chainKey: Uint8Array; messageKey: Uint8Array } {
  const [messageKey] = primitives.deriveKeys(
    'SHA256',
    noSalt,
    primitives.mac('SHA256', chainKey, messageLabel),
    messageInfo,
    1,
  );
  return { chainKey: primitives.mac('SHA256', chainKey, chainLabel), messageKey: messageKey! };
}

/** The next root key and a chain key; undefined for an invalid public key. */
function stepRoot(
  primitives: Primitives,
  rootKey: Uint8Array,
  secret: Uint8Array,
  key: Uint8Array,
): Uint8Array[] | undefined {
  const shared = primitives.agree(secret, key);
  return shared && primitives.deriveKeys('SHA256', rootKey, shared, rootInfo, 2);
}

/** A count below 2^32, big-endian. */
export const countBytes = (count: number): Uint8Array => Uint8Array.of(count >>> 24, count >>> 16, count >>> 8, count);

const withHeader = (bound: Uint8Array, { key, previous, index }: RatchetHeader): Uint8Array =>
  joinCiphertext(bound, concatBytes(key, countBytes(previous), countBytes(index)));

function withSendingChain(cryptography: Cryptography, state: Ratchet): Ratchet {
  const { primitives } = cryptography;
  const ownSecret = cryptography.random(keyBytes);
  const keys = state.theirKey === null ? undefined : stepRoot(primitives, state.rootKey, ownSecret, state.theirKey);
  assert(keys !== undefined, 'a ratchet cannot send before it has a valid key of the other end');
  return {
    ...state,
    rootKey: keys[0]!,
    ownSecret,
    sending: { key: primitives.publicKey(ownSecret), chainKey: keys[1]!, next: 0 },
  };
}

/** `bound` is the associated data. */
export function ratchetEncrypt(
  cryptography: Cryptography,
  before: Ratchet,
  bound: Uint8Array,
  plaintext: Uint8Array,
): { readonly state: Ratchet; readonly message: RatchetMessage } {
  const state = before.sending === null ? withSendingChain(cryptography, before) : before;
  const { key, next: index } = state.sending!;
  const { previous } = state;
  const { chainKey, messageKey } = stepChain(cryptography.primitives, state.sending!.chainKey);
  const nonce = cryptography.random(nonceBytes);
  const sealed = cryptography.primitives.seal(
    'AESGCM',
    messageKey,
    nonce,
    withHeader(bound, { key, previous, index }),
    plaintext,
  );
  return {
    state: { ...state, sending: { key, chainKey, next: index + 1 } },
    message: { key, previous, index, nonce, sealed },
  };
}

/** Advances the receiving chain to `until`, and keeps the keys that it passes. */
function skip(primitives: Primitives, state: Ratchet, until: number): Ratchet | undefined {
  if (state.receiving === null || state.receiving.next === until) return state;
  const { key, next } = state.receiving;
  if (until < next || until - next > skipMax) return undefined;
  let { chainKey } = state.receiving;
  const skipped = [...state.skipped];
  for (let index = next; index < until; index += 1) {
    const step = stepChain(primitives, chainKey);
    skipped.push({ key, index, messageKey: step.messageKey });
    chainKey = step.chainKey;
  }
  return { ...state, receiving: { key, chainKey, next: until }, skipped: skipped.slice(-skippedKeysMax) };
}

function withReceivingChain(
  primitives: Primitives,
  before: Ratchet,
  { key, previous }: RatchetHeader,
): Ratchet | undefined {
  if (before.receiving !== null && equalBytes(before.receiving.key, key)) return before;
  if (before.ownSecret === null) return undefined;
  const state = skip(primitives, before, previous);
  const keys = state && stepRoot(primitives, state.rootKey, before.ownSecret, key);
  if (state === undefined || keys === undefined) return undefined;
  const receiving = { key, chainKey: keys[1]!, next: 0 };
  return {
    ...state,
    rootKey: keys[0]!,
    ownSecret: null,
    theirKey: key,
    sending: null,
    receiving,
    previous: state.sending?.next ?? 0,
  };
}

/** The key of a message, and the state without it. */
function takeKey(
  primitives: Primitives,
  before: Ratchet,
  header: RatchetHeader,
): { state: Ratchet; messageKey: Uint8Array } | undefined {
  const kept = before.skipped.find(({ key, index }) => index === header.index && equalBytes(key, header.key));
  if (kept !== undefined) {
    return {
      state: { ...before, skipped: before.skipped.filter((other) => other !== kept) },
      messageKey: kept.messageKey,
    };
  }
  const turned = withReceivingChain(primitives, before, header);
  const state = turned && skip(primitives, turned, header.index);
  if (state === undefined) return undefined;
  const { chainKey, messageKey } = stepChain(primitives, state.receiving!.chainKey);
  return { state: { ...state, receiving: { key: header.key, chainKey, next: header.index + 1 } }, messageKey };
}

/**
 * Decrypts a message and advances the ratchet. Undefined for a message that is forged, repeated or too far ahead; the
 * caller then keeps its state.
 */
export function ratchetDecrypt(
  primitives: Primitives,
  before: Ratchet,
  bound: Uint8Array,
  message: RatchetMessage,
): { readonly state: Ratchet; readonly plaintext: Uint8Array } | undefined {
  const taken = takeKey(primitives, before, message);
  if (taken === undefined) return undefined;
  const plaintext = primitives.open(
    'AESGCM',
    taken.messageKey,
    message.nonce,
    withHeader(bound, message),
    message.sealed,
  );
  return plaintext && { state: taken.state, plaintext };
}
