/**
 * Noise handshakes (Perrin, revision 34, §5) over X25519, as pure functions of plain state. They throw `ActRefused` for
 * bad input, and never change the state that they are given. `s`, `e`, `rs`, `re`, `ck`, `h`, `k` and `n` are the
 * specification's variables.
 */
import { assert } from '../kernel/assert.ts';
import { concatBytes, equalBytes } from '../kernel/encoding/bytes.ts';
import { ActRefused } from './acts.ts';
import { decrypt, encrypt, noBytes, noiseMessageBytesMax, type CipherKey, type NoiseCipher } from './noise-cipher.ts';
import { patterns, type MessagePattern, type PatternName, type Token } from './noise-patterns.ts';
import { keyBytes, type HashName, type Primitives } from './primitives.ts';

export type KeyPair = { readonly secret: Uint8Array; readonly publicKey: Uint8Array };
export type Suite = { readonly pattern: PatternName; readonly cipher: NoiseCipher; readonly hash: HashName };

/**
 * Concatenated in this order, the fields are the message of the specification. An empty payload in the clear is absent.
 */
export type NoiseMessage = {
  readonly ephemeral?: Uint8Array;
  readonly sealedKey?: Uint8Array;
  readonly payload?: Uint8Array;
};

type Draft = {
  suite: Suite;
  initiator: boolean;
  /** The number of messages so far. */
  step: number;
  s: KeyPair;
  e: KeyPair | null;
  rs: Uint8Array | null;
  re: Uint8Array | null;
  ck: Uint8Array;
  h: Uint8Array;
  k: CipherKey | null;
  n: number;
};
export type Handshake = Readonly<Draft>;

export interface Party {
  readonly initiator: boolean;
  readonly prologue: Uint8Array;
  readonly own: KeyPair;
  /** The peer's static key. If the pattern transmits one, it must be this one. */
  readonly peerKey?: Uint8Array | undefined;
}

/** A one-way pattern has no key for the way back. `exporter` is a third, independent key, for uses outside of Noise. */
export type TransportKeys = {
  readonly send: CipherKey | null;
  readonly receive: CipherKey | null;
  readonly exporter: Uint8Array;
};

export const protocolName = ({ pattern, cipher, hash }: Suite): string => `Noise_${pattern}_25519_${cipher}_${hash}`;

export const isFinished = ({ suite, step }: Handshake): boolean => step === patterns[suite.pattern].messages.length;

const encoder = new TextEncoder();

function checkedKey(key: Uint8Array | undefined): Uint8Array {
  if (key?.length !== keyBytes) throw new ActRefused('badKey');
  return key;
}

function mixHash(primitives: Primitives, state: Draft, bytes: Uint8Array): void {
  state.h = primitives.hash(state.suite.hash, concatBytes(state.h, bytes));
}

function mixAgreement(primitives: Primitives, state: Draft, token: Token): void {
  const own = token[state.initiator ? 0 : 1] === 'e' ? state.e : state.s;
  const remote = token[state.initiator ? 1 : 0] === 'e' ? state.re : state.rs;
  assert(own !== null && remote !== null, 'a Noise pattern uses a key before it is sent');
  const shared = primitives.agree(own.secret, remote);
  if (shared === undefined) throw new ActRefused('badKey');
  const [ck, key] = primitives.deriveKeys(state.suite.hash, state.ck, shared, noBytes, 2) as [Uint8Array, Uint8Array];
  state.ck = ck;
  state.k = { cipher: state.suite.cipher, key };
  state.n = 0;
}

function encryptAndHash(primitives: Primitives, state: Draft, plaintext: Uint8Array): Uint8Array {
  const sealed = state.k === null ? plaintext : encrypt(primitives, state.k, state.n++, state.h, plaintext);
  mixHash(primitives, state, sealed);
  return sealed;
}

function decryptAndHash(primitives: Primitives, state: Draft, sealed: Uint8Array): Uint8Array {
  const plaintext = state.k === null ? sealed : decrypt(primitives, state.k, state.n++, state.h, sealed);
  mixHash(primitives, state, sealed);
  return plaintext;
}

/** Creates one party's state at the start of a handshake, as `Initialize` of the Noise specification does. */
export function startHandshake(
  primitives: Primitives,
  suite: Suite,
  { initiator, prologue, own, peerKey }: Party,
): Handshake {
  const name = encoder.encode(protocolName(suite));
  const h =
    name.length > keyBytes
      ? primitives.hash(suite.hash, name)
      : concatBytes(name, new Uint8Array(keyBytes - name.length));
  const rs = peerKey === undefined ? null : checkedKey(peerKey);
  const state: Draft = { suite, initiator, step: 0, s: own, e: null, rs, re: null, ck: h, h, k: null, n: 0 };
  mixHash(primitives, state, prologue);
  if (patterns[suite.pattern].knowsResponder) {
    mixHash(primitives, state, initiator ? checkedKey(peerKey) : own.publicKey);
  }
  return state;
}

/** The next message, if it is this side's turn to do that with it. */
export function nextPattern({ suite, step, initiator }: Handshake, action: 'write' | 'read'): MessagePattern {
  const pattern = patterns[suite.pattern].messages[step];
  const writes = initiator === (step % 2 === 0);
  if (pattern === undefined || writes !== (action === 'write')) throw new ActRefused('outOfTurn');
  return pattern;
}

function checkSize({ ephemeral = noBytes, sealedKey = noBytes, payload = noBytes }: NoiseMessage): void {
  if (ephemeral.length + sealedKey.length + payload.length > noiseMessageBytesMax) throw new ActRefused('tooLarge');
}

export function writeMessage(
  primitives: Primitives,
  before: Handshake,
  payload: Uint8Array,
  random: (bytes: number) => Uint8Array,
): { readonly state: Handshake; readonly message: NoiseMessage } {
  const state = { ...before, step: before.step + 1 };
  const message: Partial<Record<keyof NoiseMessage, Uint8Array>> = {};
  for (const token of nextPattern(before, 'write').tokens) {
    if (token === 'e') {
      const secret = random(keyBytes);
      state.e = { secret, publicKey: primitives.publicKey(secret) };
      message.ephemeral = state.e.publicKey;
      mixHash(primitives, state, state.e.publicKey);
    } else if (token === 's') {
      message.sealedKey = encryptAndHash(primitives, state, state.s.publicKey);
    } else {
      mixAgreement(primitives, state, token);
    }
  }
  const sealed = encryptAndHash(primitives, state, payload);
  if (sealed.length > 0) message.payload = sealed;
  checkSize(message);
  return { state, message };
}

export function readMessage(
  primitives: Primitives,
  before: Handshake,
  message: NoiseMessage,
): { readonly state: Handshake; readonly payload: Uint8Array } {
  const { tokens } = nextPattern(before, 'read');
  const { ephemeral, sealedKey } = message;
  checkSize(message);
  if (tokens.includes('e') !== (ephemeral !== undefined) || tokens.includes('s') !== (sealedKey !== undefined)) {
    throw new ActRefused('malformed');
  }
  const state = { ...before, step: before.step + 1 };
  for (const token of tokens) {
    if (token === 'e') {
      state.re = checkedKey(ephemeral);
      if (state.e !== null && equalBytes(state.re, state.e.publicKey)) throw new ActRefused('reflected');
      mixHash(primitives, state, state.re);
    } else if (token === 's') {
      state.rs = checkedKey(decryptAndHash(primitives, state, sealedKey ?? noBytes));
      if (equalBytes(state.rs, state.s.publicKey)) throw new ActRefused('reflected');
      if (before.rs !== null && !equalBytes(state.rs, before.rs)) throw new ActRefused('wrongKey');
    } else {
      mixAgreement(primitives, state, token);
    }
  }
  return { state, payload: decryptAndHash(primitives, state, message.payload ?? noBytes) };
}

/**
 * Derives the transport keys of a finished handshake, as `Split` of the Noise specification does, and an exporter key.
 */
export function split(primitives: Primitives, state: Handshake): TransportKeys {
  assert(isFinished(state), 'a Noise handshake is split before its last message');
  const { pattern, cipher, hash } = state.suite;
  const [first, second, exporter] = primitives.deriveKeys(hash, state.ck, noBytes, noBytes, 3) as [
    Uint8Array,
    Uint8Array,
    Uint8Array,
  ];
  const forth = { cipher, key: first };
  const back = patterns[pattern].transport.responder === null ? null : { cipher, key: second };
  return state.initiator ? { send: forth, receive: back, exporter } : { send: back, receive: forth, exporter };
}
