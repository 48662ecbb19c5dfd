/**
 * The tree of runs. A *path* leaves another at a *point*, and adds *moves*: the faults that the search chose.
 *
 * The tree is plain data, from which a scenario follows. Checkpoints are only a cache of the worlds at its points.
 */
import type { Reseed } from '../../faults/faults.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { delayOf, endOfFault, type TimedFault } from '../../simulator/faults/steering.ts';

/** How a move came about, so that it can be made again: "whenever a node is elected, cut it off". */
export interface Origin {
  /** The hash of the kind of step or message at which it was made. */
  readonly occasion: number;
  /** Decides all its details. */
  readonly salt: number;
}

export interface Move {
  readonly fault: TimedFault;
  readonly origin: Origin;
  /** The node that counts towards `chaos.atOnce`, if any. */
  readonly victim?: NodeId;
}

export interface Path {
  /** The seed of its scenario. */
  readonly seed: number;
  /** Undefined for a run from the start. */
  readonly from: Point | undefined;
  /** The salt of its draws, if it changes at `from`. */
  readonly salt: number | undefined;
  /** Its own moves, and those that were not over at `from`, whose ends it may have changed. */
  readonly moves: Move[];
  /** The number in the id of its latest move. */
  lastNumber: number;
}

/** The moment at which all earlier events of a path have happened. */
export interface Point {
  readonly path: Path;
  readonly atUs: Micros;
}

export const beginOf = ({ fault }: Move): Micros => fault.trigger.atUs;

/** When a move has no more effect: it has ended, and what it delayed has been passed on. */
export const healedAt = ({ fault }: Move): Micros => endOfFault(fault) + delayOf(fault);

/** A point, and those at which its path and the ones before it left their parents. */
function* lineOf(last: Point): Generator<Point> {
  for (let point: Point | undefined = last; point !== undefined; point = point.path.from) yield point;
}

/** The moves that begin before a point, in order of time. */
export function movesBefore(point: Point): Move[] {
  const moves = new Map<string, Move>();
  for (const { path, atUs } of lineOf(point)) {
    for (const move of path.moves) {
      if (beginOf(move) < atUs && !moves.has(move.fault.id)) moves.set(move.fault.id, move);
    }
  }
  return [...moves.values()].sort((a, b) => beginOf(a) - beginOf(b));
}

/** The point at an earlier time on the way to another one; undefined for the start. */
export function earlierPoint(point: Point, atUs: Micros): Point | undefined {
  for (const { path } of lineOf(point)) if (atUs > (path.from?.atUs ?? 0)) return { path, atUs };
  return undefined;
}

/** The scenario that reaches a point, and has no later moves. `base` is that of the path's seed. */
export function scenarioTo(point: Point, base: ResolvedScenario): ResolvedScenario {
  const reseeds = [...lineOf(point)].flatMap(({ path: { from, salt } }): Reseed[] =>
    salt === undefined ? [] : [{ atUs: from?.atUs ?? 0, salt }],
  );
  return {
    ...base,
    faults: [...base.faults, ...movesBefore(point).map(({ fault }) => fault)],
    reseed: [...base.reseed, ...reseeds].sort((a, b) => a.atUs - b.atUs),
  };
}
