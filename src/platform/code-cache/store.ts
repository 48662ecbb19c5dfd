/**
 * Keeps what is derived from Orrery's own files from one start to the next, in the temporary folder.
 *
 * Each entry has a stamp of what it was made from, and a checksum. An entry that is stale, damaged or missing is
 * made again, so the folder may be deleted at any time. Node's variables for its compile cache apply here too.
 */
import type { Stats } from 'node:fs';

// An `import` of these modules would evaluate all their lazy exports, which takes longer than a hundred entries.
const fs = process.getBuiltinModule('node:fs');
const { tmpdir } = process.getBuiltinModule('node:os');
const { join, resolve } = process.getBuiltinModule('node:path');
const { crc32 } = process.getBuiltinModule('node:zlib');

/** The file in an installation's folder that says where the installation is. */
const originName = 'origin';
const checksumBytes = 4;
/** A file that was changed this recently may be changed again without getting another time. */
const settleMs = 2_000;
const keptMs = 30 * 24 * 3_600_000;

const folder = openFolder();

/** False if the cache is switched off, or has no folder that only this user can write. */
export const hasStore: boolean = folder !== undefined;

function openFolder(): string | undefined {
  const { NODE_COMPILE_CACHE: parent, NODE_DISABLE_COMPILE_CACHE: disabled } = process.env;
  if (disabled) return undefined;
  const userFolder = resolve(parent || tmpdir(), `orrery-code-${process.geteuid?.() ?? 'user'}`);
  const installationFolder = join(userFolder, crc32(`${import.meta.dirname} ${process.version}`).toString(16));
  try {
    fs.mkdirSync(userFolder, { recursive: true, mode: 0o700 });
    if (!isPrivate(fs.lstatSync(userFolder))) return undefined;
    if (fs.mkdirSync(installationFolder, { recursive: true }) !== undefined) {
      fs.writeFileSync(join(installationFolder, originName), import.meta.dirname);
      removeOrphans(userFolder);
    }
    return installationFolder;
  } catch {
    return undefined; // A read-only or full disk costs only speed.
  }
}

/** Entries are executed, so no other user may be able to write them. On Windows each user has a temporary folder. */
function isPrivate({ uid, mode }: Stats): boolean {
  return process.geteuid === undefined || (uid === process.geteuid() && (mode & 0o022) === 0);
}

/** Removes the entries of installations that are gone, and old ones, such as those of a former Node. */
function removeOrphans(userFolder: string): void {
  for (const name of fs.readdirSync(userFolder)) {
    const origin = readPrivate(join(userFolder, name, originName))?.toString();
    if (!origin) continue;
    const writtenAtMs = fs.statSync(join(userFolder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (!fs.existsSync(origin) || Date.now() - writtenAtMs > keptMs) {
      fs.rmSync(join(userFolder, name), { recursive: true, force: true });
    }
  }
}

/** The owner of the temporary folder could replace this user's folder at any moment, so each file is checked. */
function readPrivate(path: string): Buffer | undefined {
  let descriptor: number | undefined;
  try {
    descriptor = fs.openSync(path, fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW);
    const status = fs.fstatSync(descriptor);
    if (!isPrivate(status)) return undefined;
    const bytes = Buffer.allocUnsafe(status.size);
    return bytes.subarray(0, fs.readSync(descriptor, bytes, 0, bytes.length, 0));
  } catch {
    return undefined;
  } finally {
    if (descriptor !== undefined) fs.closeSync(descriptor);
  }
}

/** A text that changes when a file does. Take it before reading the file. Throws for a missing file. */
export function fileStampOf(path: string): string {
  const { ino, size, mtimeMs, ctimeMs } = fs.statSync(path);
  const isSettled = Math.abs(Date.now() - ctimeMs) > settleMs;
  return isSettled ? `${ino} ${size} ${mtimeMs} ${ctimeMs}` : `${size} ${ctimeMs} ${crc32(fs.readFileSync(path))}`;
}

/** Keys with the same checksum share a file, and replace each other. */
const pathOf = (key: string): string => `${folder}/${crc32(key).toString(16)}`;

const labelOf = (key: string, stamp: string): Buffer => Buffer.from(`${key}\0${stamp}\0`);

let hasMissed = false;

/** The entry of a key, if it was stored with this stamp and is whole. */
export function readEntry(key: string, stamp: string): Buffer | undefined {
  const path = pathOf(key);
  // Misses come in long series, and the error of a failed `open` costs far more than this check.
  if (!hasStore || (hasMissed && !fs.existsSync(path))) return undefined;
  const bytes = readPrivate(path);
  hasMissed ||= bytes === undefined;
  if (bytes === undefined) return undefined;
  const label = labelOf(key, stamp);
  const end = bytes.length - label.length - checksumBytes;
  if (end < 0 || !label.equals(bytes.subarray(end, -checksumBytes))) return undefined;
  const content = bytes.subarray(0, end);
  return crc32(content) === bytes.readUInt32LE(bytes.length - checksumBytes) ? content : undefined;
}

/** Stores an entry if it can. Processes may do so at the same time: a half-written entry counts as missing. */
export function writeEntry(key: string, stamp: string, content: Uint8Array): void {
  if (!hasStore) return;
  const checksum = Buffer.alloc(checksumBytes);
  checksum.writeUInt32LE(crc32(content));
  const path = pathOf(key);
  try {
    if (fs.existsSync(path)) fs.unlinkSync(path);
    fs.writeFileSync(path, Buffer.concat([content, labelOf(key, stamp), checksum]), { mode: 0o600, flag: 'wx' });
  } catch {
    // Another process is storing the entry, or the next start tries again.
  }
}

/** The entry of a key, which `make` supplies if it is missing. */
export function remembered(key: string, stamp: string, make: () => Uint8Array): Buffer {
  const stored = readEntry(key, stamp);
  if (stored !== undefined) return stored;
  const made = Buffer.from(make());
  writeEntry(key, stamp, made);
  return made;
}
