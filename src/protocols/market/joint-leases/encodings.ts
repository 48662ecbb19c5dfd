/**
 * The one encoding in which all owners of a joint lease train. It follows from their declared shapes, which are public,
 * and each owner converts its rows to it.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { classesMax, DatasetRefused, sampleSideMax, type Dataset } from '../../../ml/data/dataset.ts';
import {
  inputsOf,
  isSame,
  parseEncoding,
  placedColumns,
  slotsOf,
  whyUnmatched,
  type Encoding,
  type Scaling,
} from '../../../ml/data/encoding.ts';
import { labelsOf } from '../../../ml/data/labels.ts';
import { recoded } from '../../../ml/data/recoding.ts';
import type { FeatureReading } from '../../../ml/data/table/reading.ts';
import { encodingIn, readMetadata } from '../../learning/training/provenance.ts';
import { defineTask } from '../exchange/tasks.ts';
import { largestGroup } from './merge.ts';

type Declared = { readonly encoding: Encoding; readonly rows: number };
type Scale = { readonly mean: number; readonly deviation: number };

const unscaled: Scale = { mean: 0, deviation: 1 };
const union = (lists: readonly (readonly string[])[]): string[] => [...new Set(lists.flat())];

/** Parses the encoding in a file; undefined if the file holds none. */
export const readEncoding = (file: Uint8Array): Encoding | undefined => parseEncoding(new TextDecoder().decode(file));

/** What must be equal for a conversion: all but scaling, order, categories and classes. */
function outlineOf({ kind, shape, columns, predicts, outputs, features }: Encoding): unknown {
  const named = columns?.map((one) => JSON.stringify([one.column, one.kind === 'number'])).sort();
  // Token ids are neither scaled nor reordered.
  const tokens = kind === 'tokens' ? [columns, features] : null;
  return [kind, named ?? shape, shape.slice(0, 2), tokens, predicts === 'numbers' ? outputs.toSorted() : null];
}

/** Whether rows of the encoding `own` can be converted to `common`. */
export function isConvertible(own: Encoding, common: Encoding): boolean {
  if (common.shape[2] > sampleSideMax || common.outputs.length > classesMax) return false;
  return isSame(outlineOf(own), outlineOf(common)) && whyUnmatched(own, common) === undefined;
}

function haveSameColumns({ encoding: a }: Declared, { encoding: b }: Declared): boolean {
  if (!isSame(outlineOf(a), outlineOf(b))) return false;
  const sharesClass = union([a.outputs, b.outputs]).length < a.outputs.length + b.outputs.length;
  return a.predicts === 'numbers' || (a.label === b.label && sharesClass);
}

/** The mean and deviation of all rows together, by the law of total variance. Unscaled values say nothing of either. */
function poolScale(all: readonly Declared[], part: 'features' | 'targets', slotAt: (product: number) => number): Scale {
  const scales = all.flatMap(({ encoding, rows }, product) => {
    const mean = encoding[part]?.means[slotAt(product)] ?? 0;
    const deviation = encoding[part]?.deviations[slotAt(product)] ?? 1;
    return mean === 0 && deviation === 1 ? [] : [{ mean, deviation, rows }];
  });
  const rows = scales.reduce((sum, one) => sum + one.rows, 0);
  const average = (figureOf: (scale: Scale) => number): number =>
    scales.reduce((sum, one) => sum + one.rows * figureOf(one), 0) / rows;

  const mean = average((one) => one.mean);
  const variance = average((one) => one.deviation * one.deviation + (one.mean - mean) * (one.mean - mean));
  return Number.isFinite(variance) ? { mean, deviation: Math.sqrt(variance) } : unscaled;
}

function scalingOf(scales: readonly Scale[]): Scaling {
  if (scales.every((scale) => scale === unscaled)) return null;
  return { means: scales.map(({ mean }) => mean), deviations: scales.map(({ deviation }) => deviation) };
}

/** The columns in the first product's order, with the categories of all. */
function poolInputs(all: readonly Declared[]): Pick<Encoding, 'shape' | 'columns' | 'features'> {
  const first = all[0]!.encoding;
  if (first.columns === null) {
    const length = Math.max(...all.map(({ encoding }) => encoding.features?.means.length ?? 0));
    const scales = Array.from({ length }, (_, slot) => poolScale(all, 'features', () => slot));
    return { shape: first.shape, columns: null, features: scalingOf(scales) };
  }

  const placed = all.map(({ encoding }) => placedColumns(encoding.columns!));
  const columns = first.columns.map((one): FeatureReading => {
    if (one.kind === 'number') return one;
    const texts = union(placed.map((byName) => byName.get(one.column)!.texts));
    return { ...one, kind: texts.length === 2 ? 'two texts' : 'texts', texts };
  });
  const scales = columns.flatMap((one) => {
    if (one.kind !== 'number') return Array.from({ length: slotsOf(one) }, () => unscaled);
    return [poolScale(all, 'features', (product) => placed[product]!.get(one.column)!.slot)];
  });
  return { shape: [1, 1, scales.length], columns, features: scalingOf(scales) };
}

function poolEncodings(all: readonly Declared[]): Encoding {
  const first = all[0]!.encoding;
  if (all.every(({ encoding }) => isSame(encoding, first))) return first;

  const outputs = union(all.map(({ encoding }) => encoding.outputs));
  const targets = (first.predicts === 'numbers' ? outputs : []).map((name) =>
    poolScale(all, 'targets', (product) => all[product]!.encoding.outputs.indexOf(name)),
  );
  return { ...first, ...poolInputs(all), outputs, targets: scalingOf(targets) };
}

/** `start` is the file of the first weights. */
export type Shapes = {
  readonly shapes: readonly { readonly product: string; readonly encoding: BlobRef; readonly rows: number }[];
  readonly start: BlobRef | null;
};

/** The common encoding, and the products that fit it. */
export type Agreement = { readonly encoding: BlobRef; readonly products: readonly string[] };

/**
 * Takes the largest group of products with the same columns. First weights that were trained on a table keep their
 * encoding. Null if no product fits.
 */
export const chooseEncodingTask = defineTask<Shapes, Agreement | null>(
  'choose-encoding',
  ({ shapes, start }) => shapes.reduce((sum, { encoding }) => sum + encoding.bytes, start?.bytes ?? 0),
  ({ shapes, start }, { read, write }) => {
    const earlier = start && encodingIn(readMetadata(read(start)) ?? {});
    const given = earlier?.columns ? earlier : undefined;
    const usable = shapes.flatMap((shape) => {
      const encoding = readEncoding(read(shape.encoding));
      return encoding && isConvertible(encoding, given ?? encoding) ? [{ ...shape, encoding }] : [];
    });
    const group = largestGroup(usable, haveSameColumns);
    if (group.length === 0) return null;

    const encoding = write(new TextEncoder().encode(JSON.stringify(given ?? poolEncodings(group))));
    return { encoding, products: group.map(({ product }) => product) };
  },
);

/**
 * Converts the rows of one person. Rows that overflow become zeros: the requester chooses the scaling, so a failure
 * would tell it whether some value is above a threshold of its choice.
 */
export function convertRows(rows: Dataset, own: Encoding, common: Encoding): Dataset {
  try {
    return recoded(rows, own, common);
  } catch (error) {
    if (!(error instanceof DatasetRefused)) throw error;
    const classes = common.outputs.length;
    return {
      ...rows,
      classes,
      width: common.shape[2],
      labels: labelsOf(classes, rows.labels, () => 0),
      values: new Float32Array(rows.labels.length * inputsOf(common)),
      ...(rows.targets && { targets: new Float32Array(rows.targets.length) }),
    };
  }
}
