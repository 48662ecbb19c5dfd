/**
 * A node's records belong to one training. The training's number is stored as one of the records, so that restoring a
 * backup cannot mix two trainings. Records without a number belong to the first training.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { decode, type ValueMap } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { checksumOf } from '../../../live/node/storage/checksum.ts';
import { hasRecords } from '../../../live/node/storage/node-copy.ts';
import { lockFolder } from '../../../live/node/storage/open-node-folder.ts';
import { damagedFile, readRecordsFile } from '../../../live/node/storage/records-file.ts';
import { SqliteRecords } from '../../../live/node/storage/records.ts';
import { RecordsRefused } from '../../../live/node/storage/refused.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { publishDraft } from '../../../platform/whole-file.ts';
import { trainingKey } from '../node/model-records.ts';

/** Reads the number of the training to which a node's records belong. Throws `RecordsRefused`. */
export function trainingOfRecords(folder: string): number {
  if (!hasRecords(folder)) return 1;
  const path = join(folder, 'records.sqlite');
  const row = readRecordsFile(path, (database) =>
    database.prepare('SELECT value, checksum FROM records WHERE key = ?').get(trainingKey),
  );
  if (row === undefined) return 1;
  const bytes = row['value'] as Uint8Array;
  if (checksumOf(trainingKey, bytes) !== row['checksum']) throw damagedFile(path, 'it names no training');
  return Number((decode(bytes) as ValueMap)['value']);
}

/**
 * Atomically replaces the node's records with an empty store for a later training. `isOriginal` says that the node has
 * never run that training. Throws `NodeFolderRefused`.
 */
export async function beginRecords(folder: string, training: number, isOriginal: boolean = false): Promise<void> {
  const path = join(folder, 'records.sqlite');
  const draft = `${path}.new`;
  const unlock = lockFolder(folder);
  try {
    for (const suffix of ['', '-wal', '-shm']) rmSync(draft + suffix, { force: true });
    const store = new SqliteRecords(draft, { bytesMax: limits.diskBytesMax, hasLived: false, isOriginal });
    const saved = store.save(trainingKey, { revision: 0, value: training }, () => undefined);
    store.close();
    await saved.catch((error: unknown) => {
      throw new RecordsRefused(`${draft} cannot be written: make room on the disk`, draft, error);
    });
    orRefuseAs(RecordsRefused, 'write', path, () => {
      for (const suffix of ['-wal', '-shm']) rmSync(path + suffix, { force: true });
      publishDraft(draft, path, { flush: true });
    });
  } finally {
    unlock();
  }
}
