/** Writes a file that may be larger than memory, piece by piece; the file is complete or does not exist. */
import { mkdirSync, realpathSync, rmSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { setImmediate as yieldTurn } from 'node:timers/promises';
import { BatchFile } from '../../platform/batch-file.ts';
import { orRefuse } from '../../platform/refused.ts';
import { draftOf, publishDraft } from '../../platform/whole-file.ts';

/**
 * Writes a temporary file and renames it; returns false when it was interrupted, after which no file is left.
 * The file contains the nodes' messages, so only its owner may read it. `beforeReplacing` runs once all pieces are
 * written. Throws `FolderRefused`.
 */
export async function writeWholePieces(
  path: string,
  pieces: Iterable<Uint8Array>,
  signal: AbortSignal,
  beforeReplacing: () => void,
): Promise<boolean> {
  const earlier = orRefuse('write', path, () => statSync(path, { throwIfNoEntry: false }));
  if (earlier?.isFile() === false) return writeStream(path, pieces, signal);
  const target = earlier === undefined ? path : realpathSync(path);
  const beside = draftOf(target);
  orRefuse('make', dirname(path), () => mkdirSync(dirname(resolve(path)), { recursive: true }));
  rmSync(beside, { force: true });
  const file = new BatchFile(beside, 0o600);
  try {
    for (const piece of pieces) {
      file.append(piece);
      await yieldTurn();
      if (signal.aborted) return false;
    }
    file.close();
    beforeReplacing();
    orRefuse('write', path, () => publishDraft(beside, target));
    return true;
  } finally {
    file.abandon();
    rmSync(beside, { force: true });
  }
}

/** Writes to a pipe or a device, which renaming would replace by a file. */
async function writeStream(path: string, pieces: Iterable<Uint8Array>, signal: AbortSignal): Promise<boolean> {
  try {
    await writeFile(path, pieces, { signal });
  } catch (error) {
    const hasReaderLeft = (error as NodeJS.ErrnoException).code === 'EPIPE';
    if (!signal.aborted && !hasReaderLeft) throw error;
  }
  return !signal.aborted;
}
