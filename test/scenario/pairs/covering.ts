/** Few combinations in which every pair of features that is not refused occurs, found greedily in a seeded order. */
import { seedKey } from '../../../src/kernel/draws.ts';
import { permutation, streamOf } from '../../../src/ml/streams.ts';
import { featureNames, features, pairRefusalsOf, type Combination } from '../../../tools/reference/features.ts';

export const combinations = featureNames.reduce<object[]>(
  (partial, name) => partial.flatMap((values) => features[name].map((value) => ({ ...values, [name]: value }))),
  [{}],
) as Combination[];

function pairsIn(combination: Combination): string[] {
  const values = featureNames.map((name) => `${name} ${combination[name]}`);
  return values.flatMap((one, index) => values.slice(index + 1).map((other) => `${one} with ${other}`));
}

/**
 * The worlds `memory` and `tcp` run a system alike but for the sockets, which its deployment has too. So a system that
 * runs in all three needs only one of those two, and the seed says which.
 */
function listSparedPairs(pairs: ReadonlySet<string>, seed: number): string[] {
  return features.system.flatMap((system, index) => {
    const own = ['memory', 'tcp', 'deployed'].map((world) => `system ${system} with world ${world}`);
    return own.every((pair) => pairs.has(pair)) ? [own[(index + seed) % 2]!] : [];
  });
}

/** The simulator tries all pairs of the other features, so that live worlds need to try only their own pairs. */
export function coveringOf(worlds: 'simulated' | 'live', seed: number): Combination[] {
  const isLive = worlds === 'live';
  const allowed = combinations.filter((one) => (one.world !== 'sim') === isLive && pairRefusalsOf(one).length === 0);
  const shuffled = Array.from(permutation(allowed.length, streamOf(seedKey(seed, 0))), (index) => allowed[index]!);
  const pairs = shuffled.map(pairsIn);
  const uncovered = new Set(pairs.flat().filter((pair) => !isLive || pair.includes('with world')));
  for (const pair of listSparedPairs(uncovered, seed)) uncovered.delete(pair);

  const chosen: Combination[] = [];
  while (uncovered.size > 0) {
    const gains = pairs.map((own) => own.filter((pair) => uncovered.has(pair)).length);
    const best = gains.indexOf(Math.max(...gains));
    for (const pair of pairs[best]!) uncovered.delete(pair);
    chosen.push(shuffled[best]!);
  }
  return chosen;
}

export const titled = (some: readonly Combination[]): [title: string, combination: Combination][] =>
  some.map((one) => [featureNames.map((name) => one[name]).join(', '), one]);
