/** Statistics of several sites without a network: the tasks and the integers of the secure sum, one after another. */
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { parameterCount, type StatisticsColumn, type StatisticsModel } from '../../../src/ml/models/models.ts';
import { encodeWeighted } from '../../../src/ml/privacy/contribution.ts';
import type { ColumnValues, Minimums } from '../../../src/ml/statistics/columns.ts';
import { packColumns, packHeldOut } from '../../../src/ml/statistics/site-sums.ts';
import { addTotal, sumsIn, updateOf, type Sums } from '../../../src/ml/statistics/tallies.ts';
import { trainTask } from '../../../src/ml/tasks/training-tasks.ts';
import { mergeTotalsTask, trainPrivatelyTask } from '../../../src/protocols/learning/private-training/tasks.ts';
import { pooledStatistics, computeStatistics } from '../../../src/protocols/learning/training/statistics-results.ts';
import { randomBytes, randomFraction } from '../../support/random.ts';
import { contextOf, makeStore } from '../federation.ts';

const encodeOnce = (update: Float32Array): Float64Array =>
  encodeWeighted(update, 1, { length: update.length, wide: [], samplesUnit: 1 });

export const usual: Minimums = { personsMin: 10, groupMin: 3 };
export const unguarded: Minimums = { personsMin: 1, groupMin: 1 };

export const normal = (): number =>
  Math.sqrt(-2 * Math.log(1 - randomFraction())) * Math.cos(2 * Math.PI * randomFraction());

/** Without `persons`, each row is a person. */
export const columnOf = (values: readonly number[], persons: Iterable<number> = values.keys()): ColumnValues => ({
  values: Float64Array.from(values),
  persons: Uint32Array.from(persons),
});

const store = makeStore();
const context = contextOf(store);

export interface Job {
  readonly model: StatisticsModel;
  /** The packed data of each site. */
  readonly sites: readonly Uint8Array[];
}

export function jobOfColumn(
  sites: readonly ColumnValues[],
  declared: Partial<StatisticsColumn> = {},
  minimums: Minimums = usual,
): Job {
  const columns = [{ name: 'x', under: 'columns', ...declared } as const];
  const model = { name: 'statistics', of: 'columns', isNoised: declared.scale !== undefined, columns } as const;
  return { model, sites: sites.map((values) => packColumns(model, [values], minimums)) };
}

export type ScoredRow = { readonly label: number; readonly logits: readonly number[] };

/** The model passes its inputs on as its outputs. */
export function jobOfScores(sites: readonly (readonly ScoredRow[])[], isNoised = false, minimums = usual): Job {
  const classes = sites[0]![0]!.logits.length;
  const identity = Array.from({ length: classes * classes }, (_, at) => Number(at % (classes + 1) === 0));
  const weights = store.put(bytesOfFloats(Float32Array.from([...Array(classes).fill(0), ...identity])));
  const scored = { name: 'softmax', inputs: classes, classes } as const;
  const classNames = [...'abcde'].slice(0, classes);

  const packed = sites.map((rows) => {
    const values = Float32Array.from(rows.flatMap(({ logits }) => logits));
    const labels = Uint8Array.from(rows, ({ label }) => label);
    const data = { channels: 1, height: 1, width: classes, classes, values, labels };
    return packHeldOut(data, Uint32Array.from(rows.keys()), minimums);
  });
  return {
    model: { name: 'statistics', of: 'auc', isNoised, followsPrivacy: false, scored, weights, classNames },
    sites: packed,
  };
}

const unused = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 1, rate: 0, momentum: 0 };

/** The integers that a site masks. With `privacy` it takes the task that adds noise. */
function contributionOf(model: StatisticsModel, site: Uint8Array, weights: BlobRef, privacy?: object): Float64Array {
  const input = { ...unused, model, weights, shard: store.put(site) };
  const noise = { clip: 1, samplingRate: 1, steps: 1, entropy: store.put(randomBytes(32)), ...privacy };
  const result = privacy
    ? trainPrivatelyTask.run({ ...input, privacy: noise } as Value, context)
    : trainTask.run(input as Value, context);
  return encodeOnce(floatsOfBytes(store.get((result as { update: BlobRef }).update)));
}

/** The sums after one more round. */
function afterRound({ model, sites }: Job, weights: BlobRef, privacy?: object): BlobRef {
  const total = sites
    .map((site) => contributionOf(model, site, weights, privacy))
    .reduce((sum, one) => sum.map((integer, at) => integer + one[at]!));
  const totals = [store.put(new Uint8Array(total.buffer))];
  const input = { model, weights, before: null, rule: { name: 'mean' }, samplesUnit: 1, totals };
  return (mergeTotalsTask.run(input as Value, context) as { weights: BlobRef }).weights;
}

const zerosOf = (model: StatisticsModel): Float32Array => new Float32Array(parameterCount(model));

export function pooledSums(job: Job, privacy?: object): Sums {
  const first = afterRound(job, store.put(bytesOfFloats(zerosOf(job.model))), privacy);
  return sumsIn(job.model, floatsOfBytes(store.get(privacy ? first : afterRound(job, first))));
}

/** The ε in statistics.json at a node that has heard of so many charged steps. */
export function statedEpsilon(job: Job, privacy: ValueMap, stepsCharged: number): number {
  const sums = afterRound(job, store.put(bytesOfFloats(zerosOf(job.model))), {
    noiseMultiplier: privacy['noiseMultiplier'],
  });
  const made = pooledStatistics.make({ model: job.model as Value, privacy }, store.get(sums), stepsCharged);
  return (made!.document as { noise: { epsilon: number } }).noise.epsilon;
}

/** The content of statistics.json. */
export const pooled = (job: Job, privacy?: object) =>
  JSON.parse(JSON.stringify(computeStatistics(job.model, pooledSums(job, privacy))));

/** What the job's first site sends if the coordinator makes up the result of the first round. */
export function answerToForged({ model, sites }: Job, forged: Sums): Sums {
  const vectorOf = (integers: Float64Array): Float32Array => addTotal(model, zerosOf(model), integers);
  const weights = store.put(bytesOfFloats(vectorOf(encodeOnce(updateOf(model, forged)))));
  return sumsIn(model, vectorOf(contributionOf(model, sites[0]!, weights)));
}
