/**
 * The pooled figures of an earlier round, by which a result tells whether its model was still improving. With
 * `figures: all` they travel with each later evaluation, so that every node that receives the model can warn.
 */
import { shownEvaluation, type EarlierFigures, type PooledEvaluation } from './site-figures.ts';
import { hasAllFigures } from './site-metrics.ts';

type Options = Parameters<typeof hasAllFigures>[0] & { readonly rounds?: unknown; readonly rateSchedule?: unknown };

/** Whether about a quarter of the sum of all rounds' rates is yet to come. A cosine schedule gets there early. */
export const isBeforeLastQuarter = (round: number, { rounds, rateSchedule }: Options): boolean =>
  round <= (rateSchedule === 'cosine' ? 0.4 : 0.75) * Number(rounds);

/** The figures to keep after a new evaluation: its own before the last quarter, and from then on those `kept`. */
export function keepEarlier(
  options: Options,
  kept: EarlierFigures | undefined,
  evaluation: PooledEvaluation | undefined,
): { readonly earlier?: EarlierFigures } {
  const unchanged = kept === undefined ? {} : { earlier: kept };
  if (evaluation === undefined || !hasAllFigures(options)) return unchanged;

  const { round, samples, loss, accuracy } = shownEvaluation(evaluation);
  if (loss === undefined || accuracy === undefined || !isBeforeLastQuarter(round, options)) return unchanged;
  return { earlier: { round, samples, loss, accuracy } };
}
