/** Chooses the measures of a run's learning curves: the model's quality, and beside it the loss. */
import type { Table } from '../kernel/text/table.ts';
import { countsRounds, type MeasuredTable } from './run-tables/measures.ts';
import type { RunTables } from './run-tables/run-tables.ts';
import { recordsOf } from './table.ts';

/** A measure by round. `training` is what the nodes measure while they train, if they report it. */
export interface LearningCurve {
  readonly measured: MeasuredTable;
  readonly training: MeasuredTable | undefined;
}

/** Without the system's own measure of quality, a user's metric stands in: the first that matches one of these. */
const qualityPatterns = [/(?:eval|test|val).*acc/iu, /\..*(?:acc|auc|f1)/iu, /(?:^|\..*)loss/iu, /\./u];
/** The system's own loss comes first, then a user's loss on held-out rows, and then any other. */
const lossPatterns = [/^loss$/u, /(?:eval|test|val).*loss/iu, /\..*loss/iu];

/** The curve of the quality, followed by that of the loss. The list is empty if nothing was evaluated. */
export function findCurves({ measures, quality: qualityName }: RunTables): LearningCurve[] {
  const byRound = measures.filter(countsRounds);
  const findNamed = (name: string): MeasuredTable | undefined => byRound.find(({ measure }) => measure.name === name);
  const quality = findNamed(qualityName) ?? findFirstMatch(byRound, qualityPatterns);
  if (quality === undefined) return [];

  // Nodes observe 0 for a loss that a trainer does not measure.
  const nonZero = byRound.filter(({ table }) => recordsOf(table).some(({ value }) => value !== 0));
  const loss = findFirstMatch(nonZero, lossPatterns) ?? quality;
  return Array.from(new Set([quality, loss]), (measured) => ({
    measured,
    training: findNamed(`metrics.train.${measured.measure.name}`),
  }));
}

function findFirstMatch(measures: readonly MeasuredTable[], patterns: readonly RegExp[]): MeasuredTable | undefined {
  return patterns.flatMap((pattern) => measures.filter(({ measure }) => pattern.test(measure.name)))[0];
}

/** The range of the axis, which holds all points and faults. A single round stands in its middle. */
export function spanRounds(
  curves: readonly LearningCurve[],
  faults: Table,
): { first_round: number; last_round: number } {
  const rounds = [
    ...curves.flatMap(({ measured }) => recordsOf(measured.table).map(({ round }) => round)),
    ...recordsOf(faults).flatMap(({ first_round, last_round }) => [first_round, last_round]),
  ].filter((round) => typeof round === 'number');
  const first = rounds.reduce((least, round) => Math.min(least, round));
  const last = rounds.reduce((most, round) => Math.max(most, round));
  const margin = first === last ? 0.5 : 0;
  return { first_round: first - margin, last_round: last + margin };
}

/** The caption of a curve, which explains only the marks that the curve has. */
export function describeCurve({ measured: { measure, table }, training }: LearningCurve, faults: Table): string {
  const points = recordsOf(table);
  const lastValues = new Map(points.map(({ round, value }) => [round, value]));
  const hasBand = points.some(({ round, value }) => lastValues.get(round) !== value);
  return [
    measure.about,
    ...(hasBand ? ["The line is the mean of a round's evaluations, and the band is their range."] : []),
    ...(training === undefined ? [] : ["The dotted line is of the nodes' own models while they train."]),
    ...(faults.rows.length > 0 ? ['A bar is a fault.'] : []),
  ].join(' ');
}
