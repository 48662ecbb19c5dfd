/** Runs of swarms, with their observations. */
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

/** `path` is from the root of the project. Throws if the scenario is refused. */
export async function swarmRun(
  path: string,
  seed: number,
  overrides: readonly string[] = [],
  how = { twice: false, pure: false },
  givenRoles: readonly RoleDefinition[] = [],
) {
  const file = fileURLToPath(new URL(path, new URL('../../..', import.meta.url)));
  const loaded = await loadScenario({ file, overrides, systems, seed, givenRoles });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const hasSites = loaded.scenario.sections['swarm']?.['dataset'] === 'sites';
  const read = hasSites ? await readDataFiles(loaded.scenario, loaded.registry, loaded.place, undefined) : undefined;
  const observations: Observation[] = [];
  const { verdict, measures = {} } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: read?.kind === 'read' ? read.files : new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    replayLine: '-',
    ...how,
    onObservation: (observation) => void observations.push(observation),
  });
  const of = (kind: string): Observation[] => observations.filter((observation) => observation.kind === kind);
  return { verdict, measures, observations, of };
}
