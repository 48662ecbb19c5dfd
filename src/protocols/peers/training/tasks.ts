/** The tasks of training between peers. They combine those of src/ml. */
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { ActRefused } from '../../../crypto/acts.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { concatBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import { TaskRefused, type TaskContext, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { parseCsv } from '../../../ml/data/csv-file.ts';
import {
  decodeDataset,
  encodeDataset,
  featuresPerSample,
  samplesInBytes,
  selectSamples,
  type DatasetSplit,
} from '../../../ml/data/dataset.ts';
import { drawDigits } from '../../../ml/data/digits.ts';
import { byteClassesMax } from '../../../ml/data/labels.ts';
import type { OwnOptions } from '../../../ml/data/own-options.ts';
import { splitOwnSamples } from '../../../ml/data/own-samples.ts';
import { ownersByHash } from '../../../ml/data/sharding.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../ml/floats.ts';
import { coordinateMax, faultOfDelta } from '../../../ml/merging/merge.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import { inputsOf, tensorsOf, type DataModel } from '../../../ml/models/models.ts';
import { SafetensorsRefused } from '../../../ml/models/safetensors-reader.ts';
import { wideTensorsOf } from '../../../ml/models/tensor-kinds.ts';
import type { TrainResult } from '../../../ml/tasks/local-training.ts';
import { mergeTask } from '../../../ml/tasks/merging-tasks.ts';
import { asTaskRefusal } from '../../../ml/tasks/task-definition.ts';
import { evaluateTask, firstWeightsTask, trainTask } from '../../../ml/tasks/training-tasks.ts';
import { buildModel, trainerModel, type OrderedModel } from '../../learning/learner/installed-models.ts';
import { trainOnOrder } from '../../learning/learner/training.ts';
import { inspectBundle, runWithBundle, type BundleCode, type BundleEntry } from '../bundles/code.ts';
import { readTar } from '../bundles/tar.ts';
import { makeModelFile, makePeerResult, type TalliedModel } from './result.ts';
import {
  builtModelOf,
  excessOf,
  noHidden,
  orderedModelOf,
  parametersOf,
  trainingLimits,
  type Allowed,
  type Order,
  type Settings,
} from './rules.ts';

export interface PeerTask<Input, Result> extends TaskDefinition {
  /** `run` with its types. */
  readonly apply: (input: Input, context: TaskContext) => Result;
}

/** A context that can also read what the task has written. */
function rereading(context: TaskContext): TaskContext {
  const written = new Map<string, Uint8Array>();
  return {
    read: (ref) => written.get(ref.blob) ?? context.read(ref),
    write(bytes) {
      const ref = context.write(bytes);
      written.set(ref.blob, bytes);
      return ref;
    },
  };
}

function defineTask<Input extends ValueMap, Result extends Value>(
  name: string,
  work: (input: Input) => number,
  run: (input: Input, context: TaskContext) => Result,
  asksProgram?: (input: Input) => boolean,
): PeerTask<Input, Result> {
  const apply = (input: Input, context: TaskContext): Result => {
    try {
      return run(input, rereading(context));
    } catch (error) {
      const isRefusal =
        error instanceof SafetensorsRefused || error instanceof ActRefused || error instanceof SectionRefused;
      throw isRefusal ? new TaskRefused(error.message) : asTaskRefusal(error);
    }
  };
  return {
    name: `peers/${name}`,
    version: 1,
    small: () => false,
    work,
    run: apply,
    apply,
    ...(asksProgram && { asksProgram }),
  };
}

/** The input of a task that computes with a model. The owner's installation of that model is `bundle`. */
export type WithBundle<Input> = Input & { readonly bundle?: BundleCode };

/** Lets a task compute with the code of a bundle. */
function allowBundles<Input extends ValueMap, Result extends Value>(
  task: PeerTask<Input, Result>,
): PeerTask<WithBundle<Input>, Result> {
  const apply = (whole: WithBundle<Input>, context: TaskContext): Result => {
    const { bundle, ...input } = whole;
    const run = (): Result => task.apply(whole, context);
    return bundle === undefined ? run() : runWithBundle(bundle, { task: task.name, input, run }, context);
  };
  const asksProgram = (input: WithBundle<Input>): boolean =>
    input.bundle !== undefined || task.asksProgram?.(input) === true;
  return { ...task, run: apply, apply, asksProgram, bringsPrograms: true };
}

export const tableOptions = [
  'label',
  'ignore',
  'categories',
  'person',
  'consentColumns',
  'missing',
  'decimal',
] as const;

export type DataSource = {
  readonly csv?: BlobRef;
  readonly consentDate?: string;
  readonly samples: number;
  readonly seed: number;
} & {
  readonly [Option in (typeof tableOptions)[number]]?: NonNullable<OwnOptions[Option]>;
};
export type Shard = { readonly key: string; readonly data: BlobRef; readonly samples: number };
export type SplitData = {
  readonly inputs: number;
  readonly classes: number;
  readonly test: BlobRef;
  /** JSON with the names of the classes and the scaling of the features, which a user of the model needs. */
  readonly description: BlobRef;
  readonly shards: readonly Shard[];
};

/** How a table was read, for the owner. */
export type Notes = { readonly notes: readonly string[] };

function load(
  { csv, samples, seed, ...options }: DataSource,
  context: TaskContext,
): DatasetSplit & Notes & { description: object } {
  if (csv === undefined) {
    const split = drawDigits(seed, samples, Math.ceil(samples / 4));
    return {
      ...split,
      notes: [],
      description: { means: [255 * split.train.mean], deviations: [255 * split.train.deviation] },
    };
  }
  const bytes = context.read(csv);
  if (bytes[0] === 0x1f && bytes[1] === 0x8b) throw new TaskRefused('csv: the file is compressed; unpack it first');
  const table = parseCsv({ name: 'csv', bytes }, options, (packed) => packed);
  if (table.classes > byteClassesMax) {
    throw new TaskRefused(`csv: there are ${table.classes} different labels; peers train on at most ${byteClassesMax}`);
  }
  const split = splitOwnSamples(table, {}, seed);
  const { means = [], deviations = [] } = split.scales?.features ?? {};
  const description = {
    classes: table.outputs,
    features: table.reading.features,
    means: [...means],
    deviations: [...deviations],
  };
  return { ...split, description, notes: table.notes };
}

export const splitTask = defineTask(
  'split',
  ({ csv, samples }: DataSource & { keys: readonly string[] }) =>
    csv === undefined ? 50_000 * samples : 50 * csv.bytes,
  (input, context): SplitData & Notes => {
    const { train, test, description, notes } = load(input, context);
    const { keys } = input;
    const samples = train.labels.length;
    const { samplesMax, shardBytesMax } = trainingLimits;
    if (samples < keys.length || samples > samplesMax) {
      throw new TaskRefused(
        `the data have ${samples} training samples; ${keys.length} nodes need ${keys.length} to ${samplesMax}`,
      );
    }
    // Shards are drawn by position, so that they do not depend on keys.
    const owners = ownersByHash(
      input.seed,
      keys.map((_, place) => String(place)),
      samples,
    );
    const shards = keys.map((key, place) => {
      const indices = [...owners.keys()].filter((sample) => owners[sample] === place);
      const bytes = encodeDataset(selectSamples(train, indices));
      if (bytes.length > shardBytesMax) {
        throw new TaskRefused(
          `a shard has ${bytes.length} bytes, and the limit is ${shardBytesMax}: use more workers or fewer rows`,
        );
      }
      return { key, data: context.write(bytes), samples: indices.length };
    });
    return {
      inputs: featuresPerSample(train),
      classes: train.classes,
      shards,
      notes,
      test: context.write(encodeDataset(test)),
      description: context.write(new TextEncoder().encode(JSON.stringify(description))),
    };
  },
);

export const missingShard = 'it does not have the shard';

type Building = { readonly allowed: Allowed; readonly model: OrderedModel; readonly shard: BlobRef };

/** Adds a named model to some settings, unless a round on this shard would be too large. */
function addModel(before: Settings, { allowed, model, shard }: Building, { read }: TaskContext) {
  const { hidden, seed, batch } = before;
  const { model: built, weights } = buildModel(
    allowed,
    { model, hidden, seed, batch },
    decodeDataset(read(shard), 'shard'),
  );
  if (inputsOf(built) !== before.inputs) throw new TaskRefused('the order has other inputs than the shard');
  const tensors = tensorsOf(built).map(({ name, shape }) => [name, shape]);
  const named = { ...before.named, model, layout: toHex(sha256Pure(encode(tensors))) };
  const settings = { ...before, hidden: noHidden, named, built };
  const excess = excessOf(settings, shard.bytes);
  if (excess !== undefined) throw new TaskRefused(excess);
  return { settings, weights };
}

/** Only a trainer gives the first weights. */
export type Built = { readonly settings: Settings; readonly start: BlobRef | null };

/** Builds a coordinator's named model. */
export const buildTask = allowBundles(
  defineTask(
    'build',
    ({ shard }: Building & { settings: Settings }) => shard.bytes,
    (input, context): Built => {
      const { settings, weights } = addModel(input.settings, input, context);
      return { settings, start: weights ? context.write(bytesOfFloats(weights)) : null };
    },
    ({ model }) => model === trainerModel,
  ),
);

export type Trained = Pick<TrainResult, 'update' | 'samples' | 'loss'> & Pick<Settings, 'built'>;

/** A worker has its shard in the archives of bundles; the coordinator has its own as it is. */
type TrainInput = {
  readonly order: Order;
  readonly weights: BlobRef;
  readonly data: BlobRef | readonly BlobRef[];
  /** Set where a worker has yet to build the named model. */
  readonly allowed?: Allowed;
};

function localTraining({ order, weights }: TrainInput, model = builtModelOf(order)) {
  const { seed, round, epochs, batch, rate } = order;
  const shard = { blob: order.shard, bytes: order.shardBytes };
  return { model, weights, shard, seed, worker: order.shard, round, epochs, batch, rate, momentum: 0 };
}

function buildOrdered({ order, allowed }: TrainInput, shard: BlobRef, context: TaskContext): DataModel | undefined {
  if (allowed === undefined) return undefined;
  const { named, built } = addModel(order, { allowed, model: orderedModelOf(order), shard }, context).settings;
  if (named.layout !== order.named?.layout) throw new TaskRefused("its model has other tensors than the coordinator's");
  return built;
}

/** A model that is not built yet counts as dense: six operations for each weight of four bytes. */
function estimateWork(input: TrainInput): number {
  const { order, weights, allowed } = input;
  if (allowed === undefined) return trainTask.work(localTraining(input));
  return Math.ceil(1.5 * weights.bytes * samplesInBytes(order.shardBytes, order.inputs) * order.epochs);
}

export const trainShardTask = allowBundles(
  defineTask(
    'train',
    estimateWork,
    (input, context) => {
      const { data, order } = input;
      const shard =
        'blob' in data
          ? data
          : context.write(
              concatBytes(...data.flatMap((archive) => readTar(context.read(archive))).map(({ bytes }) => bytes)),
            );
      if (shard.blob !== order.shard || shard.bytes !== order.shardBytes) throw new TaskRefused(missingShard);
      const built = buildOrdered(input, shard, context);
      const trained: Trained = trainOnOrder(localTraining(input, built), context);
      requireFinite(trained.loss);
      return { ...trained, ...(built && { built }) };
    },
    ({ order }) => order.named?.model === trainerModel,
  ),
);

function requireFinite(loss: number): void {
  if (!Number.isFinite(loss)) throw new TaskRefused(`training diverged: the loss is ${loss}; lower the learning rate`);
}

/** Gives why no merge would take an update, or null. */
export const inspectTask = defineTask(
  'inspect',
  ({ update }: { update: BlobRef; settings: Settings }) => update.bytes,
  ({ update, settings }, context): { fault: string | null } => {
    if (update.bytes !== 4 * parametersOf(settings)) return { fault: 'wrongSizeUpdate' };
    return { fault: faultOfDelta(floatsOfBytes(context.read(update)), wideTensorsOf(builtModelOf(settings))) ?? null };
  },
);

export type Update = { readonly worker: string; readonly update: BlobRef; readonly samples: number };
export type Evaluated = { readonly weights: BlobRef; readonly accuracy: number; readonly loss: number };

/** Evaluates the mean of the updates applied to `weights`; without `weights`, the first model. */
export const nextModelTask = allowBundles(
  defineTask(
    'next-model',
    ({
      settings,
      test,
      updates,
    }: {
      settings: Settings;
      test: BlobRef;
      weights: BlobRef | null;
      updates: readonly Update[];
      start?: BlobRef | null;
    }) => parametersOf(settings) * (3 * updates.length + 2 * Math.ceil(test.bytes / settings.inputs)),
    ({ settings, test, updates, weights: current, start = null }, context): Evaluated => {
      const model = builtModelOf(settings);
      const { seed } = settings;
      const { weights } = (
        current === null
          ? firstWeightsTask.run({ model, seed, start }, context)
          : mergeTask.run({ model, weights: current, before: null, updates, rule: { name: 'mean' } }, context)
      ) as Evaluated;
      const { accuracy, loss } = evaluateTask.run({ model, weights, test, seed }, context) as Evaluated;
      requireFinite(loss);
      return { weights, accuracy, loss };
    },
    ({ settings }) => settings.named?.model === trainerModel,
  ),
);

/** The update of one step of gradient descent. A blob is a safetensors file with the model's tensors. */
export const gradientTask = defineTask(
  'gradient',
  ({ settings }: { settings: Settings; gradient: BlobRef | readonly number[] }) => parametersOf(settings),
  ({ settings, gradient }, context): { update: BlobRef } => {
    const values = 'blob' in gradient ? parametersOfFile(builtModelOf(settings), context.read(gradient)) : gradient;
    const parameters = parametersOf(settings);
    if (values.length !== parameters) {
      throw new TaskRefused(`the gradient has ${values.length} numbers, but the model has ${parameters}`);
    }
    const update = Float32Array.from(values, (value) => -settings.rate * value);
    if (faultOfDelta(update) !== undefined) {
      throw new TaskRefused(`rate × gradient must be within ±${coordinateMax}: lower \`rate\``);
    }
    return { update: context.write(bytesOfFloats(update)) };
  },
);

export type HeldModel = {
  readonly settings: Settings;
  readonly round: number;
  readonly weights: BlobRef;
  readonly description: BlobRef | null;
};

export const modelFileTask = defineTask(
  'model-file',
  ({ weights }: HeldModel | TalliedModel) => weights.bytes,
  (held, context): ValueMap => {
    const { settings, round, weights } = held;
    const safetensors = context.write(makeModelFile(held, context.read));
    const result = 'tally' in held && { result: makePeerResult(held, context.read) };
    return { round, parameters: parametersOf(settings), digest: weights.blob, safetensors, ...result };
  },
);

/** Checks a tar archive that the owner wants to install, and gives its digest. It runs none of its code. */
export const inspectBundleTask = defineTask(
  'inspect-bundle',
  ({ tar }: { tar: BlobRef; entry: BundleEntry }) => 50 * tar.bytes,
  ({ tar, entry }, context): BundleCode => {
    const { digest, archive } = inspectBundle(context.read(tar), entry);
    return { digest, archive: context.write(archive), entry };
  },
);

export const peerTasks: readonly TaskDefinition[] = [
  splitTask,
  buildTask,
  trainShardTask,
  inspectTask,
  nextModelTask,
  gradientTask,
  modelFileTask,
  inspectBundleTask,
];
