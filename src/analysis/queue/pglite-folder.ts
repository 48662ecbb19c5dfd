/**
 * The folder of a PGlite queue, which one process uses at a time, enforced by our own lock file.
 *
 * PGlite does not lock out a second process, and concurrent writes destroy the database (electric-sql/pglite issue
 * 709), so the lock is taken before it is opened. A lock whose process is gone has no effect (see
 * live/node/storage/lock).
 */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { livingOwner, lockFileName, writeLock } from '../../live/node/storage/lock.ts';
import { QueueRefused, type PgliteAddress } from './address.ts';

/** PGlite's own files, inside the folder. */
const databaseName = 'database';

/** Exists until the database has been opened once. Before that it has no results, and a kill may leave half of it. */
const unfinishedName = 'database.unfinished';

export interface LockedFolder {
  readonly path: string;
  readonly markOpened: () => void;
  readonly unlock: () => void;
}

/** Locks the folder for this process, and creates it if necessary. Throws `QueueRefused`. */
export function lockPgliteFolder({ folder, shown }: PgliteAddress): LockedFolder {
  try {
    mkdirSync(folder, { recursive: true });
    const strangers = readdirSync(folder).filter(
      (name) => ![databaseName, unfinishedName, lockFileName].includes(name),
    );
    if (strangers.length > 0 && !existsSync(join(folder, databaseName))) {
      throw new QueueRefused(`${shown} is not a queue folder (it holds ${strangers[0]}); it stays as it is`);
    }
  } catch (error) {
    if (error instanceof QueueRefused) throw error;
    throw new QueueRefused(`${shown} cannot be used as a folder: ${(error as Error).message}`);
  }
  const owner = livingOwner(folder);
  if (owner !== undefined) throw inUse(shown, `process ${owner.pid}`);
  rmSync(join(folder, lockFileName), { force: true });
  try {
    writeLock(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    throw inUse(shown, 'another process, which came first');
  }
  const path = join(folder, databaseName);
  const unfinished = join(folder, unfinishedName);
  if (existsSync(unfinished)) rmSync(path, { recursive: true, force: true });
  if (!existsSync(path)) writeFileSync(unfinished, '');
  return {
    path,
    markOpened: () => rmSync(unfinished, { force: true }),
    unlock: () => rmSync(join(folder, lockFileName), { force: true }),
  };
}

function inUse(shown: string, who: string): QueueRefused {
  return new QueueRefused(
    `${shown} is in use by ${who}, and PGlite serves one process at a time: several need a PostgreSQL (postgres://…)`,
  );
}
