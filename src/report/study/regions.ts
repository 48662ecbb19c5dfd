/** The chart of regions: for each cell of a study, the claim that its intervals support. */
import type { Axis } from '../../analysis/study/grid.ts';
import type { CellEstimate, StudySummary } from '../../analysis/study/summary.ts';
import type { DecodedChart, DecodedClaim } from '../../analysis/study/words.ts';
import type { Table } from '../../kernel/text/table.ts';
import { estimateText, figureText, roundsText } from './numbers.ts';
import { placeCell, placeColumns, type ChartAxes } from './panels.ts';

const undecided = 'undecided';
const signs = ['*', '†', '‡'];
const regionColours = ['series-2', 'series-5', 'series-4', 'series-7'];

/** Undefined if the interval holds the bound, or if runs are missing. */
function holds(
  { above, below }: DecodedClaim,
  { estimate: { low, high }, missing, failed }: CellEstimate,
): boolean | undefined {
  if (low === null || high === null || missing + failed > 0) return undefined;
  if (above === undefined) return high < below! ? true : low >= below! ? false : undefined;
  return low > above ? true : high <= above ? false : undefined;
}

const otherwiseOf = ({ otherwise = 'otherwise' }: DecodedChart): string => otherwise;

/** The data of the chart: a row for each cell. */
export function regionsTable(
  { plan, estimates }: StudySummary,
  axes: ChartAxes,
  [x, y]: readonly [Axis, Axis],
  words: DecodedChart,
): Table {
  const { regions = [], marks = [] } = words;
  const byCell = Map.groupBy(estimates, ({ cell }) => cell);
  const rows = plan.cells.map((cell) => {
    const of = (claim: DecodedClaim): CellEstimate =>
      byCell.get(cell)!.find(({ measure }) => measure.column === claim.of)!;
    const verdicts = regions.map((claim) => holds(claim, of(claim)));
    const region =
      regions[verdicts.indexOf(true)]?.label ?? (verdicts.includes(undefined) ? undecided : otherwiseOf(words));
    const marked = marks.map((claim, index) => (isMarked(claim, of(claim)) ? signs[index]! : '')).join('');
    const first = of(regions[0]!);
    const figure = `${figureText(first.estimate.mean)}${region === undecided ? ' ?' : ''}${marked && ` ${marked}`}`;
    return [
      ...placeCell(cell, axes),
      String(cell.labels[x.name]),
      String(cell.labels[y.name]),
      region,
      `${figure}\n${roundsText(first)}`.trim(),
      [...regions, ...marks]
        .map((claim) => `${claim.of} ${estimateText(of(claim).estimate, { isShare: false })}`)
        .join('; '),
    ];
  });
  return { columns: [...placeColumns, 'x', 'y', 'region', 'text', 'figures'], rows };
}

/** A mark goes by the mean, since it usually shows a prediction, which has no spread. */
const isMarked = ({ above, below }: DecodedClaim, { estimate: { mean } }: CellEstimate): boolean =>
  mean !== null && (above === undefined ? mean < below! : mean > above);

export const regionScale = (words: DecodedChart): object => ({
  domain: [...words.regions!.map(({ label }) => label), undecided, otherwiseOf(words)],
  range: [...regionColours.slice(0, words.regions!.length), 'pale', 'series-1'].map((colour) => `var(--${colour})`),
});

export function regionsCaption({ regions = [], marks = [] }: DecodedChart, seeds: string): string {
  const claimText = ({ label, of, above, below }: DecodedClaim): string =>
    `${label} (${of} ${above === undefined ? `below ${below}` : `above ${above}`})`;
  return [
    `A field has the colour of the first claim that its 95 % interval over ${seeds} supports: ${regions.map(claimText).join(', ')}.`,
    `It is ${undecided} (?) if an interval leaves a claim open. The number is the mean of ${regions[0]!.of}.`,
    ...marks.map((claim, index) => `${signs[index]} marks ${claimText(claim)}.`),
  ].join(' ');
}
