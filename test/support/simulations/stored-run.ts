/** Runs a scenario file into a folder, as `orrery run` does, and without a process of its own. */
import { systems } from '../../../src/actors/systems.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';

export interface StoredRunOptions {
  readonly seed?: number;
  readonly sets?: readonly string[];
  readonly onProgress?: () => void;
}

/** Writes the run of a scenario into a folder that is not there yet, and gives its verdict. */
export async function storeRun(file: string, folder: string, options: StoredRunOptions = {}): Promise<string> {
  const { seed, sets = [], onProgress = () => {} } = options;
  const loaded = await loadScenario({ file, overrides: sets, systems, ...(seed === undefined ? {} : { seed }) });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, undefined);
  if (data.kind === 'refused') throw new Error('the data of a stored run are missing');
  const { verdict } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: data.files,
    folder,
    threads: 1,
    signal: new AbortController().signal,
    onProgress,
    twice: false,
    replayLine: `npx orrery run ${file}`,
  });
  return verdict.verdict;
}
