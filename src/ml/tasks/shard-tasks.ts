/** The tasks that cut a training set into the shards of workers. */
import * as Exit from 'effect/Exit';
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { encodeDataset, selectShare } from '../data/dataset.ts';
import { Partition, samplesOfShares } from '../data/partitions.ts';
import { Model } from '../models/models.ts';
import { quadraticSamplesPerWorker } from '../models/quadratic.ts';
import { readDataset } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob, Seed } from './task-inputs.ts';

/**
 * `learning/cut-shard`: gives `{ shard, samples }`; the shard is null for the quadratic model, or where it would be
 * empty.
 */
const CutShardInput = Schema.Struct({
  model: Model,
  /** The training set; null for the quadratic model. */
  train: Schema.NullOr(Blob),
  /** Whether workers have their own data. Each then gets no shard, and is taken to have a sample. */
  isAtSites: Schema.optionalKey(Schema.Boolean),
  seed: Seed,
  partition: Partition.pipe(Schema.withDecodingDefaultKey(Exit.succeed({ name: 'iid' as const }))),
  /** All workers that share the data, in any order, and the one whose shard is cut. */
  workers: Schema.Array(Schema.String).check(Schema.isMinLength(1), Schema.isMaxLength(limits.nodesMax)),
  worker: Schema.String,
  /** Workers that get no shard. Each is taken to have as many samples as the others have on average. */
  withoutData: Schema.optionalKey(Schema.Array(Schema.String).check(Schema.isMaxLength(limits.nodesMax))),
});

const { worker: oneWorker, ...division } = CutShardInput.fields;

/**
 * `learning/cut-shards`: the same for several owners, so that a long list of workers is named once. Gives `{ shares }`.
 */
const CutShardsInput = Schema.Struct({
  ...division,
  owners: Schema.Array(oneWorker).check(Schema.isMaxLength(limits.nodesMax)),
});

export const cutShardTask = defineLearningTask({
  name: 'cut-shard',
  version: 2,
  input: CutShardInput,
  work: ({ train }) => train?.bytes ?? 1, // Estimated as one floating-point operation per copied byte.
  run: (input, context) => sharesOf(input, [input.worker], context)[0]!,
});

export const cutShardsTask = defineLearningTask({
  name: 'cut-shards',
  version: 1,
  input: CutShardsInput,
  work: ({ train, owners }) => (train?.bytes ?? 0) + owners.length,
  run: (input, context) => ({
    shares: sharesOf(input, input.owners, context).map((share, place) => ({ worker: input.owners[place]!, ...share })),
  }),
});

function sharesOf(
  {
    model,
    train,
    seed,
    partition,
    workers,
    isAtSites = false,
    withoutData = [],
  }: Omit<typeof CutShardInput.Type, 'worker'>,
  owners: readonly string[],
  context: TaskContext,
): readonly { shard: BlobRef | null; samples: number }[] {
  const named = new Set(workers);
  const unfit = owners.find((owner) => !named.has(owner) || named.size !== workers.length);
  if (unfit !== undefined) throw new TaskRefused(`workers: each is named once, and ${unfit} is among them`);
  if (isAtSites) return owners.map(() => ({ shard: null, samples: 1 }));
  if (model.name === 'bowl') return owners.map(() => ({ shard: null, samples: quadraticSamplesPerWorker }));
  const dataset = readDataset(model, train, 'training set', context);
  const excluded = new Set(withoutData);
  const holders = workers.filter((worker) => !excluded.has(worker));
  const claim = { shard: null, samples: Math.ceil(dataset.labels.length / Math.max(1, holders.length)) };
  if (holders.length === 0) return owners.map(() => claim);

  const shares = samplesOfShares({ partition, seed, workers: holders, data: train?.blob ?? '' }, dataset);
  return owners.map((owner) => {
    if (excluded.has(owner)) return claim;
    const indices = shares.get(owner)!;
    return {
      shard: indices.length === 0 ? null : context.write(encodeDataset(selectShare(dataset, indices))),
      samples: indices.length,
    };
  });
}
