/**
 * The *plan* of what a start script does, and the state of the shell while the script is read. Paths are on the real
 * disk.
 */
import { dirname, join } from 'node:path';
import { findAbove, isFile } from '../image/project-files.ts';
import { isOfPackage } from '../stamps.ts';

/** An `rm`, `cp` or `mkdir` of the script. Its paths are as the script writes them, and relative to `folder`. */
export interface PlannedAction {
  readonly kind: 'remove' | 'makeFolder' | 'copy';
  readonly folder: string;
  readonly path: string;
  /** The source of a copy. */
  readonly from?: string;
  /** Set for `rm` without `-r`. */
  readonly sparesFolders?: true;
  /** Set if a build follows, which may recreate what was removed. */
  precedesBuild?: true;
}

/** One process of Node. */
export interface PlannedCommand {
  /** The first file, perhaps without its extension. */
  main: string;
  readonly folder: string;
  /** The compilers through which the process runs, such as tsx. */
  readonly compilers: string[];
  /** Whether the script continues if the process fails, and whether it continues without waiting for the process. */
  mayFail?: true;
  isInBackground?: true;
  readonly args: string[];
  readonly env: Record<string, string>;
  readonly requires: string[];
  readonly imports: string[];
  /** The files of environment variables. If several set a variable, the first file wins. */
  readonly envFiles: string[];
  readonly expandedFiles: readonly string[];
  /** The file actions that the script runs between the previous process and this one. */
  readonly actions: readonly PlannedAction[];
}

/** What must happen to start a program. */
export interface StartPlan {
  readonly root: string;
  /** Whether the project was named by a run folder, and not by the user. */
  readonly isForeign: boolean;
  /** The processes, which run one after the other. The last is the program itself. */
  readonly commands: PlannedCommand[];
  /** The tsconfig.json of each build. */
  readonly builds: string[];
  /** The source of each file that the script copies, by its target; and the folders that the script makes. */
  readonly copies: Record<string, string>;
  readonly folders: string[];
  /** The actions since the latest process. The next process takes them. */
  readonly actions: PlannedAction[];
  /** Files that were read for the plan. */
  readonly inputs: string[];
  /**
   * Messages about the commands that are skipped, and about the commands that cannot be simulated. Each message has a
   * remedy after a colon.
   */
  readonly skipped: string[];
  readonly problems: string[];
}

/** The shell's state that a command inherits. */
export interface Shell {
  readonly plan: StartPlan;
  folder: string;
  readonly env: Record<string, string>;
  readonly envFiles: readonly string[];
  /** The members of `envFiles` whose loader expands variables. */
  readonly expandedFiles: readonly string[];
  /** The scripts that have led to the command. */
  readonly callers: readonly string[];
}

/** Adds a command to the plan. `words` are its arguments. */
export type Follow = (shell: Shell, words: string[], name: string) => void;

class NotFollowed extends Error {}

const startAdvice = 'give the role a `start` without it, such as `start: node dist/main.js`';

/** Refuses one command of the script. `what` must quote no argument, since an argument may be a secret. */
export function refuse(what: string, advice = startAdvice): never {
  throw new NotFollowed(`${what}: ${advice}`);
}

/** Calls `follow`, and records a refusal as a problem of the plan, so that the rest of the script is still read. */
export function collectProblem({ problems }: StartPlan, follow: () => void): void {
  try {
    follow();
  } catch (error) {
    if (error instanceof NotFollowed) return void problems.push(error.message);
    // Node's path functions throw a TypeError for the null byte that marks a variable, and for a setting that is no
    // string.
    if (!(error instanceof TypeError)) throw error;
    const what = error.message.includes('null bytes')
      ? 'a variable in a path'
      : 'a tool whose settings have a wrong type';
    problems.push(`${what}: ${startAdvice}`);
  }
}

/** The nearest folder with a package.json. */
export const findProject = (folder: string): string => dirname(findAbove(folder, 'package.json') ?? `${folder}/.`);

/** The projects whose modules the commands may load. */
export function listProjects({ root, commands }: StartPlan): string[] {
  const folders = commands.flatMap(({ folder, main }) => (isOfPackage(main) ? [folder] : [folder, dirname(main)]));
  return [
    ...new Set(
      folders
        .map(findProject)
        .map((project) => (project.startsWith(root) && isFile(join(project, 'package.json')) ? project : root)),
    ),
  ];
}

/** Removes from `words` the options with these names, up to a `--`, and gives their values. */
export function takeValues(words: string[], names: string): string[] {
  const values: string[] = [];
  for (let index = 0; index < words.length && words[index] !== '--'; index += 1) {
    const [name = '', attached] = words[index]!.split(/=(.*)/su);
    if (!names.split(' ').includes(name)) continue;
    const [, following = ''] = words.splice(index, attached === undefined ? 2 : 1);
    values.push(attached ?? following);
    index -= 1;
  }
  return values;
}

/** Removes the options before the first other word, and returns them. The options named in `valued` take a value. */
export function takeLeading(words: string[], valued = ''): string[] {
  const options: string[] = [];
  while (words[0]?.startsWith('-')) options.push(...words.splice(0, valued.split(' ').includes(words[0]) ? 2 : 1));
  return options;
}

/** Removes a `--` and the words after it, and gives those words. */
export const takeTrailing = (words: string[]): string[] =>
  words.includes('--') ? words.splice(words.indexOf('--')).slice(1) : [];

/** The words that are no options. */
export const withoutOptions = (words: readonly string[]): string[] => words.filter((word) => !word.startsWith('-'));
