/**
 * The file held-out.json, in which a site records what it has held out throughout its present training, and on whom it
 * has ever trained. It scores a model only on rows that the model has not seen (ml/data/sites/kept-held-out.ts).
 */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import type { HeldOutRecord } from '../../../authoring/protocols/sections/sites.ts';
import type { NodeWatcher } from '../../../live/node/host/watcher.ts';
import { NodeRefused } from '../../../live/service/node-refused.ts';
import { FolderRefused } from '../../../platform/refused.ts';
import { readNodeFile, writeNodeFile } from './node-files.ts';
import { findTrainingOfLastRound } from './release-log.ts';
import { showsTraining } from './site-changes.ts';

const Keys = Schema.Array(Schema.Int);
const Unrecorded = Schema.Literal('unrecorded');
const History = Schema.Struct({ trained: Keys, untrained: Keys, departedGroups: Keys });
const HeldOutFile = Schema.Struct({
  format: Schema.Literal(1),
  /** The number of the training. It is null after `privacy reset`. */
  training: Schema.NullOr(Schema.Int),
  inTraining: Schema.optionalKey(Schema.Union([Keys, Unrecorded])),
  history: Schema.optionalKey(Schema.Union([History, Unrecorded])),
});

const recordFileOf = (folder: string): string => join(folder, 'held-out.json');
const readFile = (folder: string): typeof HeldOutFile.Type | undefined =>
  readNodeFile(recordFileOf(folder), HeldOutFile, 'put back a copy, or remove it');

/** What the site has held out so far. Without the file, its log shows whether it has trained. Throws `FolderRefused`. */
export function readHeldOut(folder: string, training: number | null): HeldOutRecord {
  const file = readFile(folder);
  if (file !== undefined) {
    return { history: file.history, ...(file.training === training && { inTraining: file.inTraining }) };
  }
  const last = findTrainingOfLastRound(folder);
  return last === undefined ? {} : { history: 'unrecorded', ...(last === training && { inTraining: 'unrecorded' }) };
}

/** Begins the record of another training, although it has the same number. Throws `FolderRefused`. */
export const forgetHeldOut = (folder: string): void =>
  writeNodeFile(recordFileOf(folder), { training: null, history: readHeldOut(folder, null).history });

function refusingNode(work: () => void): void {
  try {
    work();
  } catch (error) {
    throw error instanceof FolderRefused ? new NodeRefused(error.message, { cause: error }) : error;
  }
}

/** Makes the file before the site logs anything, or its log would suggest an unrecorded training. Throws `NodeRefused`. */
export function beginHeldOut(folder: string, training: number): void {
  refusingNode(() => {
    if (readFile(folder) !== undefined) return;
    writeNodeFile(recordFileOf(folder), { training, ...readHeldOut(folder, training) });
  });
}

/** Records the keys of each reading when the site first trains on it. Its error drops the release of the update. */
export function watchHeldOut(
  folder: string,
  training: number,
  currentKeys: () => HeldOutRecord | undefined,
): NodeWatcher {
  let recorded: HeldOutRecord | undefined;
  const record = (): void => {
    const keys = currentKeys();
    if (keys === undefined || keys === recorded) return;
    refusingNode(() => writeNodeFile(recordFileOf(folder), { training, ...keys }));
    recorded = keys;
  };
  return {
    wrote(entry) {
      if (showsTraining(entry)) record();
    },
    settled: () => {},
  };
}
