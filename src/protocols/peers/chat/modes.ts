/**
 * How each mode encrypts the texts between two members. All modes begin with X3DH, which authenticates members and
 * mode.
 */
import { ActRefused } from '../../../crypto/acts.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { limits } from '../../../kernel/limits.ts';
import type { Encryption } from '../sessions/contacts.ts';
import {
  countBytes,
  initiatorRatchet,
  nonceBytes,
  ratchetDecrypt,
  ratchetEncrypt,
  responderRatchet,
  type Cryptography,
  type Ratchet,
  type RatchetHeader,
} from './ratchet.ts';

export type Mode = Encryption['mode'];

/** The ciphertext is in pieces, because a value in a message is limited and a blob could outlive the chat on a disk. */
type Sealed = { readonly nonce: Uint8Array; readonly sealed: readonly Uint8Array[] };

/** `ratchet` adds its header, and `rsa` the wrapped key. */
export type Envelope = Sealed | (Sealed & RatchetHeader) | (Sealed & { readonly wrapped: Uint8Array });

export const pieceBytes: number = limits.inlineValueBytesMax;

const inPieces = (bytes: Uint8Array): Uint8Array[] =>
  bytes.length <= pieceBytes ? [bytes] : [bytes.slice(0, pieceBytes), ...inPieces(bytes.slice(pieceBytes))];

type RsaKeys = { readonly ownSecret: Uint8Array; readonly theirKey: Uint8Array };
type FixedKeys = { readonly sendKey: Uint8Array; readonly receiveKey: Uint8Array; readonly rsa: RsaKeys | null };

export type Keys = {
  /** The digest of all that both ends must agree on. It is the associated data of every message. */
  readonly terms: Uint8Array;
  readonly receiptKey: Uint8Array;
  readonly cipher: Ratchet | FixedKeys;
};

export interface Agreement {
  readonly mode: Mode;
  readonly isInitiator: boolean;
  readonly shared: Uint8Array;
  readonly terms: Uint8Array;
  /** Public at the initiator, secret at the responder. */
  readonly signedPrekey: Uint8Array;
  readonly rsa: RsaKeys | null;
}

const info = new TextEncoder().encode('orrery/chat/keys/1');

export function keysOf(
  primitives: Primitives,
  { mode, isInitiator, shared, terms, signedPrekey, rsa }: Agreement,
): Keys {
  const [receiptKey, first, second] = primitives.deriveKeys('SHA256', terms, shared, info, 3) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  if (mode === 'ratchet') {
    return { terms, receiptKey, cipher: (isInitiator ? initiatorRatchet : responderRatchet)(first, signedPrekey) };
  }
  return {
    terms,
    receiptKey,
    cipher: { sendKey: isInitiator ? first : second, receiveKey: isInitiator ? second : first, rsa },
  };
}

/** RSA alone authenticates no sender and outlives the chat, so the wrapped key is mixed with the chat's. */
const mixWithChatKey = (primitives: Primitives, chatKey: Uint8Array, fresh: Uint8Array): Uint8Array =>
  primitives.mac('SHA256', chatKey, fresh);

export function sealText(
  cryptography: Cryptography,
  keys: Keys,
  number: number,
  text: Uint8Array,
): { keys: Keys; envelope: Envelope } {
  const { primitives } = cryptography;
  const { cipher } = keys;
  const bound = concatBytes(keys.terms, countBytes(number));
  if ('rootKey' in cipher) {
    const { state, message } = ratchetEncrypt(cryptography, cipher, bound, text);
    return { keys: { ...keys, cipher: state }, envelope: { ...message, sealed: inPieces(message.sealed) } };
  }
  const nonce = cryptography.random(nonceBytes);
  const seal = (key: Uint8Array): Uint8Array[] => inPieces(primitives.seal('AESGCM', key, nonce, bound, text));
  if (cipher.rsa === null) return { keys, envelope: { nonce, sealed: seal(cipher.sendKey) } };
  const fresh = cryptography.random(keyBytes);
  const wrapped = primitives.rsaWrap(cipher.rsa.theirKey, fresh, cryptography.random(keyBytes));
  if (wrapped === undefined) throw new ActRefused('badKey');
  return { keys, envelope: { nonce, sealed: seal(mixWithChatKey(primitives, cipher.sendKey, fresh)), wrapped } };
}

function receiveKeyOf(
  primitives: Primitives,
  { receiveKey, rsa }: FixedKeys,
  envelope: Envelope,
): Uint8Array | undefined {
  if (rsa === null) return receiveKey;
  const fresh = 'wrapped' in envelope ? primitives.rsaUnwrap(rsa.ownSecret, envelope.wrapped) : undefined;
  return fresh && mixWithChatKey(primitives, receiveKey, fresh);
}

export type Opened = { readonly keys: Keys; readonly text: Uint8Array };

/** Undefined unless the other end sealed it under this number, in this mode. */
export function openText(primitives: Primitives, keys: Keys, number: number, envelope: Envelope): Opened | undefined {
  const { cipher } = keys;
  const bound = concatBytes(keys.terms, countBytes(number));
  const sealed = envelope.sealed.length === 1 ? envelope.sealed[0]! : concatBytes(...envelope.sealed);
  if ('rootKey' in cipher) {
    if (!('key' in envelope && 'previous' in envelope && 'index' in envelope)) return undefined;
    const opened = ratchetDecrypt(primitives, cipher, bound, { ...envelope, sealed });
    return opened && { keys: { ...keys, cipher: opened.state }, text: opened.plaintext };
  }
  const key = receiveKeyOf(primitives, cipher, envelope);
  const text = key && primitives.open('AESGCM', key, envelope.nonce, bound, sealed);
  return text && { keys, text };
}

/** Receipts form a chain, so one proves that the other end has stored exactly these messages, and all before them. */
export const nextReceipt = (primitives: Primitives, keys: Keys, previous: Uint8Array, nonce: Uint8Array): Uint8Array =>
  primitives.mac('SHA256', keys.receiptKey, concatBytes(previous, nonce));
