/** The defaults of jobs and data leases under `requesters.tuning: scaled`. None of them changes a price. */
import { trainingDefaults, type LeaseTraining } from '../home/terms.ts';

/** A job's first learning rate for one provider, and the most for several. */
const rates = { linear: { usual: 0.5, most: 2 }, deep: { usual: 0.2, most: 0.8 } } as const;
const localEpochsMax = 20;

const isLinear = (layers: readonly string[]): boolean => layers.filter((layer) => layer !== 'flatten').length === 1;

/** A job's default rate. The mean of n shards moves 1/n as far as one provider would, so it grows with n. */
export function scaleRate(layers: readonly string[], providers: number): number {
  const { usual, most } = isLinear(layers) ? rates.linear : rates.deep;
  return Math.min(most, Math.round(10 * usual * providers) / 10);
}

/** What a sharded job with the fixed default rate is told. */
export const adviseRate = (layers: readonly string[], providers: number): string =>
  `Each shard takes 1/${providers} of the steps, so the fixed default rate learns less than with one provider. ` +
  `At the same price, give the rate ${scaleRate(layers, providers)}, or write requesters.tuning: scaled.`;

/**
 * The default epochs of a lease: a higher ε means less noise, which allows more steps. Empty unless the model is linear,
 * and the requester has given none of `localEpochs`, `rate` and `samplingRate`.
 */
export function scaleEpochs(
  changes: Partial<Omit<LeaseTraining, 'start'>>,
): Partial<Pick<LeaseTraining, 'localEpochs' | 'rate'>> {
  const { model = 'softmax', epsilon = 0, localEpochs, rate, samplingRate } = changes;
  const isConvex = typeof model === 'string' ? model === 'softmax' : isLinear(model.layers);
  const epochs = Math.min(localEpochsMax, Math.floor(epsilon / 2));
  if (!isConvex || epochs <= 1 || (localEpochs ?? rate ?? samplingRate) !== undefined) return {};

  // A regression converges in few steps, and further ones add only noise. So its rate falls as the epochs rise.
  const isRegression =
    typeof model !== 'string' &&
    (model.layers.includes('dense 1') || (model.loss ?? 'cross-entropy') !== 'cross-entropy');
  return { localEpochs: epochs, ...(isRegression && { rate: trainingDefaults.rate / epochs }) };
}

/** What a lease with the fixed default of one epoch is told, if more would suit it. */
export function adviseEpochs(changes: Parameters<typeof scaleEpochs>[0]): string | undefined {
  const { localEpochs, rate = trainingDefaults.rate } = scaleEpochs(changes);
  if (localEpochs === undefined) return undefined;
  const settings = `${localEpochs} local epochs and the rate ${Number(rate.toPrecision(2))}`;
  const remedy = `At the same price, give ${settings}, or write requesters.tuning: scaled.`;
  return `One epoch a round learns less than this ε allows. ${remedy}`;
}
