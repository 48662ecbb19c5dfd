/**
 * The data of an opened run folder for reports and exports: its two chains and the scenario in their header.
 *
 * Refuses a run without a trace, one that contradicts its table of segments, and one of another version.
 */
import { TraceRefused } from '../judge/trace-format.ts';
import type { TraceReader } from '../judge/trace-reader.ts';
import { FolderRefused } from '../platform/refused.ts';
import type { OpenRun } from '../run/folder/open.ts';
import { storedScenarioOf, type StoredScenario } from './run-tables/stored-scenario.ts';

export interface StoredRun {
  readonly scenario: StoredScenario;
  readonly trace: TraceReader;
  readonly observations: TraceReader;
}

/** Throws `FolderRefused` and `TraceRefused`. `verifies` first reads the whole run and checks its hashes. */
export function storedRunOf({ trace, observations }: OpenRun, folder: string, verifies: boolean): StoredRun {
  if (trace === null || observations === null) throw new FolderRefused(`${folder} holds a run without a trace`, folder);
  for (const chain of verifies ? [trace, observations] : []) {
    const contradiction = chain.verify();
    if (contradiction === undefined) continue;
    throw new TraceRefused(`its ${chain.reader.chain} contradicts its table of segments: ${contradiction}`);
  }
  const scenario = storedScenarioOf(trace.reader.header.scenario);
  if (scenario === undefined) throw new TraceRefused('the header of its trace holds no scenario of this version');
  return { scenario, trace: trace.reader, observations: observations.reader };
}
