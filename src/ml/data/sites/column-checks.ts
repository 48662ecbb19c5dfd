/** Compares a site's columns with what the scenario declares. The sentences are for the site's owner alone. */
import { counted } from '../../../kernel/plain-words.ts';
import { fewOf } from '../own-samples.ts';
import { quoted } from '../table/values.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import type { SiteTable } from './site-table.ts';

/** Patients differ between sites, but seldom by so much. Units do: mg/dL and mmol/L of glucose by a factor of 18. */
const shiftMaxInDeviations = 3;
const spreadRatioMax = 4;
/** Scales from pooled statistics include a site's other unit, which then lies only one or two deviations away. */
const meanRatioMax = 1.5;
/** Fewer values show only a shift of many deviations. */
const valuesMin = 10;

const rounded = (value: number): number => Number(value.toPrecision(3));

/** A warning if the column's numbers lie far from its declared scale. */
export function checkScale({ name, scale, values }: DeclaredColumn): string[] {
  const numbers = values.filter((value) => Number.isFinite(value));
  if (numbers.length === 0) return [];

  let [sum, squares] = [0, 0];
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
  const isNarrower = hasMany && deviation * spreadRatioMax < scale.deviation;
  if (!isShifted && !isWider && !isNarrower) return [];
  return [
    `Its column ${quoted(name)} has the mean ${rounded(mean)} and the deviation ${rounded(deviation)}, but the ` +
      `scenario declares ${scale.mean} and ${scale.deviation}. If it has another unit, or codes such as 999 for ` +
      "gaps, correct the export. If not, tell the coordinator: the scale, or another site's unit, is wrong.",
  ];
}

export const countMisfits = ({ values }: DeclaredColumn): number =>
  values.reduce((count, value) => count + Number(value === Infinity), 0);

/** A warning if the column has values that are no numbers, or not among its declared categories. */
export function checkValues(column: DeclaredColumn, { rows, placeOf }: SiteTable): string[] {
  const { name, categories, values, isLearned } = column;
  const misfits = countMisfits(column);
  if (misfits === 0) return [];
  const wanted = categories.length === 0 ? 'a number' : `one of ${fewOf(categories)}`;
  const effect = isLearned ? 'Nothing is learned from these rows.' : 'These values are not used.';
  const first = placeOf(values.indexOf(Infinity));
  return [
    `In ${misfits} of ${counted(rows, 'row')} its column ${quoted(name)} is not ${wanted}, first at ${first}. ${effect}`,
  ];
}
