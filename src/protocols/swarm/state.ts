/**
 * The state of a training, as one blob, and the tasks that make and read it.
 *
 * The blob is little-endian: the format's version and the round as uint32, the samples as float64, and then the weights
 * and the moments of the shared optimiser as float32. Its SHA-256 thus covers everything on which peers agree.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../kernel/blobs.ts';
import { concatBytes } from '../../kernel/bytes.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/tasks.ts';
import { bytesOfFloats, floatsOfBytes } from '../../ml/floats.ts';
import { Model, parameterCount, tensorsOf } from '../../ml/models/models.ts';
import { readVector } from '../../ml/tasks/task-blobs.ts';
import { defineLearningTask } from '../../ml/tasks/task-definition.ts';
import { Blob, integer } from '../../ml/tasks/task-inputs.ts';
import { optimizerNames } from '../../ml/training/optimizer.ts';
import { takeSharedStep, type SharedState } from '../../ml/training/shared-step.ts';
import { acceptanceOf } from '../acceptance.ts';

/** The result of each task. `samples` counts those of all rounds that led to the state. */
export type Held = {
  readonly state: BlobRef;
  readonly weights: BlobRef;
  readonly round: number;
  readonly samples: number;
};

const formatVersion = 1;
const headerBytes = 16;

/** How many moments the shared optimiser has is part of a state's shape. */
type Shape = { readonly model: Model; readonly moments: number };

export const stateBytes = ({ model, moments }: Shape): number =>
  headerBytes + 4 * (1 + moments) * parameterCount(model);

function writeState({ weights, moments, steps: round }: SharedState, samples: number, context: TaskContext): Held {
  const header = new DataView(new ArrayBuffer(headerBytes));
  header.setUint32(0, formatVersion, true);
  header.setUint32(4, round, true);
  header.setFloat64(8, samples, true);
  const state = context.write(concatBytes(new Uint8Array(header.buffer), ...[weights, ...moments].map(bytesOfFloats)));
  return { state, weights: context.write(bytesOfFloats(weights)), round, samples };
}

function readState(
  input: Shape & { readonly state: BlobRef },
  context: TaskContext,
): SharedState & { readonly samples: number } {
  const { model, moments, state } = input;
  if (state.bytes !== stateBytes(input)) {
    throw new TaskRefused(
      `the state has ${state.bytes} bytes, but that of this model and optimiser has ${stateBytes(input)}`,
    );
  }
  const bytes = context.read(state);
  const header = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
  const [version, steps, samples] = [header.getUint32(0, true), header.getUint32(4, true), header.getFloat64(8, true)];
  if (version !== formatVersion) {
    throw new TaskRefused(`the state has format ${version}, and this release reads format ${formatVersion}`);
  }
  if (!Number.isSafeInteger(samples) || samples < steps) {
    throw new TaskRefused(`the state claims ${samples} samples in ${steps} rounds`);
  }
  const [floats, length] = [floatsOfBytes(bytes.subarray(headerBytes)), parameterCount(model)];
  const vectorAt = (place: number): Float32Array => floats.subarray(place * length, (place + 1) * length);
  return {
    weights: vectorAt(0),
    moments: Array.from({ length: moments }, (_, place) => vectorAt(place + 1)),
    steps,
    samples,
  };
}

const isFinite = ({ weights, moments }: SharedState): boolean =>
  [weights, ...moments].every((vector) => vector.every(Number.isFinite));

const shape = { model: Model, moments: integer(1, 2) };
const copyingWork = (input: Shape): number => stateBytes(input) / 4;

const firstState = defineLearningTask({
  name: 'first-swarm-state',
  version: 1,
  input: Schema.Struct({ ...shape, weights: Blob }),
  work: (input) => copyingWork(input),
  run(input, context) {
    const weights = readVector(input.model, input.weights, 'weights', context);
    const moments = Array.from({ length: input.moments }, () => new Float32Array(weights.length));
    return writeState({ weights, moments, steps: 0 }, 0, context);
  },
});

const openState = defineLearningTask({
  name: 'open-swarm-state',
  version: 1,
  input: Schema.Struct({ ...shape, state: Blob }),
  work: (input) => copyingWork(input),
  run(input, context) {
    const read = readState(input, context);
    if (!isFinite(read)) throw new TaskRefused('the state holds numbers that are not finite');
    return {
      state: input.state,
      weights: context.write(bytesOfFloats(read.weights.slice())),
      round: read.steps,
      samples: read.samples,
    };
  },
});

const stepState = defineLearningTask({
  name: 'step-swarm-state',
  version: 1,
  input: Schema.Struct({
    ...shape,
    state: Blob,
    mean: Blob,
    samples: integer(1, Number.MAX_SAFE_INTEGER),
    optimizer: Schema.Literals([...optimizerNames, 'nesterov']),
    rate: Schema.Finite,
    momentum: Schema.Finite,
    weightDecay: Schema.Finite,
  }),
  work: (input) => 4 * copyingWork(input),
  run(input, context) {
    const before = readState(input, context);
    const after = takeSharedStep(
      before,
      readVector(input.model, input.mean, 'mean', context),
      tensorsOf(input.model),
      input,
    );
    if (!isFinite(after)) {
      throw new TaskRefused('training diverged: the step gives numbers that are not finite; lower the learning rate');
    }
    return writeState(after, Math.min(Number.MAX_SAFE_INTEGER, before.samples + input.samples), context);
  },
});

export const stateTasks: readonly TaskDefinition[] = [firstState, openState, stepState].map((task) =>
  task.checkedBy(acceptanceOf),
);
