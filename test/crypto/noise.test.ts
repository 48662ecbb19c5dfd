/** Noise against the vectors of cacophony, and its sessions over links that lose, repeat and reorder. */
import { createCipheriv } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { noBytes, nonceEnd, type NoiseCipher } from '../../src/crypto/noise-cipher.ts';
import {
  noncesPerKey,
  openInSession,
  replayWindow,
  sealInSession,
  sessionOf,
  type NoiseSession,
} from '../../src/crypto/noise-session.ts';
import { isFinished, readMessage, split, startHandshake, writeMessage, type Suite } from '../../src/crypto/noise.ts';
import { primitivesPure } from '../../src/crypto/primitives-pure.ts';
import type { Primitives } from '../../src/crypto/primitives.ts';
import { concatBytes, equalBytes, fromHex, toHex } from '../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { readVectors } from '../support/values/vectors.ts';

type Vector = Record<string, string> & { protocol_name: string; messages: { payload: string; ciphertext: string }[] };
const published = readVectors('noise-cacophony.json') as { vectors: Vector[] } | undefined;

function follow(p: Primitives, vector: Vector): void {
  const [, pattern, , cipher, hash] = vector.protocol_name.split('_');
  let ends = ['init', 'resp'].map((side) => {
    const field = (name: string) => fromHex(vector[`${side}_${name}`]!);
    const state = startHandshake(p, { pattern, cipher, hash } as Suite, {
      initiator: side === 'init',
      prologue: field('prologue'),
      own: { secret: field('static'), publicKey: p.publicKey(field('static')) },
      peerKey: `${side}_remote_static` in vector ? field('remote_static') : undefined,
    });
    return { state, random: () => field('ephemeral'), session: undefined as NoiseSession | undefined };
  });
  for (const { payload, ciphertext } of vector.messages) {
    const [from, to] = [ends[0]!, ends[1]!];
    let found: Uint8Array[];
    if (isFinished(from.state)) {
      const sent = sealInSession(p, from.session ?? sessionOf(split(p, from.state)), fromHex(payload));
      const read = openInSession(p, to.session ?? sessionOf(split(p, to.state)), sent.sealed);
      found = [sent.sealed.subarray(8), read.plaintext];
      [from.session, to.session] = [sent.state, read.state];
    } else {
      const sent = writeMessage(p, from.state, fromHex(payload), from.random);
      const read = readMessage(p, to.state, sent.message);
      found = [concatBytes(...Object.values(sent.message)), read.payload];
      [from.state, to.state] = [sent.state, read.state];
    }
    expect(found.map(toHex)).toEqual([ciphertext, payload]);
    if (pattern !== 'X') ends = [to, from];
  }
  for (const { state } of ends) expect(toHex(state.h)).toBe(vector['handshake_hash']);
}

test.skipIf(!published).each([
  ['OpenSSL', primitivesNode],
  ['noble', primitivesPure],
])('matching vectors hold on %s (needs files of ORRERY_DATA)', (_, p) => {
  const matching = published!.vectors.filter((one) =>
    /^Noise_(?:XX|XK|IK|X)_25519_\w+_(?:SHA256|BLAKE2s)$/u.test(one.protocol_name),
  );
  expect(matching).toHaveLength(16);
  for (const vector of matching) follow(p, vector);
});

const key = new Uint8Array(32).fill(7);
const text = Uint8Array.of(1, 2, 3);

/** A session that receives what it sends, from the nonce `next` on. */
function loop(next = 0, cipher: NoiseCipher = 'ChaChaPoly') {
  const direction = { key: { cipher, key }, epoch: Math.floor(next / noncesPerKey), next };
  let state: NoiseSession = { send: direction, receive: direction, missing: [], exporter: noBytes };
  function kept<Result extends { state: NoiseSession }>(result: Result): Result {
    ({ state } = result);
    return result;
  }
  return {
    state: () => state,
    seal: (plaintext: Uint8Array = text) => kept(sealInSession(primitivesNode, state, plaintext)).sealed,
    open: (sealed: Uint8Array) => kept(openInSession(primitivesNode, state, sealed)).plaintext,
  };
}

describe('a session', () => {
  test.each([
    ['ChaChaPoly', 'chacha20-poly1305'],
    ['AESGCM', 'aes-256-gcm'],
  ] as const)('rekeys %s and erases the key', (cipher, name) => {
    const { seal, open, state } = loop(noncesPerKey - 1, cipher);
    const [before, after] = [seal(), seal()];
    const next = toHex(createCipheriv(name, key, fromHex('00000000ffffffffffffffff')).update(new Uint8Array(32)));
    expect([open(after), open(before)]).toEqual([text, text]);
    expect([state().send!.key.key, state().receive!.key.key].map(toHex)).toEqual([next, next]);
  });

  test('refuses to go on when its nonces are exhausted', () => {
    const { seal, open } = loop(nonceEnd - 1);
    expect(() => seal(new Uint8Array(70_000))).toThrow('nonceExhausted');
    const last = seal();
    expect(open(last)).toEqual(text);
    expect(() => seal()).toThrow('nonceExhausted');
    expect(() => open(last.with(7, 255))).toThrow('nonceExhausted');
  });

  test.each([
    [0, 1],
    [65_519, 1],
    [65_520, 2],
    [131_038, 2],
    [200_000, 4],
  ])('seals %i bytes in %i pieces', (length, pieces) => {
    const { seal, open } = loop(noncesPerKey - 1);
    const plaintext = new Uint8Array(length).map((_, index) => index % 251);
    const sealed = seal(plaintext);
    expect(sealed.length).toBe(8 + length + 16 * pieces);
    expect(open(seal())).toEqual(text);
    expect(equalBytes(open(sealed), plaintext)).toBe(true);
  });

  test('leaves earlier ciphertexts intact, although they share buffers', () => {
    const { seal, open } = loop();
    const plaintexts = Array.from({ length: 120 }, (_, index) => new Uint8Array(index * 37).fill(index));
    expect(
      plaintexts.map((each) => seal(each)).every((sealed, index) => equalBytes(open(sealed), plaintexts[index]!)),
    ).toBe(true);
  });

  test('refuses pieces that are cut off, swapped or sent alone', () => {
    const { seal, open } = loop();
    const sealed = seal(new Uint8Array(3 * 65_519));
    for (const order of [[0], [0, 1], [1, 0, 2], [0, 2, 1], [1], [1, 2]]) {
      const pieces = order.map((index) => sealed.subarray(8 + index * 65_535).subarray(0, 65_535));
      expect(() => open(concatBytes(new Uint8Array(8).with(7, order[0]!), ...pieces))).toThrow('notAuthentic');
    }
    expect(() => open(sealed.subarray(0, 23))).toThrow('malformed');
    expect(() => open(sealed.with(0, 255))).toThrow('notAuthentic');
  });

  test('opens each message once, in any order within a bounded window', () => {
    const { seal, open, state } = loop();
    const sent = Array.from({ length: replayWindow + 10 }, () => seal());
    for (const index of [3, 0, 2, sent.length - 1, 10, 500]) {
      expect(open(sent[index]!)).toEqual(text);
      expect(() => open(sent[index]!)).toThrow('replayed');
      expect(state().missing.length).toBeLessThan(replayWindow);
    }
    for (const index of [1, 9]) expect(() => open(sent[index]!)).toThrow('replayed');
  });
});
