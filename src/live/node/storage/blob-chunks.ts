/**
 * Keeps a large blob as rows `NAME/0`, `NAME/1` and so on of the table of blobs.
 *
 * SQLite holds less than 1 GB in a row, and copies it several times. Each chunk has a commit of its own, so the node
 * keeps answering meanwhile. Chunks count only once a record mentions their blob, so a save is still all or nothing.
 */
import type { DatabaseSync } from 'node:sqlite';
import { limits } from '../../../kernel/limits.ts';
import { allocateBlob } from '../../../kernel/storage/shared-bytes.ts';

const chunkBytes = 8 * 1024 * 1024;

/** Smaller blobs keep the single row that earlier versions read. */
export const isKeptInChunks = (bytes: Uint8Array): boolean => bytes.length > limits.blobBytesMax;

export type BlobRow = readonly [name: string, bytes: Uint8Array];

export function chunksOf([name, bytes]: BlobRow): BlobRow[] {
  return Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, index) => [
    `${name}/${index}`,
    bytes.subarray(index * chunkBytes, (index + 1) * chunkBytes),
  ]);
}

/** The bytes of a blob's chunks, unverified; undefined if one is missing or has a wrong length. */
export function joinChunks(database: DatabaseSync, name: string): Uint8Array | undefined {
  const total = database.prepare('SELECT sum(length(bytes)) AS bytes FROM blobs WHERE name GLOB ?').get(`${name}/*`);
  const length = Number(total!['bytes']);
  if (length === 0 || length > limits.modelBlobBytesMax) return undefined;
  const select = database.prepare('SELECT bytes FROM blobs WHERE name = ?');
  const whole = allocateBlob(length);
  for (const [row, place] of chunksOf([name, whole])) {
    const chunk = select.get(row)?.['bytes'] as Uint8Array | undefined;
    if (chunk?.length !== place.length) return undefined;
    place.set(chunk);
  }
  return whole;
}

/** Removes the chunks of blobs that no record mentions: those replaced, and those of saves that failed or were cut off. */
export function freeChunks(database: DatabaseSync): void {
  database.exec('DELETE FROM blobs WHERE length(name) > 64 AND substr(name, 1, 64) NOT IN (SELECT blob FROM mentions)');
}

/** The length of the largest blob on the disk, and whether any is in chunks. */
export function surveyBlobs(database: DatabaseSync): { readonly largestBytes: number; readonly hasChunks: boolean } {
  // Grouping the table itself would make SQLite sort the bytes of every blob.
  const lengths = 'WITH lengths AS MATERIALIZED (SELECT name, length(bytes) AS bytes FROM blobs)';
  const each = `${lengths} SELECT sum(bytes) AS bytes, max(length(name)) AS letters FROM lengths GROUP BY substr(name, 1, 64)`;
  const found = database.prepare(`SELECT max(bytes) AS bytes, max(letters) AS letters FROM (${each})`).get()!;
  return { largestBytes: Number(found['bytes']), hasChunks: Number(found['letters']) > 64 };
}
