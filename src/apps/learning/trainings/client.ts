/** The parts of the client that take several requests about a network's trainings. */
import { lstatSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { CallOptions, ControlClient } from '../../../live/client/control-client.ts';
import { BadAnswer, NoAnswer } from '../../../live/client/errors.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import {
  hasTrainingEnded,
  type ListedTraining,
  type trainingQueueOperations,
} from '../../../protocols/learning/training-operations.ts';
import { receiveFile, sha256OfFile } from './pieces.ts';

export type TrainingsClient = Pick<ControlClient<typeof trainingQueueOperations>, 'address' | 'call'>;

const pollMs = 500;
/** A wait outlasts a restart of the node. */
const silenceMsMax = 300_000;

export async function waitForTraining(
  client: TrainingsClient,
  number: number,
  { signal }: CallOptions = {},
  seen: (training: ListedTraining) => void = () => {},
): Promise<ListedTraining> {
  let answeredAtMs = -Infinity;
  for (;;) {
    try {
      const training = (await client.call('training.list', {}, { signal })).trainings[number - 1];
      if (training === undefined) throw new RangeError(`${client.address} knows no training ${number}`);
      if (hasTrainingEnded(training)) return training;
      answeredAtMs = performance.now();
      seen(training);
    } catch (error) {
      const mayReturn = error instanceof NoAnswer && performance.now() - answeredAtMs < silenceMsMax;
      if (!mayReturn || signal?.aborted === true) throw error;
    }
    await sleep(pollMs, undefined, { signal }).catch(() => {}); // The next request reports the signal.
  }
}

export async function fetchTraining(
  client: TrainingsClient,
  { number, files }: ListedTraining,
  folder: string,
  options?: CallOptions,
): Promise<string[]> {
  const missing = [];
  for (const file of files) {
    const path = join(folder, file.name);
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) missing.push(file);
    else if ((await sha256OfFile(path)) !== file.sha256) {
      throw new FolderRefused(`${path} exists with other content, and stays as it is: name another folder`, path);
    }
  }
  for (const file of missing) {
    const pieceAt = async (offset: number): Promise<Uint8Array> =>
      (await client.call('training.read', { number, file: file.name, offset }, options)).content;
    if (!(await receiveFile(join(folder, file.name), file, pieceAt))) throw new BadAnswer(client.address);
  }
  return files.map(({ name }) => join(folder, name));
}
