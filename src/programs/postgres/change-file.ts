/**
 * The one file that a PostgreSQL node has on its simulated disk: all changes against the image, in their order.
 *
 * After PostgreSQL has called `fsync`, the changes so far are appended as one record, and synced. A start repeats the
 * whole records, so PostgreSQL finds its files as they were at some `fsync`, and recovers from there.
 */
import { crc32 } from 'node:zlib';
import { decode, encode } from '../../kernel/codec.ts';
import { openFlags } from '../machine/files/descriptors.ts';
import { FileError } from '../machine/files/paths.ts';
import type { Machine } from '../machine/machine.ts';
import { programFolder } from '../program.ts';
import { BackendExit, type Storage } from './backend.ts';
import type { FileChange } from './memory-files.ts';
import { encodeError } from './wire.ts';

const path = `${programFolder}/postgres-data`;
/** A record begins with its length and its checksum. */
const headBytes = 8;
/** The file grows in such steps. So a full disk stops commits only after a while, as with segments of the real log. */
const extentBytes = 4_096;

export class ChangeFile implements Storage {
  /** The changes that the file holds. */
  readonly saved: FileChange[] = [];
  readonly #machine: Machine;
  readonly #descriptor: number;
  readonly #unsaved: FileChange[] = [];
  #endOffset = 0;
  #isSyncDue = false;

  /** Opens or makes the file, and reads it. Throws a `BackendExit` on a full disk. */
  constructor(machine: Machine) {
    const { descriptors } = machine;
    this.#machine = machine;
    this.#descriptor = this.#call(() => descriptors.open(path, openFlags.O_RDWR | openFlags.O_CREAT, 0o600));

    const bytes = Buffer.from(descriptors.read(this.#descriptor, Infinity, 0));
    this.#readRecords(bytes);
    if (bytes.subarray(this.#endOffset).some((byte) => byte !== 0)) {
      machine.note(`PostgreSQL's data are torn or damaged at byte ${this.#endOffset}, and recovery ends there`);
      this.#call(() => descriptors.truncate(this.#descriptor, this.#endOffset));
    }

    // The name must be safe before the first record.
    if (this.#endOffset > 0) return;
    const folder = descriptors.open(programFolder, openFlags.O_RDONLY, 0);
    this.#call(() => descriptors.sync(folder));
    descriptors.close(folder);
  }

  #readRecords(bytes: Buffer): void {
    while (this.#endOffset + headBytes <= bytes.length) {
      const start = this.#endOffset + headBytes;
      const body = bytes.subarray(start, start + bytes.readUInt32LE(this.#endOffset));
      if (body.length === 0 || crc32(body) !== bytes.readUInt32LE(this.#endOffset + 4)) return;
      for (const change of decode(new Uint8Array(body)) as unknown as FileChange[]) this.saved.push(change);
      this.#endOffset = start + body.length;
    }
  }

  #call<Result>(work: () => Result): Result {
    const result = this.#machine.drive.call(work);
    if (!(result instanceof FileError)) return result;
    if (result.code !== 'ENOSPC') throw result;
    const message = 'could not write to log file: No space left on device';
    throw new BackendExit(message, [encodeError('PANIC', '53100', message)]);
  }

  changed(change: FileChange): void {
    this.#unsaved.push(change);
  }

  hasRoom(): boolean {
    const { drive } = this.#machine;
    drive.reportFull();
    return drive.volume.freeBytes > 0;
  }

  requestSync(): void {
    this.#isSyncDue = true;
  }

  /** Saves what PostgreSQL has synced. Later output waits for the disk. Throws a `BackendExit` if that is full. */
  save(): void {
    if (!this.#isSyncDue) return;
    const body = encode(this.#unsaved);
    const record = Buffer.concat([Buffer.alloc(headBytes), body]);
    record.writeUInt32LE(body.length);
    record.writeUInt32LE(crc32(body), 4);

    const { descriptors } = this.#machine;
    const size = Math.ceil((this.#endOffset + record.length) / extentBytes) * extentBytes;
    this.#call(() => {
      if (size > descriptors.inodeOf(this.#descriptor).size) descriptors.truncate(this.#descriptor, size);
      descriptors.write(this.#descriptor, new Uint8Array(record), this.#endOffset);
      descriptors.sync(this.#descriptor);
    });

    this.#endOffset += record.length;
    this.#isSyncDue = false;
    for (const change of this.#unsaved.splice(0)) this.saved.push(change);
  }

  close(): void {
    this.#machine.descriptors.close(this.#descriptor);
  }
}
