/**
 * Each property of clients finds the fault that it is about, in either order of the observations where both can happen.
 */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { lightClientInvariants } from '../../../../src/protocols/chain/light-client/invariants.ts';
import { chainTrainingInvariants } from '../../../../src/protocols/chain/training/invariants.ts';
import { observed } from '../../../support/simulations/observations.ts';
import { violationsOf } from '../ledger/test-chain.ts';

type Line = readonly [kind: string, data: ValueMap];

const final = (height: number): Line => ['block-finalized', { height, digest: `d${height}`, state: `s${height}` }];
const head = (height: number, digest = `d${height}`): Line => ['head-verified', { height, digest }];
const proof = (nonce: number, last: string | null, root = 's1'): Line => [
  'proof-verified',
  { key: 'account/a', height: 1, root, value: { nonce, last } },
];
const executed = (id: string, nonce: number): Line => ['transaction-finalized', { id, from: 'a', nonce, height: 1 }];
const signed = (id: string): Line => ['order-signed', { account: 'a', order: 0, id }];
const confirmed: Line = ['order-confirmed', { account: 'a', order: 0, height: 1 }];

const round = { job: 'j', round: 1, base: 'm0' };
const earner = { account: 'a', update: 'u', samples: 3, pay: 9 };
const trained = (changes = {}): Line => ['update-trained', { ...round, account: 'a', update: 'u', ...changes }];
const merged = (updates = ['u']): Line => ['model-merged', { ...round, model: 'm1', updates }];
const closed: Line[] = [
  ['job-round-closed', { ...round, model: 'm1', contributors: 1 }],
  ['contributor-paid', { ...round, ...earner }],
];
const verified = (changes = {}): Line => [
  'model-verified',
  { ...round, model: 'm1', contributors: [earner], ...changes },
];

function violationsIn(lines: readonly Line[]): string[] {
  const observations = lines.map(([kind, data], index) => observed(index, 'node-00', kind, data));
  return [...lightClientInvariants, ...chainTrainingInvariants].flatMap((property) =>
    violationsOf(property, observations),
  );
}

test('a true history violates nothing, also where the client is first', () => {
  const payment = [signed('t'), head(1), proof(1, 't'), confirmed, final(1), executed('t', 0), final(2), proof(1, 't')];
  expect(
    violationsIn([...payment, trained(), merged(), verified(), ...closed, verified(), ['world-run-ended', {}]]),
  ).toEqual([]);
});

test('a block that no validator has reported may hold an order', () => {
  expect(violationsIn([signed('t'), confirmed, final(2), final(3), proof(1, 't')])).toEqual([]);
});

test.each<[string, Line[]]>([
  ['the header of height 1 differs', [final(1), head(1, 'x')]],
  ['the header of height 1 differs', [head(1, 'x'), final(1)]],
  ['no honest validator voted', [final(1), head(9), ['world-run-ended', {}]]],
  ['the state root of height 1 differs', [final(1), proof(0, null, 'x')]],
  ['accepted the nonce 0', [final(1), executed('t', 0), proof(0, null)]],
  ['accepted the nonce 1', [final(1), executed('t', 0), proof(1, 'other')]],
  ['accepted the nonce 1', [final(1), final(2), proof(1, 't')]],
  ['went from height 2 to 1', [['checkpoint-restored', { height: 2 }], head(1)]],
  ['no final block holds it', [signed('t'), confirmed, final(1), final(2)]],
  ['no final block holds it', [final(2), signed('t'), confirmed, final(3)]],
  ['was executed twice', [signed('t'), signed('again'), executed('t', 0), executed('again', 1)]],
  [
    'should be refused as late',
    [['step-ended', { step: 1, account: 'a', action: 'vote', reason: null, expected: 'late' }]],
  ],
  ['the chain has another model', [verified({ model: 'x' }), ...closed]],
  ['paid other contributors or amounts', [...closed, verified({ contributors: [{ ...earner, pay: 10 }] })]],
  ['did not merge it from these updates', [merged(['u', 'unpaid']), ...closed, verified()]],
  ['did not train its update', [trained({ update: 'other' }), ...closed, verified()]],
  ['round 0 has two models', [['job-posted', { job: 'j', model: 'm0' }], trained({ base: 'x' })]],
])('finds: %s', (words, lines) => {
  expect(violationsIn(lines)).toEqual([expect.stringContaining(words)]);
});
