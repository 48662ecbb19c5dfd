/**
 * Local training inside a task, with or without DP-SGD: weights and an *order* (how to train) go in, and an update or
 * `TaskRefused` comes out. The tasks of rounds, data leases and peers keep their published names and inputs, and all
 * call this file.
 */
import { primitivesPure } from '../../../crypto/primitives-pure.ts';
import { keyBytes } from '../../../crypto/primitives.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { rowsOfPersonsIn } from '../../../ml/data/sites/site-split.ts';
import { bytesOfFloats } from '../../../ml/floats.ts';
import type { Model } from '../../../ml/models/models.ts';
import { untrainedTensorsOf } from '../../../ml/models/tensor-kinds.ts';
import { trainPrivately, type DpSgdOptions } from '../../../ml/privacy/dp-sgd.ts';
import { sumAtSite } from '../../../ml/statistics/site-sums.ts';
import {
  beginTraining,
  finishTraining,
  type BegunTraining,
  type TrainResult,
} from '../../../ml/tasks/local-training.ts';
import type { TrainInput } from '../../../ml/tasks/task-inputs.ts';
import { trainTask } from '../../../ml/tasks/training-tasks.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import { trainLocally } from '../../../ml/training/local-training.ts';
import type { LocalTrainingResult } from '../../../ml/training/training.ts';
import { expandSeed } from '../private-training/entropy.ts';

/** Without `rowsOfPersons`, the shard names its persons if it has any. */
type Noise = Omit<DpSgdOptions, 'entropy' | 'rowsOfPersons'> & Partial<Pick<DpSgdOptions, 'rowsOfPersons'>>;
type NoisedTraining = { readonly model: Model; readonly privacy: Noise };

/** An input of `learning/train`, and the noise of DP-SGD. `entropy` names its secret seed. */
export type TrainingOrder = typeof TrainInput.Type & {
  readonly privacy?: Noise & { readonly entropy: BlobRef; readonly countsPersons?: boolean };
  /** With `privacy`: the update is the trained weights, since adding a difference back would round them. */
  readonly givesWeights?: true;
};

/**
 * DP-SGD in a user's trainer process. Its metrics and its changes to untrained tensors have no noise, and are dropped.
 * Its count of samples is public.
 */
function trainInProcess(
  { model, privacy }: NoisedTraining,
  begun: BegunTraining,
  seed: Uint8Array,
): LocalTrainingResult {
  const { clip, noiseMultiplier, samplingRate, steps, rowsOfPersons = [] } = privacy;
  // A trainer that knows only rows will not confirm `persons`.
  const grouping = rowsOfPersons.some((rows) => rows !== 1) && { persons: rowsOfPersons.length, rowsOfPersons };
  const wanted = { mechanism: 'dp-sgd', clip, noiseMultiplier, samplingRate, steps, secret: toHex(seed) } as const;
  const options = { ...begun.options, privacy: { ...wanted, ...grouping } };
  const trained = trainLocally(model, begun.weights, begun.data, options);
  const weights = trained.weights.slice();
  for (const { offset, length } of untrainedTensorsOf(model)) {
    weights.set(begun.weights.subarray(offset, offset + length), offset);
  }
  return {
    weights,
    loss: 0,
    lossRms: 0,
    accuracy: 0,
    steps,
    ...('samples' in trained && { samples: trained.samples }),
  };
}

/** DP-SGD with any model. `seed` is secret. Throws `TaskRefused`. */
export function trainByDpSgd(
  { model, privacy }: NoisedTraining,
  begun: BegunTraining,
  seed: Uint8Array,
): LocalTrainingResult {
  const { weights, data, options } = begun;
  const { rowsOfPersons = Array<number>(begun.samples).fill(1) } = privacy;
  if (privacy.rowsOfPersons !== undefined && data !== null && addUp(rowsOfPersons) !== data.labels.length) {
    throw new TaskRefused("rowsOfPersons: they do not add up to the shard's rows");
  }
  if (model.name === 'process') return trainInProcess({ model, privacy }, begun, seed);
  const entropy = expandSeed(primitivesPure, seed);
  return trainPrivately(model, weights, data, options, { ...privacy, rowsOfPersons, entropy });
}

/** Trains as ordered. Without `privacy`, this is `learning/train`. */
export function trainOnOrder(order: TrainingOrder, context: TaskContext): TrainResult {
  const { model, privacy } = order;
  if (privacy === undefined) return trainTask.run(order as ValueMap, context) as TrainResult;
  if (privacy.entropy.bytes !== keyBytes) throw new TaskRefused(`entropy: a seed has ${keyBytes} bytes`);
  const seed = context.read(privacy.entropy);

  if (model.name === 'statistics') {
    // A lower rate would be charged as if it hid who takes part.
    if (privacy.samplingRate !== 1) throw new TaskRefused('samplingRate: statistics take all rows');
    const noise = { noiseMultiplier: privacy.noiseMultiplier, entropy: expandSeed(primitivesPure, seed) };
    return sumAtSite({ ...order, model }, context, noise);
  }

  // A selection of rows would lose their persons.
  if (order.heldOut || order.steps !== undefined) throw new TaskRefused('DP-SGD draws its own rows, from all');
  if (order.l2Penalty !== undefined) throw new TaskRefused('l2Penalty: the count of rows has no noise');
  if (order.adaptivePenalty !== undefined) throw new TaskRefused('adaptivePenalty: the loss has no noise');
  const begun = beginTraining(order, context);
  const isAtSite = privacy.rowsOfPersons === undefined;
  const persons = isAtSite && begun.data?.owners ? { rowsOfPersons: rowsOfPersonsIn(begun.data) } : undefined;
  const samples = (privacy.countsPersons === true ? privacy : persons)?.rowsOfPersons?.length ?? begun.samples;
  // Real rows skip gradients that are not finite: a refusal would reveal, without noise, that one of them has one.
  const skipsUnfit = isAtSite || privacy.countsPersons === true;
  const trained = trainByDpSgd({ model, privacy: { skipsUnfit, ...privacy, ...persons } }, begun, seed);
  if (order.givesWeights) return { update: context.write(bytesOfFloats(trained.weights)), samples, loss: 0 };
  return finishTraining(order, { ...begun, samples }, trained, context);
}

/** A context whose writes stay in the task's memory, unhashed: for rows that no blob may hold. */
export function keepInMemory(context: TaskContext): TaskContext {
  const kept = new Map<string, Uint8Array>();
  return {
    read: (ref) => kept.get(ref.blob) ?? context.read(ref),
    write(bytes) {
      const blob = String(kept.size).padStart(64, '0');
      kept.set(blob, bytes);
      return { blob, bytes: bytes.length };
    },
  };
}
