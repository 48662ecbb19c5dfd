/** What rounds cost, and where their noise comes from. */
import { expect, test } from 'vitest';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { drawNoiseSeed, expandSeed } from '../../../../src/protocols/learning/private-training/entropy.ts';
import {
  epsilonOfRounds,
  payableRounds,
  roundsWithinBudget,
} from '../../../../src/protocols/learning/private-training/round-costs.ts';

/** With this noise, 16 steps are one Gaussian mechanism of σ = 1, whose exact ε at this δ is 4.377. */
const privacy = { mechanism: 'dp-fedavg', samplingRate: 0.1, noiseMultiplier: 4, steps: 2, epsilon: 4.45, delta: 1e-5 };

test('under dp-fedavg sampling saves nothing, and one of several persons has half the noise', () => {
  expect(epsilonOfRounds(privacy, 1, 0)).toBe(0);
  expect(epsilonOfRounds(privacy, 1, 8)).toBeCloseTo(4.377, 1);
  expect(epsilonOfRounds(privacy, 2, 2)).toBeCloseTo(4.377, 1);
});

test('the rounds that were paid for before a resume count too', () => {
  const periods = [{ samplingRate: 0.1, noiseMultiplier: 4, steps: 2, rounds: 1, paidRounds: 3 }];
  expect(epsilonOfRounds({ ...privacy, earlier: { periods } }, 1, 5)).toBeCloseTo(4.377, 1);
});

test('a budget lasts up to the last round that it covers', () => {
  expect([7, 8, 9].map((most) => roundsWithinBudget(privacy, 1, most))).toEqual([7, 8, 8]);
  expect(roundsWithinBudget(privacy, 2, 4)).toBe(2);
  expect(roundsWithinBudget({ ...privacy, epsilon: 1 }, 1, 2)).toBe(0);
  expect([7, 1_000].map((claimed) => payableRounds(privacy, claimed))).toEqual([7, 8]);
  expect(payableRounds({ ...privacy, mock: true }, 1_000)).toBe(1_000);
});

const seed = new Uint8Array(32).fill(9);

test('the bytes of a seed never repeat, and do not hold the key of later bytes', () => {
  const draw = expandSeed(standInPrimitives, seed);
  const first = standInPrimitives.keystream(seed, 40);
  const second = standInPrimitives.keystream(first.slice(0, 32), 40);
  expect([...draw(8), ...draw(8)]).toEqual([...first.subarray(32), ...second.subarray(32)]);
});

test('a resumed run has other noise than the run before it, although its vault draws the same bytes', () => {
  const vault = { random: () => seed, primitives: standInPrimitives };
  const drawAfter = (isCounted, ...rounds) =>
    drawNoiseSeed(vault, { earlier: { isCounted, periods: rounds.map((count) => ({ rounds: count })) } });
  const seeds = [drawNoiseSeed(vault, null), drawAfter(true, 3), drawAfter(true, 4), drawAfter(false, 3, 3)];
  expect(new Set(seeds.map(String)).size).toBe(4);
  expect(drawAfter(false, 3)).toEqual(seed);
});
