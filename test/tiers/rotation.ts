/**
 * Which slow and long files a run of CI takes within its budget: those near a change, and those whose turn it is.
 *
 * The files form two cycles: a short one of the slow files and journeys, and a long one of the others. Each is cut
 * into shares in the order of the names, so new costs keep their order. A turn takes the next share of both.
 */
import { posix } from 'node:path';
import { isFrequent, isProof, secondsOf, sumSeconds, type Costs } from './tiers.ts';

const shareSecondsMax = 90;

/** The room that the budget must leave for a turn. Only a turn that consists of a single file may cost more. */
export const turnSecondsMax = 2 * shareSecondsMax;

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

/** Test files, and all that the choice among them depends on. */
export interface Suite {
  readonly files: readonly string[];
  readonly costs: Costs;
  readonly history: History;
  /** The files of the repository that a file imports directly. */
  readonly importsOf: (file: string) => readonly string[];
}

/** The rotating files that a run takes or leaves, by reason. */
export interface Choice {
  /** Files that failed, or are near a change. */
  readonly near: readonly string[];
  /** Files near a change, or in their turn, that the budget had no room for. */
  readonly leftOut: readonly string[];
  readonly inTurn: readonly string[];
  /** Proofs that are skipped even in their turn. */
  readonly unchangedProofs: readonly string[];
  readonly nextTurn: number;
}

/** A file that costs more than a share is a share of its own. */
function sharesOf(files: readonly string[], costs: Costs): string[][] {
  const shares: string[][] = [];
  for (const file of files.toSorted()) {
    const last = shares.at(-1);
    if (last !== undefined && sumSeconds([...last, file], costs) <= shareSecondsMax) last.push(file);
    else shares.push([file]);
  }
  return shares;
}

/** The files of each turn, until both cycles are complete. Two shares that cost too much together get a turn each. */
export function turnsOf(files: readonly string[], costs: Costs): string[][] {
  const cycles = Array.from(Map.groupBy(files, isFrequent).values(), (cycle) => sharesOf(cycle, costs));
  const length = Math.max(1, ...cycles.map((shares) => shares.length));
  const pairs = Array.from({ length }, (_, index) => cycles.map((shares) => shares[index % shares.length]!));
  return pairs.flatMap((pair) => (sumSeconds(pair.flat(), costs) <= turnSecondsMax ? [pair.flat()] : pair));
}

/** Turns a path into one that code and its tests have in common. The rules apply one after the other. */
const subjectRules: readonly (readonly [RegExp, string])[] = [
  [
    /^(?:bin\/.*|build\.mjs|package(?:-lock)?\.json|tools\/(?:bundled|release)\/.*|assets\/templates\/.*)$/u,
    'install/*',
  ],
  [/^src\/cli\/verbs\/init\//u, 'install/'],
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

/** Whether a file has changed, or anything that it imports at any depth. The lock file stands for packages. */
function dependsOnChange(file: string, { history, importsOf }: Suite): boolean {
  const reached = new Set([file, 'package-lock.json']);
  // The loop over a Set also visits what is added meanwhile.
  for (const path of reached) {
    for (const imported of importsOf(path)) reached.add(imported);
  }
  return history.changed.some((path) => reached.has(path));
}

/**
 * The files that changed themselves, then those that import a changed file, then those in the nearest folders. Of
 * equally near ones, the cheapest comes first.
 */
function rankByChanges({ files, costs, history, importsOf }: Suite): string[] {
  const changed = new Set(history.changed);
  // A changed test file says nothing about its neighbours.
  const changedFolders = history.changed.filter((path) => !path.endsWith('.test.ts')).map(foldersOf);
  const distanceOf = (file: string): number => {
    if (changed.has(file)) return -2;
    if (importsOf(file).some((path) => changed.has(path))) return -1;
    const own = foldersOf(file);
    return Math.min(...changedFolders.map((other) => distanceBetween(own, other)));
  };
  return files
    .map((file) => ({ file, distance: distanceOf(file) }))
    .filter(({ distance }) => distance < Infinity)
    .sort((a, b) => a.distance - b.distance || secondsOf(a.file, costs) - secondsOf(b.file, costs))
    .map(({ file }) => file);
}

/**
 * Chooses files for `secondsMax` recorded processor seconds. Failed files and one turn always run, so that no file
 * waits for ever. The rest goes to changes, then to the files that were left out before, and then to further turns.
 *
 * A file that costs more than `turnSecondsMax` runs only if the budget has room. The scheduled `--all` runs it anyway.
 */
export function chooseFiles(suite: Suite, secondsMax: number): Choice {
  const { files, costs } = suite;
  const { turn, failed = [], leftOut = [] } = suite.history;
  // A proof that failed or was left out has not passed since its imports last changed.
  const pending = new Set([...failed, ...leftOut]);
  const proofs = files.filter(isProof);
  const unchangedProofs = proofs.filter((file) => !pending.has(file) && !dependsOnChange(file, suite));
  const candidates = new Set(files.filter((file) => !unchangedProofs.includes(file)));
  const isCandidate = (file: string): boolean => candidates.has(file);
  const turns = turnsOf(files, costs).map((own) => own.filter(isCandidate));

  const due = turns[turn % turns.length]!;
  let chosen = new Set([
    ...failed.filter(isCandidate),
    ...due.filter((file) => secondsOf(file, costs) <= turnSecondsMax),
  ]);
  const tryToAdd = (more: readonly string[]): boolean => {
    const larger = new Set([...chosen, ...more]);
    const fits = sumSeconds([...larger], costs) <= secondsMax;
    if (fits) chosen = larger;
    return fits;
  };

  tryToAdd(due);
  const ranked = [...new Set([...failed, ...rankByChanges(suite), ...proofs, ...leftOut])].filter(isCandidate);
  for (const file of ranked) tryToAdd([file]);

  let nextTurn = turn + 1;
  while (nextTurn < turn + turns.length && tryToAdd(turns[nextTurn % turns.length]!)) nextTurn += 1;
  return {
    near: ranked.filter((file) => chosen.has(file)),
    leftOut: [...new Set([...due, ...ranked])].filter((file) => !chosen.has(file)),
    inTurn: [...chosen].filter((file) => !ranked.includes(file)),
    unchangedProofs,
    nextTurn,
  };
}
