/** Which axis of a study a chart shows by colour, and which ones make panels. */
import type { Axis, Cell } from '../../analysis/study/grid.ts';
import type { DecodedChart } from '../../analysis/study/words.ts';
import type { ChartSpecification } from '../chart.ts';

export interface ChartAxes {
  /** The axis with a line or bar for each of its values. */
  readonly series: Axis | undefined;
  /** Of a trade-off: the axis whose values are the points of a line. */
  readonly along: Axis | undefined;
  /** Each combination of their values has a panel. */
  readonly panels: readonly Axis[];
}

/** Whether a chart has a field for each cell, and so no series. */
export const hasFields = ({ chart }: DecodedChart): boolean => chart === 'study-heat' || chart === 'study-regions';

/**
 * Gives every axis with several values a place in a chart. Without `colour`, the series are those of another chart, or
 * else of an axis of names, such as algorithms, rather than of numbers.
 */
export function placeAxes(words: DecodedChart, axes: readonly Axis[], charts: readonly DecodedChart[]): ChartAxes {
  const { chart, x, y, colour } = words;
  const isTradeOff = chart === 'study-trade-off';
  const taken = hasFields(words) ? [x, y] : isTradeOff || chart === 'study-curves' ? [colour] : [x, colour];
  const free = axes.filter(({ name, values }) => values.length > 1 && !taken.includes(name));
  if (hasFields(words)) return { series: undefined, along: undefined, panels: free };

  const along = isTradeOff ? free.shift() : undefined;
  const series =
    axes.find(({ name }) => name === colour) ??
    free.find(({ name }) => charts.some((other) => !hasFields(other) && other.colour === name)) ??
    free.find(({ values }) => values.some(({ label }) => typeof label === 'string')) ??
    free[0];
  return { series, along, panels: free.filter((axis) => axis !== series) };
}

/** The columns that place a cell in a chart. */
export const placeColumns = ['panel', 'order', 'series'];

/** The values of `placeColumns`. The title of a panel is never empty, which vega would read as a missing value. */
export function placeCell({ labels, index }: Cell, { series, panels }: ChartAxes): [string, number, string] {
  const panel = panels.map(({ name, title }) => `${title}: ${labels[name]}`).join(' · ') || ' ';
  return [panel, index, series === undefined ? '' : String(labels[series.name])];
}

/** Titles stand along their axes, as in papers, so that they leave the top of a panel to its name. */
const config = {
  axisY: { titleAnchor: 'middle', titleAlign: 'center', titleAngle: -90, titleX: null, titleY: null },
  axisX: { tickCount: 6 },
  legend: { offset: 12 },
  padding: 4,
};

/** Repeats the plot of a specification for each panel. All panels have the same scales. */
export function withPanels(
  specification: ChartSpecification,
  { panels }: ChartAxes,
  columns: number,
): ChartSpecification {
  if (panels.length === 0) return { ...specification, config };
  const { $schema, description, data, ...spec } = specification;
  const header = { labelColor: 'var(--ink)', labelFontSize: 12, labelFontWeight: 600, labelPadding: 6 };
  return {
    $schema,
    description,
    data,
    config,
    facet: { field: 'panel', type: 'nominal', title: null, sort: { field: 'order', op: 'min' }, header },
    columns,
    spec,
    resolve: { axis: { x: 'independent', y: 'independent' } },
  };
}
