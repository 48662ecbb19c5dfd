/** Finds a column in another unit, by comparing its numbers with the scale of a scenario or a model. */

/** Patients differ between sites, but seldom by this much. Units do: mg/dL and mmol/L of glucose by a factor of 18. */
const shiftMaxInDeviations = 3;
const spreadRatioMax = 4;
/** Scales from pooled statistics include a site's other unit, which then lies only one or two deviations away. */
const meanRatioMax = 1.5;
/** Fewer values show only a shift of many deviations. */
const valuesMin = 10;

const rounded = (value: number): number => Number(value.toPrecision(3));

export interface ColumnScale {
  readonly mean: number;
  readonly deviation: number;
}

export interface ScaleMismatch {
  /** The scale of the column's own numbers. */
  readonly own: ColumnScale;
  /** Whether they merely vary less, as those of a chosen group do. */
  readonly isOnlyNarrower: boolean;
}

/**
 * Reports values whose mean or spread is far from a column's scale, or undefined if they fit. Values that are not
 * finite are ignored.
 */
export function compareWithScale(values: Float64Array, scale: ColumnScale): ScaleMismatch | undefined {
  const numbers = values.filter((value) => Number.isFinite(value));
  if (numbers.length === 0) return undefined;

  let sum = 0;
  let squares = 0;
  for (const value of numbers) sum += value;
  const mean = sum / numbers.length;
  for (const value of numbers) squares += (value - mean) * (value - mean);
  const deviation = Math.sqrt(squares / numbers.length);

  const shift = (mean - scale.mean) / scale.deviation;
  const hasMany = numbers.length >= valuesMin;
  const isAmount = hasMany && scale.mean > 0 && numbers.every((value) => value >= 0);
  const isMultiple = isAmount && Math.abs(shift) > 1 && Math.max(mean / scale.mean, scale.mean / mean) > meanRatioMax;
  const isShifted = isMultiple || Math.abs(shift) > shiftMaxInDeviations;
  const isWider = deviation > spreadRatioMax * scale.deviation;
  // A draft gives rare counts and flags a deviation near 1.
  const isCount = scale.deviation < 2 && numbers.every((value) => Number.isInteger(value));
  const isNarrower = hasMany && !isCount && deviation * spreadRatioMax < scale.deviation;
  if (!isShifted && !isWider && !isNarrower) return undefined;
  return { own: { mean, deviation }, isOnlyNarrower: !isShifted && !isWider };
}

/** As in "the mean 1.2 and the deviation 0.4". */
export const describeScale = ({ mean, deviation }: ColumnScale): string =>
  `the mean ${rounded(mean)} and the deviation ${rounded(deviation)}`;
