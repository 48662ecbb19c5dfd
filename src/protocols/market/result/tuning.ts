/**
 * The defaults of jobs and data leases under `requesters.tuning`. The defaults of `scaled` change no price. `matched`
 * includes them, and also gives a job on several providers more steps, which cost more.
 */

import { trainingDefaults, type LeaseTraining } from '../home/terms.ts';
import type { LayerSettings } from '../posting/layer-job.ts';
import type { Form, PostInput } from '../posting/operations.ts';

/** A value of `requesters.tuning`. */
export type Tuning = 'matched' | 'scaled';

/**
 * The tunings under which a job on a ledger may have been planned. Under `fixed`, the rate did not grow with the
 * providers. No new job gets it, but a repeated post must find such a job.
 */
export const postedTunings = ['matched', 'scaled', 'fixed'] as const;
export type PostedTuning = (typeof postedTunings)[number];

/** A job's initial learning rate on one provider (`single`), and its upper bound on several providers (`max`). */
const rates = { linear: { single: 0.5, max: 2 }, deep: { single: 0.2, max: 0.8 } } as const;
const localEpochsMax = 20;
/** The default number of rounds under `matched`. Each round makes all providers wait for the slowest provider. */
const matchedRounds = 4;

const isLinear = (layers: readonly string[]): boolean => layers.filter((layer) => layer !== 'flatten').length === 1;

/** A job's default rate. The mean of n shards moves 1/n as far as one provider would, so the rate grows with n. */
function scaleRate(layers: readonly string[], providers: number): number {
  const { single: singleRate, max: rateMax } = isLinear(layers) ? rates.linear : rates.deep;
  return Math.min(rateMax, Math.round(10 * singleRate * providers) / 10);
}

/**
 * The total steps of a job on several providers, as a multiple of the steps on a single provider.
 *
 * The mean of the shards moves as far as one shard does, which is about its rate times its steps. The default rate grows
 * up to four times, so a shard of a linear model needs as little as a quarter of the steps. The shards of a deep model
 * drift apart, and their mean keeps only a part of their progress, so they go twice as far. A CNN makes few passes, and is
 * still learning at its end, so its shards go three times as far. No shard takes more steps than one provider would, and
 * each takes that many if the rate is stated, because such a rate does not grow.
 */
function countStepFactor(layers: readonly string[], { providers = 1, rate }: PostInput): number {
  if (rate !== undefined) return providers;
  const { single: singleRate, max: rateMax } = isLinear(layers) ? rates.linear : rates.deep;
  const factorAtScaledRate = Math.max(1, providers / (rateMax / singleRate));
  if (isLinear(layers)) return factorAtScaledRate;
  const isConvolutional = layers.some((layer) => layer.startsWith('conv'));
  return Math.min(providers, (isConvolutional ? 3 : 2) * factorAtScaledRate);
}

/** The settings of a post on a table: the values that it states, and the tuning's defaults for the other settings. */
export function tunePost(input: PostInput, { layers, shape }: Form, tuning: PostedTuning): PostInput & LayerSettings {
  const { providers = 1 } = input;
  const rate = input.rate ?? scaleRate(layers, providers);
  if (tuning !== 'matched' || providers === 1) {
    return tuning !== 'fixed' && shape === undefined ? { ...input, rate } : input;
  }

  // Half the batch makes the further steps of a deep model cheaper. It suits only the default rate and steps.
  const statesSchedule = input.batch !== undefined || input.steps !== undefined || input.rate !== undefined;
  const matching = {
    shards: providers,
    rounds: input.rounds ?? matchedRounds,
    stepFactor: countStepFactor(layers, input),
    halvesBatch: !isLinear(layers) && !statesSchedule,
  };
  return { ...input, rate, matching };
}

/** The advice for a post that may learn less than on one provider; undefined if a higher rate would mend that. */
export function adviseProviders(input: PostInput, layers: readonly string[], tuning: Tuning): string | undefined {
  const { providers = 1, steps, rounds } = input;
  const factor = countStepFactor(layers, input);
  if (providers === 1 || factor === 1) return undefined;

  const risk = `On ${providers} providers this job may learn less than on one`;
  if (tuning !== 'matched') {
    const remedy = `Write requesters.tuning: matched${steps === undefined ? '' : ', and leave the steps out'}`;
    return `${risk}. ${remedy}: the job then takes the steps that it needs, and \`orrery market estimate\` shows their price.`;
  }
  if (steps !== undefined) {
    return `${risk}, because they share the stated steps. Leave the steps out, or give ${factor} times those of one provider.`;
  }
  if (rounds !== undefined && rounds < matchedRounds) {
    return `${risk}, because their models are averaged so seldom. Give ${matchedRounds} rounds or more.`;
  }
  return undefined;
}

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
  const statesSchedule = localEpochs !== undefined || rate !== undefined || samplingRate !== undefined;
  if (!isConvex || epochs <= 1 || statesSchedule) return {};

  // A regression converges in few steps, and further steps add only noise. So its rate falls as the epochs rise.
  const isRegression =
    typeof model !== 'string' &&
    (model.layers.includes('dense 1') || (model.loss ?? 'cross-entropy') !== 'cross-entropy');
  return { localEpochs: epochs, ...(isRegression && { rate: trainingDefaults.rate / epochs }) };
}
