/** The scenario of a run that was recorded, ready to be run or folded again. */
import { join } from 'node:path';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { FolderRefused } from '../platform/refused.ts';
import { readDataFiles } from '../scenario/data/data-files.ts';
import { loadScenario } from '../scenario/load.ts';
import { problemText } from '../scenario/problems.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { refuseForeignCode } from '../scenario/roles/foreign-code.ts';
import type { OpenRun } from './folder/open.ts';
import { runFiles } from './folder/place.ts';
import type { RunOptions } from './result.ts';

/** The options of a replay, besides its folder. */
export type ReplayRequest = Pick<RunOptions, 'signal' | 'onProgress' | 'replayLine' | 'breakPoint'> & {
  readonly dataFolder: string | undefined;
  /** Is told, before the replay begins, what may make it differ from the user's expectation. */
  readonly onNote?: (sentence: string) => void;
};

/** The scenario of a stored run, with its roles and data. */
export interface StoredScenario {
  readonly file: string;
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** Reads the scenario of a stored run with what belongs to it. Throws `FolderRefused`. */
export async function loadAgain(
  { path }: Pick<OpenRun, 'path'>,
  systems: readonly SystemDefinition[],
  dataFolder: string | undefined,
): Promise<StoredScenario> {
  const file = join(path, runFiles.scenario);
  const loaded = await loadScenario({ file, overrides: [], systems, ...refuseForeignCode(file) });
  if (loaded.kind === 'refused') throw new FolderRefused(loaded.problems.map(problemText).join('\n'), file);
  const data = await readDataFiles(loaded.scenario, loaded.registry, loaded.place, dataFolder);
  if (data.kind === 'refused') throw new FolderRefused(data.problems.map(problemText).join('\n'), file);
  return { file, scenario: loaded.scenario, registry: loaded.registry, files: data.files };
}
