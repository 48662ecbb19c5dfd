/** `orrery privacy model`: the newest model in the folder of a stopped aggregator, as a file. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { limits } from '../../../../kernel/limits.ts';
import { lockFolder } from '../../../../live/node/storage/open-node-folder.ts';
import { SqliteRecords } from '../../../../live/node/storage/records.ts';
import { NodeFolderRefused } from '../../../../live/node/storage/refused.ts';
import { memberFoldersIn } from '../../../../live/service/machine/member-places.ts';
import { modelFileMarks } from '../../../../ml/models/model-file.ts';
import { parameterCount } from '../../../../ml/models/models.ts';
import { addVersion } from '../../../../platform/model-version.ts';
import { createFile } from '../../../../platform/whole-file.ts';
import { deployedMetadataKeys, asTrainedSection } from '../../../../protocols/learning/training/provenance.ts';
import {
  haveSameTensors,
  newestModelIn,
  describeSizedModel,
  storedModelFile,
  StoredProvenance,
} from '../../../../protocols/learning/training/stored-provenance.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { exitCodes } from '../../../../terminal/exit-codes.ts';
import type { Surroundings } from '../../../../terminal/surroundings.ts';
import { readAllRecords, type AllRecords } from '../../node/model-records.ts';
import { requireAggregators, loadTraining } from './training-scenario.ts';

export interface ModelFlags {
  readonly out: string;
  readonly best?: boolean;
  readonly set: readonly string[];
}

function recordsIn(folder: string): AllRecords {
  const file = join(folder, 'records.sqlite');
  if (!existsSync(file)) {
    throw new CommandRefused(`${folder} has no records: name the folder that \`data\` gives in an aggregator's file`);
  }
  const unlock = lockFolder(folder);
  let store: SqliteRecords | undefined;
  try {
    store = new SqliteRecords(file, { bytesMax: limits.diskBytesMax, hasLived: true });
    return readAllRecords(store);
  } finally {
    store?.close();
    unlock();
  }
}

export async function model(
  name: string,
  given: string,
  flags: ModelFlags,
  surroundings: Surroundings,
): Promise<number> {
  const { file, scenario, way, options } = await loadTraining(name, flags.set, 'stored', surroundings);
  requireAggregators(file, way);
  const [folder = given, ...others] = memberFoldersIn(given, ['aggregator']);
  if (others.length > 0) throw new CommandRefused(`${given} has several aggregators: name one, such as ${folder}`);

  let found: AllRecords;
  try {
    found = recordsIn(folder);
  } catch (error) {
    if ((error as Error).name === 'NodeFolderInUse') {
      throw new CommandRefused(`${folder} is in use: stop the aggregator first`);
    }
    throw error instanceof NodeFolderRefused ? new CommandRefused(error.message) : error;
  }
  const { round, model: newest, carried, stepsCharged, isByPerson } = newestModelIn(found.records);
  if (newest === null || round === 0) {
    throw new CommandRefused(`${folder} holds no closed round: name the folder of an aggregator that has one`);
  }
  const { model: wanted } = asTrainedSection(options);
  const stored = found.stored ?? { format: 1, model: wanted, marks: modelFileMarks, periods: [] };
  if (!Schema.is(StoredProvenance)(stored)) throw new CommandRefused(`a later Orrery wrote ${folder}: use that one`);
  if (newest.bytes !== 4 * parameterCount(wanted) || !haveSameTensors(stored.model, wanted)) {
    const held = found.stored === undefined ? '' : ` (${describeSizedModel(stored.model)})`;
    throw new CommandRefused(
      `${folder} holds another model${held} than that of ${file}: name the scenario that it ran`,
    );
  }
  // The log of a training that was stopped no longer names its best round.
  const wantedRound = flags.best === true ? (carried?.best?.round ?? found.best?.round) : round;
  const chosen = [{ round, model: newest }, found.best].find((candidate) => candidate?.round === wantedRound);
  if (chosen === undefined) {
    const why = 'only aggregators that saw that round of a training with earlyStopping keep it';
    throw new CommandRefused(`${folder} does not hold the best model: ${why}`);
  }
  // Choosing the best model looks at all rounds, so its artifact counts all.
  const marks = {
    [deployedMetadataKeys.round]: String(round),
    [deployedMetadataKeys.scenario]: scenario.name,
    ...(stepsCharged !== undefined && { [deployedMetadataKeys.steps]: String(stepsCharged) }),
    ...(isByPerson && { [deployedMetadataKeys.unit]: 'person' }),
  };
  const bytes = addVersion(storedModelFile(stored, newest.blob, found.blobs.get(chosen.model), marks));
  createFile(flags.out, bytes, { mode: 0o600 });
  surroundings.terminal.result(`${flags.out} has the model of round ${chosen.round}.`);
  return exitCodes.pass;
}
