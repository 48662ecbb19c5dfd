/** Finds a column in another unit, by comparing its numbers with the scale of a scenario or a model. */

/** Patients differ between sites, but seldom by this much. Units do: mg/dL and mmol/L of glucose by a factor of 18. */
const shiftMaxInDeviations = 3;
const spreadRatioMax = 4;
/** Scales from pooled statistics include a site's other unit, which then lies only one or two deviations away. */
const meanRatioMax = 1.5;
/** Fewer values show only a shift of many deviations. */
const valuesMin = 10;

const roundToThreeDigits = (value: number): number => Number(value.toPrecision(3));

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
  const numbers = finiteValuesOf(values);
  if (numbers.length === 0) return undefined;

  const { mean, deviation } = scaleOf(numbers);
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

/** This share of the values at either end is moved to the nearest other value, so that outliers decide nothing. */
const outlierShare = 0.1;
/** That leaves about this share of the deviation of normal and of uniform values. */
const keptDeviationShare = 0.85;
/** No group of patients lies this many deviations away. A body temperature in °F lies 90 from one in °C. */
const farInDeviations = 10;
/** Most units differ by more than this factor: months and years by 12, and mg/dL and mmol/L of glucose by 18. */
const largeFactorMin = 8;
/** Pounds and kilograms differ by 2.2, and centimetres and inches by 2.54. Other patients can differ as much. */
const smallFactorMin = 2;
const smallFactorMax = 3;
/** So a small factor counts only if it moves this many values this far, and changes their deviation as their mean. */
const smallFactorValuesMin = 20;
const smallFactorShiftMin = 2;
const factorMismatchMax = 1.3;
/** Flags and counts up to this size have no unit, and a chosen group may have a rare value in every row. */
const countMax = 10;

/** A copy without the gaps and misfits. The `filter` of typed arrays takes many times as long. */
export function finiteValuesOf(values: Float64Array): Float64Array {
  const finite = new Float64Array(values.length);
  let count = 0;
  for (let row = 0; row < values.length; row += 1) if (Number.isFinite(values[row])) finite[count++] = values[row]!;
  return finite.subarray(0, count);
}

function scaleOf(numbers: Float64Array): ColumnScale {
  let sum = 0;
  for (let at = 0; at < numbers.length; at += 1) sum += numbers[at]!;
  const mean = sum / numbers.length;
  let squares = 0;
  for (let at = 0; at < numbers.length; at += 1) squares += (numbers[at]! - mean) * (numbers[at]! - mean);
  return { mean, deviation: Math.sqrt(squares / numbers.length) };
}

/** The finite values in ascending order, with those at both ends moved inwards (winsorised). */
function withoutOutliers(values: Float64Array): Float64Array {
  const sorted = finiteValuesOf(values).sort();
  const moved = Math.ceil(outlierShare * sorted.length);
  if (sorted.length < valuesMin) return sorted;
  return sorted.fill(sorted[moved]!, 0, moved).fill(sorted.at(-1 - moved)!, -moved);
}

/** Whether a value lies farther from a column's scale than a group of patients does. */
export const isFarFrom = ({ mean, deviation }: ColumnScale, value: number): boolean =>
  Math.abs(value - mean) > farInDeviations * deviation;

/** Whether the values are those of the scale, multiplied by a factor. Other patients rather shift them. */
function isMultiplied(own: ColumnScale, scale: ColumnScale, { hasManyValues }: { hasManyValues: boolean }): boolean {
  const shift = Math.abs(own.mean - scale.mean) / scale.deviation;
  const meanFactor = Math.abs(own.mean / scale.mean);
  const spreadFactor = own.deviation / scale.deviation;
  if (spreadFactor > largeFactorMin) return true;
  // Most values of a skewed column lie far below its mean, but within one deviation of it.
  if (Math.max(meanFactor, spreadFactor) < 1 / largeFactorMin) return shift > 1 && own.deviation > 0;

  const isSmallFactor =
    meanFactor > smallFactorMin || (meanFactor < 1 / smallFactorMin && meanFactor > 1 / smallFactorMax);
  const mismatch = Math.max(meanFactor / spreadFactor, spreadFactor / meanFactor);
  return isSmallFactor && hasManyValues && shift > smallFactorShiftMin && mismatch < factorMismatchMax;
}

/**
 * The median of values that evidently have another unit than the scale, or else undefined. Outliers, a single value,
 * and patients who are merely older or younger give undefined. Values that are not finite are ignored.
 */
export function findOtherUnit(values: Float64Array, scale: ColumnScale): number | undefined {
  const numbers = withoutOutliers(values);
  const isCount =
    scale.deviation < 2 && numbers.every((value) => Number.isInteger(value) && Math.abs(value) <= countMax);
  if (numbers.length < 2 || isCount) return undefined;

  const median = numbers[Math.floor(numbers.length / 2)]!;
  const areMostFar = 2 * numbers.reduce((count, value) => count + Number(isFarFrom(scale, value)), 0) > numbers.length;
  if (areMostFar) return roundToThreeDigits(median);
  if (numbers.length < valuesMin) return undefined;

  const { mean, deviation } = scaleOf(numbers);
  const own = { mean, deviation: deviation / keptDeviationShare };
  const hasManyValues = numbers.length >= smallFactorValuesMin;
  return isMultiplied(own, scale, { hasManyValues }) ? roundToThreeDigits(median) : undefined;
}

/** A column without a declared scale has the mean 0 and the deviation 1, and a constant one the deviation 0. */
export const isKnownScale = ({ mean, deviation }: ColumnScale): boolean =>
  deviation > 0 && (mean !== 0 || deviation !== 1);

/** The same test for values of which only the scale is known. Outliers raise the deviation far more than the mean. */
export function hasOtherUnit(own: ColumnScale, scale: ColumnScale): boolean {
  const mayHaveOutliers = own.deviation / scale.deviation > 2 * Math.max(1, Math.abs(own.mean / scale.mean));
  const mayBeFlags = [own, scale].every(({ mean }) => mean >= 0 && mean <= 1) && own.mean > scale.mean;
  if (!isKnownScale(own) || !isKnownScale(scale) || mayHaveOutliers || mayBeFlags) return false;
  return isFarFrom(scale, own.mean) || isMultiplied(own, scale, { hasManyValues: true });
}

/** As in "the mean 1.2 and the deviation 0.4". */
export const describeScale = ({ mean, deviation }: ColumnScale): string =>
  `the mean ${roundToThreeDigits(mean)} and the deviation ${roundToThreeDigits(deviation)}`;
