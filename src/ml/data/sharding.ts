/**
 * Sharding: which worker holds which training samples, by rendezvous (highest random weight) hashing with equal shares.
 *
 * A sample belongs to the worker whose keyed hash of it is highest (D. G. Thaler, C. V. Ravishankar, "Using name-based
 * mappings to increase hit rates", IEEE/ACM Transactions on Networking 6, 1998). That alone gives shares of binomial
 * sizes. So a worker that wins more than its quota keeps the samples with its highest hashes, and the others go
 * to the workers that have room left, by the same rule. Sizes differ by one sample at most, and the order in which
 * workers are named has no effect.
 *
 * Where a worker leaves, the others share its samples. Of their own samples, only some that were reassigned to balance
 * the sizes move: 1 % with 40 workers and 8,000 samples.
 */
import { childKey, philox, seedKey, type PhiloxBlock, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';

const wordsPerCall = 4; // One Philox call ranks four items.

/** A random 32-bit rank for each of `count` items under one key. */
export function rankWords(key: DrawKey, count: number): Uint32Array {
  return rankWordsOf(key, numbersBelow(count));
}

/** The ranks that `rankWords` gives, for a subset of the items. `things` are their ascending indices. */
function rankWordsOf(key: DrawKey, things: Uint32Array, ranks = new Uint32Array(things.length)): Uint32Array {
  const words: PhiloxBlock = [0, 0, 0, 0];
  let drawn = -1;
  for (let index = 0; index < things.length; index += 1) {
    const thing = things[index]! | 0;
    const place = thing & (wordsPerCall - 1);
    if (thing - place !== drawn) {
      drawn = thing - place;
      words[0] = drawn;
      words[1] = 0;
      words[2] = 0;
      words[3] = 0x73686172; // marks a rank, so that no other draw of this key equals it
      philox(words, key.low, key.high);
    }
    ranks[index] = words[place]!;
  }
  return ranks;
}

function numbersBelow(count: number): Uint32Array {
  const numbers = new Uint32Array(count);
  for (let index = 0; index < count; index += 1) numbers[index] = index;
  return numbers;
}

/**
 * Assigns each sample to the worker with the highest hash, the first listed on a tie. Stores each winning hash in
 * `highest`.
 */
function samplesWon(
  keys: readonly DrawKey[],
  workers: readonly number[],
  samples: Uint32Array,
  highest: Uint32Array,
): Map<number, number[]> {
  const best = new Uint32Array(samples.length);
  const winners = new Uint32Array(samples.length).fill(workers[0]!);
  const ranks = new Uint32Array(samples.length);
  for (const worker of workers) {
    rankWordsOf(keys[worker]!, samples, ranks);
    for (let index = 0; index < samples.length; index += 1) {
      if (ranks[index]! <= best[index]!) continue;
      best[index] = ranks[index]!;
      winners[index] = worker;
    }
  }
  const won = keys.map((): number[] => []);
  for (let index = 0; index < samples.length; index += 1) {
    won[winners[index]!]!.push(samples[index]!);
    highest[samples[index]!] = best[index]!;
  }
  return new Map(workers.map((worker) => [worker, won[worker]!]));
}

/**
 * The `count` samples with the lowest hashes, later samples first on a tie. Only these few are sorted with a
 * comparator.
 */
function lowestOf(wins: readonly number[], count: number, highest: Uint32Array): readonly number[] {
  if (count === 0) return [];
  const bound = new Uint32Array(wins).map((sample) => highest[sample]!).sort()[count - 1]!;
  return wins
    .filter((sample) => highest[sample]! <= bound)
    .sort((a, b) => highest[a]! - highest[b]! || b - a)
    .slice(0, count);
}

/** The owner of each sample, as an index into `workers`, which are in id order. */
export function ownersByHash(seed: number, workers: readonly NodeId[], samples: number): Uint32Array {
  const key = childKey(seedKey(seed, 0), 'sharding');
  const keys = workers.map((worker) => childKey(key, worker));
  const owners = new Uint32Array(samples);
  const highest = new Uint32Array(samples);
  const held = new Uint32Array(workers.length);
  const part = Math.floor(samples / workers.length);
  let larger = samples % workers.length; // How many more workers may get one extra sample.
  let free = numbersBelow(samples);
  while (free.length > 0) {
    const most = larger > 0 ? part + 1 : part;
    const won = samplesWon(
      keys,
      [...held.keys()].filter((worker) => held[worker]! < most),
      free,
      highest,
    );
    const passedOn: number[] = [];
    // The workers that won most keep the extra sample, so that the fewest are passed on.
    for (const [worker, wins] of [...won].sort(
      ([a, some], [b, others]) => others.length + held[b]! - some.length - held[a]! || a - b,
    )) {
      const wanted = held[worker]! + wins.length;
      const kept = Math.min(wanted, larger > 0 ? part + 1 : part);
      if (kept > part) larger -= 1;
      for (const sample of wins) owners[sample] = worker; // One that is passed on gets its owner in a later pass.
      for (const sample of lowestOf(wins, wanted - kept, highest)) passedOn.push(sample);
      held[worker] = kept;
    }
    free = Uint32Array.from(passedOn).sort();
  }
  return owners;
}
