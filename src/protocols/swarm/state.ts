/**
 * The state of a training, as one blob, and the tasks that make and read it.
 *
 * The blob is little-endian: the format's version and the round as uint32, the samples as float64, and then the weights
 * and the moments of the shared optimiser as float32. Its SHA-256 thus covers everything on which peers agree.
 *
 * A private training has version 2, with `stepsCharged` as a float64 after the samples. So no checkpoint or transfer can
 * separate the weights from their cost. Version 3 is the same, and says that all steps protect whole persons.
 *
 * At sites the header ends with two float64 for each peer in id order: its rounds, and its summed shares.
 * A stored state may lack them. The states that follow from it then lack them too, and the result lists no sites.
 */
import * as Schema from 'effect/Schema';
import { makeValidator } from '../../authoring/protocols/schemas/acceptance.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { bytesOfFloats, floatsOfBytes } from '../../ml/floats.ts';
import { Model, parameterCount, tensorsOf } from '../../ml/models/models.ts';
import { readVector } from '../../ml/tasks/task-blobs.ts';
import { defineLearningTask } from '../../ml/tasks/task-definition.ts';
import { Blob, integer } from '../../ml/tasks/task-inputs.ts';
import { optimizerNames } from '../../ml/training/optimizer.ts';
import { takeSharedStep, type SharedState } from '../../ml/training/shared-step.ts';
import { joinSpending, spendingFields } from '../learning/private-training/spending.ts';
import {
  countRound,
  findContribution,
  WeighedSiteSchema,
  type Contributions,
} from '../learning/training/contributions.ts';

/** The result of each task. `samples` counts those of all rounds that led to the state. */
export type Held = {
  readonly state: BlobRef;
  readonly weights: BlobRef;
  readonly round: number;
  readonly samples: number;
  /** In a private training: the most noisy steps that a site had paid for when it contributed to the state. */
  readonly stepsCharged?: number;
  readonly isByPerson?: true;
  readonly contributions?: Contributions;
};

type Counts = Pick<Held, 'samples' | 'stepsCharged' | 'isByPerson' | 'contributions'>;

const contributionBytes = 16;
const byPersonVersion = 3;

function formatOf(countsSteps: boolean = false, sites: number = 0) {
  const [formatVersion, fixedBytes] = countsSteps ? [2, 24] : [1, 16];
  return { formatVersion, fixedBytes, headerBytes: fixedBytes + contributionBytes * sites };
}

/** How many moments the shared optimiser has is part of a state's shape. */
type Shape = {
  readonly model: Model;
  readonly moments: number;
  readonly countsSteps?: true;
  readonly countedSites?: readonly NodeId[];
};

export const stateBytes = ({ model, moments, countsSteps, countedSites }: Shape): number =>
  formatOf(countsSteps, countedSites?.length).headerBytes + 4 * (1 + moments) * parameterCount(model);

/** The shape of a state with so many bytes: the given one, or else that without the counts of sites. */
export function fitShape(shape: Shape, bytes: number): Shape {
  const { countedSites: _, ...uncounted } = shape;
  return bytes === stateBytes(uncounted) ? uncounted : shape;
}

function writeState({ weights, moments, steps: round }: SharedState, counts: Counts, context: TaskContext): Held {
  const { samples, stepsCharged, contributions = [] } = counts;
  const { formatVersion, fixedBytes, headerBytes } = formatOf(stepsCharged !== undefined, contributions.length);
  const header = new DataView(new ArrayBuffer(headerBytes));
  header.setUint32(0, counts.isByPerson ? byPersonVersion : formatVersion, true);
  header.setUint32(4, round, true);
  header.setFloat64(8, samples, true);
  if (stepsCharged !== undefined) header.setFloat64(16, stepsCharged, true);
  for (const [place, { rounds, weight }] of contributions.entries()) {
    header.setFloat64(fixedBytes + contributionBytes * place, rounds, true);
    header.setFloat64(fixedBytes + contributionBytes * place + 8, weight, true);
  }
  const state = context.write(concatBytes(new Uint8Array(header.buffer), ...[weights, ...moments].map(bytesOfFloats)));
  return { state, weights: context.write(bytesOfFloats(weights)), round, ...counts };
}

function readState(
  input: Shape & { readonly state: BlobRef },
  context: TaskContext,
): SharedState & { readonly counts: Counts } {
  const { state } = input;
  const fitted = fitShape(input, state.bytes);
  const { model, moments, countsSteps, countedSites } = fitted;
  const { formatVersion, fixedBytes, headerBytes } = formatOf(countsSteps, countedSites?.length);
  if (state.bytes !== stateBytes(fitted)) {
    throw new TaskRefused(
      `the state has ${state.bytes} bytes, but that of this model and optimiser has ${stateBytes(input)}`,
    );
  }
  const bytes = context.read(state);
  const header = new DataView(bytes.buffer, bytes.byteOffset, headerBytes);
  const version = header.getUint32(0, true);
  const steps = header.getUint32(4, true);
  const samples = header.getFloat64(8, true);
  const isByPerson = countsSteps === true && version === byPersonVersion;
  if (version !== formatVersion && !isByPerson) {
    throw new TaskRefused(`the state has format ${version}, and this release reads format ${formatVersion}`);
  }
  if (!Number.isSafeInteger(samples) || samples < steps) {
    throw new TaskRefused(`the state claims ${samples} samples in ${steps} rounds`);
  }
  const stepsCharged = countsSteps ? header.getFloat64(16, true) : 0;
  if (!Number.isSafeInteger(stepsCharged) || stepsCharged < 0) {
    throw new TaskRefused(`the state claims ${stepsCharged} noisy steps`);
  }
  const contributions = countedSites?.map((site, place) => {
    const offset = fixedBytes + contributionBytes * place;
    const rounds = header.getFloat64(offset, true);
    const weight = header.getFloat64(offset + 8, true);
    if (Number.isInteger(rounds) && rounds <= steps && weight >= 0 && weight <= rounds) return { site, rounds, weight };
    throw new TaskRefused(`the state claims that ${site} weighs ${weight} in ${rounds} of ${steps} rounds`);
  });
  const floats = floatsOfBytes(bytes.subarray(headerBytes));
  const length = parameterCount(model);
  const vectorAt = (place: number): Float32Array => floats.subarray(place * length, (place + 1) * length);
  return {
    weights: vectorAt(0),
    moments: Array.from({ length: moments }, (_, place) => vectorAt(place + 1)),
    steps,
    counts: {
      samples,
      ...(countsSteps && { stepsCharged }),
      ...(isByPerson && { isByPerson }),
      ...(contributions && { contributions }),
    },
  };
}

const isFinite = ({ weights, moments }: SharedState): boolean =>
  [weights, ...moments].every((vector) => vector.every(Number.isFinite));

const shape = {
  model: Model,
  moments: integer(1, 2),
  countsSteps: Schema.optionalKey(Schema.Literal(true)),
  countedSites: Schema.optionalKey(Schema.Array(Schema.String)),
};
const copyingWork = (input: Shape): number => stateBytes(input) / 4;

const firstState = defineLearningTask({
  name: 'first-swarm-state',
  version: 1,
  input: Schema.Struct({ ...shape, weights: Blob }),
  work: (input) => copyingWork(input),
  run(input, context) {
    const weights = readVector(input.model, input.weights, 'weights', context);
    const moments = Array.from({ length: input.moments }, () => new Float32Array(weights.length));
    const contributions = input.countedSites?.map((site) => findContribution([], site));
    const counts = {
      samples: 0,
      ...(input.countsSteps && { stepsCharged: 0 }),
      ...(contributions && { contributions }),
    };
    return writeState({ weights, moments, steps: 0 }, counts, context);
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
      ...read.counts,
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
    stepsCharged: Schema.optionalKey(integer(0, Number.MAX_SAFE_INTEGER)),
    isByPerson: spendingFields.isByPerson,
    counted: Schema.optionalKey(Schema.Array(WeighedSiteSchema)),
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
    const samples = Math.min(Number.MAX_SAFE_INTEGER, before.counts.samples + input.samples);
    const spending = input.countsSteps && joinSpending([before.counts, input]);
    const contributions = countRound(before.counts.contributions ?? null, input.counted ?? []);
    const counts = { samples, ...spending, ...(contributions && { contributions }) };
    return writeState(after, counts, context);
  },
});

export const stateTasks: readonly TaskDefinition[] = [firstState, openState, stepState].map((task) =>
  task.checkedBy(makeValidator),
);
