/** Turns the arguments of `npm test` into what is to be run. */
import { chooseFiles, type Choice, type Suite } from './rotation.ts';
import { isCovering, isLong, isRotating, partsOf, sumSeconds, tierOf, type Costs } from './tiers.ts';

/**
 * The recorded processor seconds of all tests of `.ci/run`, those of `npm test` included. The rest of its 30 minutes
 * on 2 cores goes to installing, the type check, packing, loading modules, and tests that wait.
 */
export const ciSecondsMax = 1_350;

export interface Plan {
  readonly checksTypes?: boolean;
  readonly lints?: boolean;
  readonly files: readonly string[];
  /** Files that run apart, with coverage. Only `--all` measures it, because these files then take half as long again. */
  readonly covered?: readonly string[];
  /** Why `--ci` has its rotating files. */
  readonly choice?: Choice;
}

export interface Request {
  /** `--ci`, `--long` or `--all`; undefined for the quick tier. */
  readonly tier: string | undefined;
  /** The value of `--part`, such as 2/4. */
  readonly part: string | undefined;
  /** Pieces of the paths of the wanted files. */
  readonly filters: readonly string[];
}

const partsMax = 100;

/** The plan, or what is wrong with the request. */
export function planOf({ tier, part, filters }: Request, suite: Suite): Plan | string {
  const { files, costs } = suite;
  if (part !== undefined && (tier !== '--all' || filters.length > 0)) {
    return '--part goes with --all, and without names of files';
  }
  if (filters.length > 0) return planOfFilters(filters, tier, files);
  if (tier === '--all') return planOfPart(part ?? '1/1', suite);
  if (tier === '--long') return { files: files.filter(isLong) };
  if (tier === '--ci') return planOfCi(suite);
  return { lints: true, files: files.filter((file) => tierOf(file, costs) === 'quick') };
}

/** The lines of `--list`: the files of a plan, grouped by the reason for which they run or are left out. */
export function describePlan({ files, covered = [], choice }: Plan, costs: Costs): string[] {
  const { near = [], inTurn = [], leftOut = [], unchangedProofs = [] } = choice ?? {};
  const rotating = new Set([...near, ...inTurn]);
  const groups = {
    [choice === undefined ? 'To run' : 'To run always']: [...files, ...covered].filter((file) => !rotating.has(file)),
    'To run because they failed before, or are near a change': near,
    'To run in their turn': inTurn,
    'Due, but left out for lack of time': leftOut,
    'Left out as proofs whose imports are unchanged': unchangedProofs,
  };
  return Object.entries(groups)
    .filter(([, group]) => group.length > 0)
    .flatMap(([title, group]) => [
      `${title} (files: ${group.length}, processor seconds: ${Math.round(sumSeconds(group, costs))})`,
      ...group.toSorted().map((file) => `  ${file}`),
    ]);
}

/** What `.ci/run` adds to `npm test`. The rotating files get what the others leave of the budget. */
function planOfCi(suite: Suite): Plan {
  const { files, costs } = suite;
  const quick = files.filter((file) => tierOf(file, costs) === 'quick');
  const rotating = files.filter((file) => isRotating(file, costs));
  const others = new Set([...quick, ...rotating]);
  const always = files.filter((file) => !others.has(file));

  const choice = chooseFiles({ ...suite, files: rotating }, ciSecondsMax - sumSeconds([...quick, ...always], costs));
  return { checksTypes: true, files: [...always, ...choice.near, ...choice.inTurn], choice };
}

/** Named files run whatever they cost. A folder brings its long files only with a flag. */
function planOfFilters(filters: readonly string[], tier: string | undefined, files: readonly string[]): Plan | string {
  if (tier === '--ci') return '--ci takes no names of files';
  const matches = (file: string, filter: string): boolean => {
    const wantsLong = tier === '--long' || filter.includes('.long');
    return file.includes(filter.replace(/^\.\//u, '')) && (tier === '--all' || isLong(file) === wantsLong);
  };
  const unknown = filters.find((filter) => !files.some((file) => matches(file, filter)));
  if (unknown !== undefined) {
    return `no test file matches "${unknown}"; with --all, both long and other files are searched`;
  }
  return { files: files.filter((file) => filters.some((filter) => matches(file, filter))) };
}

/** The first part also has the checks and the coverage, which cannot be divided. */
function planOfPart(part: string, { files, costs }: Suite): Plan | string {
  const [index = 0, count = 0] = /^\d+\/\d+$/u.test(part) ? part.split('/').map(Number) : [];
  if (index < 1 || index > count || count > partsMax) {
    return `--part takes K/N with 1 ≤ K ≤ N ≤ ${partsMax}, not "${part}"`;
  }
  const own = partsOf(
    files.filter((file) => !isCovering(file)),
    count,
    costs,
  )[index - 1]!;
  return index > 1 ? { files: own } : { checksTypes: true, lints: true, files: own, covered: files.filter(isCovering) };
}
