/** Paints the strip of the overview. */
import type { RunSummary } from '../../src/explorer/api.ts';
import type { TimeView } from '../diagram/time-scale.ts';
import { colour } from '../state/theme.ts';

export interface OverviewState {
  readonly summary: RunSummary | undefined;
  readonly width: number;
  readonly view: TimeView;
  readonly end: number;
  readonly activity: Float64Array | undefined;
  readonly selectedAt: number | undefined;
  readonly partsAtUs: number | undefined;
}

export const overviewHeight = 44;

export function paintOverview(canvas: HTMLCanvasElement, state: OverviewState): void {
  const { summary, width, view, end, activity, selectedAt, partsAtUs } = state;
  const { faults = [], findings = [] } = summary ?? {};
  const ratio = window.devicePixelRatio;
  Object.assign(canvas, { width: Math.round(width * ratio), height: Math.round(overviewHeight * ratio) });
  const context = canvas.getContext('2d')!;
  context.scale(ratio, ratio);
  const xOf = (at: number): number => (at / end) * width;
  context.fillStyle = colour('panel');
  context.fillRect(0, 0, width, overviewHeight);
  context.fillStyle = colour('bad');
  context.globalAlpha = 0.16;
  for (const { beginUs, endUs } of faults) context.fillRect(xOf(beginUs), 0, Math.max(2, xOf(endUs) - xOf(beginUs)), 5);
  context.globalAlpha = 1;
  if (activity !== undefined) paintCurve(context, activity, width);
  paintRange(context, Math.max(0, xOf(view.from)), Math.min(width, xOf(view.to)), width);
  const marks = [
    ...findings.map(({ atUs }) => [atUs, 'bad'] as const),
    [partsAtUs, 'alert'] as const,
    [selectedAt, 'ink'] as const,
  ];
  for (const [at, name] of marks) {
    if (at === undefined) continue;
    context.fillStyle = colour(name);
    context.fillRect(Math.round(xOf(at)) - 1, 0, 2, overviewHeight);
  }
}

/** Heights are roots of the counts, so that a quiet stretch still shows beside a busy one. */
function paintCurve(context: CanvasRenderingContext2D, activity: Float64Array, width: number): void {
  const highest = Math.sqrt(activity.reduce((most, count) => Math.max(most, count), 1));
  context.fillStyle = colour('pale');
  context.beginPath();
  context.moveTo(0, overviewHeight);
  for (const [part, count] of activity.entries()) {
    const y = overviewHeight - (Math.sqrt(count) / highest) * (overviewHeight - 10);
    context.lineTo((part / activity.length) * width, y);
    context.lineTo(((part + 1) / activity.length) * width, y);
  }
  context.lineTo(width, overviewHeight);
  context.fill();
}

/** Dims the time outside the view, and frames the view with two handles. */
function paintRange(context: CanvasRenderingContext2D, left: number, right: number, width: number): void {
  context.fillStyle = colour('ground');
  context.globalAlpha = 0.66;
  context.fillRect(0, 0, left, overviewHeight);
  context.fillRect(right, 0, width - right, overviewHeight);
  context.globalAlpha = 1;
  context.strokeStyle = colour('link');
  context.lineWidth = 1.5;
  context.strokeRect(left + 0.75, 0.75, Math.max(1, right - left - 1.5), overviewHeight - 1.5);
  context.fillStyle = colour('link');
  for (const x of [left, right - 4]) context.fillRect(x, overviewHeight / 2 - 8, 4, 16);
}
