/** A reader recomputes the ε of an artifact from its steps. One Gaussian mechanism of σ = 1 has ε = 4.377 at δ = 1e-5. */
import { expect, test } from 'vitest';
import {
  listCharges,
  recomputeEpsilon,
  stepsAssumption,
} from '../../../../src/protocols/learning/private-training/artifact-steps.ts';
import { adviseOnLargeDelta, deltaAdvice } from '../../../../src/protocols/learning/private-training/delta-advice.ts';

const charge = { steps: 16, noiseMultiplier: 4, samplingRate: 1 };
const makeGuarantee = (epsilon, charges = [charge], unit = 'worker') => ({
  unit,
  amplified: false,
  epsilon,
  assumes: charges.map(stepsAssumption),
});
const honest = makeGuarantee(4.45);
const artifact = {
  mechanism: 'dp-fedavg',
  noiseMultiplier: 4,
  samplingRate: 0.5,
  rounds: 8,
  delta: 1e-5,
  budget: 100,
  guarantees: [honest],
};
const halved = [{ ...charge, noiseMultiplier: 2 }];

test('an artifact whose steps cost no more than it states is confirmed, with their cost', () => {
  expect(recomputeEpsilon(artifact)).toEqual({ kind: 'confirmed', steps: 16, epsilon: expect.closeTo(4.377, 1) });
});

test.each([
  ['a lower ε', { guarantees: [makeGuarantee(4.3)] }, 'contradicted'],
  ['the ε of a budget at which workers stop', { guarantees: [makeGuarantee(3)], budget: 3 }, 'confirmed'],
  ['more noise than its fields', { noiseMultiplier: 3 }, 'contradicted'],
  [
    'sampling that its observer sees',
    { guarantees: [makeGuarantee(9, [{ ...charge, samplingRate: 0.5 }])] },
    'contradicted',
  ],
  ['steps that do not divide among the rounds', { rounds: 5 }, 'contradicted'],
  ['steps without rounds', { rounds: 0 }, 'contradicted'],
  ['half the noise for a person', { guarantees: [honest, makeGuarantee(11, halved, 'person')] }, 'confirmed'],
  ['the full noise for a person', { guarantees: [honest, makeGuarantee(11, [charge], 'person')] }, 'contradicted'],
  ['a lower ε in its second guarantee', { guarantees: [honest, makeGuarantee(9, halved, 'person')] }, 'contradicted'],
  [
    'fewer steps in its second guarantee',
    { guarantees: [honest, makeGuarantee(9, [{ ...charge, steps: 8 }])] },
    'contradicted',
  ],
  [
    'the ε of only one of two settings',
    { guarantees: [makeGuarantee(4.45, [charge, { ...halved[0], steps: 1 }])] },
    'contradicted',
  ],
  ['the ε of two settings', { guarantees: [makeGuarantee(6, [charge, { ...halved[0], steps: 1 }])] }, 'confirmed'],
  ['no steps', { guarantees: [makeGuarantee(1, [])] }, 'unstated'],
])('an artifact that states %s gets its right verdict', (_, changes, kind) => {
  expect(recomputeEpsilon({ ...artifact, ...changes }).kind).toBe(kind);
});

test('the rounds of one setting add up, and sampling counts only for an amplified guarantee', () => {
  const first = { noiseMultiplier: 4, samplingRate: 0.5, steps: 2, rounds: 3 };
  const stretches = [first, { ...first, noiseMultiplier: 6 }, { ...first, rounds: 1 }];
  const list = (amplified) => listCharges('dp-sgd', stretches, { unit: 'person', amplified });
  expect(list(true)).toEqual([
    { noiseMultiplier: 4, samplingRate: 0.5, steps: 8 },
    { noiseMultiplier: 6, samplingRate: 0.5, steps: 6 },
  ]);
  expect(list(false).map(({ samplingRate }) => samplingRate)).toEqual([1, 1]);
});

test('a δ is too large from one over the number of protected units on', () => {
  expect([99, 100].map((count) => adviseOnLargeDelta(0.01, count, 'person').length)).toEqual([0, 1]);
  const countWarnings = (mechanism, delta, keys) => deltaAdvice({ privacy: { mechanism, delta }, ...keys }, 100).length;
  expect(['dp-sgd', 'dp-fedavg'].map((mechanism) => countWarnings(mechanism, 0.01))).toEqual([0, 1]);
  expect([1e-4, 2e-4].map((delta) => countWarnings('dp-sgd', delta, { consent: { rows: 'enrolled' } }))).toEqual([
    0, 1,
  ]);
});
