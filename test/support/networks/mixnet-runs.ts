/** Runs of the mixnet's scenarios, with their measures and observations. */
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

export const anyAnswer = 'expect=[{ sometimes: mix-message-answered }]';
export const withoutCover = ['mixnet.sendEvery=off', 'mixnet.loopEvery=off', 'mixnet.mixLoopEvery=off'];

/** `path` is from the root of the project. Throws if the scenario is refused. */
export async function mixnetRun(path: string, seed: number, overrides: readonly string[] = [], twice = false) {
  const file = fileURLToPath(new URL(`../../../${path}`, import.meta.url));
  const loaded = await loadScenario({ file, overrides, systems, seed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const observations: Observation[] = [];
  const { verdict, measures = {} } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    twice,
    replayLine: '-',
    onObservation: (observation) => void observations.push(observation),
  });
  const of = (kind: string): Observation[] => observations.filter((observation) => observation.kind === kind);
  return {
    verdict,
    warnings: loaded.notes,
    measures,
    observations,
    of,
    broken: verdict.findings.map(({ property }) => property),
  };
}
