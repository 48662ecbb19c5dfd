/**
 * Marks by which a later training recognises the data set of a model, also after rows were appended to it.
 *
 * A model file is shared, so a mark covers all labels, and the features of up to 1,024 rows from the whole data set. From
 * a hash of a few rows, somebody who knows most of their cells could work out the others. Data that the marks do not
 * recognise may still have the model's rows, so they never show that a row is unseen.
 */
import * as Schema from 'effect/Schema';
import { avalanche, hashOfText, ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { OwnSamples } from './own-samples.ts';

/** The features of so many rows enter a mark, so that it costs little for a large data set. All labels enter it. */
const hashedRowsMax = 1_024;

export const RowMarks = Schema.Struct({
  /** Names the split. Null if the model may have learned from all rows. */
  split: Schema.NullOr(Schema.Int),
  count: Schema.Int,
  /** Names the first `count` rows. */
  rows: Schema.Int,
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

function nameFirstRows(samples: OwnSamples, count: number): number {
  const hashRow = makeRowHasher(samples);
  const stride = Math.ceil(count / hashedRowsMax);
  hash.begin();
  for (let row = 0; row < count; row += 1) {
    hash.word(samples.labels[row]!);
    if (row % stride === 0) hash.word(hashRow(row));
  }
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
  const count = samples.firstTested ?? samples.labels.length;
  return { split: nameSplit(samples, seed), count, rows: nameFirstRows(samples, count) };
}

/** Whether the samples begin with an earlier model's data set, and Orrery draws another split of them. */
export function splitsMarkedRowsAnew(samples: OwnSamples, seed: number, earlier: RowMarks): boolean {
  if (samples.firstTested !== undefined || earlier.split === nameSplit(samples, seed)) return false;
  return earlier.count <= samples.labels.length && earlier.rows === nameFirstRows(samples, earlier.count);
}
