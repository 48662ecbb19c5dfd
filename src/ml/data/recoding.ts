/** Converts a data set from one encoding to another. `whyUnmatched` must have found no reason against it. */
import { DatasetRefused, type Dataset, type DatasetSplit, type Scale } from './dataset.ts';
import { inputsOf, isSame, placedColumns, type Encoding, type Scaling } from './encoding.ts';
import { labelsOf } from './labels.ts';
import { hasText, packTexts, unpackTexts, type TextDataset } from './texts.ts';

/**
 * Where a converted value comes from: the old value at `slot`, or one minus that value. Null stands for a category that
 * no row has.
 */
type Source = { readonly slot: number; readonly isInverted?: boolean } | null;

/** Expands a scaling to one mean and one deviation for each of `length` values. */
function scaleOf(scaling: Scaling, length: number): Scale {
  const spread = (values: readonly number[]): Float64Array =>
    Float64Array.from({ length }, (_, at) => values[Math.floor((at * values.length) / length)]!);
  return { means: spread(scaling?.means ?? [0]), deviations: spread(scaling?.deviations ?? [1]) };
}

/** An encoding's scaling of features and targets, with a mean and a deviation for each value. Pixels share one pair. */
export function scalesOf(encoding: Encoding): NonNullable<DatasetSplit['scales']> {
  const { kind, features, targets, outputs } = encoding;
  return {
    features: features === null ? undefined : scaleOf(features, kind === 'pixels' ? 1 : inputsOf(encoding)),
    targets: targets === null ? undefined : scaleOf(targets, outputs.length),
  };
}

function sourcesOf(from: Encoding, to: Encoding): Source[] {
  if (from.columns === null || to.columns === null || isSame(from.columns, to.columns)) {
    return Array.from({ length: inputsOf(to) }, (_, slot) => ({ slot }));
  }
  const found = placedColumns(from.columns);
  return to.columns.flatMap(({ column, kind, texts }): Source[] => {
    const source = found.get(column)!;
    if (kind === 'number') return [{ slot: source.slot }];
    return (kind === 'texts' ? texts : [texts[1]!]).map((text) => {
      const place = source.texts.indexOf(text);
      if (place < 0) return null;
      return source.kind === 'texts' ? { slot: source.slot + place } : { slot: source.slot, isInverted: place === 0 };
    });
  });
}

function convertValues(
  values: Float32Array,
  width: number,
  sources: readonly Source[],
  from: Scaling,
  to: Scaling,
): Float32Array {
  const before = scaleOf(from, width);
  const after = scaleOf(to, sources.length);
  const rows = values.length / width;
  const result = new Float32Array(rows * sources.length);
  for (const [at, source] of sources.entries()) {
    if (after.deviations[at] === 0) continue;
    const slot = source?.slot ?? 0;
    let [mean, deviation] = source === null ? [0, 0] : [before.means[slot]!, before.deviations[slot]!];
    if (source?.isInverted === true) [mean, deviation] = [1 - mean, -deviation];
    // Under equal scaling these are 1 and 0, so the values keep their bits.
    const factor = deviation / after.deviations[at]!;
    const offset = (mean - after.means[at]!) / after.deviations[at]!;
    for (let row = 0; row < rows; row += 1) {
      result[row * sources.length + at] = values[row * width + slot]! * factor + offset;
    }
  }
  if (result.every(Number.isFinite)) return result;
  throw new DatasetRefused('the data', "their numbers are too large for the model's scaling: give them in its units");
}

/** The index of each name in a list, or −1. */
function placesIn(list: readonly string[], names: readonly string[]): number[] {
  const places = new Map(list.map((name, place) => [name, place]));
  return names.map((name) => places.get(name) ?? -1);
}

/** The data with the columns of text that `to` has, in its order. */
function reorderTexts(data: TextDataset, from: Encoding, to: Encoding): TextDataset {
  const namesOf = ({ columns }: Encoding): string[] => columns!.map(({ column }) => column);
  const places = placesIn(namesOf(from), namesOf(to));
  const texts = unpackTexts(data);
  const chosen = [...data.labels.keys()].flatMap((row) => places.map((place) => texts[row * data.width + place]!));
  return { ...data, width: places.length, ...packTexts(chosen) };
}

/** Returns the data in the encoding `to`. Throws `DatasetRefused`. */
export function recoded(data: Dataset, from: Encoding, to: Encoding): Dataset {
  if (isSame(from, to)) return data;
  const classOf = placesIn(to.outputs, from.outputs);
  const targetSources = placesIn(from.outputs, to.outputs).map((slot) => ({ slot }));
  if (hasText(data) && to.predicts === 'text') return reorderTexts(data, from, to);
  const outputs =
    data.targets === undefined
      ? { classes: to.outputs.length, labels: labelsOf(to.outputs.length, data.labels, (label) => classOf[label]!) }
      : { targets: convertValues(data.targets, data.classes, targetSources, from.targets, to.targets) };
  if (hasText(data)) return { ...reorderTexts(data, from, to), ...outputs };
  if ('pixels' in data) {
    const {
      means: [mean = 0],
      deviations: [deviation = 255],
    } = to.features ?? { means: [], deviations: [] };
    return { ...data, ...outputs, mean: mean / 255, deviation: deviation / 255 };
  }
  const values = convertValues(data.values, inputsOf(from), sourcesOf(from, to), from.features, to.features);
  return { ...data, ...outputs, width: to.shape[2], values };
}
