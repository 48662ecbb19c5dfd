/** Copies the storage of a node that may be running, and makes a node's folder from such a copy. */
import { hash } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync } from 'node:sqlite';
import type { ValueMap } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import type { NodeStorage } from '../../../kernel/storage/recovery.ts';
import { gitIgnoreName } from '../../../platform/git-ignore.ts';
import { isFilePresent, readOptionalFile } from '../../../platform/optional-file.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { isDraft, publishDraft, replaceFile, syncFolder } from '../../../platform/whole-file.ts';
import { identityFileName, openIdentity } from './identity.ts';
import { beginJournal, countLives } from './journals.ts';
import { lockFileName } from './lock.ts';
import { carrierFolderName, lastDefaultsName, ownerTokenName, restoreMarkName, vaultMarkName } from './node-folder.ts';
import { lockFolder } from './open-node-folder.ts';
import { readRecordsFile } from './records-file.ts';
import { restoreRecords, SqliteRecords } from './records.ts';
import { NodeFolderRefused, RecordsRefused } from './refused.ts';
import { peekVaultFile, writeVaultFile } from './vault-file.ts';
import { refuseLostVault } from './vault-mark.ts';

export interface NodeCopy {
  /** The seed of its key. */
  readonly secret: Uint8Array;
  readonly lives: number;
  readonly stored: NodeStorage;
  /** By SHA-256, at least the blobs that the records name. */
  readonly blobs: ReadonlyMap<string, Uint8Array>;
  /** Further files of its folder, by name. */
  readonly files?: Readonly<Record<string, Uint8Array>>;
}

export type StorageCopy = Pick<NodeCopy, 'stored' | 'blobs' | 'files'>;

/** The names of the files that a backup takes as they are. */
type FileNames = readonly string[];

function copyFiles(folder: string, fileNames: FileNames): Pick<NodeCopy, 'files'> {
  const files = fileNames.flatMap((name) => {
    const bytes = readOptionalFile(NodeFolderRefused, join(folder, name));
    return bytes === undefined ? [] : [[name, new Uint8Array(bytes)] as const];
  });
  return files.length === 0 ? {} : { files: Object.fromEntries(files) };
}

const recordsPath = (folder: string): string => join(folder, 'records.sqlite');
/** An attempt takes a fraction of one write of the vault. */
const attemptsMax = 100;

/** Whether a node has ever started in a folder. */
export const hasRecords = (folder: string): boolean => existsSync(recordsPath(folder));

/**
 * Begins a read transaction, which fixes the records, and gives the vault of the same instant. Every write replaces the
 * vault's file, so the vault is unchanged while its name leads to the same inode. The open descriptor keeps that inode
 * from being reused.
 */
function beginSnapshot(folder: string, database: DatabaseSync): ValueMap {
  const path = join(folder, 'vault');
  refuseLostVault(folder);
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const file = isFilePresent(NodeFolderRefused, path)
      ? orRefuseAs(NodeFolderRefused, 'read', path, () => openSync(path, 'r'))
      : undefined;
    try {
      database.exec('BEGIN; SELECT 1 FROM records LIMIT 1');
      const isSame =
        statSync(path, { throwIfNoEntry: false })?.ino === (file === undefined ? undefined : fstatSync(file).ino);
      if (isSame && file === undefined) return {};
      if (isSame) return Object.fromEntries(peekVaultFile(folder, file).map(({ handle, value }) => [handle, value]));
      database.exec('ROLLBACK');
    } finally {
      if (file !== undefined) closeSync(file);
    }
  }
  throw new NodeFolderRefused(`${path} changed during each of ${attemptsMax} attempts to copy it: try again`, path);
}

/**
 * The records and the vault as a crash at one instant would have left them. It takes no lock. Throws
 * `NodeFolderRefused`.
 */
export function copyStorage(folder: string): StorageCopy {
  const path = recordsPath(folder);
  return readRecordsFile(path, (database) => {
    const vault = beginSnapshot(folder, database);
    const blobs = new Map<string, Uint8Array>();
    const { records: kept, damaged } = restoreRecords(database, (bytes) =>
      blobs.set(hash('sha256', bytes, 'hex'), bytes),
    );
    if (damaged.length > 0) {
      throw new RecordsRefused(`the record "${damaged[0]}" in ${path} is damaged: keep your earlier backups`, path);
    }
    // host/node-records stores each value with its revision, and a removal without a value.
    const values = Object.entries(kept).map(([key, record]) => [key, (record as ValueMap)['value']] as const);
    return {
      stored: { records: Object.fromEntries(values.filter(([, value]) => value !== undefined)) as ValueMap, vault },
      blobs,
    };
  });
}

/** Copies a node's storage, its files and its secret key. The key must belong to `publicKey`. */
export function copyNode(folder: string, publicKey: Uint8Array, fileNames: FileNames): NodeCopy {
  return {
    secret: openIdentity(folder, { publicKey }, { hasLived: true }),
    ...copyStorage(folder),
    ...copyFiles(folder, fileNames),
    lives: countLives(folder),
  };
}

/**
 * Replaces the records and the vault of a node that has run and is down. Until it is done, the node refuses to start.
 */
export async function replaceStorage(
  folder: string,
  { stored: { records, vault }, blobs }: StorageCopy,
): Promise<void> {
  const path = recordsPath(folder);
  const draft = `${recordsPath(folder)}.new`;
  orRefuseAs(NodeFolderRefused, 'write', path, () => {
    writeFileSync(path, '', { mode: 0o600, flush: true });
    const vaultPaths = [vaultMarkName, 'vault', 'vault.new'].map((name) => join(folder, name));
    for (const old of [`${path}-wal`, `${path}-shm`, ...vaultPaths]) {
      rmSync(old, { force: true });
    }
    syncFolder(folder);
  });
  const entries = Object.entries(vault).map(([handle, value]) => ({ handle, value, keep: 'disk' as const }));
  const failure = entries.length === 0 ? undefined : writeVaultFile(folder, entries);
  const store = new SqliteRecords(draft, { bytesMax: limits.diskBytesMax, hasLived: false });
  const saves = Object.entries(records).map(([key, value]) =>
    store.save(key, { revision: 1, value }, ({ blob }) => blobs.get(blob)),
  );
  store.close();
  if ((await Promise.allSettled(saves)).some(({ status }) => status === 'rejected') || failure !== undefined) {
    throw new NodeFolderRefused(
      `the disk did not take all of the backup: make room, and restore ${folder} again`,
      folder,
    );
  }
  orRefuseAs(NodeFolderRefused, 'write', path, () => publishDraft(draft, path, { flush: true }));
}

/** What a folder may have although no node has stored anything there. A container's key is mounted into it. */
const harmless: ReadonlySet<string> = new Set([
  identityFileName,
  'prepared.cbor',
  lastDefaultsName,
  ownerTokenName,
  carrierFolderName,
  'addresses.txt',
  'node.lock',
  lockFileName,
  gitIgnoreName,
  'lost+found',
]);

/** The names of what a restore writes, but for the finished key. */
const restoredPattern = /^(?:records\.sqlite(?:\.new)?(?:-\w+)?|vault(?:\.new)?|journal|identity\.pem\.unfinished)$/u;
const isRestored = (name: string, fileNames: FileNames): boolean =>
  restoredPattern.test(name) || name === vaultMarkName || fileNames.includes(name);

/** Marks a folder that `lockEmptyFolder` has locked, and removes what an interrupted restore left there. */
export function beginRestore(folder: string, fileNames: FileNames): void {
  orRefuseAs(NodeFolderRefused, 'write', folder, () => {
    writeFileSync(join(folder, restoreMarkName), '', { mode: 0o600 });
    const leftOver = readdirSync(folder).filter((name) => isRestored(name, fileNames));
    for (const name of leftOver) rmSync(join(folder, name), { recursive: true });
    syncFolder(folder);
  });
}

/** Durably removes the mark of an unfinished restore from a node's folder. */
export function endRestore(folder: string): void {
  orRefuseAs(NodeFolderRefused, 'write', folder, () => {
    rmSync(join(folder, restoreMarkName));
    syncFolder(folder);
  });
}

/**
 * Makes and locks a folder, and gives the function that unlocks it. Throws `NodeFolderRefused` unless it is free and
 * empty.
 */
export function lockEmptyFolder(folder: string, fileNames: FileNames): () => void {
  orRefuseAs(NodeFolderRefused, 'make', folder, () => mkdirSync(folder, { recursive: true, mode: 0o700 }));
  const unlock = lockFolder(folder);
  const names = readdirSync(folder);
  const isLeftOver = (name: string): boolean => name === restoreMarkName || isRestored(name, fileNames);
  const stored = names.includes(restoreMarkName) ? names.filter((name) => !isLeftOver(name)) : names;
  const found = stored.find((name) => !harmless.has(name) && !isDraft(name));
  if (found === undefined) return unlock;
  unlock();
  throw new NodeFolderRefused(
    `${folder} is not empty (it has ${found}), and may be newer than the backup: move it away first`,
    folder,
  );
}

/** Fills a folder that `lockEmptyFolder` has locked. `nextLife` is at least 1. */
export async function fillFolder(
  folder: string,
  copy: StorageCopy,
  nextLife: number,
  fileNames: FileNames,
): Promise<void> {
  // A node refuses an empty file of records once it has a journal, so an interrupted restore starts no node.
  orRefuseAs(NodeFolderRefused, 'write', folder, () => writeFileSync(recordsPath(folder), '', { mode: 0o600 }));
  beginJournal(folder, nextLife - 1, { fsync: true }).close();
  for (const name of fileNames) {
    const content = copy.files?.[name];
    if (content !== undefined) replaceFile(join(folder, name), content, { mode: 0o600, flush: true });
  }
  await replaceStorage(folder, copy);
}
