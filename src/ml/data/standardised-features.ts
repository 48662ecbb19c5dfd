/**
 * Tables of numbers as datasets: split, then each feature brought to mean 0 and deviation 1.
 *
 * Mean and (population) deviation are those of the training rows, so that nothing of the test set is
 * known in training. A feature that never changes in training is 0 in both sets.
 */
import { DatasetRefused, type DatasetSplit, type NumberDataset, type Scale } from './dataset.ts';
import { labelsOf, type LabelArray } from './labels.ts';
import type { Split } from './splits.ts';

/** A table as it was read. */
export interface LabelledTable {
  /** The file name. */
  readonly name: string;
  /** The shape of a row's features; a plain row is 1 × 1 × features. */
  readonly shape: { readonly channels: number; readonly height: number; readonly width: number };
  readonly classes: number;
  readonly labels: LabelArray;
  /** Writes the features of a row, finite numbers, to the beginning of an array. */
  readonly readRow: (row: number, into: Float64Array) => void;
  /** A feature's name for messages. */
  readonly featureName: (feature: number) => string;
}

/** Fewer rows than this leave nothing to test with. */
const rowsMin = 5;

/** Splits a table and standardises it. Throws `DatasetRefused`. */
export function standardisedSplit(
  table: LabelledTable,
  split: (labels: LabelArray) => Split,
): DatasetSplit<NumberDataset> {
  const { shape, classes, labels } = table;
  const { train, test } = checkedSplit(table, split);
  const scale = statisticsOf(table, train);
  const part = (rows: readonly number[]): NumberDataset => ({
    ...shape,
    classes,
    labels: labelsOf(classes, rows, (index) => labels[index]!),
    values: scaledRows(table, rows, scale),
  });
  return { train: part(train), test: part(test), scales: { features: scale, targets: undefined } };
}

/** A split that leaves something to test with. Throws `DatasetRefused`. */
export function checkedSplit({ name, labels }: LabelledTable, split: (labels: LabelArray) => Split): Split {
  if (labels.length < rowsMin) {
    throw new DatasetRefused(
      name,
      `${labels.length} rows are too few: a fifth is for testing, so ${rowsMin} are needed`,
    );
  }
  const parts = split(labels);
  if (parts.test.length === 0) {
    const remedy = 'if the labels are amounts, write training.predict: numbers (--predict numbers)';
    throw new DatasetRefused(name, `every class has only one row, so that none can be tested: ${remedy}`);
  }
  return parts;
}

const featuresOf = ({ shape }: LabelledTable): number => shape.channels * shape.height * shape.width;

/** The features of the given rows, standardised by `scale` if there is one. Throws `DatasetRefused`. */
export function scaledRows(table: LabelledTable, rows: readonly number[], scale: Scale | undefined): Float32Array {
  const features = featuresOf(table);
  const row = new Float64Array(features);
  const { means, deviations } = scale ?? { means: row.slice(), deviations: row.slice().fill(1) };
  const values = new Float32Array(rows.length * features);
  for (let position = 0; position < rows.length; position += 1) {
    table.readRow(rows[position]!, row);
    const begin = position * features;
    for (let feature = 0; feature < features; feature += 1) {
      if (deviations[feature] === 0) continue;
      const scaled = Math.fround((row[feature]! - means[feature]!) / deviations[feature]!);
      if (!Number.isFinite(scaled)) throw unscalable(table, feature);
      values[begin + feature] = scaled;
    }
  }
  return values;
}

function unscalable({ name, featureName }: LabelledTable, feature: number): DatasetRefused {
  return new DatasetRefused(
    name,
    `${featureName(feature)} has numbers too large or too close together to be brought to one scale`,
  );
}

/**
 * Mean and deviation of each feature over some rows; a deviation of 0 stands for a feature that never changes there.
 */
export function statisticsOf(table: LabelledTable, rows: readonly number[]): Scale {
  const features = featuresOf(table);
  const [first, row, means, deviations] = Array.from({ length: 4 }, () => new Float64Array(features)) as [
    Float64Array,
    Float64Array,
    Float64Array,
    Float64Array,
  ];
  // Detect constant features by comparison, because rounding can make their mean differ from their value.
  const changes = new Uint8Array(features);
  table.readRow(rows[0]!, first);
  for (const index of rows) {
    table.readRow(index, row);
    for (let feature = 0; feature < features; feature += 1) {
      means[feature]! += row[feature]!;
      if (row[feature] !== first[feature]) changes[feature] = 1;
    }
  }
  for (let feature = 0; feature < features; feature += 1) means[feature]! /= rows.length;
  for (const index of rows) {
    table.readRow(index, row);
    for (let feature = 0; feature < features; feature += 1) {
      const distance = row[feature]! - means[feature]!;
      deviations[feature]! += distance * distance;
    }
  }
  for (let feature = 0; feature < features; feature += 1) {
    const deviation = Math.sqrt(deviations[feature]! / rows.length);
    deviations[feature] = changes[feature] === 0 ? 0 : deviation;
    if (changes[feature] === 1 && !(deviation > 0 && Number.isFinite(deviation))) throw unscalable(table, feature);
  }
  return { means, deviations };
}
