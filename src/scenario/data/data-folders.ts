/**
 * The folders in which data files are looked for: first the folders of ORRERY_DATA, then the folder that `orrery data
 * fetch` fills.
 *
 * A list of folders is one text, separated as in PATH, so that it can be passed to a child process as a variable. The
 * earlier folder wins.
 */
import { existsSync, realpathSync } from 'node:fs';
import { delimiter, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * The default folder of `orrery data fetch`, which is `orrery/data` in the user's cache. A relative XDG_CACHE_HOME is
 * ignored, as the XDG Base Directory Specification demands. It is undefined for a user without a home folder.
 */
export function fetchedDataFolder(environment: Environment): string | undefined {
  const cacheHome = environment['XDG_CACHE_HOME'];
  if (cacheHome !== undefined && isAbsolute(cacheHome)) return join(cacheHome, 'orrery', 'data');
  const home = environment['HOME'] ?? environment['USERPROFILE'];
  return home === undefined || home === '' ? undefined : join(home, '.cache', 'orrery', 'data');
}

/** Folders to search, separated as in PATH; undefined when none is set and nothing was fetched. */
export function dataFoldersOf(environment: Environment): string | undefined {
  const fetched = fetchedDataFolder(environment);
  const folders = [environment['ORRERY_DATA'] ?? '', fetched !== undefined && existsSync(fetched) ? fetched : ''];
  const setFolders = folders.filter((folder) => folder !== '');
  return setFolders.length === 0 ? undefined : setFolders.join(delimiter);
}

/** Splits a list of folders that is separated as in PATH. */
export function splitFolders(folders: string | undefined): readonly string[] {
  return (folders ?? '').split(delimiter).filter((folder) => folder !== '');
}

/** The folder of the scenarios that ship with Orrery. */
export const shippedFolder: string = fileURLToPath(new URL('../../../scenarios', import.meta.url));

/**
 * The last folders that a scenario in `folder` searches. For a shipped scenario they include the working folder,
 * because users keep no files beside it.
 */
export function lastFoldersOf(folder: string): string[] {
  const isShipped = existsSync(folder) && realpathSync(folder) === shippedFolder;
  return isShipped ? [folder, resolve('.')] : [folder];
}
