/**
 * Computes the tallies (tallies.ts) that one site contributes to a round of statistics.
 *
 * When a site reads its files, it packs what its rounds need into one blob, which never leaves it. That blob takes the
 * place of its training set.
 */
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { decodeDataset, encodeDataset, type Dataset } from '../data/dataset.ts';
import { bytesOfFloats } from '../floats.ts';
import type { StatisticsColumn, StatisticsModel } from '../models/models.ts';
import { readVector } from '../tasks/task-blobs.ts';
import { outputsOf } from '../training/local-training.ts';
import { boundedScoreTallies, placementTallies, scoreTallies, type ScoredRows } from './auc.ts';
import { boundedTally, histogramTally, summarize, type ColumnValues, type Minimums } from './columns.ts';
import type { Group } from './groups.ts';
import { sharesOf, withNoise, type BoundedTally, type Noise } from './noise.ts';
import { emptyTally, personUnit, sumsIn, updateOf, type Sums, type Tally } from './tallies.ts';

/** A tally with its numbers in decimal digits: sites, count, gaps, sum, squares, and the cells. */
type PackedTally = readonly string[];

type Packed = Minimums &
  (
    | { readonly kind: 'columns'; readonly columns: readonly { tally: PackedTally; groups: readonly Group[] }[] }
    | { readonly kind: 'bounded columns'; readonly tallies: readonly BoundedTally[] }
    | { readonly kind: 'rows'; readonly rows: Uint8Array | null; readonly personOfRow: Uint8Array }
  );

const packedTally = ({ sites, count, gaps, sum, squares, cells }: Tally): PackedTally =>
  [sites, count, gaps, sum, squares, ...cells].map(String);

function unpackedTally(packed: PackedTally): Tally {
  const [sites = 0n, count = 0n, gaps = 0n, sum = 0n, squares = 0n, ...cells] = packed.map(BigInt);
  return { sites, count, gaps, sum, squares, cells };
}

const pack = (packed: Packed): Uint8Array => encode(packed as Value);

/** The blob for statistics of columns. `values` has those of each column, for the same rows. */
export function packColumns(
  { columns, isNoised }: { readonly columns: readonly StatisticsColumn[]; readonly isNoised: boolean },
  values: readonly ColumnValues[],
  { personsMin, groupMin }: Minimums,
): Uint8Array {
  const common = { personsMin, groupMin };
  if (isNoised) {
    const shares = sharesOf(values[0]!.persons);
    const tallies = columns.map((column, at) => boundedTally(column, values[at]!, shares));
    return pack({ ...common, kind: 'bounded columns', tallies });
  }

  const summaries = columns.map((column, at) => summarize(column, values[at]!, common));
  const packed = summaries.map(({ tally, groups }) => ({ tally: packedTally(tally), groups }));
  return pack({ ...common, kind: 'columns', columns: packed });
}

/** The blob for an AUC. `rows` is null if none can be scored. */
export function packHeldOut(
  rows: Dataset | null,
  personOfRow: Uint32Array,
  { personsMin, groupMin }: Minimums,
): Uint8Array {
  const encodedRows = { rows: rows && encodeDataset(rows), personOfRow: new Uint8Array(personOfRow.slice().buffer) };
  return pack({ personsMin, groupMin, kind: 'rows', ...encodedRows });
}

interface RoundInput {
  readonly model: StatisticsModel;
  /** The sums so far. */
  readonly weights: BlobRef;
  readonly shard: BlobRef | null;
  readonly seed: number;
}

const misfit = (): TaskRefused => new TaskRefused('the site has read its data for other statistics');

function scoredRows({ model, seed }: RoundInput, packed: Packed, context: TaskContext): ScoredRows {
  if (model.of !== 'auc' || packed.kind !== 'rows') throw misfit();
  if (packed.rows === null) {
    return { classes: model.scored.classes, labels: [], persons: new Uint32Array(), outputs: new Float32Array() };
  }

  const data = decodeDataset(packed.rows, 'held-out rows');
  if (data.classes !== model.scored.classes) throw misfit();

  const weights = readVector(model.scored, model.weights, 'weights', context);
  const persons = new Uint32Array(new Uint8Array(packed.personOfRow).buffer);
  return { classes: data.classes, labels: data.labels, persons, outputs: outputsOf(model.scored, weights, data, seed) };
}

function exactTallies(input: RoundInput, packed: Packed, pooled: Sums, context: TaskContext): Tally[] {
  const isFirst = pooled.sites[0] === 0n;
  if (input.model.of === 'auc') {
    const rows = scoredRows(input, packed, context);
    return isFirst ? scoreTallies(rows, packed.groupMin) : placementTallies(rows, packed.groupMin, pooled.tallies);
  }

  if (packed.kind !== 'columns' || packed.columns.length !== pooled.tallies.length) throw misfit();
  return packed.columns.map(({ tally, groups }, at) =>
    isFirst ? unpackedTally(tally) : histogramTally(groups, pooled.tallies[at]!),
  );
}

/** The two sums share no figure. Otherwise their difference would be that of a site which is in only one. */
function exactSums(input: RoundInput, packed: Packed, context: TaskContext): Sums {
  const pooled = sumsIn(input.model, readVector(input.model, input.weights, 'sums', context));
  const tallies = exactTallies(input, packed, pooled, context);
  return { sites: pooled.sites[0] === 0n ? [1n, 0n] : [0n, 1n], variance: 0n, tallies };
}

function noisedSums(input: RoundInput, packed: Packed, noise: Noise, context: TaskContext): Sums {
  const { model } = input;
  const sites = [1n, 0n] as const;
  if (model.of === 'auc') {
    return { sites, ...withNoise(boundedScoreTallies(scoredRows(input, packed, context)), packed.groupMin, noise) };
  }

  if (packed.kind !== 'bounded columns' || packed.tallies.length !== model.columns.length) throw misfit();
  const { tallies, variance } = withNoise(packed.tallies, packed.groupMin, noise);

  // The true count would decide without noise.
  const hasEnough = ({ count }: Tally): boolean => count >= packed.personsMin * personUnit;
  return { sites, variance, tallies: tallies.map((tally) => (hasEnough(tally) ? tally : emptyTally)) };
}

/** The result of `learning/train` for statistics, or with `noise` of `learning/train-privately`. Throws `TaskRefused`. */
export function sumAtSite(
  input: RoundInput,
  context: TaskContext,
  noise?: Noise,
): { readonly update: BlobRef; readonly samples: number; readonly loss: number } {
  const { model, shard } = input;
  if (shard === null || model.isNoised !== (noise !== undefined)) throw misfit();

  const packed = decode(context.read(shard)) as Packed | undefined;
  if (packed === undefined) throw misfit();

  const sums = noise === undefined ? exactSums(input, packed, context) : noisedSums(input, packed, noise, context);

  // This is no count, but the least that the gate lets out. The true one could be found by refusals at different limits.
  const samples = packed.personsMin;
  return { update: context.write(bytesOfFloats(updateOf(model, sums))), samples, loss: 0 };
}
