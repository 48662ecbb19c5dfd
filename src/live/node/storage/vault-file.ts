/**
 * The file with the durable entries of a live node's vault: "orrvault", a u32 version, the CRC-32 of the rest, and the
 * canonical bytes of a list of [handle, value]. In version 2 those bytes are encrypted (encryption.ts).
 *
 * Every write replaces the whole file by a rename. So it is atomic, and no log or free page keeps a forgotten entry.
 */
import { existsSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { VaultEntry } from '../../../crypto/vault.ts';
import { decode, encode, type Value } from '../../../kernel/codec.ts';
import { limits } from '../../../kernel/limits.ts';
import { showsLackOfRoom } from '../../../kernel/verdicts/aborts.ts';
import { isFilePresent } from '../../../platform/optional-file.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { publishDraft, replaceThrough, syncFolder, writing } from '../../../platform/whole-file.ts';
import { checksumOf } from './checksum.ts';
import { decryptWithPassphrase, readPassphrase, type Passphrase } from './encryption.ts';
import { readRecordsFile } from './records-file.ts';
import { VaultFileRefused } from './refused.ts';
import type { SaveFailure } from './save-failed.ts';
import { isVaultMarked, markVault, refuseLostVault } from './vault-mark.ts';

const fileName = 'vault';
const draftName = 'vault.new';
const magic = 'orrvault';
const versions = { plain: 1, encrypted: 2 } as const;
const stagedPrefix = 'vault.with-';
const stagedPattern = /^vault\.with-[\da-f]{64}$/u;
const offsets = { version: 8, checksum: 12, body: 16 } as const;
/** The vault counts characters, of which each may take three bytes. */
const fileBytesMax = 4 * limits.vaultBytesMax;

const isPair = (item: Value): item is [string, Value] =>
  Array.isArray(item) && item.length === 2 && typeof item[0] === 'string';

/** The staged vault that a killed command has left, if any. */
function stagedIn(folder: string): { readonly path: string; readonly isCommitted: boolean } | undefined {
  const name = (existsSync(folder) ? readdirSync(folder) : []).find((entry) => stagedPattern.test(entry));
  if (name === undefined) return undefined;
  const records = join(folder, 'records.sqlite');
  const isCommitted =
    existsSync(records) &&
    readRecordsFile(
      records,
      (database) =>
        database.prepare('SELECT 1 FROM blobs WHERE name = ?').get(name.slice(stagedPrefix.length)) !== undefined,
    );
  return { path: join(folder, name), isCommitted };
}

/** Completes or undoes an unfinished write in a locked folder. Throws `NodeFolderRefused`. */
export function settleVaultFile(folder: string): void {
  const draft = join(folder, draftName);
  orRefuseAs(VaultFileRefused, 'remove', draft, () => rmSync(draft, { force: true }));
  const staged = stagedIn(folder);
  if (staged === undefined) return;
  orRefuseAs(VaultFileRefused, 'write', folder, () => {
    if (staged.isCommitted) publishDraft(staged.path, join(folder, fileName));
    else rmSync(staged.path);
    syncFolder(folder);
  });
}

/**
 * The entries in a node's folder, which the caller has locked; none if it has no vault yet. With a passphrase,
 * it encrypts a plain vault. Throws `NodeFolderRefused`.
 */
export function readVaultFile(folder: string): readonly VaultEntry[] {
  const passphrase = readPassphrase('VAULT');
  settleVaultFile(folder);
  refuseLostVault(folder);
  const found = read(join(folder, fileName));
  // Earlier releases made no mark.
  markVault(folder, found?.entries ?? []);
  if (found?.version === versions.plain && passphrase !== undefined) rewriteVaultFile(folder, passphrase);
  return found?.entries ?? [];
}

/**
 * The same without a lock, while the node may be running: it changes no file. `opened` is a descriptor of the vault's
 * file.
 */
export function peekVaultFile(folder: string, opened?: number): readonly VaultEntry[] {
  const staged = stagedIn(folder);
  const committed = staged?.isCommitted === true ? read(staged.path) : undefined;
  if (committed === undefined) refuseLostVault(folder);
  return (committed ?? read(join(folder, fileName), opened))?.entries ?? [];
}

function read(path: string, opened?: number): { version: number; entries: readonly VaultEntry[] } | undefined {
  if (!isFilePresent(VaultFileRefused, path)) return undefined;
  const damageError = (why: string): Error => {
    const remedy = isVaultMarked(dirname(path))
      ? 'it has privacy budgets or consents, so restore a backup'
      : 'move it away to start with new keys, which peers will see as a new identity';
    return new VaultFileRefused(`${path} is damaged (${why}): ${remedy}`, path);
  };
  const stat = orRefuseAs(VaultFileRefused, 'read', path, () => statSync(path));
  if (stat.size > fileBytesMax) throw damageError('it is not a vault');
  if (process.platform !== 'win32' && (stat.mode & 0o077) !== 0) {
    throw new VaultFileRefused(
      `${path} holds secret keys, and other users have access to it: run chmod 600 ${path}`,
      path,
    );
  }
  const bytes = orRefuseAs(VaultFileRefused, 'read', path, () => readFileSync(opened ?? path));
  if (bytes.length < offsets.body || bytes.toString('latin1', 0, magic.length) !== magic) {
    throw damageError('it is not a vault');
  }
  const version = bytes.readUInt32LE(offsets.version);
  if (version !== versions.plain && version !== versions.encrypted) {
    const known = `this Orrery reads versions ${versions.plain} and ${versions.encrypted}`;
    throw new VaultFileRefused(`${path} has version ${version}, and ${known}: use the one that wrote it`, path);
  }
  const body = new Uint8Array(bytes.subarray(offsets.body));
  if (checksumOf(body) !== bytes.readUInt32LE(offsets.checksum)) throw damageError('its checksum is wrong');
  const plaintext = version === versions.plain ? body : decryptWithPassphrase('VAULT', body);
  if (typeof plaintext === 'string') throw new VaultFileRefused(`${path} ${plaintext}`, path);
  const pairs = decode(plaintext);
  if (!Array.isArray(pairs) || !pairs.every(isPair)) throw damageError('it holds no list of entries');
  return { version, entries: pairs.map(([handle, value]) => ({ handle, value, keep: 'disk' })) };
}

/**
 * Returns once the entries are durable, or returns why the file is unchanged. Throws `VaultFileRefused` if the last
 * sync fails: either file may then survive, so the node must not go on.
 */
export function writeVaultFile(folder: string, entries: readonly VaultEntry[]): SaveFailure | undefined {
  const failure = replace(folder, fileName, bytesOf(entries, readPassphrase('VAULT')));
  if (failure === undefined) markVault(folder, entries);
  return failure;
}

/** Writes entries that take effect when the records get the blob of this name, and otherwise never. */
export function stageVaultFile(folder: string, entries: readonly VaultEntry[], blob: string): SaveFailure | undefined {
  return replace(folder, stagedPrefix + blob, bytesOf(entries, readPassphrase('VAULT')));
}

/** Writes the vault of a locked folder again, under another passphrase or none. Throws `NodeFolderRefused`. */
export function rewriteVaultFile(folder: string, passphrase: Passphrase | undefined): void {
  settleVaultFile(folder);
  if (replace(folder, fileName, bytesOf(peekVaultFile(folder), passphrase)) === undefined) return;
  const path = join(folder, fileName);
  throw new VaultFileRefused(`${path} cannot be written, and stays as it is: make room on the disk`, path);
}

function bytesOf(entries: readonly VaultEntry[], passphrase: Passphrase | undefined): Uint8Array {
  const plaintext = encode(entries.map(({ handle, value }) => [handle, value]));
  const body = passphrase?.encrypt(plaintext) ?? plaintext;
  const head = Buffer.alloc(offsets.body, magic);
  head.writeUInt32LE(passphrase === undefined ? versions.plain : versions.encrypted, offsets.version);
  head.writeUInt32LE(checksumOf(body), offsets.checksum);
  return Buffer.concat([head, body]);
}

function replace(folder: string, name: string, bytes: Uint8Array): SaveFailure | undefined {
  const draft = join(folder, draftName);
  try {
    replaceThrough(draft, join(folder, name), writing(bytes, { mode: 0o600, flush: true }));
  } catch (error) {
    // A draft holds secrets, so the node must not go on with one that it cannot remove.
    const isLeft = existsSync(draft) && statSync(draft).isFile();
    if (isLeft) orRefuseAs(VaultFileRefused, 'remove', draft, () => rmSync(draft));
    return showsLackOfRoom(error) ? 'diskFull' : 'damaged';
  }
  orRefuseAs(VaultFileRefused, 'sync', folder, () => syncFolder(folder));
  return undefined;
}
