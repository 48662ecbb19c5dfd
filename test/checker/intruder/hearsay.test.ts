/** The messages that an intruder may forge, and the values that it can put into them. */
import { protocol, role, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { MacSchema, NonceSchema } from '../../../src/authoring/protocols/security.ts';
import { heardFrame, Hearsay } from '../../../src/checker/intruder/hearsay.ts';
import { messageOf, shapesOf } from '../../../src/checker/intruder/shapes.ts';
import { Terms } from '../../../src/crypto/symbolic/terms.ts';

const listShapes = (fields) => shapesOf(role('peer', { protocol: protocol('talk', { messages: { Hello: fields } }) }));

const terms = new Terms();
const [key, nonce, secret, hidden] = ['key', 'nonce', 'secret', 'hidden'].map((name) => terms.leaf('random', name, 32));
const sealedWith = [terms.word('aes'), key, nonce, terms.word('header')];
const seal = (plain, parts = sealedWith) => terms.apply('seal', 48, ...parts, plain);

function overhear(messages, keys = []) {
  const frames = messages.map((fields, number) =>
    heardFrame(terms, number, { from: 0, incarnation: 0, to: 1, message: { kind: 'Hello', ...fields } }),
  );
  return new Hearsay(
    terms,
    { ownValues: 1, values: { name: ['mallory'] } },
    frames,
    keys.map((term) => [term, term.name]),
  );
}

test('a message has a shape for each choice of its optional fields and of its unions with cryptographic values', () => {
  const shapes = listShapes({
    proof: Schema.NullOr(MacSchema),
    inner: Schema.optionalKey(Schema.Struct({ isNew: Schema.Boolean })),
  });
  expect(shapes.map(({ slots }) => slots.map(({ meaning, listed }) => meaning?.is ?? listed))).toEqual([
    ['mac'],
    ['mac', [false, true]],
    [[null]],
    [[null], [false, true]],
  ]);
  expect(messageOf(shapes[1], (slot) => ({ value: slot }))).toEqual({ kind: 'Hello', proof: 0, inner: { isNew: 1 } });
  expect(() => listShapes({ proofs: Schema.Array(MacSchema) })).toThrow('cannot compose');
});

test('a plain field gets the heard, the listed and the invented values that its schema accepts, each once', () => {
  const [{ slots }] = listShapes({ name: Schema.String, count: Schema.Int, mode: Schema.Literals(['fast', 'safe']) });
  const hearsay = overhear([
    { name: 'alice', mode: 'safe', inner: { count: 7 } },
    { name: 5, other: 8 },
  ]);
  expect(slots.map((slot) => hearsay.fillings(slot).map(({ value }) => value))).toEqual([
    ['alice', 'mallory'],
    [7, 0],
    ['safe', 'fast'],
  ]);
});

test("a nonce is the intruder's own or one that it knows, and never a secret or a static key", () => {
  const [{ slots }] = listShapes({ challenge: NonceSchema });
  const hearsay = overhear([{ other: nonce.bytes, digest: terms.apply('mac', 32, secret, hidden).bytes }], [key]);
  expect(hearsay.fillings(slots[0]).map(({ term }) => term.name)).toEqual(['nonce1', 'nonce']);
});

test('an intruder repeats a ciphertext that it has heard, and makes a new one only with the key', () => {
  const heard = [{ nonce: nonce.bytes, body: seal(secret).bytes }];
  const slot = { meaning: { is: 'sealed', contents: [['publicKey']] } };
  const ownKey = terms.apply('publicKey', 32, terms.leaf('own', 'key1', 32));
  expect(overhear(heard).meeting({ sealedWith }, slot)).toEqual([seal(secret)]);
  expect(overhear(heard, [key]).meeting({ sealedWith }, slot)).toEqual([seal(secret), seal(ownKey)]);
  expect([[], [key]].map((keys) => overhear(heard, keys).meeting({ exactly: secret }, slot))).toEqual([[], [secret]]);
});

test('two ciphertexts with one secret key and one nonce refuse the check, whatever their headers', () => {
  const overhearBoth = (parts, keys) => () =>
    overhear([{ body: seal(secret).bytes }, { body: seal(hidden, parts).bytes }], keys);
  expect(overhearBoth(sealedWith.with(3, terms.word('other')))).toThrow('same key and nonce');
  expect(overhearBoth(sealedWith.with(2, terms.word('fresh')))).not.toThrow();
  expect(overhearBoth(sealedWith, [key])).not.toThrow();
});
