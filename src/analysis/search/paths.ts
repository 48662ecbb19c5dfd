/**
 * The tree of a search's runs. A `Path` is one run: it branches from an earlier path at a `Point` in time, and adds
 * mutations, which are the faults that the search chose.
 *
 * The tree is plain data, and `scenarioTo` turns any point of it into an ordinary scenario. Checkpoints are only a
 * cache of the simulation's state at these points.
 */
import type { Reseed } from '../../faults/faults.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { delayOf, endOfFault, type TimedFault } from '../../simulator/faults/steering.ts';

/**
 * How a mutation was chosen. A later branch can use this to repeat it, as in "whenever a node is elected, cut it off".
 */
export interface Origin {
  /** The hash of the kind of step or message at which the mutation was made. */
  readonly eventClass: number;
  /** The seed from which the details of the mutation were drawn. */
  readonly salt: number;
}

/** A fault that the search has added to a run. */
export interface Mutation {
  readonly fault: TimedFault;
  readonly origin: Origin;
  /** The node that counts towards `chaos.atOnce`, if any. */
  readonly victim?: NodeId;
}

/** One run of the search, as its difference from the run off which it branches. */
export interface Path {
  /** The seed of the path's scenario. */
  readonly seed: number;
  /** The point at which this path branches off; undefined for a run from the start. */
  readonly from: Point | undefined;
  /** A new seed for the run's latencies and other draws from `from` on. It is undefined if the draws stay the same. */
  readonly salt: number | undefined;
  /**
   * The path's own mutations, and the inherited ones that were still active at `from`, whose ends the path may have
   * changed.
   */
  readonly mutations: Mutation[];
  /** The number in the fault id of the path's latest mutation. */
  lastNumber: number;
}

/** A moment of a path: all events before `atUs` have happened. */
export interface Point {
  readonly path: Path;
  readonly atUs: Micros;
}

/** The time at which a mutation's fault begins. */
export const beginOf = ({ fault }: Mutation): Micros => fault.trigger.atUs;

/**
 * The time from which a mutation has no more effect: its fault has ended, and the frames that it delayed have been
 * passed on.
 */
export const healedAt = ({ fault }: Mutation): Micros => endOfFault(fault) + delayOf(fault);

/** Yields a point, and then the points at which its path and each ancestor of that path branched off. */
function* ancestryOf(last: Point): Generator<Point> {
  for (let point: Point | undefined = last; point !== undefined; point = point.path.from) yield point;
}

/** The mutations that begin before a point, in order of time. */
export function mutationsBefore(point: Point): Mutation[] {
  const mutations = new Map<string, Mutation>();
  for (const { path, atUs } of ancestryOf(point)) {
    for (const mutation of path.mutations) {
      if (beginOf(mutation) < atUs && !mutations.has(mutation.fault.id)) mutations.set(mutation.fault.id, mutation);
    }
  }
  return [...mutations.values()].sort((a, b) => beginOf(a) - beginOf(b));
}

/** The point at an earlier time on the way to another one; undefined for the start. */
export function earlierPoint(point: Point, atUs: Micros): Point | undefined {
  for (const { path } of ancestryOf(point)) if (atUs > (path.from?.atUs ?? 0)) return { path, atUs };
  return undefined;
}

/** The scenario that reaches a point, and has no later mutations. `base` is the scenario of the path's seed. */
export function scenarioTo(point: Point, base: ResolvedScenario): ResolvedScenario {
  const reseeds = [...ancestryOf(point)].flatMap(({ path: { from, salt } }): Reseed[] =>
    salt === undefined ? [] : [{ atUs: from?.atUs ?? 0, salt }],
  );
  return {
    ...base,
    faults: [...base.faults, ...mutationsBefore(point).map(({ fault }) => fault)],
    reseed: [...base.reseed, ...reseeds].sort((a, b) => a.atUs - b.atUs),
  };
}
