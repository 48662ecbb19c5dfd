/** Few trainings in which every pair of options that is not refused occurs, found greedily in a seeded order. */
import { seedKey } from '../../../src/kernel/draws.ts';
import { permutation, streamOf } from '../../../src/ml/streams.ts';
import { pairsOf, refusalsOf, type LearningOption, type Way } from '../../../tools/reference/learning-options.ts';

type Options = readonly LearningOption[];

const idOf = (pair: Options): string =>
  pair
    .map(({ name }) => name)
    .toSorted()
    .join();

function isAllowed(options: Options): boolean {
  const keys = new Set(options.map(({ key }) => key));
  const names = new Set(options.map(({ name }) => name));
  // Buckets of three groups or neighbours are too few for some rules.
  const lacksUpdates =
    keys.has('aggregate') && (names.has('several groups') || names.has('ring')) && names.has('bucketing');
  return keys.size === options.length && !lacksUpdates && refusalsOf(options).length === 0;
}

export function coveringOf(way: Way, seed: number): Options[] {
  const pairs = pairsOf(way).filter(isAllowed);
  const shuffled = Array.from(permutation(pairs.length, streamOf(seedKey(seed, 0))), (index) => pairs[index]!);
  const candidates = [...new Set(shuffled.flat())];
  const uncovered = new Map(shuffled.map((pair) => [idOf(pair), pair]));
  const extended = (chosen: Options): Options => {
    const [best] = candidates
      .map((option) => ({ option, gain: chosen.filter((other) => uncovered.has(idOf([option, other]))).length }))
      .filter(({ option, gain }) => gain > 0 && isAllowed([...chosen, option]))
      .toSorted((a, b) => b.gain - a.gain);
    return best === undefined ? chosen : extended([...chosen, best.option]);
  };
  // The iterator skips the pairs that are deleted on the way.
  return Array.from(uncovered.values(), (pair) => {
    const chosen = extended(pair);
    for (const one of chosen) for (const other of chosen) uncovered.delete(idOf([one, other]));
    return chosen;
  });
}
