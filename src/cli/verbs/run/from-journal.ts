/** `--from-journal RUN`: reproduces a live run in the simulator, with the scenario of the command line. */
import { resolve } from 'node:path';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { limits } from '../../../kernel/limits.ts';
import { namedRun } from '../../../run/folder/named-run.ts';
import { openLiveRun, recreate, type RecordedSource } from '../../../run/live/recreate.ts';
import type { DataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import type { Loaded } from '../../../scenario/load.ts';
import { toYaml } from '../../../scenario/write.ts';
import { recordingName } from '../../../simulator/playback/recording.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import type { RunFlags } from '../../../terminal/surroundings.ts';
import type { Terminal } from '../../../terminal/terminal.ts';

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;
type ReadFiles = Extract<DataFiles, { kind: 'read' }>;

/** A live run that was read, with the function that adds it to a scenario. */
export interface LiveRun {
  readonly source: RecordedSource;
  /** Throws `CommandRefused` for a scenario that has a recording already. */
  readonly into: (
    loaded: LoadedScenario,
    data: ReadFiles,
  ) => { readonly loaded: LoadedScenario; readonly data: ReadFiles };
}

/** Reads the live run to reproduce. Throws `FolderRefused`, and `CommandRefused` where flags contradict it. */
export async function openLive(
  run: string,
  { world, out }: RunFlags,
  systems: readonly SystemDefinition[],
  terminal: Terminal,
): Promise<LiveRun> {
  if (world !== undefined && world !== 'sim') {
    throw new CommandRefused(
      `--from-journal re-creates a run in the simulator, and --world ${world} would run it ${world === 'direct' ? 'without a network' : 'live'}`,
    );
  }
  const path = namedRun(run);
  if (out !== undefined && resolve(out) === resolve(path)) {
    throw new CommandRefused('--out names the live run itself, which would be overwritten: choose another folder');
  }
  const source = await openLiveRun(path, systems, dataFoldersOf(terminal.environment));
  return { source, into: (loaded, data) => withLiveRun(loaded, data, source) };
}

const tooLongWarning =
  'warning: the recorded calls do not fit a scenario file, so replay, why and shrink cannot read this run: make fewer.';

function withLiveRun(loaded: LoadedScenario, data: ReadFiles, source: RecordedSource): ReturnType<LiveRun['into']> {
  if (loaded.scenario.recording !== undefined) {
    throw new CommandRefused('this scenario re-creates a live run already: run it without --from-journal');
  }
  const { scenario, recording, notes } = recreate(loaded.scenario, source);
  const isTooLong = Buffer.byteLength(toYaml(scenario, loaded.registry)) > limits.scenarioBytesMax;
  const warnings = isTooLong ? [tooLongWarning] : [];
  const files = new Map([...data.files, [recordingName, recording]]);
  return { loaded: { ...loaded, scenario }, data: { ...data, files, notes: [...data.notes, ...notes, ...warnings] } };
}
