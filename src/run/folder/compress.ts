/**
 * Compresses the large files of a finished run. trace-files.ts describes the format, and reads it.
 *
 * A plain file is removed only once its compressed form is complete, and readers prefer the plain one. So a run stays
 * whole if its process is killed meanwhile.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { BatchFile } from '../../platform/batch-file.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { listLargeFiles } from './place.ts';
import { compressedFormat, FileSource } from './trace-files.ts';

/** The length of a gzip header without optional fields. */
const plainHeaderBytes = 10;

/** Compresses those files of a run that are large. Returns a note for each that stays plain, as on a full disk. */
export function compressLargeFiles(folder: string): string[] {
  const notes: string[] = [];
  for (const name of listLargeFiles(folder)) {
    try {
      compressFile(join(folder, name));
    } catch (error) {
      if (!(error instanceof FolderRefused)) throw error;
      notes.push(`The run's file ${name} stays uncompressed: ${error.message}`);
    }
  }
  return notes;
}

/**
 * Replaces a file that is not empty by its compressed form. Throws `FolderRefused`, after which the file is as before.
 */
export function compressFile(path: string): void {
  const source = new FileSource(path);
  try {
    writeCompressed(source, path + compressedFormat.suffix);
  } finally {
    source.close();
  }
  orRefuse('remove', path, () => rmSync(path));
}

function writeCompressed(source: FileSource, path: string): void {
  const { blockBytes } = compressedFormat;
  // The compressed file is as private as the plain one.
  const file = new BatchFile(path, 0o600);
  try {
    for (let offset = 0; offset < source.length; offset += blockBytes) {
      file.append(makeMember(source.read(offset, blockBytes)));
    }
    file.close();
  } catch (error) {
    file.abandon();
    rmSync(path, { force: true });
    throw error;
  }
}

function makeMember(block: Uint8Array): Uint8Array {
  const { mark, number, numberAt, lengthAt, dataAt } = compressedFormat;
  const data = gzipSync(block, { level: 1 }).subarray(plainHeaderBytes);
  const member = Buffer.alloc(dataAt + data.length);
  member.set(mark);
  member.writeUInt8(number, numberAt);
  member.writeUInt32LE(member.length, lengthAt);
  member.set(data, dataAt);
  return member;
}
