/**
 * What a hunt is, as data: its scenarios, its seeds, and the work units derived from them.
 *
 * Types only. They form the interface between the planner of a hunt, the executors of its runs (local processes or
 * queue workers) and the recorder of its results. Everything is plain enough to be sent as JSON.
 */
import type { RunFigures } from '../processes/process-messages.ts';
import type { LedgerEntry, RunKey } from '../results/entry.ts';
import type { ListedFailure } from '../results/known-failures.ts';

/** One of a scenario's own role files. */
export interface HuntRoleFile {
  /** The role that the scenario takes from the file. */
  readonly name: string;
  /** The absolute path on the machine that planned the hunt. */
  readonly path: string;
  /** The path as the scenario file writes it, relative to that file. */
  readonly written: string;
  /** The digest of the file and of all files that it imports by path (scenario/role-files): 64 hexadecimal digits. */
  readonly digest: string;
}

/** One scenario of a hunt, with everything that another machine with the same code needs to resolve it for any seed. */
export interface HuntScenario {
  readonly name: string;
  /** The path of the file as the user wrote it, for messages and suggested commands. */
  readonly file: string;
  readonly text: string;
  /** Values of the `--set` flags, in their order. */
  readonly overrides: readonly string[];
  readonly roleFiles: readonly HuntRoleFile[];
  /**
   * Digest of the file's values with the overrides, its role files and data: 64 hexadecimal digits. It is the
   * scenario part of a run's key, the same for all seeds, and covers the parameters.
   */
  readonly digest: string;
  /** SHA-256 of each data file by name. */
  readonly data: Readonly<Record<string, string>>;
  /** Fault kinds that the scenario lists or that chaos may draw, named as `faultKind` names them. */
  readonly faultKinds: readonly string[];
  /** Whether the file or a flag fixes a seed that `--seed` would not replace. */
  readonly namesSeed: boolean;
  /**
   * Set if the subject of the test is a user's project (scenario/subprocesses/projects.ts), and not the roles that run
   * it.
   */
  readonly isProject?: true;
  /**
   * Set if its runs may depend on more than `digest` covers. A hunt by seeds then ends the digest with the time at which
   * it began, so that it reuses no earlier run (`stampPlan`).
   */
  readonly hasUnknownInputs?: true;
  /** The failures that the hunt counts without failing for them. Absent if there are none. */
  readonly knownFailures?: readonly ListedFailure[];
  /** The overrides that the user gave. It is set only if a baseline run has added further entries to `overrides`. */
  readonly givenOverrides?: readonly string[];
  /** What was measured in the baseline run, if that run passed. `criteria` are the overrides of `Lesson.criteria`. */
  readonly baseline?: {
    readonly wallSeconds: number;
    readonly rounds: readonly number[];
    readonly criteria: readonly string[];
  };
  /**
   * The baseline run, if it failed or was aborted. It then counts as the run of the first seed, and no other seed is
   * run.
   */
  readonly failedBaseline?: RunFigures;
}

export interface HuntPlan {
  /** `codeId` of scenario/identity: a worker with other code cannot execute these runs. */
  readonly code: string;
  readonly scenarios: readonly HuntScenario[];
  /** The seeds in the order in which they run, without duplicates. */
  readonly seeds: readonly number[];
}

/** Some seeds of one scenario. */
export interface HuntWork {
  /** The scenario's index in the plan. */
  readonly scenario: number;
  readonly seeds: readonly number[];
}

/** Hands out work one unit at a time, until no work is left or the caller stops asking. */
export interface WorkSource {
  /** The next unit; undefined when there is no more. Not called again until the previous call has resolved. */
  readonly take: () => Promise<HuntWork | undefined>;
}

/** Receives the results of runs as they end, in any order. */
export interface RunSink {
  readonly ended: (entry: LedgerEntry) => Promise<void>;
}

/** The key of one run of a hunt. */
export function huntKey(
  { code, scenarios }: Pick<HuntPlan, 'code' | 'scenarios'>,
  scenario: number,
  seed: number,
): RunKey {
  return { code, scenario: scenarios[scenario]!.digest, seed };
}
