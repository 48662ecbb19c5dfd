/**
 * Formats the figures of a study. Rounding is the same on every machine, so that the same study gives the
 * same bytes.
 */

import type { Estimate } from '../../analysis/study/statistics.ts';
import type { CellEstimate } from '../../analysis/study/summary.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';

/** Number of digits in tables: more than the precision of any interval of a study. */
const tableDigits = 6;

/** A figure for tables; null stays null. */
export function tableNumber(value: number | null): number | null {
  return value === null ? null : Number(value.toPrecision(tableDigits));
}

/** A figure for readers: `0.853`, `12,400`, `–` for none. */
export function figureText(value: number | null): string {
  if (value === null) return '–';
  if (Number.isInteger(value)) return groupDigits(String(value));
  const size = Math.abs(value);
  return size >= 1_000 ? groupDigits(value.toFixed(0)) : value.toFixed(size >= 100 ? 1 : size >= 10 ? 2 : 3);
}

/** Maximum distance of a mean from the middle of its interval, as a share of its width, for the short form with ±. */
const skewMax = 0.02;

/**
 * A mean with half of its interval, `0.853 ± 0.012`; with both ends where the interval is asymmetric, `0.8
 * (0.376–0.964)`.
 */
export function estimateText(
  { n = 0, mean, low, high }: Pick<Estimate, 'mean' | 'low' | 'high'> & { readonly n?: number },
  { isShare }: { readonly isShare: boolean },
): string {
  // Only a ratio whose divisor may be 0 has several values and no interval.
  if (n > 1 && low === null) return `${figureText(mean)} (unbounded)`;
  if (mean === null || low === null || high === null) return figureText(mean);
  const isSkewed = Math.abs(mean - (low + high) / 2) > skewMax * (high - low);
  if (isShare || isSkewed) {
    return `${figureText(mean)} (${figureText(low)}${low < 0 ? ' to ' : '–'}${figureText(high)})`;
  }
  return `${figureText(mean)} ± ${figureText((high - low) / 2)}`;
}

/** The mean of a cell with its 95 % interval. */
export const intervalText = ({ estimate, measure }: CellEstimate): string =>
  estimateText(estimate, { isShare: measure.isShare });

/**
 * The mean of a cell and its standard deviation, both with the same decimals: `0.853 ± 0.012`, `87.3 ± 4.5`. A figure
 * without a deviation has the ends of its interval instead, so that ± has one meaning in a table.
 */
export function deviationText({ estimate, deviation }: CellEstimate): string {
  const { mean } = estimate;
  if (mean === null || deviation === undefined) return estimateText(estimate, { isShare: true });
  const size = Math.max(Math.abs(mean), deviation ?? 0);
  const exponent = Number(size.toExponential().split('e')[1]);
  const decimals = size >= 1_000 ? 0 : size >= 10 ? 1 : Math.min(12, Math.max(3, 2 - exponent));
  const write = (value: number): string => (decimals === 0 ? figureText(Math.round(value)) : value.toFixed(decimals));
  return deviation === null ? write(mean) : `${write(mean)} ± ${write(deviation)}`;
}

/** `round 17` or `rounds 17–20` for a figure of other rounds than most; empty for any other. */
export function roundsText({ otherRounds }: CellEstimate): string {
  if (otherRounds === undefined) return '';
  const [first, last] = otherRounds;
  return first === last ? `round ${first}` : `rounds ${first}–${last}`;
}

/** A figure with what limits its meaning, as in `0.853 ± 0.012 (1 never, 2 failed)`. */
export function withRemarks(figure: string, ofCell: CellEstimate): string {
  const { missing, failed, unpassed, isRepeated, otherRounds } = ofCell;
  const remarks = [
    ...(otherRounds === undefined ? [] : [roundsText(ofCell)]),
    ...(isRepeated === true ? ['one training'] : []),
    ...(missing > 0 ? [`${missing} never`] : []),
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(unpassed === undefined ? [] : [`${unpassed} did not pass`]),
  ];
  return remarks.length === 0 ? figure : `${figure} (${remarks.join(', ')})`;
}
