/** Moves the files of trainings in pieces, so that none has to fit into memory. */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdir, open, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { publishDraft } from '../../../platform/whole-file.ts';
import { filePieceBytes, type TrainingFile } from '../../../protocols/learning/training-operations.ts';

/** Hashes a file piece by piece. Returns undefined if there is no such file. */
export async function sha256OfFile(path: string): Promise<string | undefined> {
  const stats = await stat(path).catch(() => {});
  if (stats?.isFile() !== true) return undefined;
  const digest = createHash('sha256');
  try {
    for await (const piece of createReadStream(path, { highWaterMark: filePieceBytes })) digest.update(piece);
  } catch (error) {
    // A staged result may have moved meanwhile.
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
    throw error;
  }
  return digest.digest('hex');
}

/** Reads up to `filePieceBytes` of a file from `offset` on. Returns undefined if the file cannot be opened. */
export async function readPiece(path: string, offset: number): Promise<Uint8Array | undefined> {
  const file = await open(path).catch(() => {});
  if (file === undefined) return undefined;
  try {
    const { buffer, bytesRead } = await file.read(new Uint8Array(filePieceBytes), 0, filePieceBytes, offset);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

/**
 * Writes a file from pieces, and goes on where an earlier attempt ended. The file gets its name only if its digest is
 * right. Resolves to false otherwise, or if a piece is missing.
 */
export async function receiveFile(
  path: string,
  { sha256, bytes }: TrainingFile,
  pieceAt: (offset: number) => Promise<Uint8Array | undefined>,
): Promise<boolean> {
  const draft = `${path}.${sha256.slice(0, 12)}.part`;
  await mkdir(dirname(path), { recursive: true });
  // A model may reveal the rows that it has learned from.
  const file = await open(draft, 'a', 0o600);
  try {
    let offset = (await file.stat()).size;
    while (offset < bytes) {
      const piece = await pieceAt(offset);
      if (piece?.length !== Math.min(filePieceBytes, bytes - offset)) return false;
      await file.appendFile(piece);
      offset += piece.length;
    }
    await file.sync();
  } finally {
    await file.close();
  }
  const isWhole = (await sha256OfFile(draft)) === sha256;
  if (isWhole) publishDraft(draft, path, { flush: true });
  else await rm(draft, { force: true });
  return isWhole;
}
