/**
 * DP-SGD (Abadi et al., "Deep Learning with Differential Privacy", CCS 2016), with the person as the unit of privacy.
 *
 * A step samples persons, clips the gradient of each of their rows, and weights it by 1 / (rows of its person). The sum
 * is rounded to integers and gets discrete Gaussian noise. The optimiser sees only that noisy sum. The number of
 * persons counts as public.
 */
import { assert } from '../../kernel/assert.ts';
import { numberedKey, seedKey, type DrawKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { Dataset } from '../data/dataset.ts';
import { layersOf } from '../models/layers.ts';
import type { Model } from '../models/models.ts';
import { isStatistic, untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { optimizerOf } from '../training/optimizer.ts';
import type { LocalTrainingOptions, LocalTrainingResult } from '../training/training.ts';
import { clipUnits, loadClippedSum, type PersonClipping } from './clipped-sum.ts';
import { noiseDeviation } from './contribution.ts';
import { addDiscreteGaussian, poissonSample, type Entropy } from './samplers.ts';

export interface DpSgdOptions extends Pick<PersonClipping, 'skipsUnfit'> {
  readonly clip: number;
  /** 0 adds no noise and gives no privacy; clipping and sampling stay. */
  readonly noiseMultiplier: number;
  /** Each step takes each person independently with this probability. */
  readonly samplingRate: number;
  readonly steps: number;
  /** How many consecutive rows of the shard belong to each person, in order. Each person has at least one row. */
  readonly rowsOfPersons: readonly number[];
  /** Secret. Sampling, noise and dropout come from it, never from the seed. */
  readonly entropy: Entropy;
}

/** Why DP-SGD cannot train this model, as a sentence with a remedy; undefined if it can. */
export function whyNotPrivate(model: Model): string | undefined {
  if (model.name === 'layers' && layersOf(model).some(({ kind }) => kind === 'batchnorm')) {
    return 'batchnorm mixes the examples of a batch, and its running statistics get no noise; use layernorm or groupnorm';
  }
  const statistic = untrainedTensorsOf(model).find(isStatistic);
  return (
    statistic &&
    `dp-sgd adds no noise to running statistics, such as "${statistic.name}"; remove them, or use dp-fedavg`
  );
}

/** Masks are keyed by row, so that one person's presence does not change those of the others. */
function dropoutKey(entropy: Entropy): DrawKey {
  const words = new DataView(Uint8Array.from(entropy(8)).buffer);
  return numberedKey(seedKey(0, 0), words.getUint32(0), words.getUint32(4));
}

/**
 * Trains from `weights`, which are not modified; `options.epochs` and `options.batch` are not used. Loss and accuracy
 * would not be private, and are 0. Throws `TaskRefused`.
 */
export function trainPrivately(
  model: Model,
  weights: Float32Array,
  shard: Dataset | null,
  options: LocalTrainingOptions,
  privacy: DpSgdOptions,
): LocalTrainingResult {
  const {
    clip,
    noiseMultiplier,
    samplingRate,
    steps,
    rowsOfPersons: { length: persons },
    entropy,
  } = privacy;
  const reason = whyNotPrivate(model);
  if (reason !== undefined) throw new TaskRefused(`DP-SGD: ${reason}`);
  assert(
    samplingRate > 0 && noiseMultiplier >= 0 && Number.isInteger(steps),
    'DP-SGD has a sampling rate, a noise multiplier and steps',
  );
  const deviation = noiseDeviation(noiseMultiplier, 1);
  // The expected batch: the actual one would tell who was sampled.
  const unit = clip / (clipUnits * samplingRate * persons);
  const loaded = loadClippedSum(model, weights, shard, options, privacy);
  const { memory } = loaded;
  try {
    const move = optimizerOf(loaded, untrainedTensorsOf(model), weights, options);
    const dropout = dropoutKey(entropy);
    for (let step = 0; step < steps; step += 1) {
      const sums = loaded.sumOf(poissonSample(persons, samplingRate, entropy), numberedKey(dropout, step, 0));
      if (deviation > 0) addDiscreteGaussian(sums, deviation, entropy);
      memory.kernels.narrowSums(loaded.sums, weights.length, unit, loaded.gradients);
      move();
    }
    return {
      weights: memory.floatsAt(loaded.parameters, weights.length).slice(),
      loss: 0,
      lossRms: 0,
      accuracy: 0,
      steps,
      ...move.carried(),
    };
  } finally {
    memory.free();
  }
}
