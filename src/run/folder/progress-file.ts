/**
 * `progress`: the data needed to read the files of a run in progress.
 *
 * The files of a run are only appended to. So a reader that knows how long each was at one moment, and which bytes
 * would follow if the run had ended then, can read a whole run, however far the files have grown since. The file is
 * replaced atomically and is gone when the run is over.
 */
import { readFileSync, rmSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { version } from '../../platform/version.ts';
import { replaceThrough, writing } from '../../platform/whole-file.ts';
import { FindingEntry, VerdictFile } from './verdict-file.ts';

const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));

/** The valid length of a file, and the bytes that would complete it. */
const PartOfFile = Schema.Struct({ bytes: Count, ending: Schema.Uint8Array });
export type PartOfFile = typeof PartOfFile.Type;

const PartOfTrace = Schema.Struct({ records: PartOfFile, segments: PartOfFile });
export type PartOfTrace = typeof PartOfTrace.Type;

export const RunProgressFile = Schema.Struct({
  /** For the verdict of a killed run, which a later version may write. */
  orrery: VerdictFile.fields.orrery,
  /** µs of virtual time, and inputs so far. */
  at: Count,
  inputs: Count,
  events: PartOfFile,
  trace: PartOfTrace,
  observations: PartOfTrace,
  journal: PartOfFile,
  measures: PartOfFile,
  /** Properties violated so far. */
  findings: Schema.Array(FindingEntry),
});
export type RunProgressFile = typeof RunProgressFile.Type;

const isProgress = Schema.is(RunProgressFile);

/** The temporary name of a new progress file, before it replaces the previous one. */
export const nextProgress = 'progress.next';

/** `pathOf` gives the path of a file of the run. Throws `FolderRefused`. */
export function writeProgress(pathOf: (name: string) => string, name: string, progress: RunProgressFile): void {
  const path = pathOf(name);
  const next = pathOf(nextProgress);
  orRefuse('write', path, () => {
    // As private as the trace, of which it has the latest records.
    replaceThrough(
      next,
      path,
      writing(encode({ ...progress, orrery: version() } as unknown as Value), { mode: 0o600 }),
    );
  });
}

/** Reads a run's progress file. Throws `FolderRefused` if it is damaged or of another version. */
export function readProgress(path: string): RunProgressFile {
  const value = decode(orRefuse('read', path, () => readFileSync(path)));
  if (value !== undefined && isProgress(value)) return value;
  throw new FolderRefused(`cannot use ${path}: it is damaged or of another version`, path);
}

export function removeProgress(path: string): void {
  orRefuse('remove', path, () => rmSync(path, { force: true }));
}
