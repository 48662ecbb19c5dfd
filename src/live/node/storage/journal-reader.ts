/**
 * Reads the journal of a life, entry by entry, also while it is being written or after its process was
 * killed.
 *
 * Memory holds a small part of the file, or one entry. Where the file ends within an entry, or an entry's
 * bytes were changed, the reader stops and reports it: after that point the next entry cannot be found.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { decode, type Value } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import { withSharedParts } from '../../../kernel/encoding/shared-parts.ts';
import { limits } from '../../../kernel/limits.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { fitsFrameHead, frameHeadBytes, journalHead, journalHeadOfVersion2 } from './journal-format.ts';
import { JournalRefused } from './refused.ts';

/** How the journal ended. */
export interface JournalEnd {
  /** Whole entries. */
  readonly entries: number;
  /** Bytes up to the end of the last whole entry. */
  readonly bytes: number;
  /** A message that says why the rest could not be read; empty where the file ends with a whole entry. */
  readonly torn: string;
  /** Set if an entry is corrupt, as opposed to truncated by a process that was killed while writing it. */
  readonly isDamaged?: true;
}

/**
 * Yields the entries of a journal and returns how it ended. Throws `JournalRefused` for a file that is not a journal.
 */
export function* readJournal(path: string): Generator<Value, JournalEnd, undefined> {
  const file = orRefuseAs(JournalRefused, 'read', path, () => openSync(path, 'r'));
  const read = readerOf(file, path);
  try {
    const head = read(0, journalHead.length);
    if (!isOurs(head)) throw notOurs(path, head);
    if (head.length < journalHead.length) {
      return { entries: 0, bytes: 0, torn: `${path} was cut off before its first entry` };
    }
    let entries = 0;
    let at = journalHead.length;
    for (;;) {
      const frame = readFrame(read, at);
      if (frame === undefined) return { entries, bytes: at, torn: '' };
      if (typeof frame === 'string') {
        const rest = fstatSync(file).size - at;
        const torn = `${path} holds ${entries} whole entries; ${frame} at byte ${at}, and ${rest} bytes from there on are not read`;
        return { entries, bytes: at, torn, ...(frame === damaged ? { isDamaged: true } : {}) };
      }
      yield frame.entry;
      entries += 1;
      at += frame.length;
    }
  } finally {
    closeSync(file);
  }
}

/** Reads the journal of a running life; an incomplete entry is tried again with the next call. */
export class JournalTail {
  readonly #path: string;
  readonly #file: number;
  readonly #read: Read;
  #at = 0;

  /** Throws `JournalRefused`. */
  constructor(path: string) {
    this.#path = path;
    this.#file = orRefuseAs(JournalRefused, 'read', path, () => openSync(path, 'r'));
    this.#read = readerOf(this.#file, path);
  }

  /** The next entry; undefined where there is none yet. Throws `JournalRefused` for a file that is not a journal. */
  next(): Value | undefined {
    if (this.#at === 0) {
      const head = this.#read(0, journalHead.length);
      if (!isOurs(head)) throw notOurs(this.#path, head);
      if (head.length < journalHead.length) return undefined;
      this.#at = head.length;
    }
    const frame = readFrame(this.#read, this.#at);
    if (frame === undefined || typeof frame === 'string') return undefined;
    this.#at += frame.length;
    return frame.entry;
  }

  close(): void {
    closeSync(this.#file);
  }
}

const damaged = 'one is damaged';

type Read = (at: number, length: number) => Buffer;

/** The entry at an offset; undefined at the end of the file, and the reason as text where there is no whole entry. */
function readFrame(read: Read, at: number): { readonly entry: Value; readonly length: number } | string | undefined {
  const head = read(at, frameHeadBytes);
  if (head.length === 0) return undefined;
  if (head.length < frameHeadBytes) return 'one is cut off';
  const length = head.readUInt32LE(0);
  if (length === 0 || length > limits.journalEntryBytesMax) return damaged;
  const bytes = read(at + frameHeadBytes, length);
  if (bytes.length < length) return 'one is cut off';
  if (!fitsFrameHead(head, bytes)) return damaged;
  let entry = decode(bytes);
  if (entry === undefined) {
    entry = decode(withSharedParts(bytes, at + frameHeadBytes, limits.journalEntryBytesMax, read));
  }
  return entry === undefined ? damaged : { entry, length: frameHeadBytes + length };
}

/** Bytes per read: most entries are small, and a system call for each would take longer than its decoding. */
const partBytes = 65_536;

/** Makes a function that reads bytes from an offset; it returns fewer than requested only at the end of the file. */
function readerOf(file: number, path: string): Read {
  let part: Buffer = Buffer.alloc(0);
  let partAt = 0;
  return (at, length) => {
    if (at < partAt || at + length > partAt + part.length) {
      // Each part gets new memory, because entries may share it.
      part = orRefuseAs(JournalRefused, 'read', path, () => readAt(file, at, Math.max(length, partBytes)));
      partAt = at;
    }
    return part.subarray(at - partAt, at - partAt + length);
  };
}

/** Fewer bytes than `length` only at the end of the file. */
export function readAt(file: number, at: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  let used = 0;
  while (used < length) {
    const count = readSync(file, bytes, used, length - used, at + used);
    if (count === 0) break;
    used += count;
  }
  return bytes.subarray(0, used);
}

const isOurs = (head: Buffer): boolean =>
  [journalHead, journalHeadOfVersion2].some((known) => equalBytes(head, known.subarray(0, head.length)));

function notOurs(path: string, head: Buffer): JournalRefused {
  const version = /^orrery journal (\d+)/u.exec(head.toString('latin1'))?.[1];
  if (version === undefined) return new JournalRefused(`${path} is not a node journal`, path);
  const advice = 'read it with the Orrery that wrote it';
  return new JournalRefused(
    `${path} is a journal of version ${version}, and this Orrery reads versions 1 and 2: ${advice}`,
    path,
  );
}
