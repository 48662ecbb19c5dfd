/**
 * Opens the database of a node's records: node:sqlite in WAL mode, each commit synced to the disk.
 *
 * Only this file knows the tables and their version. It first opens a file read-only: one that is damaged, of
 * another program or of a later version stays unchanged, and the node does not start with it. Damage to a
 * single record is handled in records.ts.
 */
import { closeSync, openSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { syncFolder } from '../../../platform/whole-file.ts';
import { RecordsRefused } from './refused.ts';
import { loadSqlite, pragmaOf } from './sqlite-module.ts';

/** The version of the tables below. A later version must convert files of the earlier ones here. */
export const recordsVersion = 1;

/**
 * "orrn" in ASCII: tells records of a node from other databases (https://sqlite.org/pragma.html#pragma_application_id).
 */
const applicationId = 0x6f_72_72_6e;

/**
 * `records` has canonical bytes with a checksum over key and value. `mentions` lists which record names which
 * blob, so that a blob is removed with the last record that names it.
 */
const tables = `
  CREATE TABLE records (key TEXT PRIMARY KEY NOT NULL, value BLOB NOT NULL, checksum INTEGER NOT NULL) STRICT;
  CREATE TABLE blobs (name TEXT PRIMARY KEY NOT NULL, bytes BLOB NOT NULL) STRICT;
  CREATE TABLE mentions (key TEXT NOT NULL, blob TEXT NOT NULL, PRIMARY KEY (key, blob)) STRICT, WITHOUT ROWID;
  CREATE INDEX mentionsOfBlob ON mentions (blob);
  PRAGMA application_id = ${applicationId};
  PRAGMA user_version = ${recordsVersion};
`;

/**
 * WAL and a sync at each commit make a commit survive a power loss (https://sqlite.org/pragma.html#pragma_synchronous);
 * macOS needs `fullfsync` for that. The size limit shrinks the WAL after a large blob.
 */
const settings = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  PRAGMA fullfsync = ON;
  PRAGMA journal_size_limit = 16777216;
`;

/** How long SQLite waits for another tool that has the file open; the folder's lock excludes other nodes. */
const busyMs = 2_000;

/** How a file of records is opened. */
export interface RecordsFileOptions {
  readonly bytesMax: number;
  /** A node that has lived had records, so an empty file is a damaged one. */
  readonly hasLived: boolean;
  /** Whether a file that is made now is the first for its node and scenario, and so replaces no lost one. */
  readonly isOriginal?: boolean;
}

/** Whether the file was made with `isOriginal`. The mark is a view, which backups omit and earlier releases ignore. */
export function isOriginalFile(database: DatabaseSync): boolean {
  return database.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'original'").get() !== undefined;
}

/** Removes the mark from the file itself. Otherwise a file that loses its log would look as if it had no saves. */
export function removeOriginalMark(database: DatabaseSync): void {
  database.exec('DROP VIEW IF EXISTS original; PRAGMA wal_checkpoint(FULL)');
}

/** Opens the file, or makes it. Throws `RecordsRefused`. */
export function openRecordsFile(path: string, { bytesMax, hasLived, isOriginal }: RecordsFileOptions): DatabaseSync {
  const size = orRefuseAs(RecordsRefused, 'look at', path, () => statSync(path, { throwIfNoEntry: false })?.size);
  if (size === 0 && hasLived) throw damagedFile(path, 'it is empty, though the node has run here before');
  const isNew = size === undefined || size === 0 || !holdsRecords(path);
  const { DatabaseSync: Database } = loadSqlite();
  // Records are as private as the journal; SQLite alone would apply the umask.
  if (size === undefined) orRefuseAs(RecordsRefused, 'write', path, () => closeSync(openSync(path, 'wx', 0o600)));
  let database: DatabaseSync | undefined;
  try {
    database = new Database(path, { timeout: busyMs });
    database.exec(settings);
    if (isNew) {
      // Moves the tables from the log into the file itself, so that later readers recognize it.
      database.exec(`BEGIN IMMEDIATE; ${tables} COMMIT; PRAGMA wal_checkpoint(TRUNCATE)`);
      // The mark goes into the log with the first records, so a file that loses that log loses the mark too.
      if (isOriginal === true) database.exec('CREATE VIEW original AS SELECT 1');
      syncFolder(dirname(path));
    }
    limitSize(database, bytesMax);
    return database;
  } catch (error) {
    database?.close();
    throw new RecordsRefused(`${path} cannot be used for records: ${(error as Error).message}`, path, error);
  }
}

export function limitSize(database: DatabaseSync, bytesMax: number): void {
  database.exec(`PRAGMA max_page_count = ${Math.floor(bytesMax / pragmaOf(database, 'page_size'))}`);
}

/** Reads a file that a running node may be writing to. Throws `RecordsRefused`. */
export function readRecordsFile<Result>(path: string, read: (database: DatabaseSync) => Result): Result {
  if (!holdsRecords(path)) throw damagedFile(path, 'it is empty');
  const database = new (loadSqlite().DatabaseSync)(path, { readOnly: true, timeout: busyMs });
  try {
    return read(database);
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'ERR_SQLITE_ERROR'
      ? damagedFile(path, (error as Error).message, error)
      : error;
  } finally {
    database.close();
  }
}

/** Whether a file has the tables of this version; false where a process was killed before it made them. */
function holdsRecords(path: string): boolean {
  const { DatabaseSync: Database } = loadSqlite();
  let database: DatabaseSync | undefined;
  try {
    database = new Database(path, { readOnly: true, timeout: busyMs });
    const version = pragmaOf(database, 'user_version');
    const isOurs = pragmaOf(database, 'application_id') === applicationId;
    const isEmpty = database.prepare('SELECT 1 FROM sqlite_schema').get() === undefined;
    if (!isOurs && isEmpty) return false;
    if (!isOurs) {
      const words = `${path} is another application's database`;
      throw new RecordsRefused(`${words}; it stays as it is: give the node a folder of its own`, path);
    }
    if (version > recordsVersion) {
      const words = `${path} holds records of version ${version}, and this Orrery reads them up to version ${recordsVersion}`;
      throw new RecordsRefused(
        `${words}; it stays as it is: start the node with the Orrery that wrote it, or a later one`,
        path,
      );
    }
    const [fault] = Object.values(database.prepare('PRAGMA integrity_check(1)').get()!);
    if (fault !== 'ok') throw damagedFile(path, String(fault));
    // The file also stores the names of columns, which the integrity check does not cover.
    database.prepare(
      'SELECT records.key, value, checksum, name, bytes, mentions.key, blob FROM records, blobs, mentions',
    );
    return true;
  } catch (error) {
    throw error instanceof RecordsRefused ? error : damagedFile(path, (error as Error).message, error);
  } finally {
    database?.close();
  }
}

/** SQLITE_IOERR and SQLITE_FULL. Even a reader needs space, for the file `-shm`. */
const codesOfDisk: ReadonlySet<number> = new Set([10, 13]);

/** The error for a file that cannot be read, with advice. */
export function damagedFile(path: string, why: string, cause?: unknown): RecordsRefused {
  const { errcode = 0 }: { errcode?: number } = cause ?? {};
  if (codesOfDisk.has(errcode & 0xff)) {
    const remedy = 'the disk is full or failing. Free some space, and try again';
    return new RecordsRefused(`${path} cannot be opened (${why}): ${remedy}`, path, cause);
  }
  // A leftover WAL file would corrupt a database that replaces this one.
  const choices = 'restore it from a backup, or move it away and let the node start without its stored state';
  const advice = `${choices}, each time together with ${basename(path)}-wal`;
  return new RecordsRefused(
    `${path} is damaged (${why.replaceAll(/\s+/gu, ' ')}); it stays as it is: ${advice}`,
    path,
    cause,
  );
}
