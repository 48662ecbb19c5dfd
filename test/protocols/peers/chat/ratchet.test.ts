/** X3DH and the double ratchet: known answers, a second computation by node:crypto, and any order of delivery. */
import { createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode as primitives } from '../../../../src/platform/primitives.ts';
import {
  initiatorRatchet,
  ratchetDecrypt,
  ratchetEncrypt,
  responderRatchet,
  skipMax,
  skippedKeysMax,
  stepChain,
  type Ratchet,
  type RatchetMessage,
} from '../../../../src/protocols/peers/chat/ratchet.ts';
import { respond } from '../../../../src/protocols/peers/chat/x3dh.ts';
import { randomBytes } from '../../../support/random.ts';

const random = (bytes = 32): Uint8Array => new Uint8Array(randomBytes(bytes));
const hkdf = (material: Uint8Array, salt: Uint8Array, info: string, bytes: number) =>
  new Uint8Array(hkdfSync('sha256', material, salt, info, bytes));
const [bound, shared, prekey, zeros] = [random(), random(), random(), new Uint8Array(32)];

function endOf(state: Ratchet) {
  return {
    state,
    write(text = 'text'): RatchetMessage {
      const result = ratchetEncrypt({ primitives, random }, this.state, bound, new TextEncoder().encode(text));
      this.state = result.state;
      return result.message;
    },
    read(message: RatchetMessage): string | undefined {
      const result = ratchetDecrypt(primitives, this.state, bound, message);
      this.state = result?.state ?? this.state;
      return result && new TextDecoder().decode(result.plaintext);
    },
  };
}

const pair = () =>
  [endOf(initiatorRatchet(shared, primitives.publicKey(prekey))), endOf(responderRatchet(shared, prekey))] as const;

test("a step of a chain gives Signal's known answers", () => {
  const { chainKey, messageKey } = stepChain(
    primitives,
    fromHex('8ab72d6f4cc5ac0d387eaf463378ddb28edd07385b1cb01250c715982e7ad48f'),
  );
  expect(toHex(chainKey)).toMatch(/^28e8f8fe.{52}d15d$/u);
  expect(toHex(messageKey)).toMatch(/^bf51e9d7.{52}5217$/u);
});

test('X3DH derives its secret from the four agreements, in the order of the specification', () => {
  const [identityA, ephemeral, identityB, signed, oneTime] = [random(), random(), random(), random(), random()];
  const dh = (a: Uint8Array, b: Uint8Array) => primitives.agree(a, primitives.publicKey(b))!;
  const parts = [dh(identityA, signed), dh(ephemeral, identityB), dh(ephemeral, signed), dh(ephemeral, oneTime)];
  expect(
    respond(
      primitives,
      identityB,
      { signed, oneTime },
      primitives.publicKey(identityA),
      primitives.publicKey(ephemeral),
    ),
  ).toEqual(
    hkdf(
      concatBytes(
        zeros.map(() => 0xff),
        ...parts,
      ),
      zeros,
      'orrery/chat/x3dh/1',
      32,
    ),
  );
});

test('node:crypto decrypts the first message as AES-256-GCM', () => {
  const { key, nonce, sealed } = pair()[0].write('hello');
  const chainKey = hkdf(primitives.agree(prekey, key)!, shared, 'WhisperRatchet', 64).slice(32);
  const seed = createHmac('sha256', chainKey).update(Uint8Array.of(1)).digest();
  const cipher = createDecipheriv('aes-256-gcm', hkdf(seed, zeros, 'WhisperMessageKeys', 32), nonce);
  cipher.setAAD(concatBytes(bound, key, new Uint8Array(8))).setAuthTag(sealed.slice(-16));
  expect(`${cipher.update(sealed.slice(0, -16)).toString()}${cipher.final().toString()}`).toBe('hello');
});

test('with loss, reordering and duplicates, each message that arrives opens exactly once', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(fc.constantFrom('write', 'read'), fc.boolean(), fc.nat()), { minLength: 30, maxLength: 60 }),
      (steps) => {
        const [alice, bob] = pair();
        bob.read(alice.write());
        const sent: { message: RatchetMessage; reader: typeof bob; text: string | undefined }[] = [];
        for (const [step, isAlice, pick] of steps) {
          const chosen = sent[pick % sent.length];
          if (step === 'write' || chosen === undefined) {
            sent.push({
              message: (isAlice ? alice : bob).write(`${pick}`),
              reader: isAlice ? bob : alice,
              text: `${pick}`,
            });
            continue;
          }
          expect(chosen.reader.read(chosen.message)).toBe(chosen.text);
          chosen.text = undefined;
        }
      },
    ),
    { numRuns: 30 },
  );
});

test('a change to any field, and a reflection, are refused without harm', () => {
  const [alice, bob] = pair();
  const message = alice.write();
  const changes = [
    { key: zeros },
    { key: random() },
    { key: random(31) },
    { index: 1 },
    { previous: 1 },
    { nonce: random(12) },
  ];
  for (const change of [...changes, { sealed: random(20) }]) {
    expect(bob.read({ ...message, ...change })).toBeUndefined();
  }
  expect(alice.read(message)).toBeUndefined();
  expect(bob.read(message)).toBe('text');
});

test('one message skips a bounded number of keys, and the oldest skipped keys are dropped', () => {
  const [alice, bob] = pair();
  const messages = Array.from({ length: 3 * skipMax + 1 }, () => alice.write());
  expect(bob.read(messages[skipMax + 1]!)).toBeUndefined();
  for (const jump of [1, 2, 3]) expect(bob.read(messages[jump * skipMax]!)).toBe('text');
  expect(bob.state.skipped).toHaveLength(skippedKeysMax);
  expect([bob.read(messages[0]!), bob.read(messages.at(-2)!)]).toEqual([undefined, 'text']);
});
