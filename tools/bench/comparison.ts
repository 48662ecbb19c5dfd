/**
 * Two versions of the source against each other, or one against figures that were kept.
 *
 * A revision is checked out beside this one, and both take turns, each first in every other pair, so that
 * a machine that slows down slows both; what is told are ratios of pairs. A file holds figures of another
 * moment, and perhaps of another machine: then the shares of the bare loop are compared.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Measuring, WorkloadFigures } from './measure.ts';
import type { Repetition } from './repetition.ts';
import { isTiny } from './size.ts';
import { spreadOf, spreadText, type Spread } from './spread.ts';
import { WorkloadProcess, benchFolderOf } from './workload-process.ts';

/** A checkout with which this one is compared. */
export interface Version {
  readonly revision: string;
  readonly root: string;
}

export interface Comparison {
  readonly name: string;
  /** File or revision. */
  readonly against: string;
  /** How much faster this version is, by processor time. */
  readonly speed: Spread;
  /** How much more it allocates an event. */
  readonly bytes: Spread;
  /** Whether both have the same trace; null where that is not known. */
  readonly sameTrace: boolean | null;
}

/** The figures of a file that `--json` wrote, by workload. Throws for any other file. */
export function keptFigures(file: string): ReadonlyMap<string, Pick<WorkloadFigures, 'bareShare' | 'bytesPerEvent'>> {
  const { workloads, tiny }: { workloads?: WorkloadFigures[]; tiny?: boolean } = JSON.parse(readFileSync(file, 'utf8'));
  if (tiny === true) throw new Error(`${file} is of a tiny run; measure again without --tiny`);
  const isKept = (one: WorkloadFigures) => typeof one.name === 'string' && one.bareShare > 0 && one.bytesPerEvent > 0;
  if (!Array.isArray(workloads) || !workloads.every(isKept)) throw new Error(`${file} was not written by --json`);
  return new Map(workloads.map((one) => [one.name, one]));
}

export function compareWithKept(
  now: WorkloadFigures,
  kept: Pick<WorkloadFigures, 'bareShare' | 'bytesPerEvent'>,
  against: string,
): Comparison {
  const { min, median, max } = now.bareShareSpread;
  const speed = { min: min / kept.bareShare, median: median / kept.bareShare, max: max / kept.bareShare };
  return { name: now.name, against, speed, bytes: spreadOf([now.bytesPerEvent / kept.bytesPerEvent]), sameTrace: null };
}

/** Both sides are timed by the same code. */
const timing = 'repetition.ts';

type Pair = readonly [own: Repetition, other: Repetition];

/** Ratios of pairs: this version's repetition and the other's beside it. */
export function compareInPairs(name: string, against: string, pairs: readonly Pair[]): Comparison {
  const cost = ({ threadSeconds, events }: Repetition): number => threadSeconds / events;
  const bytesPerEvent = ({ allocatedBytes, events }: Repetition): number => allocatedBytes / events;
  return {
    name,
    against,
    speed: spreadOf(pairs.map(([own, other]) => cost(other) / cost(own))),
    bytes: spreadOf(pairs.map(([own, other]) => bytesPerEvent(own) / bytesPerEvent(other))),
    sameTrace: pairs.every(([own, other]) => own.trace === other.trace),
  };
}

/** Measures pairs, each side first in every other one. */
export async function takeTurns<T>(repeat: number, own: () => Promise<T>, other: () => Promise<T>): Promise<[T, T][]> {
  const pairs: [own: T, other: T][] = [];
  for (let count = 0; count < repeat; count += 1) {
    const first = await (count % 2 === 0 ? own : other)();
    const second = await (count % 2 === 0 ? other : own)();
    pairs.push(count % 2 === 0 ? [first, second] : [second, first]);
  }
  return pairs;
}

/** What measures the own and the other checkout. If a tiny run has the same on both sides, it measures only once. */
export function sidesOf<T>(
  own: string,
  other: string,
  measurerOf: (checkout: string, side: 'own' | 'other') => () => Promise<T>,
): [own: () => Promise<T>, other: () => Promise<T>] {
  const measureOwn = measurerOf(own, 'own');
  if (!isTiny || own !== other) return [measureOwn, measurerOf(other, 'other')];
  let measured: Promise<T> | undefined;
  const measureOnce = (): Promise<T> => (measured ??= measureOwn());
  return [measureOnce, measureOnce];
}

/** Lets both versions take turns at a workload. */
export async function measureInTurns(
  workload: string,
  { root, repeat, long }: Measuring,
  other: Version,
): Promise<Comparison> {
  const ours = new WorkloadProcess({ root, workload, long });
  const theirs = new WorkloadProcess({ root: other.root, workload, long });
  try {
    for (const runner of [ours, theirs]) await runner.warmUp();
    const pairs = await takeTurns(
      repeat,
      () => ours.repeat(),
      () => theirs.repeat(),
    );
    return compareInPairs(workload, other.revision, pairs);
  } finally {
    ours.close();
    theirs.close();
  }
}

/**
 * Checks a revision out into a folder of its own while the work lasts, with the workloads and the packages
 * of this checkout. A revision whose modules are elsewhere keeps its own workloads; whether both did the same shows
 * in their traces. Throws when git knows no such revision.
 */
export async function withRevision<T>(
  root: string,
  revision: string,
  work: (checkout: string) => Promise<T>,
): Promise<T> {
  const git = (folder: string, ...words: readonly string[]): string =>
    execFileSync('git', ['-C', folder, ...words], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] }).trim();
  const commit = commitOf(revision, git.bind(undefined, root));
  const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'));
  try {
    git(root, 'clone', '--quiet', '--shared', '--no-checkout', root, folder);
    git(folder, 'checkout', '--quiet', '--detach', commit);
    if (hasWhatIsImported(join(root, 'tools/bench'), folder)) {
      rmSync(join(folder, 'tools/bench'), { recursive: true, force: true });
      cpSync(join(root, 'tools/bench'), join(folder, 'tools/bench'), { recursive: true });
    } else if (existsSync(join(benchFolderOf(folder), timing))) {
      cpSync(join(benchFolderOf(root), timing), join(benchFolderOf(folder), timing));
    }
    if (existsSync(join(root, 'node_modules'))) symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
    return await work(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Whether a checkout has every module of the source that the workloads in a folder import. */
function hasWhatIsImported(workloads: string, checkout: string): boolean {
  const files = readdirSync(workloads).filter((name) => name.endsWith('.ts'));
  const imported = files.flatMap((name) =>
    Array.from(
      readFileSync(join(workloads, name), 'utf8').matchAll(/ from '\.\.\/\.\.\/(src\/[^']+)'/gu),
      ([, path]) => path!,
    ),
  );
  return imported.every((path) => existsSync(join(checkout, path)));
}

function commitOf(revision: string, git: (...words: readonly string[]) => string): string {
  try {
    return git('rev-parse', '--verify', '--quiet', '--end-of-options', `${revision}^{commit}`);
  } catch (error) {
    throw new Error(`"${revision}" is neither a file that --json wrote nor a revision that git knows`, {
      cause: error,
    });
  }
}

export function describeComparison({ against, speed, bytes, sameTrace }: Comparison): string {
  const times = (spread: Spread): string => spreadText(spread, (ratio) => ratio.toFixed(2));
  const trace = sameTrace === null ? '' : `, ${sameTrace ? 'the same trace' : 'another trace'}`;
  return `  against ${against}: ${times(speed)} × as fast, ${times(bytes)} × the bytes${trace}`;
}
