/**
 * A backup of nodes: a folder of mode 0700 whose files have mode 0600.
 *
 *     backup.json   the format, each node with the SHA-256 of its file, and the SHA-256 of that list
 *     NODE.cbor     the node's key, records, vault and signed roster, as canonical bytes
 *     blobs/HEX     the blobs that records name, each under its SHA-256
 *
 * The digests detect damage. They do not protect against a person who can write to the backup.
 * In format 2, all files but the manifest are encrypted (encryption.ts).
 */
import { createHmac, hash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as Schema from 'effect/Schema';
import { decode, encode, type ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { forEachBlobRef } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { gitIgnoreName, keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { draftOf, isDraft, publishDraft, syncFolder } from '../../../platform/whole-file.ts';
import { decryptWithPassphrase, passphraseInFile, readPassphrase, type Passphrase } from './encryption.ts';
import type { NodeCopy } from './node-copy.ts';
import { BackupRefused, NodeFolderRefused } from './refused.ts';

const formats = { plain: 1, encrypted: 2 } as const;
export const manifestName = 'backup.json';
const manifestBytesMax = 16 * 1024 * 1024;

const Hex = Schema.String.check(Schema.isPattern(/^[\da-f]{64}$/u));
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0));

const BackedUpNode = Schema.Struct({
  node: Schema.String.check(Schema.makeFilter((id: string) => parseNodeId(id) !== undefined)),
  /** The name of the scenario, and the node's key in the roster. */
  scenario: Schema.String,
  publicKey: Hex,
  /** Milliseconds since 1970. */
  takenAtMs: Count.check(Schema.isLessThanOrEqualTo(8.64e15)),
  lives: Count,
  sha256: Hex,
  isEncrypted: Schema.optionalKey(Schema.Literal(true)),
  /** Where the key was when the backup was made, if Orrery has made that key. */
  keyFile: Schema.optionalKey(Schema.String),
});
export type BackedUpNode = typeof BackedUpNode.Type;

const Manifest = Schema.Struct({ nodes: Schema.NonEmptyArray(BackedUpNode), sha256: Hex });
const Values = Schema.Record(Schema.String, Schema.Unknown);
const NodeFile = Schema.Struct({
  secret: Schema.Uint8Array,
  records: Values,
  vault: Values,
  files: Schema.optionalKey(Schema.Record(Schema.String, Schema.Uint8Array)),
  /** Digests in records that only look like the names of blobs. */
  notBlobs: Schema.optionalKey(Schema.Array(Schema.String)),
});

const sha256 = (bytes: Uint8Array): string => hash('sha256', bytes, 'hex');

/** An encrypted blob's name is keyed by its node's secret, because a digest would confirm a guess of the content. */
const blobPath = (folder: string, blob: string, secret: Uint8Array | undefined): string =>
  join(folder, 'blobs', secret === undefined ? blob : createHmac('sha256', secret).update(blob).digest('hex'));

export type NodeToBackUp = Pick<BackedUpNode, 'node' | 'scenario' | 'publicKey' | 'takenAtMs'> & {
  readonly copy: NodeCopy;
};

/** What encrypts a new backup. A restore looks for the passphrase in `keyFile`, and else in the environment. */
export interface BackupKey {
  readonly passphrase: Passphrase;
  readonly keyFile?: string;
}

/**
 * Writes a whole backup into a new or empty folder, or none. It holds one node in memory at a time. Throws
 * `NodeFolderRefused`.
 */
export function writeBackup(folder: string, nodes: Iterable<NodeToBackUp>, key: BackupKey | undefined): void {
  orRefuseAs(BackupRefused, 'write', folder, () => {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    if (isAbandoned(folder)) removeBackup(folder);
    if (namesIn(folder).length > 0) {
      throw new BackupRefused(`${folder} is not empty: give each backup a folder of its own`, folder);
    }
    chmodSync(folder, 0o700);
    keepFolderOutOfGit(folder);
    const draft = draftOf(join(folder, manifestName));
    writeFileSync(draft, '', { mode: 0o600 });
    // If two commands began together, the second fails here.
    mkdirSync(join(folder, 'blobs'), { mode: 0o700 });
    try {
      writeFiles(folder, nodes, draft, key);
    } catch (error) {
      removeBackup(folder);
      throw error;
    }
  });
}

const namesIn = (folder: string): string[] => readdirSync(folder).filter((name) => name !== gitIgnoreName);
const isManifestDraft = (name: string): boolean => name.startsWith(`${manifestName}.`) && isDraft(name);
const isContent = (name: string): boolean =>
  name === 'blobs' || (name.endsWith('.cbor') && parseNodeId(basename(name, '.cbor')) !== undefined);

function isOtherProcess(pid: number): boolean {
  try {
    return pid !== process.pid && process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Whether a folder holds only what a killed `writeBackup` has left. */
function isAbandoned(folder: string): boolean {
  const others = namesIn(folder).filter((name) => !isContent(name));
  const isStale = (name: string): boolean => isManifestDraft(name) && !isOtherProcess(Number(name.split('.').at(-2)));
  return others.length > 0 && others.every(isStale);
}

/** The draft of the manifest goes last, because it marks the other files as unfinished. */
function removeBackup(folder: string): void {
  const names = namesIn(folder);
  for (const name of [manifestName, ...names.filter(isContent), ...names.filter(isManifestDraft)]) {
    rmSync(join(folder, name), { recursive: true, force: true });
  }
}

/** The manifest comes last, so a backup that was interrupted has none. */
function writeFiles(folder: string, nodes: Iterable<NodeToBackUp>, draft: string, key: BackupKey | undefined): void {
  const { passphrase, keyFile } = key ?? {};
  const write = (path: string, bytes: Uint8Array | string): void =>
    writeFileSync(path, bytes, { mode: 0o600, flush: true });
  const asStored = (bytes: Uint8Array): Uint8Array => passphrase?.encrypt(bytes) ?? bytes;
  const listed: BackedUpNode[] = [];
  const written: Set<string> = new Set();
  for (const {
    copy: { secret, lives, stored, blobs, files },
    ...named
  } of nodes) {
    const digests = new Set<string>();
    forEachBlobRef(stored.records, ({ blob }) => digests.add(blob));
    const notBlobs = [...digests].filter((digest) => !blobs.has(digest));
    const bytes = asStored(
      encode({ secret, ...stored, ...(files && { files }), ...(notBlobs.length > 0 && { notBlobs }) }),
    );
    write(join(folder, `${named.node}.cbor`), bytes);
    const encryption = passphrase && { isEncrypted: true as const, ...(keyFile !== undefined && { keyFile }) };
    listed.push({ ...named, lives, sha256: sha256(bytes), ...encryption });
    for (const blob of [...digests].filter((digest) => blobs.has(digest))) {
      const path = blobPath(folder, blob, passphrase && secret);
      if (!written.has(path)) write(path, asStored(blobs.get(blob)!));
      written.add(path);
    }
  }
  syncFolder(join(folder, 'blobs'));
  const format = passphrase === undefined ? formats.plain : formats.encrypted;
  write(draft, `${JSON.stringify({ format, nodes: listed, sha256: sha256(encode(listed)) }, null, 2)}\n`);
  publishDraft(draft, join(folder, manifestName), { flush: true });
  syncFolder(dirname(folder));
}

const damageError = (path: string, why: string): BackupRefused =>
  new BackupRefused(`${path} is damaged (${why}): use another backup`, path);

function readFile(path: string, bytesMax: number): Uint8Array {
  const stat = orRefuseAs(BackupRefused, 'read', path, () => statSync(path));
  if (!stat.isFile() || stat.size > bytesMax) throw damageError(path, 'it is no file, or too large');
  return new Uint8Array(orRefuseAs(BackupRefused, 'read', path, () => readFileSync(path)));
}

function readChecked(path: string, digest: string, passphrase?: Passphrase): Uint8Array {
  const stored = readFile(path, limits.modelBlobBytesMax);
  const bytes = passphrase?.decrypt(stored) ?? stored;
  if (sha256(bytes) !== digest) throw damageError(path, 'it is cut short or changed: its SHA-256 differs');
  return bytes;
}

function jsonIn(path: string): unknown {
  const text = new TextDecoder().decode(readFile(path, manifestBytesMax));
  try {
    return JSON.parse(text);
  } catch {
    throw damageError(path, 'it is cut short, or no JSON');
  }
}

/** The nodes of a backup. Throws `BackupRefused`. */
export function nodesOfBackup(folder: string): readonly BackedUpNode[] {
  const path = join(folder, manifestName);
  const content = jsonIn(path);
  if (!Schema.is(Schema.Struct({ format: Schema.Int }))(content)) throw damageError(path, 'it names no format');
  if (content.format !== formats.plain && content.format !== formats.encrypted) {
    const words = `${path} has format ${content.format}, and this Orrery reads formats 1 and 2`;
    throw new BackupRefused(`${words}: restore it with the Orrery that wrote it, or a later one`, path);
  }
  const read = Schema.decodeUnknownOption(Manifest)(content);
  if (read._tag === 'None') throw damageError(path, 'it holds no list of nodes');
  if (sha256(encode(read.value.nodes)) !== read.value.sha256) throw damageError(path, 'its SHA-256 differs');
  return read.value.nodes;
}

/** Decrypts a node's file, and gives the passphrase that fits. Throws `NodeFolderRefused`. */
function decryptNode(
  folder: string,
  bytes: Uint8Array,
  keyFile: string | undefined,
): { readonly plaintext: Uint8Array; readonly passphrase: Passphrase | undefined } {
  const inFile = keyFile !== undefined && existsSync(keyFile) ? passphraseInFile(keyFile) : undefined;
  const opened = inFile?.decrypt(bytes);
  if (opened !== undefined) return { plaintext: opened, passphrase: inFile };

  const plaintext = decryptWithPassphrase('BACKUP', bytes);
  if (typeof plaintext !== 'string') return { plaintext, passphrase: readPassphrase('BACKUP') };
  const hint = keyFile === undefined ? '' : `. Its key was in ${printable(keyFile)}, so name your copy of that file`;
  throw new BackupRefused(`${folder} ${plaintext}${hint}`, folder);
}

/** One node of a backup, with every digest checked. Throws `BackupRefused`. */
export function readBackedUp(folder: string, backedUp: BackedUpNode): NodeCopy {
  const { node, lives, sha256: digest, isEncrypted, keyFile } = backedUp;
  const path = join(folder, `${node}.cbor`);
  const bytes = readChecked(path, digest);
  const decrypted = isEncrypted && decryptNode(folder, bytes, keyFile);
  const content: unknown = decode(decrypted?.plaintext ?? bytes);
  if (!Schema.is(NodeFile)(content)) throw damageError(path, 'it holds no node');
  const stored = { records: content.records as ValueMap, vault: content.vault as ValueMap };
  const blobs = new Map<string, Uint8Array>();
  const notBlobs = new Set(content.notBlobs);
  forEachBlobRef(stored.records, ({ blob }) => {
    if (notBlobs.has(blob)) return;
    if (!Schema.is(Hex)(blob)) throw damageError(path, 'a record names no blob');
    const file = blobPath(folder, blob, isEncrypted && content.secret);
    if (!blobs.has(blob)) blobs.set(blob, readChecked(file, blob, decrypted?.passphrase));
  });
  return { secret: content.secret, lives, stored, blobs, ...(content.files && { files: content.files }) };
}

export type BackupDescription =
  | {
      readonly kind: 'valid';
      readonly nodes: readonly BackedUpNode[];
      /** Of the oldest copy in it. */
      readonly ageMs: number;
      /** Whether other users of the machine have no access to the folder. */
      readonly isPrivate: boolean;
    }
  | { readonly kind: 'refused'; readonly words: string };

/** Reads and verifies all of a backup, and changes nothing. */
export function describeBackup(folder: string, nowMs: number = Date.now()): BackupDescription {
  try {
    const nodes = nodesOfBackup(folder);
    for (const node of nodes) readBackedUp(folder, node);
    const ageMs = nowMs - nodes.reduce((oldest, { takenAtMs }) => Math.min(oldest, takenAtMs), Infinity);
    return {
      kind: 'valid',
      nodes,
      ageMs,
      isPrivate: process.platform === 'win32' || (statSync(folder).mode & 0o077) === 0,
    };
  } catch (error) {
    if (error instanceof NodeFolderRefused) return { kind: 'refused', words: error.message };
    throw error;
  }
}
