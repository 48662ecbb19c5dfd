/** Manages a node's journal files. Each incarnation, here called a *life*, has one file, named by its number. */
import { existsSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assert } from '../../../kernel/assert.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { syncFolder } from '../../../platform/whole-file.ts';
import { FileJournalWriter } from './journal-writer.ts';
import type { JournalWriter } from './node-folder.ts';
import { JournalRefused } from './refused.ts';

const pattern = /^(0|[1-9]\d{0,14})\.journal$/u;

/** The path of a life's journal in the node's folder; the first life is 0. */
export function journalPath(folder: string, life: number): string {
  return join(folder, 'journal', `${life}.journal`);
}

/** The length of a life's journal; undefined where there is none. */
export function journalBytes(folder: string, life: number): number | undefined {
  const path = journalPath(folder, life);
  return orRefuseAs(JournalRefused, 'look at', path, () => statSync(path, { throwIfNoEntry: false })?.size);
}

export function removeJournal(folder: string, life: number): void {
  const path = journalPath(folder, life);
  orRefuseAs(JournalRefused, 'remove', path, () => rmSync(path));
}

/**
 * The number of the next life: one more than the highest in the folder, so that none is reused where old
 * journals were removed.
 */
export function countLives(folder: string): number {
  const path = join(folder, 'journal');
  const names = orRefuseAs(JournalRefused, 'read', path, () => (existsSync(path) ? readdirSync(path) : []));
  const numbers = names.map((name) => Number(pattern.exec(name)?.[1] ?? -1));
  return numbers.reduce((next, number) => Math.max(next, number + 1), 0);
}

/** Starts the journal of a life. Throws `JournalRefused`, also where that life already has one. */
export function beginJournal(folder: string, life: number, { fsync }: { readonly fsync: boolean }): JournalWriter {
  assert(Number.isSafeInteger(life) && life >= 0, `a life is numbered from 0, got ${life}`);
  const path = journalPath(folder, life);
  orRefuseAs(JournalRefused, 'make', dirname(path), () => mkdirSync(dirname(path), { recursive: true, mode: 0o700 }));
  const writer = new FileJournalWriter(path, { fsync });
  // A life counts as soon as it has begun, even after a power loss: its number must not be reused.
  orRefuseAs(JournalRefused, 'sync', path, () => {
    syncFolder(dirname(path));
    syncFolder(folder);
  });
  return writer;
}
