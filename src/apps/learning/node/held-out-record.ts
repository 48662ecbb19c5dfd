/**
 * The file held-out.json, in which a site records what it has held out throughout its present training. After a restart
 * or an erasure, the site scores the model only on those rows (ml/data/sites/kept-held-out.ts).
 */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { readNodeFile, writeNodeFile } from './node-files.ts';
import { findTrainingOfLastRound } from './release-log.ts';
import { showsTraining } from './site-changes.ts';

const HeldOutRecord = Schema.Struct({
  format: Schema.Literal(1),
  /** The number of the training. It is null after `privacy reset`. */
  training: Schema.NullOr(Schema.Int),
  keys: Schema.Array(Schema.Int),
});

const recordFileOf = (folder: string): string => join(folder, 'held-out.json');

/** Undefined if the site has not trained in this training yet. Throws `FolderRefused`. */
export function readHeldOut(folder: string, training: number): readonly number[] | 'unrecorded' | undefined {
  const record = readNodeFile(recordFileOf(folder), HeldOutRecord, 'put back a copy, or remove it');
  if (record !== undefined) return record.training === training ? record.keys : undefined;
  return findTrainingOfLastRound(folder) === training ? 'unrecorded' : undefined;
}

/** Lets the next training score on all held-out rows, although it has the same number. Throws `FolderRefused`. */
export const forgetHeldOut = (folder: string): void =>
  writeNodeFile(recordFileOf(folder), { training: null, keys: [] });

/** Records the keys of each reading when the site first trains on it. Its error drops the release of the update. */
export function watchHeldOut(
  folder: string,
  training: number,
  currentKeys: () => readonly number[] | undefined,
): NodeWatcher {
  let recorded: readonly number[] | undefined;
  const record = (): void => {
    const keys = currentKeys();
    if (keys === undefined || keys === recorded) return;
    try {
      writeNodeFile(recordFileOf(folder), { training, keys });
    } catch (error) {
      throw error instanceof FolderRefused ? new NodeRefused(error.message, { cause: error }) : error;
    }
    recorded = keys;
  };
  return {
    wrote(entry) {
      if (showsTraining(entry)) record();
    },
    settled: () => {},
  };
}
