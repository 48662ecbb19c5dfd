/**
 * Partitions: by which rule training samples are divided among workers.
 *
 * `iid` is the rendezvous hashing of sharding.ts. `sorted` and `similarity` go by labels (Karimireddy
 * et al., "SCAFFOLD", ICML 2020, §7.1: γ of the data at random, the rest sorted by label), `dirichlet`
 * by drawn shares of each class (dirichlet-partition.ts). Under every rule a share follows from the
 * data, the seed and the set of workers, the order in which workers are named has no effect, and no
 * worker is empty while there are as many samples as workers. All rules but `dirichlet` give shares
 * whose sizes differ by one sample at most.
 *
 * When a worker leaves, its own samples move, under `iid` also a few others (sharding.ts), and under
 * `dirichlet` those of workers that would otherwise have none. Ranges of sorted data have borders, which
 * move for all when the number of workers changes; that is in the nature of `sorted` and `similarity`.
 *
 * `shuffled` gives shares of the same kind as `iid`. It takes one draw for each sample, where `iid` takes one for each
 * sample and worker, but nearly all samples move when the workers change.
 *
 * Where the data name persons, the rules deal persons in place of samples, so the sizes above count persons.
 *
 * `given` is not a rule: the data name the client of each sample, and a sample never moves to another worker.
 */
import * as Schema from 'effect/Schema';
import { assert } from '../../kernel/assert.ts';
import { childKey, drawWord, purposes, seedKey, type DrawKey } from '../../kernel/draws.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { permutation, streamOf } from '../streams.ts';
import { DatasetRefused, type Labels } from './dataset.ts';
import { ownersByDirichlet } from './dirichlet-partition.ts';
import { labelsOf, type LabelArray } from './labels.ts';
import { ownersByHash, rankWords } from './sharding.ts';
import { groupRowsByPerson } from './splits.ts';

/** Bounds of the `dirichlet` concentration: below them one worker gets all of a class; above them shares are equal. */
export const alphaBounds = { minimum: 1e-3, maximum: 1e6 } as const;

const Alpha = Schema.Finite.check(Schema.isBetween(alphaBounds));
const Gamma = Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 }));

export const Partition = Schema.Union([
  Schema.Struct({ name: Schema.Literal('iid') }),
  Schema.Struct({ name: Schema.Literal('shuffled') }),
  Schema.Struct({ name: Schema.Literal('sorted') }),
  /** `gamma` is the share of the samples that is divided at random. */
  Schema.Struct({ name: Schema.Literal('similarity'), gamma: Gamma }),
  /** `alpha` is the concentration: smaller values make the workers' data more heterogeneous. */
  Schema.Struct({ name: Schema.Literal('dirichlet'), alpha: Alpha }),
  /** Client c of the data belongs to the worker with the number c mod `workers`. */
  Schema.Struct({ name: Schema.Literal('given'), workers: Schema.Int.check(Schema.isGreaterThanOrEqualTo(1)) }),
]);
export type Partition = typeof Partition.Type;

/** The data and the workers of a division: the same for every worker of a training. */
export interface Division {
  readonly partition: Partition;
  readonly seed: number;
  /** Each named once, in any order. */
  readonly workers: readonly NodeId[];
  /** Names the data, so that equal names mean equal labels: the digest of its blob. */
  readonly data: string;
}

/**
 * Cache of the latest division, whose shards are requested one after another. The shares are a pure function of `name`.
 */
let latest: { readonly name: string; readonly shares: Shares } | undefined;

/** Indices of the samples that each worker holds, ascending. */
type Shares = ReadonlyMap<NodeId, readonly number[]>;

/** Divides a data set, and returns the indices of each worker's samples. The latest result is cached. */
export function samplesOfShares(division: Division, data: Labels): Shares {
  const workers = inIdOrder(division.workers);
  const name = JSON.stringify([division.partition, division.seed, division.data, workers]);
  if (latest?.name === name) return latest.shares;
  const held = workers.map((): number[] => []);
  const shares = new Map(workers.map((worker, place) => [worker, held[place]!]));
  assert(shares.size === workers.length, 'each worker is named once');
  ownersOfPersons({ ...division, workers }, withClasses(data)).forEach((owner, sample) => held[owner]?.push(sample));
  latest = { name, shares };
  return shares;
}

/**
 * As `ownersOf`, but all samples of a person have one owner, by the label of the first. Samples are dealt singly where
 * persons are too few to give each worker one.
 */
function ownersOfPersons(division: Division, data: Labels): Uint32Array {
  const { labels, classes, persons } = data;
  const groups = persons === undefined || division.partition.name === 'given' ? [] : groupRowsByPerson(persons);
  if (groups.length === 0 || groups.length < division.workers.length) return ownersOf(division, data);

  const ofGroups = ownersOf(division, { classes, labels: labelsOf(classes, groups, (rows) => labels[rows[0]!]!) });
  const owners = new Uint32Array(labels.length);
  for (const [group, rows] of groups.entries()) for (const row of rows) owners[row] = ofGroups[group]!;
  return owners;
}

/**
 * The owner of each sample, as an index into the workers, which are in id order; `workers.length` if its worker is
 * absent.
 */
function ownersOf({ partition, seed, workers }: Division, data: Labels): Uint32Array {
  switch (partition.name) {
    case 'iid':
      return ownersByHash(seed, workers, data.labels.length);
    case 'shuffled':
      return ownersByShuffle(seed, workers.length, data.labels.length);
    case 'sorted':
      return ownersBySimilarity(seed, workers, data, 0);
    case 'similarity':
      return ownersBySimilarity(seed, workers, data, partition.gamma);
    case 'dirichlet':
      return ownersByDirichlet(seed, workers, data, partition.alpha);
    case 'given': {
      if (data.owners === undefined) {
        throw new DatasetRefused('training set', 'the partition is given, and the samples name no clients');
      }
      const places = new Map(workers.map((worker, place) => [parseNodeId(worker)?.index, place]));
      return data.owners.map((client) => places.get(client % partition.workers) ?? workers.length);
    }
  }
}

/**
 * Deals the shuffled samples to the workers in turn. Workers are shuffled too, since the first ones may get one more.
 */
function ownersByShuffle(seed: number, workers: number, samples: number): Uint32Array {
  const key = childKey(seedKey(seed, 0), 'partition by shuffle');
  const turns = permutation(workers, streamOf(childKey(key, 'workers')));
  return permutation(samples, streamOf(childKey(key, 'samples'))).map((position) => turns[position % workers]!);
}

/** Regression targets have no classes, so the partitions by label take the deciles of the first target. */
function withClasses(data: Labels): Labels {
  const { targets, classes: outputs } = data;
  if (targets === undefined) return data;
  const classes = 10;
  const labels = new Uint8Array(data.labels.length);
  const ranked = [...labels.keys()].sort((a, b) => targets[a * outputs]! - targets[b * outputs]! || a - b);
  for (const [rank, sample] of ranked.entries()) labels[sample] = Math.floor((rank * classes) / labels.length);
  return { ...data, labels, classes };
}

/**
 * γ of the samples go to the owner that `iid` would give them; the rest, sorted by label, is cut into a range for each
 * worker, sized so that its share is as large as under `iid`. A sample that is assigned at random for one γ is so for
 * every larger γ. At γ = 1 the partition is `iid`, and at γ = 0 it is `sorted`.
 */
function ownersBySimilarity(seed: number, workers: readonly NodeId[], data: Labels, gamma: number): Uint32Array {
  const samples = data.labels.length;
  const key = childKey(seedKey(seed, 0), 'partition by label');
  const shuffled = permutation(samples, streamOf(childKey(key, 'alike')));
  const alike = Math.round(gamma * samples);
  const owners = ownersByHash(seed, workers, samples);
  const wanting = new Uint32Array(workers.length);
  for (const sample of shuffled.subarray(alike)) wanting[owners[sample]!]! += 1;
  const rest = sortedByLabel(shuffled.subarray(alike), data.labels, rankWords(childKey(key, 'samples'), samples));
  let position = 0;
  for (const worker of inDrawnOrder(workers, childKey(key, 'workers'))) {
    const end = position + wanting[worker]!;
    for (; position < end; position += 1) owners[rest[position]!] = worker;
  }
  return owners;
}

/** Sorts samples by label, then by random rank, so that the order within a label is not that of the file. */
function sortedByLabel(samples: Uint32Array, labels: LabelArray, ranks: Uint32Array): Uint32Array {
  return samples.slice().sort((a, b) => labels[a]! - labels[b]! || ranks[a]! - ranks[b]! || a - b);
}

/** Indices of the workers in random order, so that names do not decide who gets which label. */
function inDrawnOrder(workers: readonly NodeId[], key: DrawKey): readonly number[] {
  const ranks = workers.map((worker) => drawWord(childKey(key, worker), purposes.rank));
  return workers.map((_, index) => index).sort((a, b) => ranks[a]! - ranks[b]! || a - b);
}
