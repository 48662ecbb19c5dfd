/**
 * The format of a journal file: a head line, then entries in sequence.
 *
 *     entry = length u32 ‖ checksum u32 ‖ canonical bytes     (little-endian)
 *
 * The checksum is over length and bytes, so after a power loss a truncated or zero-filled file ends with its
 * last whole entry, and a changed length is detected.
 *
 * In version 2, an entry may refer to parts of earlier ones (kernel/encoding/shared-parts), and may be larger than 16
 * MiB. A journal begins in version 1, and its writer changes the head line before the first such entry.
 */
import { checksumOf } from './checksum.ts';

/** The first line of each journal, with the number of the format. */
export const journalHead = new TextEncoder().encode('orrery journal 1\n');
export const journalHeadOfVersion2 = new TextEncoder().encode('orrery journal 2\n');

export const entryBytesMaxOfVersion1 = 16 * 1_048_576;

/** Size of an entry's header: length and checksum. */
export const frameHeadBytes = 8;

/** Writes the head of an entry to `target`, at `offset`. */
export function writeFrameHead(target: Buffer, offset: number, bytes: Uint8Array): void {
  target.writeUInt32LE(bytes.length, offset);
  target.writeUInt32LE(checksumOf(target.subarray(offset, offset + 4), bytes), offset + 4);
}

/** Whether an entry's bytes match the checksum in its header. */
export function fitsFrameHead(head: Buffer, bytes: Uint8Array): boolean {
  return checksumOf(head.subarray(0, 4), bytes) === head.readUInt32LE(4);
}
