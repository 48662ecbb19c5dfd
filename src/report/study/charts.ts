/**
 * The charts of a study: specifications from reports/charts/study-*.json with the study's own titles.
 *
 * A specification has `"$x"`, `"$y"` and so on in place of the study's titles. Each such string is replaced
 * as a whole by a value, so that no text of a study can change the structure of a specification.
 */
import { columnsOf } from '../../analysis/study/contrasts.ts';
import type { Axis } from '../../analysis/study/grid.ts';
import type { StudySummary } from '../../analysis/study/summary.ts';
import type { ChartWords } from '../../analysis/study/words.ts';
import { present } from '../../kernel/assert.ts';
import { readChart, type ChartSpecification } from '../chart.ts';
import type { PageChart } from '../figure.ts';
import { regionsCaption, regionScale, regionsTable } from './regions.ts';
import { heatTable, measureTitle, missingTable, seriesTable, tradeOffTable } from './tables.ts';

type Words = Readonly<Record<string, unknown>>;

/** All charts that a study defines, in its order. Throws `ChartRefused`. */
export async function studyCharts(summary: StudySummary): Promise<PageChart[]> {
  const charts: PageChart[] = [];
  for (const [index, words] of summary.plan.charts.entries()) charts.push(await studyChart(summary, words, index));
  return charts;
}

async function studyChart(summary: StudySummary, words: ChartWords, index: number): Promise<PageChart> {
  const specification = await readChart(words.chart);
  const { plan } = summary;
  const axis = (name: string): Axis => axisNamed(summary, name);
  const seeds = plan.seeds.length === 1 ? 'one seed' : `${plan.seeds.length} seeds`;
  const colour = words.colour === undefined || words.chart === 'study-heat' ? undefined : axis(words.colour);
  if (words.chart === 'study-trade-off') {
    const x = titleOf(summary, words.x);
    const y = titleOf(summary, words.y);
    return {
      name: nameChart(index, words.y),
      title: words.title ?? `${words.y} against ${words.x}`,
      caption:
        `${y} against ${x}: a point for each cell, the mean over ${seeds}${plan.seeds.length > 1 ? ' with 95 % intervals' : ''}. ` +
        'A cell in which runs failed or lack a figure has no point.',
      specification: withWords(specification, {
        x,
        y,
        colour: colour?.title ?? 'series',
        legend: colour ? legendOf(colour) : null,
      }),
      tables: { table: tradeOffTable(summary, words.x, words.y, colour) },
    };
  }
  const x = axis(words.x);
  if (words.chart === 'study-regions') {
    const y = axis(words.y);
    const xOrder = x.values.map(({ label }) => String(label));
    const yOrder = y.values.map(({ label }) => `${y.title}: ${label}`);
    return {
      name: `${index + 1}-regions`,
      title: words.title ?? `Regions by ${x.title} and ${y.title}`,
      caption: regionsCaption(words, seeds),
      specification: withWords(specification, { x: x.title, xOrder, yOrder, scale: regionScale(words) }),
      tables: { table: regionsTable(summary, words, x, y) },
    };
  }
  if (words.chart === 'study-heat') {
    const y = axis(words.y);
    const column = words.colour!;
    return {
      name: nameChart(index, column),
      title: words.title ?? `${column} by ${x.title} and ${y.title}`,
      caption: `${titleOf(summary, column)}: the mean over ${seeds}; the fuller the colour, the higher.${missingWords(summary, column)}`,
      specification: withWords(specification, { x: x.title, y: y.title }),
      tables: { table: heatTable(summary, x, y, column) },
    };
  }
  const fields = { x, colour, column: words.y };
  const table = seriesTable(summary, fields);
  const isNumeric = x.values.every(({ label }) => typeof label === 'number');
  const series = new Set(table.rows.map((row) => row.at(-1)));
  return {
    name: nameChart(index, words.y),
    title: words.title ?? `${words.y} by ${x.title}`,
    caption:
      `${titleOf(summary, words.y)}: the mean over ${seeds}${plan.seeds.length > 1 ? ' with its 95 % interval' : ''}.` +
      missingWords(summary, words.y),
    specification: withWords(specification, {
      x: x.title,
      y: titleOf(summary, words.y),
      colour: colour?.title ?? 'series',
      xOrder: x.values.map(({ label }) => label),
      xType: isNumeric ? 'quantitative' : 'ordinal',
      xScale: isNumeric ? { zero: false, nice: false } : {},
      legend: series.size > 1 ? legendOf(colour) : null,
    }),
    tables: { table, missing: missingTable(summary, fields) },
  };
}

/** The name is also that of the chart's files, and a trainer's metric may have slashes and spaces. */
const nameChart = (index: number, column: string): string => `${index + 1}-${column.replaceAll(/[^\w-]/gu, '-')}`;

/** The reasons why some settings have no point; empty where all of them have one. */
function missingWords({ estimates }: StudySummary, column: string): string {
  const isWhole = estimates.every(
    ({ measure, missing, failed }) => measure.column !== column || missing + failed === 0,
  );
  return isWhole ? '' : ' Where runs failed or never reached the figure, their count is shown instead of a mean.';
}

/** Rows of four names fit a chart's width; without opaque symbols the legend would be as pale as the bands. */
function legendOf(colour: Axis | undefined): Words {
  return { title: colour?.title ?? null, titleLimit: 400, columns: 4, symbolOpacity: 1 };
}

function titleOf({ plan }: StudySummary, column: string): string {
  return measureTitle(
    present(
      columnsOf(plan).find((measure) => measure.column === column),
      `the measure "${column}"`,
    ),
  );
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
