/**
 * Opens the folder of a live node (see node-folder.ts). The order matters, because each part relies on the
 * one before: the lock, the count of lives, the key, the records.
 */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import { assert } from '../../../kernel/assert.ts';
import { limits } from '../../../kernel/limits.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { syncFolder } from '../../../platform/whole-file.ts';
import { openIdentity, type IdentityOptions } from './identity.ts';
import { beginJournal, countLives } from './journals.ts';
import { livingOwner, lockFileName, writeLock } from './lock.ts';
import { nodeFileNames, restoreMarkName, withoutJournal, type JournalWriter, type NodeFolder } from './node-folder.ts';
import { SqliteRecords } from './records.ts';
import { NodeFolderInUse, NodeFolderRefused } from './refused.ts';
import { loadSqlite } from './sqlite-module.ts';

export interface NodeFolderOptions extends IdentityOptions {
  /**
   * Whether each flush of the journal waits for the disk: it then survives a power loss, and not only the end
   * of the process.
   */
  readonly fsync?: boolean;
  /** False leaves the journals empty. */
  readonly keepsJournal?: boolean;
  /** Maximum size of the file of records; past it saves fail with `diskFull`. */
  readonly diskBytesMax?: number;
  /** What is kept out of git in a folder that the user shares; `nodeFileNames` by default. */
  readonly fileNames?: readonly string[];
}

/**
 * Opens the folder, or makes it with a new key. Throws `NodeFolderRefused`, whose subclasses name the
 * unusable part; existing files are unchanged then.
 */
export function openNodeFolder(path: string, options: NodeFolderOptions = {}): NodeFolder {
  const folder = resolve(path);
  const made = orRefuseAs(NodeFolderRefused, 'make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  if (made !== undefined) orRefuseAs(NodeFolderRefused, 'sync', folder, () => syncFolder(dirname(made)));
  const unlock = lockFolder(folder, options.fileNames);
  try {
    refuseHalfRestored(folder);
    const opened = new OpenNodeFolder(folder, options, unlock);
    return options.keepsJournal === false ? withoutJournal(opened) : opened;
  } catch (error) {
    unlock();
    throw error;
  }
}

/** Nothing may be stored in a folder that a repeated restore would empty. Throws `NodeFolderRefused`. */
export function refuseHalfRestored(folder: string): void {
  if (!existsSync(join(folder, restoreMarkName))) return;
  throw new NodeFolderRefused(`the restore of ${folder} was interrupted: repeat \`orrery restore\``, folder);
}

class OpenNodeFolder implements NodeFolder {
  readonly path: string;
  readonly secret: Uint8Array;
  readonly records: SqliteRecords;
  readonly #unlock: () => void;
  readonly #fsync: boolean;
  #lives: number;
  #journal: JournalWriter | undefined;
  #isOpen = true;

  constructor(path: string, options: NodeFolderOptions, unlock: () => void) {
    this.path = path;
    this.#unlock = unlock;
    this.#fsync = options.fsync ?? false;
    this.#lives = countLives(path);
    const hasLived = this.#lives > 0;
    this.secret = openIdentity(path, options, { hasLived });
    this.records = new SqliteRecords(join(path, 'records.sqlite'), {
      bytesMax: options.diskBytesMax ?? limits.diskBytesMax,
      hasLived,
      isOriginal: !hasLived,
    });
  }

  get lives(): number {
    return this.#lives;
  }

  /** Within one process, a life (ended by a crash of the scenario) closes its journal before the next begins. */
  beginLife(): JournalWriter {
    assert(this.#isOpen, () => `a life begins in ${this.path} after it was closed`);
    this.#journal?.close();
    this.#journal = beginJournal(this.path, this.#lives, { fsync: this.#fsync });
    this.#lives += 1;
    return this.#journal;
  }

  /** Writes the waiting entries, and unlocks the folder. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    try {
      this.records.close();
      this.#journal?.close();
    } finally {
      this.#unlock();
    }
  }
}

// Allows only one process at a time to open a node's folder.
//
// It uses an operating system lock on an empty file. It ends with the process that holds it, however
// that process ends, and also works between containers of one machine. Node has no such call, but SQLite
// takes such a lock for each writer, so the file is opened as a database that is never written. A second file
// (see lock.ts) only names the process, for messages.

/**
 * The file with the lock. This process must never open it by node:fs: POSIX drops a process's locks on a file
 * when it closes any of its descriptors.
 */
export const guardName = 'node.lock';

/** SQLITE_BUSY: another connection has the lock. */
const busy = 5;

/** The held locks. Without a reference the garbage collector would close the file, and so release the lock. */
const held = new Set<DatabaseSync>();

/** Locks the folder for this process, and returns the function that unlocks it. Throws `NodeFolderInUse`. */
export function lockFolder(folder: string, fileNames: readonly string[] = nodeFileNames): () => void {
  const { DatabaseSync: Database } = loadSqlite();
  let guard: DatabaseSync | undefined;
  try {
    guard = new Database(join(folder, guardName), { timeout: 0 });
    guard.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
    // The process that wrote it has ended, or the lock would not have been free.
    rmSync(join(folder, lockFileName), { force: true });
    keepFolderOutOfGit(folder, fileNames);
    writeLock(folder);
    held.add(guard);
    return unlockOf(folder, guard);
  } catch (error) {
    guard?.close();
    if ((error as { errcode?: number }).errcode === busy) throw inUse(folder);
    const advice = 'the node needs to write there';
    throw new NodeFolderRefused(
      `cannot lock ${join(folder, guardName)}: ${(error as Error).message}; ${advice}`,
      folder,
      error,
    );
  }
}

function unlockOf(folder: string, guard: DatabaseSync): () => void {
  return () => {
    rmSync(join(folder, lockFileName), { force: true });
    held.delete(guard);
    guard.close();
  };
}

function inUse(folder: string): NodeFolderInUse {
  const pid = livingOwner(folder)?.pid;
  let who = `process ${pid}`;
  if (pid === undefined) who = 'another process, perhaps of another container';
  if (pid === process.pid) who = 'this process already';
  const advice =
    'a node runs once, so stop that one first. A copy in another folder would not know what privacy budget it has spent';
  return new NodeFolderInUse(`${folder} is in use by ${who}: ${advice}`, folder);
}
