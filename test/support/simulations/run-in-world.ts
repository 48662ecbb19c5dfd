/** Runs a scenario file in one of the worlds, as the command line would, into a folder of its own. */
import { join } from 'node:path';
import { engine } from '../../../src/cli/built-in-engine.ts';
import type { Observation } from '../../../src/kernel/properties.ts';
import type { RunResult } from '../../../src/run/result.ts';
import { readDataFiles } from '../../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { temporaryFolder } from '../temporary-folder.ts';

export interface WorldRequest {
  readonly world: ResolvedScenario['world'];
  /** Nodes in one process of the world tcp. */
  readonly pack: number;
  /** Values as `--set` takes them. */
  readonly set?: readonly string[];
  /** Where the run's folder is made; a temporary one of the test where none is named. */
  readonly place?: string;
  /** Interrupts the run at the first observation for which it is true. */
  readonly until?: (observation: Observation) => boolean;
}

export async function runInWorld(file: string, request: WorldRequest): Promise<RunResult> {
  const { world, pack, set = [], place = temporaryFolder(), until } = request;
  const reached = new AbortController();
  const loaded = await loadScenario({ file, overrides: set, systems: engine.systems, world });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, undefined);
  if (data.kind === 'refused') throw new Error(data.problems.map(({ message }) => message).join('\n'));
  return engine.executeScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: data.files,
    signal: reached.signal,
    onProgress: () => {},
    twice: false,
    ...(until && { onObservation: (observation: Observation) => void (until(observation) && reached.abort()) }),
    pack,
    threads: 1,
    folder: join(place, 'run'),
    replayLine: `orrery run ${file} --world ${world}`,
  });
}

/** What a run came to, with its report where it did not pass: a failed comparison shows why. */
export const endOf = ({ verdict, report }: RunResult): string => `${verdict.verdict}${report ?? ''}`;
