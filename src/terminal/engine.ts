/**
 * The interface between the verbs and the rest of Orrery: the built-in roles, and the functions that execute
 * and replay.
 *
 * Only verbs that need it load it, so that `--help` stays fast. Tests pass an engine of their own.
 */
import type { SystemDefinition } from '../authoring/actors/system.ts';
import type { ReportWriter, RunOptions, RunResult } from '../run/result.ts';
import type { ReplayRequest } from '../run/stored-scenario.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';

export interface Engine {
  readonly systems: readonly SystemDefinition[];
  readonly executeScenario: (scenario: ResolvedScenario, registry: Registry, options: RunOptions) => Promise<RunResult>;
  /**
   * Executes the scenario of a run folder again and compares the traces. The verdict is `nondeterministic`
   * where they differ, and the report names the first difference. Throws `FolderRefused` for a folder without
   * a run.
   */
  readonly replayFolder: (
    folder: string,
    systems: readonly SystemDefinition[],
    options: ReplayRequest,
  ) => Promise<RunResult>;
  /** Writes the report of a run folder; without it runs have no report. */
  readonly writeReport?: ReportWriter;
  /** Gives the same lines as `writeReport`, but writes nothing. If the folder cannot be read, it tells the reason. */
  readonly readSummaryTables?: (
    folder: string,
    scenario: ResolvedScenario,
    registry: Registry,
    tell: (sentence: string) => void,
  ) => Promise<readonly string[]>;
}
