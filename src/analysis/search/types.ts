/** What a guided search is given, and what it reports. All results are plain enough to be sent between processes. */
import type { Finding, VerdictClass } from '../../judge/verdict.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { SourceNode } from '../../scenario/text/source.ts';
import type { Evidence } from '../results/evidence.ts';
import type { StrategyTally } from './strategies.ts';

/** The scenario to search. */
export interface SearchSubject {
  /** The opened file with its overrides (`openScenario`), which resolves without problems. */
  readonly root: SourceNode;
  /** The registry, into which the scenario's role files and modules have been imported. */
  readonly registry: Registry;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** The settings of one search. */
export interface SearchOptions {
  /** Decides every choice of the search. */
  readonly seed: number;
  /** The number of this search among parallel searches, from 0. Lanes with the same seed make different choices. */
  readonly lane: number;
  /** How many lanes divide the first seeds of `as: any` among themselves; 1 if left out. */
  readonly lanes?: number | undefined;
  /** What earlier searches of this scenario have kept (`GuidedSearch.corpus`). */
  readonly corpora?: readonly string[];
  /**
   * Identifies the code and scenario. A corpus of this version is used as it is; the runs of any other corpus are
   * repeated.
   */
  readonly version?: string;
  /** Ends the current run. */
  readonly signal?: AbortSignal;
}

/** A failure that has been repeated from a cold start. */
export interface Find {
  /** The failing scenario. It has no `chaos`: its faults are written out, and marked as drawn. */
  readonly scenario: ResolvedScenario;
  readonly verdict: VerdictClass;
  readonly finding: Finding;
  /** Equal for failures that have the same cause (judge/failure-shape). */
  readonly shape: string;
  /** The trace hash that `orrery run` prints for the scenario. */
  readonly trace: string;
  /** The number of the run that first found the failure, from 1. */
  readonly run: number;
}

/** The counts of a search so far. A *run* starts from a checkpoint, or from the scenario's start. */
export interface SearchTally {
  readonly runs: number;
  /** Runs that went on to the scenario's end after their faults had healed. Only these judge liveness. */
  readonly wholeRuns: number;
  /** Runs that repeated a corpus. */
  readonly resumedRuns: number;
  readonly events: number;
  /** How the work was divided, by the name of each strategy. */
  readonly strategies: Readonly<Record<string, Readonly<StrategyTally>>>;
  readonly situations: number;
  /** Situations that only one run has reached. */
  readonly situationsMetOnce: number;
  /** How `situations` grew; at most 200 points. */
  readonly curve: readonly { readonly runs: number; readonly situations: number }[];
  /** The most faults on the way to a kept checkpoint. */
  readonly faultsMax: number;
  /** For each permitted kind of fault: how many faults were injected (`there`), and how many of them hit something. */
  readonly faultKinds: Readonly<Record<string, { readonly there: number; readonly hit: number }>>;
  /** In how many runs each `sometimes` held. */
  readonly sometimes: Readonly<Record<string, number>>;
  /** Written faults that hit in no run. */
  readonly idleFaults: readonly string[];
  /** Invariants that applied in no run. */
  readonly unexercised: readonly string[];
  /** In how many runs each expectation was judged, and how the calls of whole runs ended. */
  readonly evidence: Evidence;
  /** For each role, how often it was given each kind of message, timer or other event. */
  readonly inputs: Readonly<Record<string, Readonly<Record<string, number>>>>;
  /** Failed runs by the shape of their find. */
  readonly failures: Readonly<Record<string, number>>;
  /**
   * The number of runs with each known failure, by its index in the list. It is absent if no known failure occurred.
   */
  readonly knownFailures?: Readonly<Record<string, number>>;
  /** Failed runs that passed from a cold start, usually because a role or property keeps state elsewhere. */
  readonly unconfirmed: number;
  /** How the first unconfirmed run failed; empty if there was no such run. */
  readonly firstUnconfirmed: string;
  /** The bounds of faults, as the value of `chaos` in one line of YAML. */
  readonly bounds: string;
  /** Whether the search chose those bounds, because the scenario has no `chaos`. */
  readonly areBoundsAssumed: boolean;
}
