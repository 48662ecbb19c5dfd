/**
 * Remembers the run folders whose program this user has started, so that `shrink` and `why` may start it again.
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

function markOf(scenarioFile: string, programFolder: string): string {
  const { ino, ctimeNs } = statSync(scenarioFile, { bigint: true });
  return hash(
    'sha256',
    JSON.stringify([`${ino} ${ctimeNs}`, realpathSync(programFolder), readFileSync(scenarioFile, 'utf8')]),
  );
}

/** Adds a run to the list. `programFolder` is the absolute path in which its command ran. */
export function rememberOwnRun(scenarioFile: string, programFolder: string): void {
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
export function isOwnRun(scenarioFile: string, programFolder: string): boolean {
  const list = findList();
  try {
    return list !== undefined && readFileSync(list, 'utf8').includes(markOf(scenarioFile, programFolder));
  } catch {
    return false;
  }
}
