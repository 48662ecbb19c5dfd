/** What the comparisons with Flower, pfl and ByzFL share: each measures Orrery's two worlds and one Python program. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Figure } from './figure.ts';
import { comparedFigures, measureUsage, python, type Usage } from './flower.ts';

export const worlds = ['direct', 'sim'] as const;
export type World = (typeof worlds)[number];

/** One job in both worlds, and in the other tool. */
export type Usages = Readonly<Record<World | 'peer', Usage>>;

/** Gives `work` an empty folder, which is removed afterwards. */
export function inEmptyFolder<Result>(work: (folder: string) => Result): Result {
  const folder = mkdtempSync(join(tmpdir(), 'peer-'));
  try {
    return work(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Runs a script of peers/ on the job in a folder. */
export function measurePeer(folder: string, script: string): Usage {
  return measureUsage(folder, [python, '-B', join(import.meta.dirname, 'peers', script)]);
}

/** Each world beside the peer. Throws if the worlds' accuracies differ at all, or the peer's by more than `tolerance`. */
export function compareWorlds(name: string, peer: string, measured: readonly Usages[], tolerance: number): Figure[] {
  for (const { direct, sim } of measured) {
    if (direct.accuracy === sim.accuracy) continue;
    throw new Error(`the accuracy is ${direct.accuracy} in the world direct, and ${sim.accuracy} in the simulator`);
  }
  const figures = worlds.flatMap((world) => {
    const pairs = measured.map((usages) => [usages[world], usages.peer] as const);
    return comparedFigures(name, pairs, tolerance, [`Orrery ${world}`, peer]);
  });
  // The peer's own figures come with each world.
  return [...new Map(figures.map((figure) => [figure.what, figure])).values()];
}
