/**
 * The folder of a live node on disk.
 *
 *     identity.pem   its Ed25519 key, mode 0600
 *     records.sqlite its keyed records, with the blobs that they name
 *     vault          the durable entries of its vault, if it has any, mode 0600
 *     journal/       the inputs and commands of its actor, one file for each life, mode 0600
 *     node.lock      empty; the node's process holds a lock on it, and run.lock names that process
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';

/** The folder in which a node that has joined again keeps the keys and files of its earlier ids. */
export const earlierMembershipsName = 'earlier-memberships';

/** The file with the token of a site's control server, unless its configuration names another file. */
export const ownerTokenName = 'owner.token';

/** Holds the folder of the carrier that came with a site's invitation. */
export const carrierFolderName = 'site-carrier';

/** An empty file that marks a vault as required: the node must not start without that vault (vault-mark.ts). */
export const vaultMarkName = 'needs-vault';

/** The defaults of a deployed node's last start (live/service/start/last-defaults.ts). */
export const lastDefaultsName = 'defaults.json';

/**
 * Holds the time of the backup from which a node was restored. A site takes no part until its owner has repeated the
 * erasures since that time, and has removed this file.
 */
export const backupTimeName = 'restored-from.txt';

/** The files that any node or peer stores in its folder, as patterns of a .gitignore. Systems add their own files. */
export const nodeFileNames: readonly string[] = [
  'identity.pem*',
  'records.sqlite*',
  'vault',
  'vault.new',
  vaultMarkName,
  'journal',
  'node.lock',
  'run.lock',
  'probe',
  `${ownerTokenName}*`,
  carrierFolderName,
  'prepared.cbor*',
  `${lastDefaultsName}*`,
  'addresses.txt*',
  'settings.json*',
  'control.json*',
  'roster.json*',
  'roster-versions.json*',
  'vault.with-*',
  earlierMembershipsName,
  'restore.unfinished',
  `${backupTimeName}*`,
];

/** An empty file that marks a folder while `orrery restore` fills it. */
export const restoreMarkName = 'restore.unfinished';

export interface NodeFolder {
  readonly path: string;
  /** The secret seed of the node's Ed25519 key, 32 bytes. */
  readonly secret: Uint8Array;
  /** The number of lives in the journals, which is the number of the next life. */
  readonly lives: number;
  readonly records: RecordStore;
  /** Starts the journal of the next life. */
  beginLife(): JournalWriter;
  close(): void;
}

/** The contents of the store when it was opened. */
export interface Restored {
  readonly records: ValueMap;
  /** Keys whose records came back damaged. */
  readonly damaged: readonly string[];
}

/** Takes a restored blob. The store has checked it against `ref`, so it need not be hashed again. */
export type PutBlob = (bytes: Uint8Array, ref: BlobRef) => void;

/**
 * Returns the bytes of a blob, or undefined if the node has no such blob. The apparent reference is then ordinary data.
 */
export type ReadBlob = (ref: BlobRef) => Uint8Array | undefined;

/**
 * The blobs to which some changes refer, by name. They are read at once, because the node may free them while a save
 * waits.
 */
export function blobsNamedBy(changes: readonly RecordChange[], readBlob: ReadBlob): ReadonlyMap<string, Uint8Array> {
  const blobs = new Map<string, Uint8Array>();
  forEachBlobRef(changes, (ref) => {
    const bytes = readBlob(ref);
    if (bytes !== undefined) blobs.set(ref.blob, bytes);
  });
  return blobs;
}

export interface RecordStore {
  /**
   * Whether the store is known to hold every save of its node, because it is neither a restored copy nor a replacement.
   */
  readonly isOriginal?: boolean;
  /** Returns all records; `putBlob` receives the blobs that they name. */
  restore(putBlob: PutBlob): Restored;
  /** Reads the stored blob with this SHA-256. Undefined if it is missing or damaged. */
  findBlob(blob: string): Uint8Array | undefined;
  /**
   * Stores a record, or removes it where the value is null, together with the blobs that it names. Resolves
   * when the record is on disk, so that it survives a power loss. Saves become durable in the order in which
   * they were requested. Rejects with `SaveFailed` (`diskFull`, `damaged`).
   */
  save(key: string, value: Value, readBlob: ReadBlob): Promise<void>;
  /** Like `save`, for several records. Either all are stored or none. */
  saveAll(changes: readonly RecordChange[], readBlob: ReadBlob): Promise<void>;
}

/**
 * Appends values, each with its length and a checksum, so that a reader can tell an incomplete end from a
 * whole entry.
 */
export interface JournalWriter {
  append(entry: Value): void;
  /** Writes all appended values to the file in one write, and with `fsync` to the disk. */
  flush(): void;
  close(): void;
}

/**
 * A folder that writes no journal entries, for a node whose journal would show who talked to whom. An empty journal is
 * still created, because the journal files count the lives.
 */
export function withoutJournal(folder: NodeFolder): NodeFolder {
  const { path, secret, records } = folder;
  return {
    path,
    secret,
    records,
    get lives() {
      return folder.lives;
    },
    beginLife: () => {
      folder.beginLife().flush();
      return { append: () => {}, flush: () => {}, close: () => {} };
    },
    close: () => folder.close(),
  };
}
