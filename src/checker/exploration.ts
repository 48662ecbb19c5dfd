/**
 * Options and results common to all explorers.
 *
 * An explorer works in slices: `advance(n)` expands at most n states. Only the caller checks clocks and signals,
 * between slices.
 */
import type { Discovery } from './discoveries.ts';
import type { VisitedStates } from './visited-states.ts';

export interface ExplorationOptions {
  readonly symmetry: boolean;
  readonly reduction: boolean;
  /** Visit no more states than this. */
  readonly statesMax: number;
  /** Take no more steps than this from an initial state. */
  readonly depthMax: number;
  /** States that are held as objects at a time; others are rebuilt from their path. */
  readonly heldStatesMax: number;
  /** Whether the first violation of an `always` ends the exploration. */
  readonly stopAtViolation: boolean;
}

export const wholeExploration: ExplorationOptions = {
  symmetry: false,
  reduction: false,
  statesMax: Number.POSITIVE_INFINITY,
  depthMax: Number.POSITIVE_INFINITY,
  heldStatesMax: 1_000_000,
  stopAtViolation: true,
};

/**
 * How an exploration ended: everything was visited; a violation ended it; or a bound left states out.
 */
export type ExplorationEnd = 'complete' | 'violation' | 'states-bound' | 'depth-bound';

export interface Exploration<State> {
  /** Expands at most `statesMax` more states. Returns whether the exploration is over. */
  advance(statesMax: number): boolean;
  /** How it ended; null while it goes on. */
  readonly end: ExplorationEnd | null;
  readonly visited: VisitedStates;
  /** States generated, duplicates included: the initial states, and one per action with a successor. */
  readonly generated: number;
  /** The most steps from an initial state to a visited one, along the path by which it was first met. */
  readonly depth: number;
  readonly found: readonly Discovery[];
  /** Terminal states in visiting order: their count, and the first of them. */
  readonly terminal: { readonly count: number; readonly first: number | null };
  /** The number of the state that is being expanded; null before the first state. */
  readonly leaving: number | null;
  /** A state of a given number, rebuilt. */
  stateOf(number: number): State;
}
