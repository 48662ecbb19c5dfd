/**
 * Remembers the run folders whose code this user has executed, so that `replay`, `why` and the like may do so again.
 *
 * Nothing inside a folder can show that, since its sender chooses all of it. The list is in the user's cache. It names a
 * run's scenario file by its content, its inode and its time of change, so a copied, unpacked or edited one is foreign.
 */
import { hash } from 'node:crypto';
import { appendFileSync, mkdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { replaceFile } from '../../platform/whole-file.ts';
import { fetchedDataFolder } from '../data/data-folders.ts';

/** A longer list loses its older half. */
const runsMax = 4_000;

function findList(): string | undefined {
  const data = fetchedDataFolder(process.env);
  return data && join(dirname(data), 'own-runs');
}

function markOf(scenarioFile: string, programFolder: string | undefined): string {
  const { ino, ctimeNs } = statSync(scenarioFile, { bigint: true });
  const folder = programFolder === undefined ? null : realpathSync(programFolder);
  return hash('sha256', JSON.stringify([`${ino} ${ctimeNs}`, folder, readFileSync(scenarioFile, 'utf8')]));
}

/**
 * Adds a run to the list. `programFolder` is the absolute path in which its command ran. Without it, the entry stands
 * for the run's role files and Node programs, and allows no command.
 */
export function rememberOwnRun(scenarioFile: string, programFolder?: string): void {
  const list = findList();
  if (list === undefined) return;

  try {
    mkdirSync(dirname(list), { recursive: true });
    appendFileSync(list, `${markOf(scenarioFile, programFolder)}\n`, { mode: 0o600 });
    const marks = readFileSync(list, 'utf8').split('\n');
    if (marks.length > runsMax) replaceFile(list, marks.slice(-runsMax / 2).join('\n'));
  } catch {
    // Without a writable cache the run counts as foreign, and commands say how to allow it.
  }
}

/** Whether `rememberOwnRun` was given this very file and folder. */
export function isOwnRun(scenarioFile: string, programFolder?: string): boolean {
  const list = findList();
  try {
    return list !== undefined && readFileSync(list, 'utf8').includes(markOf(scenarioFile, programFolder));
  } catch {
    return false;
  }
}
