/** Messages between a guided hunt and the processes of its lanes. Types only. */
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import type { ListedFailure } from '../../results/known-failures.ts';
import type { SearchTally } from '../../search/types.ts';
import type { HuntScenario } from '../work.ts';
import type { FindFailure } from './outcome.ts';

/** What one lane is to search. */
export interface LaneOrder {
  readonly seed: number;
  readonly lane: number;
  /** How many lanes begin together (`SearchOptions.lanes`). */
  readonly lanes?: number;
  /** Null for no limit. */
  readonly runsMax: number | null;
  /** Identifies Orrery's code, the scenario and its roles. */
  readonly version: string;
  readonly corpora: readonly string[];
}

export interface LaneFailure extends FindFailure {
  /** Equal for failures of one property, and for crashes with one message. */
  readonly cause: string;
}

/** A failure that its lane has repeated from `text`. */
export interface LaneFind extends LaneFailure {
  readonly run: number;
  readonly scenario: ResolvedScenario;
  /** The scenario as a file in the place of the searched one. */
  readonly text: string;
}

/** The state of a lane. */
export interface LaneReport {
  readonly kind: 'report';
  readonly tally: SearchTally;
  /** At least the situations that no earlier report had. */
  readonly situations: readonly number[];
  readonly find: LaneFind | null;
  /** Null unless it was asked for. */
  readonly corpus: string | null;
  /** Since the start of its process. */
  readonly processorSeconds: number;
}

/** The scenario or a corpus cannot be used. */
export interface LaneRefusal {
  readonly kind: 'refused';
  readonly message: string;
}

/** What a hunt learns of a lane. `lost` is the end of a sentence that begins with "its process". */
export type LaneNews =
  | LaneReport
  | LaneRefusal
  | { readonly kind: 'lost'; readonly lost: string }
  | { readonly kind: 'aborted'; readonly message: string };

export type LaneSource = Pick<HuntScenario, 'file' | 'text' | 'overrides'>;

export type ToLane =
  | { readonly kind: 'setup'; readonly dataFolder: string | undefined }
  /** Runs an earlier find. */
  | {
      readonly kind: 'repeat';
      readonly file: string;
      readonly causeKey: string;
      readonly overrides: readonly string[];
      readonly knownFailures: readonly ListedFailure[];
    }
  | { readonly kind: 'open'; readonly source: LaneSource; readonly order: LaneOrder }
  /** Searches until a find, or until the time or the runs are used up. */
  | { readonly kind: 'advance'; readonly timeMs: number; readonly runs: number; readonly wantsCorpus: boolean }
  /** Ends the run under way; it has no answer. */
  | { readonly kind: 'stop' };

export type FromLane =
  | { readonly kind: 'ready' }
  /**
   * `isExcused`: the run fails, but neither as it did nor in a way that a search counts. `isKnown`: it fails only in
   * ways that the scenario lists as known.
   */
  | {
      readonly kind: 'repeated';
      readonly failure: LaneFailure | null;
      readonly isExcused: boolean;
      readonly isKnown?: boolean;
    }
  | LaneReport
  | LaneRefusal;
