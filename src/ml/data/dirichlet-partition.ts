/**
 * The partition `dirichlet`: each class is divided by shares drawn from Dir(α) over the workers.
 *
 * Drawing a proportion of each class for each party is how Yurochkin et al. ("Bayesian nonparametric
 * federated learning", ICML 2019, §4) and most benchmarks since use the Dirichlet distribution that
 * Hsu, Qi and Brown ("Measuring the effects of non-identical data distribution", arXiv 1909.06335)
 * propose. A Dirichlet vector is a row of gamma variates over their sum, and each worker's variates
 * depend on its own name only.
 *
 * Samples find their owners by weighted rendezvous hashing, a race of exponential clocks (Schindelhauer and Schomaker,
 * "Weighted distributed hash tables", SPAA 2005): worker w wins sample i where exponential(w, i) / weight(w, class of
 * i) is least, which happens with probability weight / sum of weights. So a worker that leaves changes the owner of its
 * own samples only. Shard sizes result from one draw per sample, not from rounding the proportions.
 */
import { inverseNormal, log } from '../../kernel/arithmetic.ts';
import { childKey, numberedKey, seedKey, type DrawKey } from '../../kernel/draws.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { streamOf, type Stream } from '../streams.ts';
import type { Labels } from './dataset.ts';
import { rankWords } from './sharding.ts';

/** The logarithm of a worker's exponential clock for each sample; the worker with the earliest time gets the sample. */
function timesOf(key: DrawKey, { labels, classes }: Labels, alpha: number): Float64Array {
  const logWeights = Float64Array.from({ length: classes }, (_, label) =>
    logGammaVariate(alpha, streamOf(numberedKey(key, label))),
  );
  const words = rankWords(key, labels.length);
  const times = new Float64Array(labels.length);
  for (let sample = 0; sample < labels.length; sample += 1) {
    // Half a step keeps the uniform away from 0 and 1. Logarithms avoid underflow of tiny weights.
    const exponential = -log((words[sample]! + 0.5) / 0x1_0000_0000);
    times[sample] = log(exponential) - logWeights[labels[sample]!]!;
  }
  return times;
}

/** The owner of each sample, as an index into `workers`, which are in id order; the smaller id wins a tie. */
export function ownersByDirichlet(seed: number, workers: readonly NodeId[], data: Labels, alpha: number): Uint32Array {
  const key = childKey(seedKey(seed, 0), 'dirichlet');
  const owners = new Uint32Array(data.labels.length);
  const earliest = new Float64Array(data.labels.length).fill(Infinity);
  workers.forEach((worker, index) => {
    const times = timesOf(childKey(key, worker), data, alpha);
    for (let sample = 0; sample < times.length; sample += 1) {
      if (times[sample]! >= earliest[sample]!) continue;
      earliest[sample] = times[sample]!;
      owners[sample] = index;
    }
  });
  giveToEmptyHanded(owners, earliest, workers, (worker) => timesOf(childKey(key, worker), data, alpha));
  return owners;
}

/**
 * Lets each worker without a sample take the one that it came nearest to winning, from a worker that
 * has another. The papers' programs draw everything again until every worker has a sample, which for a
 * small α and many workers never ends, and re-rolls the shares of all.
 */
function giveToEmptyHanded(
  owners: Uint32Array,
  earliest: Float64Array,
  workers: readonly NodeId[],
  timesOfWorker: (worker: NodeId) => Float64Array,
): void {
  const held = new Uint32Array(workers.length);
  for (const owner of owners) held[owner]! += 1;
  workers.forEach((worker, index) => {
    if (held[index] !== 0) return;
    const times = timesOfWorker(worker);
    let nearest = -1;
    for (let sample = 0; sample < owners.length; sample += 1) {
      if (held[owners[sample]!]! < 2) continue;
      const late = times[sample]! - earliest[sample]!;
      if (nearest < 0 || late < times[nearest]! - earliest[nearest]!) nearest = sample;
    }
    if (nearest < 0) return; // There are fewer samples than workers.
    held[owners[nearest]!]! -= 1;
    held[index] = 1;
    owners[nearest] = index;
  });
}

// Gamma variates as logarithms, from a stream of uniforms and the kernel's arithmetic alone.
//
// G. Marsaglia and W. W. Tsang, "A simple method for generating gamma variables", ACM Transactions on Mathematical
// Software 26, 2000: §5 for shapes from 1, §6 for smaller ones. Logarithms are used because variates of a small shape
// often underflow float64.

/** A uniform in (0, 1]: streams give [0, 1). */
const positive = (stream: Stream): number => 1 - stream();

/** The logarithm of a variate of Gamma(shape, 1); the shape is above 0. */
export function logGammaVariate(shape: number, stream: Stream): number {
  if (shape < 1) return logGammaVariate(shape + 1, stream) + log(positive(stream)) / shape;
  const d = shape - 1 / 3;
  const c = 1 / Math.sqrt(9 * d);
  for (;;) {
    // More than 95 of 100 candidates are accepted (ibid., table I).
    const x = inverseNormal(positive(stream));
    const root = 1 + c * x;
    if (root <= 0) continue;
    const v = root * root * root;
    if (log(positive(stream)) < (x * x) / 2 + d - d * v + d * log(v)) return log(d) + log(v);
  }
}
