/** Each form of an input record is read as the input that its actor was given. */
import { expect, it } from 'vitest';
import { frameBytesToSign } from '../../src/authoring/protocols/signed-frames.ts';
import type { Value } from '../../src/kernel/codec.ts';
import { toHex } from '../../src/kernel/encoding/bytes.ts';
import { TracedInputs } from '../../src/run/traced-input.ts';
import { signerOf } from '../support/values/signatures.ts';

const [from, to] = ['worker-01', 'worker-00'];
const message = { kind: 'Pledged', round: 2 };
const statement = { from, incarnation: 3, to, message };
const heard = { type: 'Pledged', from, message };

it.each<[string, ConstructorParameters<typeof TracedInputs>[0], number]>([
  ['a run without a scenario', { seed: 9 }, 9],
  ['a cold run', { seed: 9, scenario: { seed: 9 } }, 9],
  ['a warm run', { seed: 9, scenario: { warm: { seed: 4 } } }, 4],
  ['a warm run whose start has the seed 0', { seed: 9, scenario: { warm: { seed: 0 } } }, 0],
  ['a warm run of the seed 0', { seed: 0, scenario: { warm: { seed: 4 } } }, 4],
  ['a warm run whose start has no seed', { seed: 9, scenario: { warm: { untilUs: 1 } } }, 9],
])('%s gets the signatures of the keys with which it began', (_, header, seedOfKeys) => {
  const { event } = new TracedInputs(header).of({ node: to, value: [0, 0, 0, from, 3, message] });
  const signature = toHex(signerOf(seedOfKeys).sign(from, frameBytesToSign(statement)));
  expect(event).toEqual({ ...heard, signed: { ...statement, signature } });
});

it.each<[string, Value[], object]>([
  ['an event', [{ type: 'linkUp', peer: from }], { type: 'linkUp', peer: from }],
  ['a plain message', [from, message], heard],
  ['a sealed message', [from, 'first session', message], { ...heard, session: 'first session' }],
  [
    'a frame with a stored signature',
    [from, 3, 'ab', message],
    { ...heard, signed: { ...statement, signature: 'ab' } },
  ],
])('%s is read with its stamp', (_, stored, event) => {
  const input = new TracedInputs({ seed: 1 }).of({ node: to, value: [70, 50, 6, ...stored] });
  expect(input).toEqual({ at: 70, mono: 50, dice: 6, event });
});
