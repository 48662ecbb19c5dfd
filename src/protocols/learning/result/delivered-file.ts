/** The file of the model that federated rounds deliver. Under a strategy with `predict`, the weights alone do not predict. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hasFunction } from '../../../ml/strategies/algorithm.ts';
import { parseValues } from '../../../ml/strategies/values.ts';
import { writeStrategyPredictor, type AlgorithmStrategy } from '../../../ml/tasks/strategy-calls.ts';
import { federatedModelFile } from '../private-training/terms.ts';
import type { TrainingConfig } from '../training/options.ts';

/** The weights, packed with what the strategy's `predict` is given if it has that function. */
export function withPredictor(section: ValueMap, weights: Uint8Array, broadcast?: Uint8Array): Uint8Array {
  const { strategy, model } = section as unknown as TrainingConfig;
  if (!hasFunction(strategy, 'predict')) return weights;
  const values = broadcast && parseValues(broadcast);
  let packed = weights;
  const ref = { blob: '', bytes: weights.length };
  const write = (bytes: Uint8Array): BlobRef => ({ blob: '', bytes: (packed = bytes).length });
  const basis = { strategy: strategy as AlgorithmStrategy, model, weights: ref };
  writeStrategyPredictor(basis, typeof values === 'object' ? values : {}, { read: () => weights, write });
  return packed;
}

export const makeDeliveredFile = (section: ValueMap, weights: Uint8Array, broadcast?: Uint8Array): Uint8Array =>
  federatedModelFile(section as unknown as TrainingConfig, withPredictor(section, weights, broadcast));
