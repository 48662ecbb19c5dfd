/** Size limits of the blobs that honest nodes of a training reference. Every node derives them from its configuration. */
import type { ValueMap } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { packedSumBytesMax } from '../../ml/merging/packed-sums.ts';
import { parameterCount } from '../../ml/models/models.ts';
import { contributionLength } from '../../ml/privacy/contribution.ts';
import type { LargestBlob } from '../define.ts';
import type { PrivateOptions } from '../private-training/options.ts';
import { clientsMax } from '../secure-sum/options.ts';
import { wordBytes } from '../secure-sum/words.ts';
import type { LearningOptions } from './learning.ts';
import { vectorsOfUpdate } from './strategy.ts';
import type { StrategyOptions } from './strategy.ts';

type Learned = Pick<LearningOptions, 'model' | 'train'> & StrategyOptions & Pick<PrivateOptions, 'secureAggregation'>;

/** Falls back to the global limit: a role may use these messages without a `training` section. */
const boundBy = (bytesOf: (learned: Learned) => number): LargestBlob => (config: ValueMap) => {
  const learned = config['training'] as unknown as Learned | undefined;
  return learned === undefined ? limits.blobBytesMax : Math.min(limits.blobBytesMax, bytesOf(learned));
};

const numbersOfUpdate = (learned: Learned): number => vectorsOfUpdate(learned) * parameterCount(learned.model);

/** The words of a masked update. */
export const maskedLengthOf = (learned: Learned): number => contributionLength(numbersOfUpdate(learned));

export const maskedBytesOf = (learned: Learned): number => wordBytes * maskedLengthOf(learned);

/** The keys or small shares of all workers, with the padding of LightSecAgg's. */
const tablesBytesMax = 1_024 * clientsMax;

/** A model, or an update of one. A checkpoint of a secure sum also names its transcript. */
export const largestModel = boundBy((learned) =>
  (learned.secureAggregation === undefined ? 4 * numbersOfUpdate(learned) : Math.max(maskedBytesOf(learned), tablesBytesMax)));

/** A body of a secure sum. LightSecAgg gives each of fewer than 2U holders a share of 1 / (U − T) of the vector. */
export const largestOfSecureSum = boundBy((learned) => {
  const { protocol, threshold = 0, colluders = 0 } = learned.secureAggregation ?? {};
  if (protocol !== 'lightsecagg') return protocol === undefined ? 0 : tablesBytesMax;
  return Math.ceil((2 * threshold * maskedBytesOf(learned)) / (threshold - colluders)) + tablesBytesMax;
});

/** What a strategy keeps beside the model, or the part of it that workers get. */
export const largestState = boundBy(({ model, strategy }) => 4 * parameterCount(model) * (strategy?.stateVectors ?? 0));

/** A share of the training set: all of it, where one worker has everything. */
export const largestShard = boundBy(({ train }) => train?.bytes ?? 0);

/** A sum of updates, which is longer than a model. */
export const largestSum = boundBy((learned) => (learned.secureAggregation === undefined
  ? packedSumBytesMax(numbersOfUpdate(learned))
  : Math.max(learned.secureAggregation.groups * maskedBytesOf(learned), tablesBytesMax)));
