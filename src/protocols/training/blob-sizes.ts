/** Size limits of the blobs that honest nodes of a training reference. Every node derives them from its configuration. */
import type { ValueMap } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { packedSumBytesMax } from '../../ml/merging/packed-sums.ts';
import { parameterCount } from '../../ml/models/models.ts';
import type { LargestBlob } from '../define.ts';
import type { LearningOptions } from './learning.ts';
import { vectorsOfUpdate } from './strategy.ts';
import type { StrategyOptions } from './strategy.ts';

type Learned = Pick<LearningOptions, 'model' | 'train'> & StrategyOptions;

/** Falls back to the global limit: a role may use these messages without a `training` section. */
const boundBy = (bytesOf: (learned: Learned) => number): LargestBlob => (config: ValueMap) => {
  const learned = config['training'] as unknown as Learned | undefined;
  return learned === undefined ? limits.blobBytesMax : Math.min(limits.blobBytesMax, bytesOf(learned));
};

const numbersOfUpdate = (learned: Learned): number => vectorsOfUpdate(learned) * parameterCount(learned.model);

/** A model, or an update of one. */
export const largestModel = boundBy((learned) => 4 * numbersOfUpdate(learned));

/** What a strategy keeps beside the model, or the part of it that workers get. */
export const largestState = boundBy(({ model, strategy }) => 4 * parameterCount(model) * (strategy?.stateVectors ?? 0));

/** A share of the training set: all of it, where one worker has everything. */
export const largestShard = boundBy(({ train }) => train?.bytes ?? 0);

/** A sum of updates, which is longer than a model. */
export const largestSum = boundBy((learned) => packedSumBytesMax(numbersOfUpdate(learned)));
