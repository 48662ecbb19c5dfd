/** Event counts over time for all nodes: the curve of the overview. */
import type { RunOnPage } from '../state/run-on-page.ts';

const partsMax = 600;

/** Chosen so that most buckets have a few events. */
const partsFor = (events: number): number => Math.min(partsMax, Math.max(60, Math.floor(events / 8)));

/** Counts over [0, end]. Ignores the filter, so that the overview is stable. */
export function activityOf({ density, window, summary }: RunOnPage, end: number): Float64Array {
  const parts = partsFor(summary.events);
  const activity = new Float64Array(parts);
  if (density === undefined) {
    const { count, atUs } = window.value.columns;
    for (let place = 0; place < count; place += 1) {
      activity[Math.min(parts - 1, Math.floor((atUs[place]! / end) * parts))]! += 1;
    }
    return activity;
  }
  const { buckets, counts, fromUs, toUs } = density;
  for (let node = 0; node < summary.nodes.length; node += 1) {
    for (let bucket = 0; bucket < buckets; bucket += 1) {
      const at = fromUs + ((bucket + 0.5) / buckets) * (toUs - fromUs);
      activity[Math.min(parts - 1, Math.floor((at / end) * parts))]! += counts[node * buckets + bucket]!;
    }
  }
  return activity;
}
