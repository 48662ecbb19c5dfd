/**
 * The options and the result of a run: the contract between execute and its callers.
 *
 * Types only. cli/verdict-line formats a result as text; its JSON form is `verdict`, the same object that verdict.json
 * holds.
 */
import type { TaskCache } from '../compute/task-cache.ts';
import type { StepperName } from '../host/stepper/stepper.ts';
import type { FailureReportInput } from '../judge/failure-report.ts';
import type { Finding } from '../judge/verdict.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Observation } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import type { Abort } from '../kernel/verdicts/aborts.ts';
import type { Supplies } from '../scenario/prepare.ts';
import type { Registry } from '../scenario/registry.ts';
import type { WireForm } from '../simulator/world-options.ts';
import type { BreakPoint } from './break-point.ts';
import type { CallCounts } from './call-tally.ts';
import type { VerdictFile } from './folder/verdict-file.ts';

/** The progress of a run. */
export interface RunProgress {
  readonly virtualUs: Micros;
  readonly events: number;
  /** Set in the world `direct`, which has no virtual time, and whose events are tasks. */
  readonly isDirect?: true;
  readonly wallSeconds: number;
  /** The latest round that was opened, and the total number of rounds. Both are null if the scenario has no rounds. */
  readonly round: number | null;
  readonly rounds: number | null;
  /** The latest value of each measure. */
  readonly measures: Readonly<Record<string, number>>;
  /** The round in which each of those values was measured, for the measures that have rounds. */
  readonly measuredRounds?: Readonly<Record<string, number>>;
  /** Properties known to be violated; missing where the judge reads the journals later. */
  readonly findings?: () => readonly Finding[];
  /**
   * Computes the network's status on demand, since most progress is never shown. It is absent if no network runs, as
   * when journals are judged.
   */
  readonly standing?: () => Standing;
}

/** The current status of the network. */
export interface Standing {
  readonly nodesUp: number;
  /** Ids of the faults in effect. */
  readonly activeFaults: readonly string[];
}

export interface RunOptions extends Pick<Supplies, 'onCarrierNote'> {
  /** The scenario file, for the role files that it names relative to itself. */
  readonly scenarioFile: string;
  /** Bytes of the data files that the scenario's sections ask for (see data-files.ts). */
  readonly files: ReadonlyMap<string, Uint8Array>;
  /** Ends the run as `interrupted`, with the results so far. */
  readonly signal: AbortSignal;
  /** Called often; the caller throttles what it shows. */
  readonly onProgress: (progress: RunProgress) => void;
  /** Called with the nodes' observations during the run. */
  readonly onObservation?: (observation: Observation) => void;
  /** Runs a second time, in a fresh process with an empty cache, and compares. */
  readonly twice: boolean;
  /** Steps each input twice and compares, which finds state outside of snapshots. */
  readonly pure?: boolean;
  /**
   * With `bytes`, each receiver decodes its own copy of a message; the default is `objects`. The choice does not affect
   * the run.
   */
  readonly wire?: WireForm | undefined;
  /**
   * The stepper that executes charts (see host/stepper). The default is the compiled stepper. The choice does not
   * affect the run.
   */
  readonly stepper?: StepperName;
  /** Compute threads; one per processor by default. */
  readonly threads?: number;
  /** A cache of task results to share between similar runs; by default each run has its own. */
  readonly taskMemory?: TaskCache;
  /** Nodes in one process of the world `tcp`; one by default. */
  readonly pack?: number;
  /** The nodes of a live run that train through WebGPU; none by default. */
  readonly webGpu?: readonly NodeId[];
  /** The run folder to write; undefined to write no folder. */
  readonly folder?: string;
  /**
   * The folder that reports name, if it differs from `folder`. A replay's temporary folder is gone when its reports are
   * read.
   */
  readonly shownFolder?: string;
  /** Symbolic links to be pointed at the folder: the newest run of all, and the newest of its scenario and seed. */
  readonly latest?: string;
  readonly newest?: string;
  /** Writes the report once the folder's other files are complete. Without it, the folder gets no report. */
  readonly writeReport?: ReportWriter;
  /** Called with the reason when the report could not be written; the run and its verdict stay. */
  readonly onReportFailed?: (words: string) => void;
  /** The line to paste that repeats this run. */
  readonly replayLine: string;
  /** Stops in the debugger at an event; the run must have a folder, whose journal numbers events. */
  readonly breakPoint?: BreakPoint;
}

/**
 * Writes report.html into a run folder, whose roles `registry` describes. It may return lines for the summary. Throws
 * `FolderRefused`.
 */
export type ReportWriter = (folder: string, registry: Registry) => Promise<readonly string[] | void>;

export interface RunResult {
  readonly verdict: VerdictFile;
  /** Why a simulated run has the verdict `aborted`. */
  readonly abort?: Abort;
  /** The failure report, one screen of text; null when the run passed. */
  readonly report: string | null;
  /**
   * The data from which `report` was made. It is absent if the report only says that a replay differs, and for a live
   * replay.
   */
  readonly failure?: FailureReportInput;
  /** Lines that say which faults the failure needs, if that was examined. */
  readonly needLines?: readonly string[];
  /** The folder that was written, as the user would name it. */
  readonly folder: string | null;
  /** The last value of each measure. */
  readonly measures?: Readonly<Record<string, number>>;
  /** Why the training stopped before its last round, if it did. */
  readonly stopReason?: string | undefined;
  /** How the run's calls ended, if its scenario has calls. */
  readonly calls?: CallCounts;
  /** Why written calls without `expect` were declined, and why operations never worked, in words. */
  readonly refusals?: readonly string[] | undefined;
  /** Lines with the metrics of the delivered model, and the data that it has learned from. */
  readonly resultLines?: readonly string[];
  /** What the artifact of the model states, a line each. */
  readonly artifactLines?: readonly string[];
  /** How each job of a network with invitations has ended. */
  readonly jobLines?: readonly string[];
  /** The statistics that the run has computed in place of a model, as text. */
  readonly statisticsLines?: readonly string[];
  /** The lines of those tables of the report that belong in the summary. */
  readonly reportLines?: readonly string[];
  /** One sentence for each ignored file or credential that the run folder holds. */
  readonly disclosures?: readonly string[];
  /** Sentences on what became of an earlier run at the same path. */
  readonly notes?: readonly string[];
}
