/**
 * `learning/measure-leakage`: what the updates and totals that an aggregator received reveal of workers' rows. Gives a
 * `Leakage`.
 */
import * as Schema from 'effect/Schema';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { Compression } from '../compression/compression.ts';
import { floatsOfBytes } from '../floats.ts';
import { measureLeakage } from '../leakage/leakage.ts';
import { MlpModel, SoftmaxModel } from '../models/models.ts';
import { networkOf } from '../models/network.ts';
import { Strategy } from '../strategies/strategy.ts';
import { updateOrFault, type UpdateForm } from './compressed-updates.ts';
import { readDataset, readVector } from './task-blobs.ts';
import { defineLearningTask, type LearningTaskDefinition } from './task-definition.ts';
import { Blob } from './task-inputs.ts';

export const victimsMax = 16;
/** The most views of one victim. */
export const viewsMax = 20;

/** `update` holds a worker's floats, or with `isTotal` the binary64 integers of an unmasked sum. */
const ViewInput = Schema.Struct({ weights: Blob, update: Blob, isTotal: Schema.Boolean });

const LeakageInput = Schema.Struct({
  model: Schema.Union([MlpModel, SoftmaxModel]),
  /** Given where workers' updates are compressed. */
  compression: Schema.optionalKey(Compression),
  strategy: Schema.optionalKey(Strategy),
  test: Blob,
  victims: Schema.Array(
    Schema.Struct({
      shard: Blob,
      views: Schema.Array(ViewInput).check(Schema.isMinLength(1), Schema.isMaxLength(viewsMax)),
    }),
  ).check(Schema.isMaxLength(victimsMax)),
});

/** The change of the model comes first; a strategy's report or a count may follow it. */
function readUpdate(
  form: UpdateForm,
  { update, isTotal }: typeof ViewInput.Type,
  parameters: number,
  context: TaskContext,
): Float64Array {
  if (form.compression !== undefined) {
    const read = updateOrFault(form, update, 'update', context);
    return typeof read === 'string' ? new Float64Array(parameters) : new Float64Array(read.subarray(0, parameters));
  }
  const expected = parameters * (isTotal ? 8 : 4);
  if (update.bytes < expected) {
    throw new TaskRefused(`an update has ${update.bytes} bytes, but one of this model has ${expected}`);
  }
  const bytes = new Uint8Array(context.read(update).subarray(0, expected));
  const values = isTotal ? new Float64Array(bytes.buffer) : new Float64Array(floatsOfBytes(bytes));
  // A Byzantine worker may send anything. Its view then tells nothing.
  return values.every(Number.isFinite) ? values : values.fill(0);
}

/** Victims share models and totals, which are read once. */
function readOnce(known: Map<string, Float64Array>, { blob }: BlobRef, read: () => Float64Array): Float64Array {
  if (!known.has(blob)) known.set(blob, read());
  return known.get(blob)!;
}

export const leakageTask: LearningTaskDefinition = defineLearningTask({
  name: 'measure-leakage',
  version: 1,
  input: LeakageInput,
  // An attacker can compute this at leisure, and a run must not end before it.
  work: () => 0,
  run(input, context) {
    const { model, test, victims } = input;
    const network = networkOf(model);
    const known = new Map<string, Float64Array>();
    const read = victims.map(({ shard, views }) => ({
      shard: readDataset(model, shard, 'shard', context),
      views: views.map((view) => ({
        weights: readOnce(
          known,
          view.weights,
          () => new Float64Array(readVector(model, view.weights, 'weights', context)),
        ),
        update: readOnce(known, view.update, () => readUpdate(input, view, network.parameterCount, context)),
      })),
    }));
    const leakage = measureLeakage(network, read, readDataset(model, test, 'test set', context));
    if (leakage === null) {
      throw new TaskRefused('no row of a victim has a row of the same label in the test set to be compared with');
    }
    return leakage;
  },
});
