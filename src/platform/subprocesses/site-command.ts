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

const scriptName = /^[^$~`:]+\.(?:py|[cm]?[jt]s|sh|R|jl)$/u;
/** What may stand before the name of a program. */
const preamble = /^\s*(?:(?:exec|\w+=\S*)\s+)*/u;
/** An interpreter with its switches. Another program, such as docker, may find its script anywhere. */
const interpreter = /^(?:\S*\/)?(?:python[\d.]*|node|(?:ba)?sh|Rscript|julia)["']?\s+(?:-(?![mc]\s)\S+\s+)*$/u;
const pythonModule = /python\S*\s+(?:-\S+\s+)*-m\s/iu;

/** `site` is the absolute path of a file or folder. Of two files, code is the program's and all else is the site's. */
export function launchAt(site: string, command: string, programFolder: string): Launch {
  const folder = isFolder(site) ? site : dirname(site);
  const isOfProgram = (word: string, at: number): boolean => {
    // A word without a dot or a slash is more likely a command or a module than a path.
    if (!/[./]/u.test(word) || isAbsolute(word)) return false;
    const before = command.slice(0, at).replace(preamble, '');
    if (!existsSync(resolve(programFolder, word))) return scriptName.test(word) && interpreter.test(before);
    const isCode = scriptName.test(word) || before === '';
    return isCode || !existsSync(resolve(folder, word));
  };
  const moved = command.replaceAll(commandWords, (written, double, single, _bare, at: number) =>
    isOfProgram(double ?? single ?? written, at) ? `"$ORRERY_TRAINER_FOLDER"/${written}` : written,
  );
  const variables = { ORRERY_SITE: site, ORRERY_TRAINER_FOLDER: programFolder, ...safePathFor(command) };
  return { command: moved, folder, variables };
}

/** `python -m` imports from the current folder first. The variable would also hide the neighbours of a script. */
function safePathFor(command: string): Launch['variables'] {
  const hasScript = command.split(/[\s"']/u).some((word) => scriptName.test(word));
  return pythonModule.test(command) && !hasScript ? { PYTHONSAFEPATH: '1' } : {};
}
