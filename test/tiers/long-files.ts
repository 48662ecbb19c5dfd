/**
 * Which long files a run of CI takes within its budget: those near the changed files, and those whose turn it is.
 *
 * The long files are cut into shares in the order of their names, so new costs keep their order.
 * Turn N begins with share N, counted round and round.
 */
import { posix } from 'node:path';
import { secondsOf, sumSeconds, type Costs } from './tiers.ts';

/** The recorded processor seconds that a run of CI spends on the files chosen here. No long file may cost more. */
export const longSecondsMax = 500;
const shareSecondsMax = longSecondsMax / 2;

/** What a run of CI knows of the runs before it. */
export interface History {
  /** The paths that changed since a commit that was tested. */
  readonly changed: readonly string[];
  readonly turn: number;
  /** The files that failed in the last run. */
  readonly failed?: readonly string[];
  /** The files that the last run left out. */
  readonly leftOut?: readonly string[];
}

export interface LongChoice {
  /** Files that failed, or are near a change. */
  readonly near: readonly string[];
  /** Files near a change that the budget had no room for. */
  readonly leftOut: readonly string[];
  readonly inTurn: readonly string[];
  readonly nextTurn: number;
}

/** A file that costs more than a share is a share of its own. */
export function sharesOf(files: readonly string[], costs: Costs): string[][] {
  const shares: string[][] = [];
  for (const file of files.toSorted()) {
    const last = shares.at(-1);
    if (last !== undefined && sumSeconds([...last, file], costs) <= shareSecondsMax) last.push(file);
    else shares.push([file]);
  }
  return shares;
}

/** Turns a path into one that code and its tests have in common. The rules apply one after the other. */
const subjectRules: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:bin\/.*|build\.mjs|package(?:-lock)?\.json|tools\/(?:bundled|release)\/.*|assets\/templates\/.*)$/u,
    'install/*',
  ],
  [/^src\/cli\/verbs\/init/u, 'install/'],
  [/^src\/(?:kernel|crypto|scenario)\//u, 'scenarios/'],
  [/^src\/terminal\//u, 'cli/'],
  [/^src\/explorer\//u, 'page/'],
  [/^src\/testing\//u, 'examples/'],
  [/^sdk\/python\/orrery_trainer\//u, 'compute/'],
  [/^sdk\//u, 'api/'],
  [/^sims\//u, 'gallery/'],
  [/^test\/([^/]+)\.long\.test\.ts$/u, '$1/*'],
  [/^test\/end-to-end\/deployed\//u, 'deploy/'],
  [/^test\/end-to-end\//u, 'cli/'],
  [/^(?:src|test)\//u, ''],
  // A system's three folders count as one.
  [/^(protocols|actors|apps)\/([^/]+)\//u, 'system $2/$1/'],
];

function foldersOf(path: string): string[] {
  const subject = subjectRules.reduce((text, [pattern, replacement]) => text.replace(pattern, replacement), path);
  return posix.dirname(subject).split('/');
}

/** The number of steps from one folder to another; infinite if the way leads through the root. */
function distanceBetween(a: readonly string[], b: readonly string[]): number {
  let common = 0;
  while (common < a.length && a[common] === b[common]) common += 1;
  return common === 0 ? Infinity : a.length + b.length - 2 * common;
}

/** The files that changed themselves, then the nearest to a change; of equally near ones, the cheapest first. */
function rankByChanges(files: readonly string[], changed: readonly string[], costs: Costs): string[] {
  // A changed test file says nothing about its neighbours.
  const changedFolders = changed.filter((path) => !path.endsWith('.test.ts')).map(foldersOf);
  const distanceOf = (file: string): number => {
    const own = foldersOf(file);
    return changed.includes(file) ? -1 : Math.min(...changedFolders.map((other) => distanceBetween(own, other)));
  };
  return files
    .map((file) => ({ file, distance: distanceOf(file) }))
    .filter(({ distance }) => distance < Infinity)
    .sort((a, b) => a.distance - b.distance || secondsOf(a.file, costs) - secondsOf(b.file, costs))
    .map(({ file }) => file);
}

/**
 * Failed files and one share always run, so that no file waits for ever. The rest of the budget goes to changes, then
 * to the files that were left out before, and then to further shares.
 */
export function chooseLongFiles(files: readonly string[], costs: Costs, history: History): LongChoice {
  const { changed, turn } = history;
  const existing = (names: readonly string[] = []): string[] => names.filter((name) => files.includes(name));
  const failed = existing(history.failed);
  const shares = sharesOf(files, costs);
  let chosen = new Set([...failed, ...(shares[turn % shares.length] ?? [])]);
  const tryToAdd = (more: readonly string[]): boolean => {
    const larger = new Set([...chosen, ...more]);
    const fits = sumSeconds([...larger], costs) <= longSecondsMax;
    if (fits) chosen = larger;
    return fits;
  };

  const ranked = [...new Set([...failed, ...rankByChanges(files, changed, costs), ...existing(history.leftOut)])];
  for (const file of ranked) tryToAdd([file]);

  let nextTurn = turn + 1;
  while (nextTurn < turn + shares.length && tryToAdd(shares[nextTurn % shares.length]!)) nextTurn += 1;
  return {
    near: ranked.filter((file) => chosen.has(file)),
    leftOut: ranked.filter((file) => !chosen.has(file)),
    inTurn: [...chosen].filter((file) => !ranked.includes(file)),
    nextTurn,
  };
}
