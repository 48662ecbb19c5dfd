/**
 * Finds out which tensors of a model file with only `trainable: false` are statistics, which differential privacy must
 * know.
 */
import { childKey, seedKey } from '../../kernel/draws.ts';
import type { Dataset } from '../data/dataset.ts';
import { tensorsOf, type FileModel, type ListedTensor } from '../models/models.ts';
import { ownFirstWeights, ownObjective } from '../models/own-model.ts';
import { isUndeclared, namesVariance } from '../models/tensor-kinds.ts';
import { streamOf } from '../streams.ts';

const probedBatches = 4;
const batchSize = 7;

function kindOf(name: string, first: Float32Array, previous: Float32Array, last: Float32Array): ListedTensor['kind'] {
  if (first.every((value, at) => value === last[at])) return undefined;
  const isFlag = last.every((value) => value === 0 || value === 1);
  const isCounting = last.every(Number.isInteger) && last.some((value, at) => value > previous[at]!);
  if (isFlag || isCounting) return 'counter';
  const isPositive = first.every((value) => value > 0) && last.every((value) => value >= 0);
  return isPositive || namesVariance(name) ? 'variance' : 'statistic';
}

/**
 * Gives a kind to each such tensor that a few batches change. Privacy does not rest on the result: a tensor either gets
 * noise or is not released. `data` are those of the scenario, never enrolled rows. Throws `ModelRefused`.
 */
export function withProbedKinds(model: FileModel, data: Dataset, seed: number): FileModel {
  const undeclared = tensorsOf(model).filter(isUndeclared);
  if (undeclared.length === 0) return model;
  const first = ownFirstWeights(model, seed);
  const previous = first.slice();
  const last = first.slice();
  const random = streamOf(childKey(seedKey(seed, 0), 'kinds'));
  for (let batch = 0; batch < probedBatches; batch += 1) {
    const samples = Uint32Array.from({ length: batchSize }, () => random() * data.labels.length);
    previous.set(last);
    ownObjective(model, data).gradient(last, samples, new Float32Array(last.length), random);
  }
  const kinds = new Map(
    undeclared.map(({ name, offset, length }) => {
      const within = (weights: Float32Array): Float32Array => weights.subarray(offset, offset + length);
      return [name, kindOf(name, within(first), within(previous), within(last))];
    }),
  );
  const tensors = model.tensors.map((tensor) => {
    const kind = kinds.get(tensor.name);
    return kind === undefined ? tensor : { ...tensor, kind };
  });
  return { ...model, tensors };
}
