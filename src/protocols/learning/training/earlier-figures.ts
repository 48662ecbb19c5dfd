/**
 * The pooled metrics (*figures*) of earlier rounds, by which a result tells whether its model was still improving, or
 * had become worse. With `figures: all` they travel with each later evaluation, so that every node that receives the
 * model can warn.
 */
import { defined } from '../round-commit/carried.ts';
import {
  shownEvaluation,
  type EarlierFigures,
  type LowestLoss,
  type PooledEvaluation,
  type ShownEvaluation,
} from './site-figures.ts';
import { hasAllFigures } from './site-metrics.ts';

type Options = Parameters<typeof hasAllFigures>[0] & {
  readonly rounds?: unknown;
  readonly rateSchedule?: unknown;
};

/** Whether about a quarter of the sum of all rounds' rates is yet to come. A cosine schedule gets there early. */
export const isBeforeLastQuarter = (round: number, { rounds, rateSchedule }: Options): boolean =>
  round <= (rateSchedule === 'cosine' ? 0.4 : 0.75) * Number(rounds);

/**
 * The lowest loss after one more evaluation. Losses of different rows cannot be compared, so an evaluation of more rows
 * takes precedence.
 */
export function keepLowest(
  kept: LowestLoss | undefined,
  { round, samples, loss, metrics }: Omit<ShownEvaluation, 'sites'>,
): LowestLoss | undefined {
  if (loss === undefined) return kept;
  const isLowest = kept === undefined || samples > kept.samples || (samples === kept.samples && loss < kept.loss);
  return isLowest ? { round, samples, loss, ...defined({ trainingLoss: metrics?.['train.loss'] }) } : kept;
}

/** The figures to keep after a new evaluation: its own before the last quarter, and from then on those `kept`. */
export function keepEarlier(
  options: Options,
  kept: EarlierFigures | undefined,
  evaluation: PooledEvaluation | undefined,
): { readonly earlier?: EarlierFigures } {
  if (evaluation === undefined || !hasAllFigures(options)) return defined({ earlier: kept });

  const shown = shownEvaluation(evaluation);
  const { round, samples, loss, accuracy } = shown;
  const isKept = loss !== undefined && accuracy !== undefined && isBeforeLastQuarter(round, options);
  const earlier = isKept ? { round, samples, loss, accuracy } : kept;
  if (earlier === undefined) return {};
  return { earlier: { ...earlier, ...defined({ lowest: keepLowest(kept?.lowest, shown) }) } };
}
