/**
 * Downloads a file, and gives it its name once its content is checked.
 *
 * Several processes may fetch one file at once, so each writes a part of its own, `FILE.part-HOST.PID.RANDOM`. One that
 * gives up leaves it as `FILE.part`. A download continues the longest part, also that of a killed process.
 */
import { hash, randomUUID } from 'node:crypto';
import { constants, existsSync, mkdirSync, readdirSync, renameSync, rmSync, statSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { orRefuseAs } from '../system-words.ts';
import { download, DownloadInterrupted, DownloadRefused, type DownloadRequest } from './download.ts';

export interface CheckedDownload extends Omit<DownloadRequest, 'part'> {
  readonly path: string;
  /** The message for a complete part that is not the wanted file; undefined if it is. */
  readonly damageOf: (part: string) => Promise<string | undefined>;
}

interface Part {
  readonly path: string;
  readonly bytes: number;
  readonly isAbandoned: boolean;
}

/** A running download writes to its part more often than this. */
const abandonedAfterMs = 3_600_000;

const hostTag = (): string => hash('sha256', hostname()).slice(0, 8);

/** Throws `DownloadRefused` or `DownloadInterrupted`. */
export async function downloadChecked({ path, damageOf, ...request }: CheckedDownload): Promise<void> {
  const part = `${path}.part-${hostTag()}.${process.pid}.${randomUUID()}`;
  const onDisk = <Result>(work: () => Result): Result => orRefuseAs(DownloadRefused, 'write', path, work);
  const fetchAndCheck = async (): Promise<string | undefined> => {
    await download({ ...request, part });
    const damage = await damageOf(part);
    onDisk(() => (damage === undefined ? renameSync(part, path) : removePart(part)));
    return damage;
  };
  onDisk(() => mkdirSync(dirname(path), { recursive: true }));
  const isContinued = await continueLongest(
    onDisk(() => partsOf(path)),
    part,
  );
  try {
    let damage = await fetchAndCheck();
    if (damage !== undefined && isContinued) {
      request.onRetry('the part of an earlier download was damaged');
      damage = await fetchAndCheck();
    }
    if (damage !== undefined) throw new DownloadRefused(damage);
  } catch (error) {
    // If the file exists, another process finished first and removed this part.
    if (!existsSync(path) || error instanceof DownloadInterrupted) {
      await transferPart(part, `${path}.part`, renameSync);
      throw error;
    }
  }
  removePart(part);
  for (const other of partsOf(path)) removePart(other.path);
}

/** The longest part comes first. */
function partsOf(file: string): Part[] {
  const prefix = `${basename(file)}.part`;
  return readdirSync(dirname(file))
    .flatMap((name) => {
      const owner = name.slice(prefix.length);
      if (!name.startsWith(prefix) || !/^(?:-[\da-f.-]{36,})?$/u.test(owner)) return [];
      const path = join(dirname(file), name);
      const status = statSync(path, { throwIfNoEntry: false });
      if (status?.isFile() !== true) return [];
      const isAbandoned = owner === '' || hasEnded(owner) || Date.now() - status.mtimeMs > abandonedAfterMs;
      return [{ path, bytes: status.size, isAbandoned }];
    })
    .sort((a, b) => b.bytes - a.bytes);
}

function hasEnded(owner: string): boolean {
  const [host, pid] = owner.slice(1).split('.');
  if (host !== hostTag()) return false;
  try {
    process.kill(Number(pid), 0);
    return false;
  } catch (error) {
    return error instanceof Error && 'code' in error && error.code === 'ESRCH';
  }
}

/** A part that may still grow is copied. Returns whether there is something to continue. */
async function continueLongest([longest, ...others]: readonly Part[], own: string): Promise<boolean> {
  if (longest === undefined) return false;
  for (const { path, isAbandoned } of others) if (isAbandoned) removePart(path);
  const copy = (from: string, to: string): Promise<void> => copyFile(from, to, constants.COPYFILE_FICLONE);
  await transferPart(longest.path, own, longest.isAbandoned ? renameSync : copy);
  return existsSync(own);
}

async function transferPart(from: string, to: string, transfer: (from: string, to: string) => unknown): Promise<void> {
  try {
    await transfer(from, to);
    await transfer(`${from}.etag`, `${to}.etag`);
  } catch {
    // Another process took the part, or it has no validator. At worst, a download begins at the first byte.
  }
}

function removePart(path: string): void {
  rmSync(path, { force: true });
  rmSync(`${path}.etag`, { force: true });
}
