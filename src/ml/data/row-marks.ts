/**
 * Marks by which a later training recognises the rows of a model's data set, also after rows were added, removed or
 * corrected. A model file is shared, so no mark is of one row: each covers a run of consecutive rows, all of which must
 * be known to compute it.
 */
import * as Schema from 'effect/Schema';
import { avalanche, hashOfText, ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { OwnSamples } from './own-samples.ts';

const rowsPerRun = 16;
const runsMax = 16;
/** A run with fewer different rows may occur in any data set, and could be guessed. */
const differentRowsMin = 12;

export const RowMarks = Schema.Struct({
  /** Names the split. Null if the model may have learned from all rows. */
  split: Schema.NullOr(Schema.Int),
  runs: Schema.Array(Schema.Int),
});
export type RowMarks = typeof RowMarks.Type;

const hash = new ShortHash();

/** Hashes a row. Zeros and the order of the values do not count, so a new category changes no other row's hash. */
function makeRowHasher({ shape, readRow, readTexts }: OwnSamples): (row: number) => number {
  if (readTexts !== undefined) return (row) => hashOfText(readTexts(row).join('\n')) >>> 0;
  const values = new Float64Array(shape.channels * shape.height * shape.width);
  const rounded = new Float32Array(1);
  const bits = new Uint32Array(rounded.buffer);
  return (row) => {
    readRow(row, values);
    let sum = 0;
    for (const value of values) {
      rounded[0] = value;
      if (value !== 0 && !Number.isNaN(value)) sum = (sum + avalanche(bits[0]!)) >>> 0;
    }
    return sum;
  };
}

function markRun(rowHashes: Uint32Array, first: number): number {
  hash.begin();
  for (let row = first; row < first + rowsPerRun; row += 1) hash.word(rowHashes[row]!);
  return hash.end();
}

/** Covers what `chooseSplit` draws a split from. */
function nameSplit({ labels, firstTested, persons, clients }: OwnSamples, seed: number): number {
  hash.begin().text(JSON.stringify([seed, firstTested, labels.length, clients !== undefined]));
  for (const label of labels) hash.word(label);
  for (const person of persons?.ofRows ?? []) hash.word(person);
  return hash.end();
}

/** The marks for a model that learns from these samples, which `seed` splits. */
export function markRows(samples: OwnSamples, seed: number): RowMarks {
  const hashRow = makeRowHasher(samples);
  const allRuns = Math.floor((samples.firstTested ?? samples.labels.length) / rowsPerRun);
  const count = Math.min(runsMax, allRuns);
  const runs = Array.from({ length: count }, (_, place) => Math.floor((place * allRuns) / count))
    .map((run) => Uint32Array.from({ length: rowsPerRun }, (_, row) => hashRow(run * rowsPerRun + row)))
    .filter((rowHashes) => new Set(rowHashes).size >= differentRowsMin);
  return { split: nameSplit(samples, seed), runs: runs.map((rowHashes) => markRun(rowHashes, 0)) };
}

/** Whether the samples have rows of an earlier model's data set, and Orrery draws another split of them. */
export function splitsMarkedRowsAnew(samples: OwnSamples, seed: number, earlier: RowMarks): boolean {
  if (samples.firstTested !== undefined || earlier.split === nameSplit(samples, seed)) return false;
  const marks = new Set(earlier.runs);
  const rowHashes = Uint32Array.from(samples.labels.keys(), makeRowHasher(samples));
  for (let first = 0; first + rowsPerRun <= rowHashes.length; first += 1) {
    if (marks.has(markRun(rowHashes, first))) return true;
  }
  return false;
}
