/**
 * A node's keyed records in SQLite, with the blobs that they name.
 *
 * Saves of one turn of the event loop share a commit, because a commit waits for the disk and costs the same
 * for one record as for a hundred. The commit is synchronous: between a save and its answer the node could do
 * nothing that depends on it anyway. A save for which there is no room fails alone.
 */
import { existsSync } from 'node:fs';
import type { DatabaseSync } from 'node:sqlite';
import { assert } from '../../../kernel/assert.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import { compareText } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { diskBytesFor, namesBlobs } from '../../../kernel/storage/blobs.ts';
import { showsLackOfRoom } from '../../../kernel/verdicts/aborts.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { chunksOf, freeChunks, isKeptInChunks, joinChunks, surveyBlobs, type BlobRow } from './blob-chunks.ts';
import { checksumOf } from './checksum.ts';
import { blobsNamedBy, type PutBlob, type ReadBlob, type RecordStore, type Restored } from './node-folder.ts';
import {
  damagedFile,
  isOriginalFile,
  limitSize,
  openRecordsFile,
  removeOriginalMark,
  type RecordsFileOptions,
} from './records-file.ts';
import { SaveFailed } from './save-failed.ts';

interface Write {
  readonly key: string;
  /** Canonical bytes; null removes the record. */
  readonly value: Uint8Array | null;
  /** The blobs that the record names, by name. */
  readonly blobs: ReadonlyMap<string, Uint8Array>;
}

/** A save that waits for the commit of its event loop iteration. */
interface WaitingSave {
  readonly writes: readonly Write[];
  /** The chunks of its large blobs that are not written yet. */
  readonly chunks: BlobRow[];
  /** Why a chunk could not be written. */
  failure?: unknown;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

/** An existing blob is compared, because the disk may have changed it since, and written only where it differs. */
const keepingBlob = `
  INSERT INTO blobs (name, bytes) VALUES (?, ?) ON CONFLICT DO UPDATE SET bytes = excluded.bytes WHERE bytes <> excluded.bytes
`;

const noBlobs: Write['blobs'] = new Map();

export class SqliteRecords implements RecordStore {
  readonly isOriginal: boolean;
  readonly #path: string;
  readonly #database: DatabaseSync;
  readonly #write: (write: Write) => number;
  readonly #bytesMax: number;
  #largestBlobBytes = 0;
  #hasChunks: boolean;
  #recordCount: number;
  #waiting: WaitingSave[] = [];
  #isOpen = true;
  /** Whether an earlier close may have moved the mark of `isOriginal` from the log into the file itself. */
  #hasEarlierMark: boolean;

  /** Opens or makes the file. Throws `RecordsRefused`. */
  constructor(path: string, options: RecordsFileOptions) {
    this.#path = path;
    const existed = existsSync(path);
    this.#database = openRecordsFile(path, options);
    this.isOriginal = isOriginalFile(this.#database);
    this.#hasEarlierMark = existed && this.isOriginal;
    this.#write = writerOf(this.#database);
    this.#recordCount = Number(this.#database.prepare('SELECT count(*) AS records FROM records').get()!['records']);
    this.#bytesMax = options.bytesMax;
    const { largestBytes, hasChunks } = surveyBlobs(this.#database);
    this.#hasChunks = hasChunks;
    this.#makeRoomFor(largestBytes);
  }

  #makeRoomFor(blobBytes: number): void {
    if (blobBytes <= this.#largestBlobBytes) return;
    this.#largestBlobBytes = blobBytes;
    limitSize(this.#database, diskBytesFor(this.#bytesMax, blobBytes));
  }

  /** Throws `RecordsRefused` where the file cannot be read any more. */
  restore(putBlob: PutBlob): Restored {
    return this.#read(() => restoreRecords(this.#database, putBlob));
  }

  /** Throws `RecordsRefused` where the file cannot be read any more. */
  findBlob(blob: string): Uint8Array | undefined {
    return this.#read(() => readWholeBlob(this.#database, blob));
  }

  #read<Result>(read: () => Result): Result {
    this.#commitWaiting();
    try {
      return read();
    } catch (error) {
      throw isOfSqlite(error) ? damagedFile(this.#path, error.message, error) : error;
    }
  }

  save(key: string, value: Value, readBlob: ReadBlob): Promise<void> {
    return this.saveAll([[key, value]], readBlob);
  }

  async saveAll(changes: readonly RecordChange[], readBlob: ReadBlob): Promise<void> {
    assert(this.#isOpen, () => `the record "${changes[0]?.[0]}" is saved after its folder was closed`);
    const writes = changes.map(([key, value]) => ({
      key,
      value: value === null ? null : encode(value).slice(),
      blobs: namesBlobs(value) ? blobsNamedBy([[key, value]], readBlob) : noBlobs,
    }));
    const named = writes.flatMap(({ blobs }) => [...blobs]);
    for (const [, { length }] of named) this.#makeRoomFor(length);
    const chunks = named.filter(([, bytes]) => isKeptInChunks(bytes)).flatMap(chunksOf);
    await new Promise<void>((resolve, reject) => {
      if (this.#waiting.length === 0) setImmediate(() => this.#advance());
      this.#waiting.push({ writes, chunks, resolve, reject });
    });
  }

  /** Commits the waiting saves, and closes the file. */
  close(): void {
    if (!this.#isOpen) return;
    this.#commitWaiting();
    this.#isOpen = false;
    this.#database.close();
  }

  #advance(): void {
    if (this.#writeChunk()) setImmediate(() => this.#advance());
    else this.#commitWaiting();
  }

  /** Writes one chunk of the waiting saves; false if none is left. */
  #writeChunk(): boolean {
    const save = this.#waiting.find(({ chunks }) => chunks.length > 0);
    if (save === undefined) return false;
    this.#hasChunks = true;
    try {
      this.#database.prepare(keepingBlob).run(...save.chunks.shift()!);
    } catch (error) {
      save.chunks.length = 0;
      save.failure = error;
    }
    return true;
  }

  #commitWaiting(): void {
    while (this.#writeChunk());
    const saves = this.#waiting;
    this.#waiting = [];
    if (saves.length === 0) return;
    this.#answer(saves);
    try {
      if (this.#hasChunks) freeChunks(this.#database);
    } catch {
      // The next commit tries again.
    }
  }

  #answer(saves: readonly WaitingSave[]): void {
    try {
      this.#commit(saves);
    } catch {
      // One save that does not fit must not make the others fail, so each gets its own commit and answer.
      for (const save of saves) this.#commitAlone(save);
      return;
    }
    for (const save of saves) save.resolve();
  }

  #commitAlone(save: WaitingSave): void {
    try {
      this.#commit([save]);
      save.resolve();
    } catch (error) {
      save.reject(failureOf(save.writes[0]?.key ?? '', error));
    }
  }

  #commit(saves: readonly WaitingSave[]): void {
    if (saves.every(({ writes }) => writes.length === 0)) return;
    if (this.#hasEarlierMark) removeOriginalMark(this.#database);
    this.#hasEarlierMark = false;

    let count = this.#recordCount;
    this.#database.exec('BEGIN IMMEDIATE');
    try {
      for (const { writes, failure } of saves) {
        if (failure !== undefined) throw failure;
        for (const write of writes) count += this.#write(write);
        if (count > limits.recordsPerNodeMax) throw new SaveFailed(writes[0]!.key, 'tooManyRecords');
      }
      this.#database.exec('COMMIT');
      this.#recordCount = count;
    } catch (error) {
      // SQLite itself ends the transaction when the disk is full.
      if (this.#database.isTransaction) this.#database.exec('ROLLBACK');
      throw error;
    }
  }
}

/**
 * Prepares the statements of a write, which runs in the caller's transaction and returns the change in the number of
 * records.
 */
function writerOf(database: DatabaseSync): (write: Write) => number {
  // RETURNING would do both in one statement, but it sets up a database in memory for its rows each time.
  const mentionsOf = database.prepare('SELECT blob FROM mentions WHERE key = ?');
  const forgetMentions = database.prepare('DELETE FROM mentions WHERE key = ?');
  const mention = database.prepare('INSERT INTO mentions (key, blob) VALUES (?, ?)');
  const keepBlob = database.prepare(keepingBlob);
  const freeBlob = database.prepare(
    'DELETE FROM blobs WHERE name = ?1 AND NOT EXISTS (SELECT 1 FROM mentions WHERE blob = ?1)',
  );
  const remove = database.prepare('DELETE FROM records WHERE key = ?');
  const insert = database.prepare('INSERT INTO records (key, value, checksum) VALUES (?, ?, ?)');
  return ({ key, value, blobs }) => {
    const before = mentionsOf.all(key).map((row) => String(row['blob']));
    if (before.length > 0) forgetMentions.run(key);
    for (const [name, bytes] of blobs) {
      if (!isKeptInChunks(bytes)) keepBlob.run(name, bytes);
      mention.run(key, name);
    }
    for (const name of before) if (!blobs.has(name)) freeBlob.run(name);
    const removed = Number(remove.run(key).changes);
    if (value === null) return -removed;
    insert.run(key, value, checksumOf(key, value));
    return 1 - removed;
  };
}

/** An error that does not come from SQLite is a bug in Orrery, not a disk failure; it is passed on unchanged. */
function failureOf(key: string, error: unknown): unknown {
  if (!isOfSqlite(error)) return error;
  return new SaveFailed(key, showsLackOfRoom(error) ? 'diskFull' : 'damaged', error);
}

function isOfSqlite(error: unknown): error is Error & { readonly errcode: number } {
  return error instanceof Error && (error as NodeJS.ErrnoException).code === 'ERR_SQLITE_ERROR';
}

// Reads back all records of a node, and separates intact records from damaged ones.
//
// A record is intact when its checksum matches, its bytes are canonical, and each blob saved with it exists
// and has the digest by which it is named. Of a damaged record only the key is returned, because its contents
// cannot be trusted.

/** One row of the table of records. */
interface RecordRow {
  readonly key: string;
  readonly value: Uint8Array;
  readonly checksum: number;
}

/** All records in the order of their keys; `putBlob` receives each blob of the intact records once. */
export function restoreRecords(database: DatabaseSync, putBlob: PutBlob): Restored {
  const rows = database.prepare('SELECT key, value, checksum FROM records').all() as unknown as RecordRow[];
  const blobs = new BlobsOnDisk(database, putBlob);
  const records: [string, Value][] = [];
  const damaged: string[] = [];
  for (const { key, value: bytes, checksum } of rows.sort((a, b) => compareText(a.key, b.key))) {
    const value = checksumOf(key, bytes) === checksum ? decode(bytes) : undefined;
    if (value !== undefined && blobs.handOver(key)) records.push([key, value]);
    else damaged.push(key);
  }
  return { records: Object.fromEntries(records), damaged };
}

/** Reads a blob and verifies its hash. Returns undefined if the blob is missing or damaged. */
function readWholeBlob(database: DatabaseSync, blob: string): Uint8Array | undefined {
  const row = database.prepare('SELECT bytes FROM blobs WHERE name = ?').get(blob);
  const bytes = (row?.['bytes'] as Uint8Array | undefined) ?? joinChunks(database, blob);
  return bytes !== undefined && sha256Node.hex!(bytes) === blob ? bytes : undefined;
}

class BlobsOnDisk {
  readonly #database: DatabaseSync;
  readonly #putBlob: PutBlob;
  /** By the key of a record, the rows of the blobs that were saved with it. */
  readonly #mentions;
  /** The blobs that were checked already, with the result. */
  readonly #known = new Map<string, boolean>();

  constructor(database: DatabaseSync, putBlob: PutBlob) {
    this.#database = database;
    this.#putBlob = putBlob;
    this.#mentions = Map.groupBy(database.prepare('SELECT key, blob FROM mentions').all(), (row) => row['key']);
  }

  /** Passes on the blobs of a record; false when one of them is missing or damaged. */
  handOver(key: string): boolean {
    return (this.#mentions.get(key) ?? []).every((row) => this.#isWhole(String(row['blob'])));
  }

  #isWhole(blob: string): boolean {
    const known = this.#known.get(blob);
    if (known !== undefined) return known;
    const bytes = readWholeBlob(this.#database, blob);
    const isWhole = bytes !== undefined;
    if (isWhole) this.#putBlob(bytes, { blob, bytes: bytes.length });
    this.#known.set(blob, isWhole);
    return isWhole;
  }
}
