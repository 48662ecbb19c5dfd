/**
 * How a program starts for one site. It runs in the site's folder, so that code which opens "data.csv" gets the file
 * of that site, while its own files are still found where the command was written for.
 */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, resolve } from 'node:path';
import { isFolder } from '../site-folders.ts';

export interface Launch {
  readonly command: string;
  readonly folder: string;
  readonly variables: Readonly<Record<string, string>>;
}

/** A word of a shell command, in double quotes, in single quotes or bare. */
export const commandWords = /"([^"]*)"|'([^']*)'|([^\s"'=;&|<>]+)/gu;

/** `site` is the absolute path of a file or folder. */
export function launchAt(site: string, command: string, programFolder: string): Launch {
  const folder = isFolder(site) ? site : dirname(site);
  // A word without a dot or a slash is more likely a command or a module than a path.
  const isOfProgram = (word: string): boolean =>
    /[./]/u.test(word) &&
    !isAbsolute(word) &&
    existsSync(resolve(programFolder, word)) &&
    !existsSync(resolve(folder, word));
  const moved = command.replaceAll(commandWords, (written, double?: string, single?: string) =>
    isOfProgram(double ?? single ?? written) ? `"$ORRERY_TRAINER_FOLDER"/${written}` : written,
  );
  return { command: moved, folder, variables: { ORRERY_SITE: site, ORRERY_TRAINER_FOLDER: programFolder } };
}
