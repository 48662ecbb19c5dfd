/**
 * Buggify points: places in a role where a simulated hunt makes it behave awkwardly and yet correctly.
 *
 * The idea is FoundationDB's (J. Zhou et al., "FoundationDB: A Distributed Unbundled Transactional Key Value
 * Store", SIGMOD 2021, §4; apple.github.io/foundationdb, "Simulation and Testing"): a point is enabled in a run
 * with some chance, 25 % there, and fires with 25 % each time that it is passed. It shortens a time-out, makes a
 * batch small or drops a cache, and never makes an answer wrong.
 *
 * Whether a point fires depends only on the input's dice, so replaying a node's inputs gives the same commands.
 * Points fire only in a simulation whose scenario enables them (`buggify: 25%`), and never live or under a checker.
 */
import { assert } from '../assert.ts';
import {
  buggifyRunOf,
  childKey,
  drawUniform,
  purposes,
  uniform,
  type BuggifyRun,
  type Dice,
  type DrawKey,
} from '../draws.ts';

/** The chance that an enabled point fires, each time that it is passed, unless it says otherwise. */
const firingChance = 0.25;

/** Receives the outcome of each enabled point. */
export type BuggifyListener = (point: string, fires: boolean) => void;

let listener: BuggifyListener | undefined;

/**
 * Sets the listener that counts enabled points; it does not affect outcomes. Returns the previous listener. Restore
 * that listener afterwards, because hunts (searches for failing runs) get their counts from it.
 */
export function listenToBuggify(hear: BuggifyListener | undefined): BuggifyListener | undefined {
  const replaced = listener;
  listener = hear;
  return replaced;
}

/**
 * Whether a role is to behave awkwardly here, now. Draws of one point change none of another: whether `point` is
 * enabled is drawn by (run, point), and whether it fires by (dice, point). A run that enables a larger share
 * enables all points that a smaller share does. A point that is passed very often fires with a smaller `chance`.
 */
export function buggify(dice: Dice, point: string, chance = firingChance): boolean {
  const run = buggifyRunOf(dice);
  if (run === undefined || !isPointEnabled(run, point)) return false;
  const fires = uniform(dice, `buggify ${point}`) < chance;
  listener?.(point, fires);
  return fires;
}

/** Whether a run enables a point at all. */
export function isPointEnabled({ run, share }: BuggifyRun, point: string): boolean {
  return drawUniform(childKey({ low: run | 0, high: 0x62756767 }, point), purposes.selection) < share;
}

/** The number of a run, from the key of its seed and salt. */
export function buggifyRunFrom(root: DrawKey, share: number): BuggifyRun {
  assert(share > 0 && share <= 1, `the share of enabled points must be above 0 and at most 1, got ${share}`);
  return { run: childKey(root, 'buggify').low >>> 0, share };
}
