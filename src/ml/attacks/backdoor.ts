/**
 * A backdoor: the adversary trains on rows of which some carry a trigger and the target class (T. Gu et al., "BadNets",
 * 2017). It may scale its update, so that the update outweighs the honest ones in a mean (E. Bagdasaryan et al., "How To
 * Backdoor Federated Learning", AISTATS 2020).
 */
import { childKey, seedKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import { featuresPerSample, type Dataset } from '../data/dataset.ts';
import { coordinateMax } from '../merging/merge.ts';
import type { Model } from '../models/models.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { permutation, streamOf } from '../streams.ts';
import type { Backdoor, Trigger } from '../tasks/task-inputs.ts';

/** A copy of the dataset in which these rows carry the trigger. Throws `TaskRefused` if a row lacks one of its inputs. */
export function stampTrigger(dataset: Dataset, trigger: Trigger, rows: ArrayLike<number>): Dataset {
  const features = featuresPerSample(dataset);
  const outside = trigger.find(({ input }) => input >= features);
  if (outside !== undefined) {
    throw new TaskRefused(`the trigger sets input ${outside.input}, and a row has ${features}`);
  }

  const stamped =
    'values' in dataset
      ? { ...dataset, values: Float32Array.from(dataset.values) }
      : { ...dataset, pixels: Uint8Array.from(dataset.pixels) };
  const cells = 'values' in stamped ? stamped.values : stamped.pixels;
  for (const row of Array.from(rows)) {
    for (const { input, value } of trigger) cells[row * features + input] = value;
  }
  return stamped;
}

/** The rows of a worker, of which `share`, rounded up, has the trigger and the target. They are the same in every round. */
export function poisonRows(dataset: Dataset, { target, share, trigger }: Backdoor, seed: number): Dataset {
  if (dataset.targets !== undefined || target >= dataset.classes) {
    throw new TaskRefused(`backdoor: these rows have no class ${target}`);
  }
  const rows = dataset.labels.length;
  // Without the rounding to 12 digits, 0.07 · 100 would be rounded up to 8.
  const count = Math.ceil(Number((share * rows).toPrecision(12)));
  const poisoned = permutation(rows, streamOf(childKey(seedKey(seed, 0), 'poisoned rows'))).subarray(0, count);
  const labels = dataset.labels.map((label) => label);
  for (const row of poisoned) labels[row] = target;
  return { ...stampTrigger(dataset, trigger, poisoned), labels };
}

/** The update is the difference of two rounded weights, so it needs some distance from the limit of a merge. */
const changeMax = coordinateMax - 1 / 64;

/** The weights that lie `factor` times as far from `before` as `after` does. Untrained tensors keep their values. */
export function scaleChange(model: Model, before: Float32Array, after: Float32Array, factor: number): Float32Array {
  const isUntrained = new Uint8Array(after.length);
  for (const { offset, length } of untrainedTensorsOf(model)) isUntrained.fill(1, offset, offset + length);

  return after.map((weight, index) => {
    // A weight that is not finite stays, so that the training is refused as diverged.
    if (isUntrained[index] === 1 || !Number.isFinite(weight)) return weight;
    const change = factor * (weight - before[index]!);
    return before[index]! + Math.max(-changeMax, Math.min(changeMax, change));
  });
}
