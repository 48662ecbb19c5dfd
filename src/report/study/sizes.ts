/** The sizes of a study's chart, on a wide page or in a file, and on a phone. All are in pixels. */
import type { Axis } from '../../analysis/study/grid.ts';
import type { DecodedChart } from '../../analysis/study/words.ts';
import { listSeries } from './looks.ts';
import { hasFields, type ChartAxes } from './panels.ts';

const roomWidths = { wide: 1_020, narrow: 340 } as const;
export type Room = keyof typeof roomWidths;

const plotWidths = { min: 240, max: 560 } as const;
/** The field of a cell is `narrowest` only where the room is too small for one panel. */
const fieldWidths = { narrowest: 44, min: 68, max: 104 } as const;
const characterWidth = 6;

const widthOfLabels = (axis: Axis | undefined): number =>
  characterWidth * listSeries(axis).reduce((most, { length }) => Math.max(most, length), 0);

/** The number of panels side by side, and the values for the sizes in a specification. */
export function sizeChart(
  words: DecodedChart,
  allAxes: readonly Axis[],
  { series, panels }: ChartAxes,
  room: Room,
): { readonly columns: number; readonly sizes: Readonly<Record<string, unknown>> } {
  const [x, y] = [words.x, words.y].map((wanted) => allAxes.find(({ name }) => name === wanted));
  const across = x?.values.length ?? 1;
  const rows = words.chart === 'study-magnitudes' ? x : hasFields(words) ? y : undefined;
  const axisWidth = rows === undefined ? 70 : 40 + widthOfLabels(rows);

  // A row of panels has the values of the last axis. If they do not fit, they are divided evenly among several rows.
  const widthMin = hasFields(words) ? across * fieldWidths.min : plotWidths.min;
  const fitting = Math.max(1, Math.floor(roomWidths[room] / (widthMin + axisWidth)));
  const inRow = panels.at(-1)?.values.length ?? 1;
  const columns = Math.ceil(inRow / Math.ceil(inRow / fitting));

  const available = Math.max(plotWidths.min / 2, Math.floor(roomWidths[room] / columns) - axisWidth);
  const width = Math.min(plotWidths.max, available);
  const fieldWidth = Math.max(fieldWidths.narrowest, Math.min(fieldWidths.max, Math.floor(available / across)));
  const labelRoom = hasFields(words) ? fieldWidth : width / across;
  const legendColumns = Math.max(
    1,
    Math.floor((columns * (width + axisWidth) - axisWidth) / (30 + widthOfLabels(series))),
  );
  // No limit cuts a name off or leaves a series out. Without opaque symbols, the legend would be as pale as the bands.
  const wholeLegend = { titleLimit: 0, labelLimit: 0, symbolLimit: 0, symbolOpacity: 1 };
  const sizes = {
    width,
    height: Math.max(200, Math.round(width * 0.56)),
    fieldWidth,
    labelAngle: widthOfLabels(x) > labelRoom ? -40 : 0,
    legend: series === undefined ? null : { title: series.title, columns: legendColumns, ...wholeLegend },
    regionColumns: room === 'wide' ? 6 : 1,
  };
  return { columns, sizes };
}
