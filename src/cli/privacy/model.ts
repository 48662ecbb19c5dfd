/** `orrery privacy model`: the newest model in the folder of a stopped aggregator, as a file. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { BlobStore } from '../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { modelFileMarks, modelFileOf } from '../../ml/models/model-file.ts';
import { parameterCount } from '../../ml/models/models.ts';
import type { Model } from '../../ml/models/models.ts';
import { lockFolder } from '../../node/storage/open-node-folder.ts';
import { SqliteRecords } from '../../node/storage/records.ts';
import { NodeFolderRefused } from '../../node/storage/refused.ts';
import { orRefuse } from '../../platform/refused.ts';
import { sha256Node } from '../../platform/sha256.ts';
import { firstMember, restoreMember } from '../../protocols/round-commit/committee.ts';
import { applyEntry } from '../../protocols/round-commit/ledger.ts';
import { CommandRefused } from '../command-refused.ts';
import { exitCodes } from '../exit-codes.ts';
import type { Surroundings } from '../surroundings.ts';
import { loadTraining } from './training-scenario.ts';

export interface ModelFlags {
  readonly out: string;
  readonly set: readonly string[];
}

/** The keys of the file's metadata from which `orrery privacy artifact` learns what it describes. */
export const deployedMarks = { round: 'orrery.deployed.round', scenario: 'orrery.deployed.scenario' } as const;

/** The values of a stopped node's records; their blobs go into `blobs`. */
function recordsIn(folder: string, blobs: BlobStore): ValueMap {
  const file = join(folder, 'records.sqlite');
  if (!existsSync(file)) throw new CommandRefused(`${folder} has no records: name the folder that \`data\` gives in an aggregator's file`);
  const unlock = lockFolder(folder);
  let store: SqliteRecords | undefined;
  try {
    store = new SqliteRecords(file, { bytesMax: limits.diskBytesMax, hasLived: true });
    const stored = Object.entries(store.restore((bytes) => void blobs.put(bytes)).records) as [string, { readonly value?: Value } | null][];
    return Object.fromEntries(stored.flatMap(([key, record]) => ((record?.value ?? null) === null ? [] : [[key, record!.value!]])));
  } finally {
    store?.close();
    unlock();
  }
}

export async function model(name: string, folder: string, { out, set }: ModelFlags, surroundings: Surroundings): Promise<number> {
  const { file, scenario, options } = await loadTraining(name, set, 'planned', surroundings);
  const blobs = new BlobStore(sha256Node);
  let records: ValueMap;
  try {
    records = recordsIn(folder, blobs);
  } catch (error) {
    if ((error as Error).name === 'NodeFolderInUse') throw new CommandRefused(`${folder} is in use: stop the aggregator first`);
    throw error instanceof NodeFolderRefused ? new CommandRefused(error.message) : error;
  }
  const { checkpoint, log } = restoreMember(firstMember('aggregator-00', ['aggregator-00'], 0), records, [], { trustDisk: true }, 0).state;
  const { round, model: newest } = log.reduce(applyEntry, checkpoint);
  const weights = newest && blobs.find(newest);
  if (!weights || round === 0) throw new CommandRefused(`${folder} holds no closed round: name the folder of an aggregator that has one`);
  const shape = options['model'] as unknown as Model;
  if (weights.length !== 4 * parameterCount(shape)) throw new CommandRefused(`${folder} holds another model than that of ${file}`);
  if (existsSync(out)) throw new CommandRefused(`${out} exists already, and stays as it is: name a new file`);
  const marks = { ...modelFileMarks, [deployedMarks.round]: String(round), [deployedMarks.scenario]: scenario.name };
  orRefuse('write', out, () => writeFileSync(out, modelFileOf(shape, weights, marks), { flag: 'wx' }));
  surroundings.terminal.result(`${out} has the model of round ${round}.`);
  return exitCodes.pass;
}
