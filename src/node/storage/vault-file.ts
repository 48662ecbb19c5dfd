/**
 * The file with the durable entries of a live node's vault: "orrvault", a u32 version, the CRC-32 of the rest, and the canonical
 * bytes of a list of [handle, value].
 *
 * Every write replaces the whole file by a rename. So it is atomic, and no log or free page keeps a forgotten entry.
 */
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { VaultEntry } from '../../crypto/vault.ts';
import { decode, encode } from '../../kernel/codec.ts';
import type { Value } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { orRefuseAs } from '../../platform/system-words.ts';
import { checksumOf } from './checksum.ts';
import { VaultFileRefused } from './refused.ts';
import type { SaveFailure } from './save-failed.ts';
import { syncFolder } from './sync-folder.ts';

const [fileName, draftName] = ['vault', 'vault.new'];
const magic = 'orrvault';
const version = 1;
const offsets = { version: 8, checksum: 12, body: 16 } as const;
/** The vault counts characters, of which each may take three bytes. */
const fileBytesMax = 4 * limits.vaultBytesMax;

const isPair = (item: Value): item is [string, Value] => Array.isArray(item) && item.length === 2 && typeof item[0] === 'string';

/** The entries in a node's folder, which the caller has locked; none if it has no vault yet. Throws `VaultFileRefused`. */
export function readVaultFile(folder: string): readonly VaultEntry[] {
  const draft = join(folder, draftName);
  orRefuseAs(VaultFileRefused, 'remove', draft, () => rmSync(draft, { force: true }));
  return peekVaultFile(folder);
}

/** The same without a lock, while the node may be running: it changes no file. `opened` is a descriptor of the vault's file. */
export function peekVaultFile(folder: string, opened?: number): readonly VaultEntry[] {
  const path = join(folder, fileName);
  if (!existsSync(path)) return [];
  const damaged = (why: string): Error =>
    new VaultFileRefused(`${path} is damaged (${why}): move it away to start with new keys, which peers will see as a new identity`, path);
  const stat = orRefuseAs(VaultFileRefused, 'read', path, () => statSync(path));
  if (!stat.isFile() || stat.size > fileBytesMax) throw damaged('it is not a vault');
  if (process.platform !== 'win32' && (stat.mode & 0o077) !== 0) {
    throw new VaultFileRefused(`${path} holds secret keys, and other users have access to it: run chmod 600 ${path}`, path);
  }
  const bytes = orRefuseAs(VaultFileRefused, 'read', path, () => readFileSync(opened ?? path));
  if (bytes.length < offsets.body || bytes.toString('latin1', 0, magic.length) !== magic) throw damaged('it is not a vault');
  const found = bytes.readUInt32LE(offsets.version);
  if (found !== version) {
    throw new VaultFileRefused(`${path} has version ${found}, and this Orrery reads version ${version}: use the one that wrote it`, path);
  }
  const body = new Uint8Array(bytes.subarray(offsets.body));
  if (checksumOf(body) !== bytes.readUInt32LE(offsets.checksum)) throw damaged('its checksum is wrong');
  const pairs = decode(body);
  if (!Array.isArray(pairs) || !pairs.every(isPair)) throw damaged('it holds no list of entries');
  return pairs.map(([handle, value]) => ({ handle, value, keep: 'disk' }));
}

/**
 * Returns once the entries are durable, or returns why the file is unchanged. Throws `VaultFileRefused` if the last sync fails:
 * either file may then survive, so the node must not go on.
 */
export function writeVaultFile(folder: string, entries: readonly VaultEntry[]): SaveFailure | undefined {
  const body = encode(entries.map(({ handle, value }) => [handle, value]));
  const head = Buffer.alloc(offsets.body, magic);
  head.writeUInt32LE(version, offsets.version);
  head.writeUInt32LE(checksumOf(body), offsets.checksum);
  const draft = join(folder, draftName);
  let file: number | undefined;
  try {
    file = openSync(draft, 'wx', 0o600);
    try {
      writeFileSync(file, Buffer.concat([head, body]));
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    renameSync(draft, join(folder, fileName));
  } catch (error) {
    if (file !== undefined) orRefuseAs(VaultFileRefused, 'remove', draft, () => rmSync(draft, { force: true }));
    return ['ENOSPC', 'EDQUOT', 'EFBIG'].includes((error as NodeJS.ErrnoException).code ?? '') ? 'diskFull' : 'damaged';
  }
  orRefuseAs(VaultFileRefused, 'sync', folder, () => syncFolder(folder));
  return undefined;
}
