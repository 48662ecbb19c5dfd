/**
 * The tables of a study: its estimates, its runs, its curves, and those for readers.
 *
 * table.csv has a row for each cell and measure; runs.csv has one for each run. Neither contains wall times,
 * names of machines or digests of the code, apart from the trace hashes in runs.csv, so the same study gives
 * the same bytes on every machine.
 */
import type { LedgerEntry } from '../../analysis/results/entry.ts';
import { columnsOf, contrastText } from '../../analysis/study/contrasts.ts';
import type { CellCurve } from '../../analysis/study/curves.ts';
import type { Label } from '../../analysis/study/grid.ts';
import { figureName, type ChosenMeasure } from '../../analysis/study/measures/define.ts';
import type { StudyPlan } from '../../analysis/study/plan.ts';
import { intervalSeedsMin, type Index } from '../../analysis/study/sensitivity.ts';
import type { CellEstimate, Sensitivity, StudySummary } from '../../analysis/study/summary.ts';
import type { TableCell, Table } from '../../kernel/text/table.ts';
import { figureText, intervalText, tableNumber, withRemarks } from './numbers.ts';

/**
 * One row for each cell and measure: the axes, then the mean with its 95 % interval, extremes, and the number
 * of missing runs. If a figure is of another round than most, two last columns have the rounds of each such figure.
 */
export function estimatesTable({ plan, estimates }: StudySummary): Table {
  const axes = plan.axes.map(({ name }) => name);
  const columns = [...axes, 'measure', 'unit', 'n', 'mean', 'low', 'high', 'min', 'max', 'missing', 'failed'];
  const roundColumns = estimates.some(({ otherRounds }) => otherRounds !== undefined) ? ['from round', 'to round'] : [];
  const rows = estimates.map(({ cell, measure, estimate, missing, failed, otherRounds }): TableCell[] => [
    ...axes.map((axis) => cell.labels[axis]!),
    measure.column,
    measure.unit,
    estimate.n,
    ...[estimate.mean, estimate.low, estimate.high, estimate.min, estimate.max].map(tableNumber),
    missing,
    failed,
    ...(otherRounds ?? roundColumns.map(() => null)),
  ]);
  return { columns: [...columns, ...roundColumns], rows };
}

/** One row for each run, in the order of the plan. It ends with the round that each last value describes. */
export function runsTable({ plan, entries }: StudySummary): Table {
  const axes = plan.axes.map(({ name }) => name);
  const roundOf = ({ curves }: LedgerEntry, measure: ChosenMeasure) => curves?.[figureName(measure)]?.round ?? null;
  const ofRounds = plan.measures.filter((measure) => entries.some((entry) => roundOf(entry, measure) !== null));
  const figures = [...plan.measures.map(({ column }) => column), ...ofRounds.map(({ column }) => `round of ${column}`)];
  const columns = [...axes, 'seed', 'verdict', 'trace', 'virtualSeconds', ...figures];
  const rows = plan.runs.map(({ cell, seed }, index): TableCell[] => {
    const { verdict, trace, virtualUs, measures } = entries[index]!;
    return [
      ...axes.map((axis) => cell.labels[axis]!),
      seed,
      verdict,
      trace,
      virtualUs / 1_000_000,
      ...plan.measures.map((measure) => tableNumber(measures[figureName(measure)] ?? null)),
      ...ofRounds.map((measure) => roundOf(entries[index]!, measure)),
    ];
  });
  return { columns, rows };
}

/** One row for each figure, factor and kind of index. */
export function sensitivityTable({ sensitivities }: StudySummary): Table {
  const rows = sensitivities.flatMap(({ column, factors }) =>
    factors.flatMap(({ factor, ...indices }) =>
      Object.entries(indices).map(([index, { mean, low, high }]) => [
        column,
        factor,
        index,
        ...[mean, low, high].map(tableNumber),
      ]),
    ),
  );
  return { columns: ['measure', 'factor', 'index', 'mean', 'low', 'high'], rows };
}

/**
 * One row for each point of each cell's curves. `position` is the round, the seconds or the bytes, as `along` says.
 * `earlier` counts the runs that have no value of this round, and count with their latest.
 */
export function curvesTable({ axes }: StudyPlan, curves: readonly CellCurve[]): Table {
  const names = axes.map(({ name }) => name);
  const rows = curves.flatMap(({ cell, measure, by, points }) =>
    points.map(({ at, estimate: { n, mean, low, high, min, max }, deviation, earlier }): TableCell[] => [
      ...names.map((axis) => cell.labels[axis]!),
      measure.column,
      by,
      at,
      n,
      ...[mean, deviation, low, high, min, max].map(tableNumber),
      earlier,
    ]),
  );
  const own = ['measure', 'along', 'position', 'n', 'mean', 'deviation', 'low', 'high', 'min', 'max', 'earlier'];
  // An axis may be named `deviation`, and a reader that finds columns by name would take one for the other.
  return { columns: [...names.map((name) => (own.includes(name) ? `axis ${name}` : name)), ...own], rows };
}

/** A table for readers: names in the first column and row, figures with their intervals as text. */
export interface ReaderTable {
  readonly title: string;
  /** What its figures are, unless they are means of a measure. */
  readonly lead?: string;
  readonly corner: string;
  readonly across: readonly string[];
  readonly rows: readonly (readonly [down: string, ...cells: string[]])[];
  /** Sentences below the table. */
  readonly remarks?: readonly string[];
  /** The estimates that it shows. */
  readonly estimates: readonly CellEstimate[];
  /** Set if table.csv has all of its figures. */
  readonly repeatsCsv?: true;
}

/** Writes the mean of a cell with its spread. */
type WriteFigure = (estimate: CellEstimate) => string;

/**
 * The tables of a study for readers: with one axis, one table with all measures; otherwise one table for each
 * measure.
 */
export function readerTables(summary: StudySummary, writeFigure: WriteFigure = intervalText): ReaderTable[] {
  const cellText: WriteFigure = (one) => withRemarks(writeFigure(one), one);
  const indices = summary.sensitivities.map((one) => indicesTable(summary, one));
  const figures = figureTables(summary, cellText).map((table): ReaderTable => ({ ...table, repeatsCsv: true }));
  return [...publishedTables(summary, cellText), ...indices, ...figures];
}

/**
 * The study's figures beside the published ones, if it names any. Each row ends with their difference, or else with the
 * ratio of each to its figure in the first row.
 */
function publishedTables(summary: StudySummary, cellText: WriteFigure): ReaderTable[] {
  const { published, axes } = summary.plan;
  if (published === undefined) return [];
  const nameCell = (labels: Readonly<Record<string, Label>>): string =>
    axes.map(({ name }) => labels[name]).join(' · ');
  const own = new Map(estimatesOf(summary, published.of).map((one) => [nameCell(one.cell.labels), one]));
  const pairs = published.figures.map(({ cell, value }) => {
    const name = nameCell(cell);
    return { name, theirs: value, ours: own.get(name)! };
  });
  const first = pairs[0]!;
  const rows = pairs.map(({ name, theirs, ours }): ReaderTable['rows'][number] => {
    const { mean } = ours.estimate;
    const compared = published.relative
      ? [ratioOf(theirs, first.theirs), ratioOf(mean, first.ours.estimate.mean)]
      : [mean === null ? null : mean - theirs];
    return [name, figureText(theirs), cellText(ours), ...compared.map((value) => figureText(value))];
  });
  const comparisons = published.relative ? ['published / first row', 'this study / first row'] : ['difference'];
  return [
    {
      title: `${published.of}, beside published figures`,
      lead: published.source,
      corner: axes.map(({ title }) => title).join(' · '),
      across: ['published', 'this study', ...comparisons],
      rows,
      remarks: published.remarks ?? [],
      estimates: pairs.map(({ ours }) => ours),
    },
  ];
}

const ratioOf = (value: number | null, divisor: number | null): number | null =>
  value === null || divisor === null || divisor === 0 ? null : value / divisor;

const indexText = ({ mean, low, high }: Index): string =>
  `${mean.toFixed(2)}${low === null || high === null ? '' : ` (${low.toFixed(2)}–${high.toFixed(2)})`}`;

function indicesTable({ plan }: StudySummary, { column, factors }: Sensitivity): ReaderTable {
  const intervals =
    plan.seeds.length < intervalSeedsMin
      ? `. An interval needs at least ${intervalSeedsMin} seeds.`
      : ', with the 95 % interval of a bootstrap over the seeds.';
  const lack = plan.runs.length === 1 ? 'The study has one run' : 'Some runs have no value';
  const lead =
    factors.length === 0
      ? `${lack}, so its variance cannot be divided.`
      : `The share of its variance that each factor explains${intervals}`;
  const rows = factors.map(({ factor, first, total }) => [factor, indexText(first), indexText(total)] as const);
  return {
    title: `Sensitivity of ${column}`,
    lead,
    corner: 'factor',
    across: ['alone (first order)', 'with interactions (total)'],
    rows,
    estimates: [],
  };
}

function leadOf({ plan: { contrasts = [] } }: StudySummary, measures: readonly ChosenMeasure[]): { lead?: string } {
  const shown = contrasts.filter(({ as }) => measures.some(({ column }) => column === as));
  return shown.length === 0 ? {} : { lead: `${shown.map(contrastText).join(' ')} Runs are paired by seed.` };
}

function figureTables(summary: StudySummary, cellText: WriteFigure): ReaderTable[] {
  const { axes } = summary.plan;
  const measures = columnsOf(summary.plan).filter((measure) => !alwaysPassed(summary, measure));
  const [only] = axes;
  if (axes.length > 1) {
    return measures.map((measure) => ({ ...crossTable(summary, measure, cellText), ...leadOf(summary, [measure]) }));
  }
  const rows = only!.values.map(({ label }): [string, ...string[]] => {
    const ofCell = summary.estimates.filter(
      ({ cell, measure }) =>
        cell.labels[only!.name] === label && measures.some(({ column }) => column === measure.column),
    );
    return [String(label), ...ofCell.map(cellText)];
  });
  const estimates = measures.flatMap(({ column }) => estimatesOf(summary, column));
  const across = measures.map(measureTitle);
  return [{ title: 'Figures', ...leadOf(summary, measures), corner: only!.title, across, rows, estimates }];
}

/** Whether every run passed, which the verdicts show already. */
function alwaysPassed(summary: StudySummary, { column }: ChosenMeasure): boolean {
  return column === 'passed' && estimatesOf(summary, column).every(({ estimate }) => estimate.mean === 1);
}

/** A table of one measure, with the last axis in columns and the others in rows. */
function crossTable(summary: StudySummary, measure: ChosenMeasure, cellText: WriteFigure): ReaderTable {
  const { axes } = summary.plan;
  const last = axes.at(-1)!;
  const down = axes.slice(0, -1);
  const rows = new Map<string, Map<Label, string>>();
  for (const estimate of estimatesOf(summary, measure.column)) {
    const { labels } = estimate.cell;
    const name = down.map((axis) => labels[axis.name]).join(' · ');
    const row = rows.get(name) ?? new Map<Label, string>();
    rows.set(name, row);
    row.set(labels[last.name]!, cellText(estimate));
  }
  const labels = last.values.map(({ label }) => label);
  return {
    title: measureTitle(measure),
    corner: down.map(({ title }) => title).join(' · '),
    across: labels.map((label) => `${last.title}: ${label}`),
    rows: [...rows].map(([name, row]) => [name, ...labels.map((label) => row.get(label) ?? '–')]),
    estimates: estimatesOf(summary, measure.column),
  };
}

/** `bytes-a-round (B)` */
export function measureTitle({ column, unit }: ChosenMeasure): string {
  return unit === '' ? column : `${column} (${unit})`;
}

/** The estimates of one measure or contrast, by cell. */
export function estimatesOf({ estimates }: StudySummary, column: string): readonly CellEstimate[] {
  return estimates.filter(({ measure }) => measure.column === column);
}
