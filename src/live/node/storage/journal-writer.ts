/**
 * Writes the journal of one life: entries are collected in memory, and a flush writes them all at once.
 *
 * Each write begins after the last whole one. So where the disk takes only a part, the entries stay in
 * memory, and the next flush overwrites the incomplete end.
 */
import { closeSync, fsyncSync, openSync, rmSync, writeSync } from 'node:fs';
import { assert } from '../../../kernel/assert.ts';
import { encode, type Value } from '../../../kernel/codec.ts';
import { shareParts } from '../../../kernel/encoding/shared-parts.ts';
import { limits } from '../../../kernel/limits.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import {
  entryBytesMaxOfVersion1,
  frameHeadBytes,
  journalHead,
  journalHeadOfVersion2,
  writeFrameHead,
} from './journal-format.ts';
import { readAt } from './journal-reader.ts';
import type { JournalWriter } from './node-folder.ts';
import { JournalRefused } from './refused.ts';

/** Only an entry that is larger than those of single frames refers to earlier ones. */
const sharingBytesMin = limits.frameBytesMax + 8_192;

export class FileJournalWriter implements JournalWriter {
  readonly #path: string;
  readonly #file: number;
  readonly #syncs: boolean;
  #buffer = Buffer.alloc(limits.journalBytesBeforeWrite);
  #used = 0;
  /** Length of the part of the file that holds complete entries, in bytes. */
  #written = 0;
  #isOpen = true;
  #version = 1;
  /** The offsets of large parts in the file, by their hashes. */
  readonly #parts = new Map<string, number>();

  /** Creates the file, which must not exist, because each life has its own. Throws `JournalRefused`. */
  constructor(path: string, { fsync }: { readonly fsync: boolean }) {
    this.#path = path;
    this.#syncs = fsync;
    this.#file = orRefuseAs(JournalRefused, 'begin', path, () => openSync(path, 'wx+', 0o600));
    this.#buffer.set(journalHead);
    this.#used = journalHead.length;
    try {
      this.flush();
    } catch (error) {
      closeSync(this.#file);
      rmSync(path); // A life whose journal could not be started does not count, and may be tried again.
      throw error;
    }
  }

  /** Throws `JournalRefused` where a write is due and fails; the entry is not added then. */
  append(entry: Value): void {
    assert(this.#isOpen, () => `${this.#path} is appended to after it was closed`);
    let bytes = encode(entry);
    const { journalEntryBytesMax } = limits;
    assert(
      bytes.length <= journalEntryBytesMax,
      () => `an entry of ${bytes.length} bytes is larger than ${journalEntryBytesMax}`,
    );
    const wholeBytes = bytes.length;
    if (wholeBytes > sharingBytesMin) bytes = this.#withoutRepeats(bytes);
    if (bytes.length < wholeBytes || wholeBytes > entryBytesMaxOfVersion1) this.#useVersion2();
    const length = frameHeadBytes + bytes.length;
    if (this.#used + length > limits.journalBytesBeforeWrite) this.flush();
    if (this.#used + length > this.#buffer.length) this.#buffer = Buffer.alloc(length);
    writeFrameHead(this.#buffer, this.#used, bytes);
    this.#buffer.set(bytes, this.#used + frameHeadBytes);
    this.#used += length;
  }

  #useVersion2(): void {
    if (this.#version === 2) return;
    const head = journalHeadOfVersion2;
    orRefuseAs(JournalRefused, 'write', this.#path, () => writeSync(this.#file, head, 0, head.length, 0));
    this.#version = 2;
  }

  #withoutRepeats(bytes: Uint8Array): Uint8Array {
    const read = (offset: number, length: number): Uint8Array => {
      const waitingAt = offset - this.#written;
      if (waitingAt >= 0) return this.#buffer.subarray(waitingAt, Math.min(waitingAt + length, this.#used));
      return orRefuseAs(JournalRefused, 'read', this.#path, () => readAt(this.#file, offset, length));
    };
    const isSame = (left: Uint8Array, right: Uint8Array): boolean => Buffer.compare(left, right) === 0;
    return bytes.subarray(0, shareParts(bytes, this.#written + this.#used + frameHeadBytes, this.#parts, read, isSame));
  }

  /** Throws `JournalRefused` where the disk does not take everything; the entries stay for the next flush. */
  flush(): void {
    assert(this.#isOpen, () => `${this.#path} is flushed after it was closed`);
    if (this.#used === 0) return;
    orRefuseAs(JournalRefused, 'write', this.#path, () => {
      // A write may be partial, so continue with the remaining bytes.
      for (let offset = 0; offset < this.#used;) {
        offset += writeSync(this.#file, this.#buffer, offset, this.#used - offset, this.#written + offset);
      }
      if (this.#syncs) fsyncSync(this.#file);
    });
    this.#written += this.#used;
    this.#used = 0;
    // A buffer that grew for a large entry is replaced by a small one.
    if (this.#buffer.length > limits.journalBytesBeforeWrite) {
      this.#buffer = Buffer.alloc(limits.journalBytesBeforeWrite);
    }
  }

  close(): void {
    if (!this.#isOpen) return;
    try {
      this.flush();
    } finally {
      this.#isOpen = false;
      closeSync(this.#file);
    }
  }
}
