/** branch.json: the run that this run branched from, and what was changed. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { orRefuse } from '../../platform/refused.ts';
import { runFiles } from './place.ts';

export const BranchFile = Schema.Struct({
  /** The trace hash of the parent run, which identifies it wherever its folder is. */
  trace: Schema.String,
  /** That run's name for the explorer. */
  of: Schema.String,
  /** A description of each change. */
  edits: Schema.Array(Schema.String),
});
export type BranchFile = typeof BranchFile.Type;

const decodeBranch = Schema.decodeUnknownSync(BranchFile);

export function writeBranchFile(folder: string, branch: BranchFile): void {
  const path = join(folder, runFiles.branch);
  orRefuse('write', path, () => writeFileSync(path, `${JSON.stringify(branch, null, 2)}\n`));
}

/** Reads the file that describes a branch. Returns null if the run is not a branch, or if the file cannot be read. */
export function readBranchFile(folder: string): BranchFile | null {
  const path = join(folder, runFiles.branch);
  if (!existsSync(path)) return null;
  try {
    return decodeBranch(JSON.parse(readFileSync(path, 'utf8')));
  } catch {
    return null;
  }
}
