/**
 * The charts of a study: specifications from reports/charts/study-*.json with the study's own titles.
 *
 * A specification has `"$x"`, `"$y"` and so on in place of the study's titles. Each such string is replaced
 * as a whole by a value, so that no text of a study can change the structure of a specification.
 */
import { columnsOf } from '../../analysis/study/contrasts.ts';
import type { Axis } from '../../analysis/study/grid.ts';
import { figureName, type ChosenMeasure } from '../../analysis/study/measures/define.ts';
import { describeRounds, type StudySummary } from '../../analysis/study/summary.ts';
import { curveAxes, type DecodedChart } from '../../analysis/study/words.ts';
import { present } from '../../kernel/assert.ts';
import type { Table } from '../../kernel/text/table.ts';
import { readChart, type ChartSpecification } from '../chart.ts';
import type { PageChart } from '../figure.ts';
import { curveTable, heatTable, seriesTable, tradeOffTable } from './chart-tables.ts';
import { chooseLooks, listSeries } from './looks.ts';
import { hasFields, placeAxes, withPanels, type ChartAxes } from './panels.ts';
import { regionsCaption, regionScale, regionsTable } from './regions.ts';
import { sizeChart, type Room } from './sizes.ts';
import { estimatesOf, measureTitle } from './tables.ts';

type Words = Readonly<Record<string, unknown>>;

/** What one kind of chart says, whatever its size. */
interface Content {
  /** The end of its name, after its number. */
  readonly subject: string;
  readonly title: string;
  readonly caption: string;
  readonly table: Table;
  readonly words: Words;
}

/** The curves of more cells cannot be read in one chart, so they are drawn only if the study names them. */
const unaskedCellsMax = 64;

/**
 * The study's own charts. If none of them has curves, each measure that the study asks about follows by round, and the
 * first of these that is no cost of rounds also by time and by bytes.
 */
export function listCharts({ plan, curves, entries }: StudySummary): DecodedChart[] {
  const hasOwnCurves = plan.charts.some(({ chart }) => chart === 'study-curves');
  if (hasOwnCurves || plan.cells.length > unaskedCellsMax) return [...plan.charts];
  const has = (by: string, y: string): boolean => curves.some((one) => one.by === by && one.measure.column === y);
  const asked = plan.curves.filter(({ isAsked, column }) => isAsked && has('round', column));
  // Only the curve of a reported measure names the round of its figure.
  const main = asked.find((one) => entries.some((entry) => typeof entry.curves?.[figureName(one)]?.round === 'number'));
  const added = asked.flatMap(({ column: y }) =>
    (y === main?.column ? curveAxes : ['round']).flatMap((x) =>
      has(x, y) ? { chart: 'study-curves' as const, x, y } : [],
    ),
  );
  return [...plan.charts, ...added];
}

/** The charts of a study, in their order. Throws `ChartRefused`. */
export function studyCharts(summary: StudySummary, charts: readonly DecodedChart[]): Promise<PageChart[]> {
  const placed = charts.map((words) => ({ words, axes: placeAxes(words, summary.plan.axes, charts) }));
  const seriesAxes = placed.filter(({ words }) => !hasFields(words)).map(({ axes }) => axes.series);
  return Promise.all(
    placed.map(async ({ words, axes }, index): Promise<PageChart> => {
      const template = await readChart(words.chart);
      const content = describeChart(summary, words, axes);
      const looks = { ...chooseLooks(axes.series, seriesAxes), seriesOrder: listSeries(axes.series) };
      const specify = (room: Room): ChartSpecification => {
        const { columns, sizes } = sizeChart(words, summary.plan.axes, axes, room);
        return withPanels(withWords(template, { ...sizes, ...looks, ...content.words }), axes, columns);
      };
      return {
        // The name is also that of the chart's files, and a trainer's metric may have slashes and spaces.
        name: `${index + 1}-${content.subject.replaceAll(/[^\w-]/gu, '-')}`,
        title: words.title ?? content.title,
        caption: content.caption,
        specification: specify('wide'),
        narrow: specify('narrow'),
        tables: { table: content.table },
      };
    }),
  );
}

const curveTitles: Readonly<Record<string, readonly [axis: string, inSentence: string]>> = {
  round: ['round', 'round'],
  seconds: ['virtual time (s)', 'virtual time'],
  bytes: ['bytes sent by all nodes', 'bytes sent'],
};

/** Bytes are written as 20k and 1.5M. */
const axisOfUnit = (unit: string): Words => (unit === 'B' ? { labelExpr: "format(datum.value, '~s')" } : {});

function describeChart(summary: StudySummary, words: DecodedChart, axes: ChartAxes): Content {
  const count = summary.plan.seeds.length;
  const seeds = count === 1 ? 'one seed' : `${count} seeds`;
  const mean = `the mean over ${seeds}`;
  const meanWithInterval = count === 1 ? mean : `${mean} with its 95 % interval`;
  if (words.chart === 'study-curves') return describeCurves(summary, words, axes, mean);

  if (words.chart === 'study-trade-off') {
    const [x, y] = [measureTitle(measureNamed(summary, words.x)), measureTitle(measureNamed(summary, words.y))];
    const rounds = describeRounds(
      summary,
      [words.x, words.y].flatMap((column) => estimatesOf(summary, column)),
    );
    const lacking = 'A cell in which runs failed or lack a figure has no point.';
    return {
      subject: words.y,
      title: `${words.y} against ${words.x}`,
      caption: [`${y} against ${x}: a point for each cell, ${meanWithInterval}.`, lacking, ...rounds].join(' '),
      table: tradeOffTable(summary, axes, words.x, words.y),
      words: { x, y },
    };
  }

  const x = axisNamed(summary, words.x);
  if (hasFields(words)) {
    const y = axisNamed(summary, words.y);
    const ofAxes = { x: x.title, y: y.title, xOrder: listSeries(x), yOrder: listSeries(y) };
    if (words.chart === 'study-regions') {
      return {
        subject: 'regions',
        title: `Regions by ${x.title} and ${y.title}`,
        caption: regionsCaption(words, seeds),
        table: regionsTable(summary, axes, [x, y], words),
        words: { ...ofAxes, scale: regionScale(words) },
      };
    }
    const measure = measureNamed(summary, words.colour!);
    return {
      subject: measure.column,
      title: `${measure.column} by ${x.title} and ${y.title}`,
      caption: captionOf(summary, measure, `${mean}; the fuller the colour, the higher`),
      table: heatTable(summary, axes, [x, y], measure.column),
      words: ofAxes,
    };
  }

  const measure = measureNamed(summary, words.y);
  const xOrder = x.values.map(({ label }) => label);
  const isNumeric = xOrder.every((label) => typeof label === 'number');
  return {
    subject: words.y,
    title: `${words.y} by ${x.title}`,
    caption: captionOf(summary, measure, meanWithInterval),
    table: seriesTable(summary, axes, x, words.y),
    words: {
      x: x.title,
      y: measureTitle(measure),
      xOrder,
      xType: isNumeric ? 'quantitative' : 'ordinal',
      xScale: isNumeric ? { zero: false, nice: false, padding: 10 } : { domain: xOrder },
      xFormat: isNumeric ? ',~r' : undefined,
      isNumeric,
      yAxis: axisOfUnit(measure.unit),
    },
  };
}

function describeCurves(summary: StudySummary, { x, y }: DecodedChart, axes: ChartAxes, mean: string): Content {
  const { seeds, curves } = summary.plan;
  const measure = curves.find(({ column }) => column === y)!;
  const table = curveTable(summary, axes, x, measure);
  const [xTitle, inSentence] = curveTitles[x]!;
  const hasEarlier = table.rows.some((row) => row[table.columns.indexOf('earlier')] !== 0);
  const sentences = [
    `${measureTitle(measure)}: ${mean}${seeds.length > 1 ? ', in a band of ± one standard deviation' : ''}.`,
    ...(x === 'round' ? [] : ['The axis begins with the first round, and each run counts with its latest value.']),
    ...(hasEarlier
      ? ['Where a line is dotted, some runs have no value of that round, and count with their latest.']
      : []),
  ];
  const xAxis = x === 'round' ? { tickMinStep: 1, format: ',d' } : axisOfUnit(x === 'bytes' ? 'B' : 's');
  return {
    subject: `${y}-by-${x}`,
    title: `${y} by ${inSentence}`,
    caption: sentences.join(' '),
    table,
    words: { x: xTitle, y: measureTitle(measure), xAxis, yAxis: axisOfUnit(measure.unit) },
  };
}

/** The caption of a chart of one figure for each cell. It explains only the notes that the chart has. */
function captionOf(summary: StudySummary, measure: ChosenMeasure, meaning: string): string {
  const estimates = estimatesOf(summary, measure.column);
  const isWhole = estimates.every(({ missing, failed }) => missing + failed === 0);
  return [
    `${measureTitle(measure)}: ${meaning}.`,
    ...(isWhole ? [] : ['Where runs failed or never reached the figure, their count is shown instead of a mean.']),
    ...describeRounds(summary, estimates),
  ].join(' ');
}

function measureNamed({ plan }: StudySummary, column: string): ChosenMeasure {
  const found = columnsOf(plan).find((measure) => measure.column === column);
  return present(found, `the measure "${column}"`);
}

/** The specification with every text `$word` replaced by that word's value. */
function withWords(specification: ChartSpecification, words: Words): ChartSpecification {
  const replaced = (value: unknown): unknown => {
    if (typeof value === 'string') {
      return value.startsWith('$') && Object.hasOwn(words, value.slice(1)) ? words[value.slice(1)] : value;
    }
    if (Array.isArray(value)) return value.map(replaced);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, replaced(part)]));
  };
  return replaced(specification) as ChartSpecification;
}

function axisNamed({ plan }: StudySummary, name: string): Axis {
  const found = plan.axes.find((axis) => axis.name === name);
  return present(found, `the axis "${name}"`);
}
