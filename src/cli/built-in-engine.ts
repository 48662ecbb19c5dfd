/**
 * The engine of this build: the built-in roles, and execution in the simulator or live.
 *
 * Each part is loaded at its first use: an invalid file needs no world, a simulated run needs no libp2p, and
 * neither needs the code that replays runs or draws charts.
 */
import type { SystemOutline } from '../authoring/actors/system.ts';
import { isOwnFailure } from '../judge/verdict.ts';
import type { ReportWriter } from '../run/result.ts';
import { isLiveWorld, type ResolvedScenario } from '../scenario/resolved.ts';
import { systemsOnDemand as systems } from '../scenario/systems-on-demand.ts';
import type { Engine } from '../terminal/engine.ts';

const writeReport: ReportWriter = async (folder, registry) => {
  const { writeRunReport } = await import('../report/report-files.ts');
  return writeRunReport(folder, registry);
};

/** Whether a system can add tables to the summary of a scenario with these sections. */
function maySummarise({ report }: SystemOutline, sections: ResolvedScenario['sections']): boolean {
  if (report?.listings?.some(({ isInSummary }) => isInSummary) !== true) return false;
  if (report.hasSummary !== undefined) return report.hasSummary(sections);
  return [report.facts ?? []].flat().some(({ section }) => sections[section] !== undefined);
}

const readSummaryTables: Engine['readSummaryTables'] = async (folder, { sections }, registry, tell) => {
  // Reading the trace again takes time, which a run without such tables is spared.
  if (!registry.systems.some((system) => maySummarise(system, sections))) return [];

  const { maskMaterial, readRunMaterial } = await import('../report/run-report.ts');
  const { alignedLines } = await import('../kernel/text/aligned-lines.ts');
  try {
    const { tables } = await maskMaterial(readRunMaterial(folder, { registry, verifies: false }));
    const shown = tables.listings.filter(({ isInSummary }) => isInSummary === true);
    return shown.flatMap(({ title, table }) => [`${title}:`, ...alignedLines(table).map((line) => `  ${line}`)]);
  } catch (error) {
    // The run keeps its verdict, as it does when its report fails.
    tell(`The tables of the run could not be read: ${error instanceof Error ? error.message : String(error)}`);
    return [];
  }
};

const executeScenario: Engine['executeScenario'] = async (scenario, registry, options) => {
  if (!isLiveWorld(scenario.world)) {
    const { simulateScenario } = await import('../run/simulate.ts');
    const result = await simulateScenario(scenario, registry, options);
    const hasStory = scenario.world === 'sim' && isOwnFailure(result.verdict.verdict);
    if (options.writeReport === undefined || !hasStory) return result;
    return (await import('./failure-stories.ts')).addRunStory(result, options);
  }
  const { runLive } = await import('../run/live/run-live.ts');
  return runLive(scenario, registry, options);
};

const replayFolder: Engine['replayFolder'] = async (folder, roles, options) => {
  const { replayFolder: replay } = await import('../run/replay.ts');
  return replay(folder, roles, options);
};

export const engine: Engine = { systems, executeScenario, replayFolder, writeReport, readSummaryTables };
