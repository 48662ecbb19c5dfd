/** Runs of the scenario `hostile-load`. */
import type { FloodKind } from '../../../src/faults/kinds/flood.ts';
import { verdictOf } from '../simulations/shipped-scenarios.ts';

/** Attempts a second and sources, each enough to overwhelm a node without controls. */
const strengths: Readonly<Record<FloodKind, readonly [number, number]>> = {
  sybil: [1_000, 32],
  eclipse: [500, 32],
  slowloris: [500, 8],
  replay: [1_000, 8],
  dials: [2_000, 8],
  wants: [1_000, 4],
  grafts: [4_000, 4],
  oversize: [300, 4],
  duplicates: [20_000, 4],
  forgeries: [15_000, 4],
};

/** The setting that leaves one flood, from 2 s to 6 s, and the restart of the workers. */
export function onlyFlood(kind: FloodKind, [perSecond, sources] = strengths[kind]): string {
  const flood = `{ nodes: { aggregator: all }, with: ${kind}, perSecond: ${perSecond}, sources: ${sources} }`;
  return `faults=[{ id: load, at: 2s, for: 4s, flood: ${flood} }, { id: restart, at: 3s, kill: { worker: all }, restart: 200ms }]`;
}

/** The honest share of service. */
export async function serviceOf(seed: number, ...set: readonly string[]): Promise<number> {
  let share = Number.NaN;
  await verdictOf('scenarios/hostile-load.yaml', seed, 'trained', {
    set,
    onObservation: ({ kind, data }) => {
      if (kind === 'world-floods-ended') share = data['share'] as number;
    },
  });
  return share;
}
