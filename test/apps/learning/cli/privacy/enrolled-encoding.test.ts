/** Which encoding the rows of a data product get if the scenario's data set has changed between two enrolments. */
import { expect, it } from 'vitest';
import { inOneEncoding } from '../../../../../src/apps/learning/cli/privacy/enrolled-encoding.ts';
import { decodeDataset, encodeDataset } from '../../../../../src/ml/data/dataset.ts';

const encodingOf = (mean: number, deviation: number) =>
  JSON.stringify({
    kind: 'columns',
    shape: [1, 1, 1],
    columns: [{ column: 'age', kind: 'number', texts: [] }],
    label: 'y',
    predicts: 'classes',
    outputs: ['no', 'yes'],
    features: { means: [mean], deviations: [deviation] },
    targets: null,
  });
const [earlier, later, constant] = [encodingOf(40, 10), encodingOf(50, 5), encodingOf(40, 0)];
const row = { channels: 1, height: 1, width: 1, classes: 2, labels: Uint8Array.of(1), values: Float32Array.of(4) };
const added = new Map([['bob', encodeDataset(row)]]);
const addBeside = (dataProduct: string, encodings: object) =>
  inOneEncoding({}, 'visits', { kept: [{ subject: 'ann', dataProduct }], added }, encodings);

it("during a training, new rows take that training's scaling", () => {
  const result = addBeside('visits', { stored: earlier, current: later, isTraining: true });
  // The age is 50 + 4 × 5 = 70, which is three of the earlier deviations above the earlier mean.
  expect([result.encoding, ...decodeDataset(result.added.get('bob'), 'rows').values]).toEqual([earlier, 3]);
});

it('a conversion that would lose a column is refused, unless the product keeps no earlier rows', () => {
  for (const encodings of [
    { stored: earlier, current: constant, isTraining: false },
    { stored: constant, current: later, isTraining: true },
  ]) {
    expect(addBeside('visits', encodings)).toContain('would be lost');
    expect(addBeside('scans', encodings)).toMatchObject({ added, encoding: encodings.current });
  }
});

it('rows of an unknown encoding do not pass for rows of the current one', () => {
  expect(addBeside('visits', { current: later, isTraining: false }).encoding).toBeUndefined();
});
