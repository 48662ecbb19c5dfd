/**
 * Finds runs by name, both in the working folder and in folders that the user named.
 *
 * A name can never lead to any other folder. The most recently viewed runs stay open. A run whose folder was rewritten
 * meanwhile is opened again.
 */
import { existsSync, readFileSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import { livingOwner } from '../live/node/storage/lock.ts';
import { readBranchFile } from '../run/folder/branch-file.ts';
import { runFiles } from '../run/folder/place.ts';
import { livePaths } from '../run/folder/succession.ts';
import { parseVerdictFile, type VerdictFile } from '../run/folder/verdict-file.ts';
import type { RunEntry, RunList } from './api.ts';
import { GrowingRuns, growingEntry } from './growing-runs.ts';
import { openStoredRun, type OpenedRun, type RunDependencies } from './opened-run.ts';
import { RequestRefused } from './request-refused.ts';
import { entryOf, type BranchDescription } from './run-summary.ts';
import { storedResultsIn } from './stored-results.ts';

/** Maximum number of open runs. */
const openMax = 8;

interface OpenRun {
  readonly run: OpenedRun;
  /** Distinguishes the folder from a later folder at the same path. */
  readonly stamp: string;
}

export class RunCatalogue {
  readonly #root: string;
  readonly #dependencies: RunDependencies;
  /** Folders that the user named, by name. */
  readonly #foldersByName = new Map<string, string>();
  readonly #openRuns = new Map<string, OpenRun>();
  readonly #growing: GrowingRuns;

  /** `root` is the folder that contains `runs`. */
  constructor(root: string, dependencies: RunDependencies) {
    this.#root = resolve(root, 'runs');
    this.#dependencies = dependencies;
    this.#growing = new GrowingRuns(dependencies);
  }

  /** Gives a run folder a name, by which later requests find it. */
  nameOf(folder: string): string {
    const path = existingPath(resolve(folder));
    const pathInRuns = relative(existingPath(this.#root), path);
    const shown = shortPath(path);
    // `calm/1` outside `runs` must not hide `runs/calm/1`.
    const nameOutsideRuns = existsSync(join(this.#root, shown)) ? `./${shown}` : shown;
    const name = (pathInRuns.startsWith('..') || pathInRuns === '' ? nameOutsideRuns : pathInRuns).split(sep).join('/');
    this.#foldersByName.set(name, shown);
    return name;
  }

  /** The current name of a run that may have been unfinished when it got this name: `calm/1.tmp` becomes `calm/1`. */
  nameNow(name: string): string {
    if (!name.endsWith('.tmp') || existsSync(this.folderOf(name))) return name;
    const place = this.#growing.end(this.folderOf(name));
    if (place === undefined) {
      throw new RequestRefused(410, `the run ${name} was aborted, and its folder was removed`);
    }
    return this.nameOf(place);
  }

  /** The unfinished run that is in this folder, or will be moved to it; undefined without such a run. */
  growingFor(folder: string): RunEntry | undefined {
    // A live run has a folder of its own, to which the path of its scenario and seed links as soon as it has
    // ended.
    const written = [folder, livePaths(folder).newest ?? folder].map((path) => `${path}.tmp`);
    const path = folder.endsWith('.tmp') || existsSync(folder) ? folder : (written.find(existsSync) ?? folder);
    return path.endsWith('.tmp') && existsSync(path) ? growingEntry(this.nameOf(path), path) : undefined;
  }

  folderOf(name: string): string {
    const namedFolder = this.#foldersByName.get(name);
    if (namedFolder !== undefined) return namedFolder;
    if (isBelowRuns(name)) return join(this.#root, name);
    throw new RequestRefused(404, `there is no run called ${name}`);
  }

  /**
   * Opens a run, or returns it if it is already open. An unfinished run is opened in its current state. Throws
   * `FolderRefused` and `RequestRefused`.
   */
  open(name: string): OpenedRun | Promise<OpenedRun> {
    const folder = this.folderOf(name);
    if (folder.endsWith('.tmp') && livingOwner(folder) !== undefined) return this.#growing.open(folder);
    const cached = this.#openRuns.get(name);
    const stamp = stampOf(folder);
    if (cached !== undefined && cached.stamp === stamp) {
      this.#openRuns.delete(name);
      this.#openRuns.set(name, cached);
      return cached.run;
    }
    this.#drop(name);
    const run = openStoredRun(folder, this.#dependencies);
    this.#openRuns.set(name, { run, stamp });
    if (this.#openRuns.size > openMax) this.#drop(this.#openRuns.keys().next().value!);
    return run;
  }

  #drop(name: string): void {
    this.#openRuns.get(name)?.run.close();
    this.#openRuns.delete(name);
  }

  /** All folders that may hold a run, by name. */
  #folders(): [string, string][] {
    const folders = new Map([...runFoldersIn(this.#root)].map((name) => [name, join(this.#root, name)]));
    for (const [name, folder] of this.#foldersByName) folders.set(name, folder);
    return [...folders];
  }

  /** Runs that are being written now. */
  growing(): RunEntry[] {
    return this.#folders().flatMap(([name, folder]) =>
      folder.endsWith('.tmp') ? (growingEntry(name, folder) ?? []) : [],
    );
  }

  /** Lists the unfinished runs, and then the newest finished runs, as far as they can be read. */
  list(limit: number): RunList {
    for (const folder of storedResultsIn(dirname(this.#root)).runFolders) {
      if (dirname(dirname(folder)) !== this.#root) this.nameOf(folder);
    }
    const finished = this.#folders()
      .map(([name, folder]) => ({ name, folder, writtenMs: writtenAt(folder) }))
      .filter(({ folder, writtenMs }) => writtenMs > 0 && !folder.endsWith('.tmp'));
    const entries = finished
      .sort((a, b) => b.writtenMs - a.writtenMs)
      .slice(0, limit)
      .flatMap(({ name, folder }) => {
        const verdict = verdictIn(folder);
        return verdict === undefined ? [] : [entryOf(name, verdict, this.branchOf(name).of)];
      });
    return {
      runs: [...this.growing(), ...entries],
      ...(finished.length > limit ? { omitted: finished.length - limit } : {}),
    };
  }

  /** The run from which a branch was made, unless it was removed, and the branch's changes. */
  branchOf(name: string): BranchDescription {
    const folder = this.folderOf(name);
    const branch = readBranchFile(folder);
    if (branch === null) return { of: null, edits: [] };
    const { of, edits, trace, origin = trace } = branch;
    const isOriginal = (path: string): boolean => verdictIn(path)?.trace === trace;
    const isInPlace = (this.#foldersByName.has(of) || isBelowRuns(of)) && isOriginal(this.folderOf(of));
    if (isInPlace) return { of, origin, edits };

    // A later command has moved the original aside.
    const moved = foldersIn(dirname(folder))
      .map((sibling) => join(dirname(folder), sibling))
      .find(isOriginal);
    return { of: moved === undefined ? null : this.nameOf(moved), origin, edits };
  }

  close(): void {
    for (const name of this.#openRuns.keys()) this.#drop(name);
    this.#growing.close();
  }
}

/** Whether a name refers to a folder two levels below `runs`, so that it cannot lead elsewhere. */
function isBelowRuns(name: string): boolean {
  return /^[^/\\]+\/[^/\\]+$/u.test(name) && !name.split('/').some((part) => part.startsWith('.'));
}

/** The verdict of a run; undefined if the folder has no readable verdict. */
function verdictIn(folder: string): VerdictFile | undefined {
  try {
    const parsed = parseVerdictFile(readFileSync(join(folder, runFiles.verdict), 'utf8'));
    return 'verdict' in parsed ? parsed.verdict : undefined;
  } catch {
    return undefined; // The folder is gone.
  }
}

/** A path relative to the working folder if it is inside that folder, and otherwise unchanged. */
function shortPath(path: string): string {
  const short = relative('.', path);
  return short === '' || short.startsWith('..') ? path : short;
}

/** The real path of a file, with all links resolved. */
function existingPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path; // Opening the path reports the error.
  }
}

function foldersIn(path: string): string[] {
  try {
    return readdirSync(path, { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map(({ name }) => name);
  } catch {
    return []; // The folder is gone, or never existed.
  }
}

function* runFoldersIn(root: string): Generator<string> {
  for (const scenario of foldersIn(root)) {
    for (const run of foldersIn(join(root, scenario))) if (!run.endsWith('.old')) yield `${scenario}/${run}`;
  }
}

/** The time when a run was finished, in ms since 1970; 0 where there is no run. */
function writtenAt(folder: string): number {
  return statSync(join(folder, runFiles.verdict), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

function stampOf(folder: string): string {
  const stats = statSync(join(folder, runFiles.verdict), { throwIfNoEntry: false });
  return stats === undefined ? '' : `${stats.ino} ${stats.mtimeMs}`;
}
