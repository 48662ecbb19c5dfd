/** The search for the worst plan keeps to its trials and its space, and returns the best plan that it has met. */
import { expect, it } from 'vitest';
import { climb } from '../../../src/ml/attacks/worst-case/climb.ts';

it.each([1, 2, 5])('a search for %i attackers tries only plans of its space, and returns the best', (attackers) => {
  let state = attackers;
  const random = () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
  const movesOf = ({ parts }) => parts.flatMap(({ along }) => Object.values(along));
  const scoreOf = (plan) => -Math.round(100 * Math.abs((movesOf(plan)[0] ?? 0) - 1.5));
  const tried = [];
  const score = (plan) => scoreOf(tried[tried.push(plan) - 1]);
  const known = [{ parts: [{ attackers, start: 'mean', along: { mean: -9 }, rowsFactor: 1 }] }];
  const best = climb({ attackers, reach: 4, rounds: 3, known, trials: 200, random, score });
  expect([tried.length, movesOf(tried[0]), scoreOf(best)]).toEqual([200, [-4], Math.max(...tried.map(scoreOf))]);
  expect(Math.max(...tried.flatMap(movesOf).map(Math.abs))).toBe(4);
  for (const { parts, honestRounds = 0, growingRounds = 1 } of tried) {
    expect(parts.reduce((sum, part) => sum + part.attackers, 0)).toBe(attackers);
    expect(parts.every((part) => part.attackers > 0) && honestRounds + growingRounds <= 3).toBe(true);
  }
  expect(climb({ attackers, reach: 9, rounds: 1, known, trials: 20, random, score: () => 0 })).toEqual(known[0]);
});
