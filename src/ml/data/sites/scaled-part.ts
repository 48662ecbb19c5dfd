/** Builds a data set from chosen rows of a site, scaled as the scenario declares. */
import type { Dataset, NumberDataset, PixelDataset, Scale } from '../dataset.ts';
import { inputsOf, type Encoding } from '../encoding.ts';
import { labelsOf } from '../labels.ts';
import { packRowTexts, refuseTooLarge, type OwnSamples } from '../own-samples.ts';
import { scalesOf } from '../recoding.ts';

/** `vocabulary` is set for token ids. Throws `DatasetRefused`. */
export function scaledPart(
  samples: OwnSamples,
  rows: readonly number[],
  encoding: Encoding,
  vocabulary: number | undefined,
): Dataset {
  const { shape, classes, labels, readTargets } = samples;
  return {
    ...shape,
    classes,
    labels: labelsOf(classes, rows, (row) => labels[row]!),
    ...(samples.kind === 'text'
      ? packRowTexts(samples, rows)
      : (pixelsOf(samples, rows, encoding) ?? numbersOf(samples, rows, encoding, vocabulary))),
    ...(readTargets && { targets: scaleRows(readTargets, classes, rows, scalesOf(encoding).targets) }),
  };
}

/** Without a scaling, pixels go from 0 to 1 and other values stay as they are. */
const scalingOf = ({ kind, features }: Encoding): NonNullable<Encoding['features']> =>
  features ?? { means: [0], deviations: [kind === 'pixels' ? 255 : 1] };

/** Keeps bytes as bytes, in a quarter of the memory, if the layout of pixels can express their scaling. */
function pixelsOf(
  samples: OwnSamples,
  rows: readonly number[],
  encoding: Encoding,
): Pick<PixelDataset, 'pixels' | 'mean' | 'deviation'> | undefined {
  const { means, deviations } = scalingOf(encoding);
  const mean = means[0]! / 255;
  const deviation = deviations[0]! / 255;
  const isUniform = new Set(means).size === 1 && new Set(deviations).size === 1;
  const isInRange = mean >= 0 && mean <= 1 && Math.fround(deviation) > 0 && deviation <= 1;
  if (samples.kind !== 'pixels' || encoding.kind === 'tokens' || !isUniform || !isInRange) return undefined;
  refuseTooLarge(samples, rows.length);
  const row = new Float64Array(inputsOf(encoding));
  const pixels = new Uint8Array(rows.length * row.length);
  for (const [position, index] of rows.entries()) {
    samples.readRow(index, row);
    pixels.set(row, position * row.length);
  }
  return { pixels, mean, deviation };
}

function numbersOf(
  samples: OwnSamples,
  rows: readonly number[],
  encoding: Encoding,
  vocabulary: number | undefined,
): Pick<NumberDataset, 'values' | 'vocabulary'> {
  refuseTooLarge({ ...samples, kind: 'planes' }, rows.length);
  const { features } = scalesOf({ ...encoding, kind: 'planes', features: scalingOf(encoding) });
  const values = scaleRows(samples.readRow, inputsOf(encoding), rows, features);
  if (vocabulary === undefined) return { values };
  return { values: values.map((id) => (isTokenId(id, vocabulary) ? id : 0)), vocabulary };
}

export const isTokenId = (id: number, vocabulary: number): boolean =>
  Number.isInteger(id) && id >= 0 && id < vocabulary;

/** Values are clamped to it. To refuse them would let a tiny deviation test whether any row has a large value. */
const scaledMagnitudeMax = 1e30;

function scaleRows(
  readRow: OwnSamples['readRow'],
  width: number,
  rows: readonly number[],
  scale: Scale | undefined,
): Float32Array {
  const raw = new Float64Array(width);
  const { means, deviations } = scale ?? { means: raw.slice(), deviations: raw.slice().fill(1) };
  const values = new Float32Array(rows.length * width);
  for (const [position, row] of rows.entries()) {
    readRow(row, raw);
    for (let at = 0; at < width; at += 1) {
      const scaled = deviations[at] === 0 ? 0 : (raw[at]! - means[at]!) / deviations[at]!;
      values[position * width + at] = Math.max(-scaledMagnitudeMax, Math.min(scaledMagnitudeMax, scaled));
    }
  }
  return values;
}
