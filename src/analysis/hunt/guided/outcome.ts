/**
 * The outcome of the guided search of one scenario, over all of its lanes. A *lane* is the search of one process, and a
 * *find* is a failing scenario that a search has written to a file.
 */
import type { Finding, VerdictClass } from '../../../judge/verdict.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { findUnjudged } from '../../results/evidence.ts';
import type { CountedKnownFailure } from '../../results/known-failures.ts';
import type { FailureSketch } from '../../results/story.ts';
import type { SearchSubject, SearchTally } from '../../search/types.ts';
import type { HuntStop } from '../conduct.ts';

/** The time since the hunt began. Processor time is summed over all processes, including their start-up. */
export interface SpentTime {
  readonly wallSeconds: number;
  readonly processorSeconds: number;
}

/** How the run of a find fails. */
export interface FindFailure {
  readonly verdict: VerdictClass;
  readonly finding: Finding;
  readonly shape: string;
  /** The seed that the find's file names. It may differ from the seed of the search. */
  readonly seed: number;
  /** The number of faults in that file. */
  readonly faults: number;
  readonly sketch?: FailureSketch | undefined;
}

/** A scenario file in found/ that fails. */
export interface StoredFind extends FindFailure {
  readonly path: string;
  /**
   * The number, from 1, of the run in its lane that found this failure. It is null for a find of an earlier search
   * whose file still fails.
   */
  readonly run: number | null;
}

/** A lane whose process ended unexpectedly. It counts as a failure. */
export interface LostLane {
  readonly lane: number;
  /** A sentence without its full stop. */
  readonly message: string;
}

/**
 * Why a search ended: its time or its runs were used up, `--first` met a failure (perhaps in an earlier scenario), it
 * reached the limit of distinct finds, the user interrupted it, its lanes were lost, or a run was aborted.
 */
export type SearchEnd = HuntStop | 'runs' | 'finds' | 'lost' | 'aborted';

export interface SearchOutcome {
  readonly name: string;
  /** The path of the scenario, as the user wrote it. */
  readonly file: string;
  readonly overrides: readonly string[];
  /** The scenario as it was opened, and as it resolves with the seed of the search. */
  readonly subject: SearchSubject & { readonly scenario: ResolvedScenario };
  /** The folder that contains found/ and corpus/. Several scenarios may share it. */
  readonly folder: string;
  readonly seed: number;
  /** The number of lanes that reported; 0 if the hunt ended before this scenario was searched. */
  readonly lanes: number;
  /**
   * Sums over the lanes, and the union of their situations. With several lanes, `situationsMetOnce` is an upper bound.
   */
  readonly tally: SearchTally;
  /** One find for each violated property and each kind of crash. The finds of this search come first. */
  readonly finds: readonly StoredFind[];
  readonly lost: readonly LostLane[];
  /** Each known failure, with its runs. It is absent if no known failures were listed. */
  readonly knownFailures?: readonly CountedKnownFailure[];
  /** Why a run was aborted, with the remedy. */
  readonly aborted?: string;
  /** The time from the hunt's start to the end of this scenario's search, so the last outcome has the hunt's total. */
  readonly spent: SpentTime;
  /**
   * The time until this search first found a failure. It is null if nothing failed, or if only the finds of earlier
   * searches failed.
   */
  readonly untilFirstFailure: SpentTime | null;
  readonly ended: SearchEnd;
}

/**
 * Lists what no run exercised: each `sometimes` that never held, each written fault that never hit, and each
 * expectation that was never judged.
 */
export function neverMet({ sometimes, idleFaults, evidence }: SearchTally): string[] {
  return [...Object.keys(sometimes).filter((name) => sometimes[name] === 0), ...idleFaults, ...findUnjudged(evidence)];
}

type Findings = Pick<SearchOutcome, 'finds' | 'lost' | 'tally'>;

/**
 * Whether runs failed, but every one passed when repeated from a cold start. That is one `nondeterministic` failure.
 */
export function isUnconfirmed({ finds, tally }: Findings): boolean {
  return finds.length === 0 && tally.unconfirmed > 0;
}

export function unconfirmedWords({ unconfirmed, firstUnconfirmed }: SearchTally): string {
  return `${counted(unconfirmed, 'run')} failed, but passed when repeated from a cold start; the first: ${firstUnconfirmed}`;
}

export function distinctFailures(outcome: Findings): number {
  return outcome.finds.length + outcome.lost.length + Number(isUnconfirmed(outcome));
}

/** The class of a guided hunt. A hunt that made no runs is vacuous. */
export function searchClass(outcomes: readonly Findings[]): 'found' | 'clean' | 'vacuous' {
  if (outcomes.some((outcome) => distinctFailures(outcome) > 0)) return 'found';
  return outcomes.some(({ tally }) => tally.runs === 0 || neverMet(tally).length > 0) ? 'vacuous' : 'clean';
}

/** Like `searchClass`, for outcomes that may have been aborted. `found` takes precedence over `aborted`. */
export function guidedClass(outcomes: readonly SearchOutcome[]): ReturnType<typeof searchClass> | 'aborted' {
  const classWithoutAborts = searchClass(outcomes);
  return classWithoutAborts !== 'found' && outcomes.some(({ aborted }) => aborted !== undefined)
    ? 'aborted'
    : classWithoutAborts;
}

/** The processor time of this process since its start, on all of its threads. */
export function ownProcessorSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / microsPerSecond;
}
