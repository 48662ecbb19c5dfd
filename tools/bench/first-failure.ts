/**
 * Processor time to the first failure: the guided search against seeds, dense seeds, and another revision.
 *
 * Each hunt is a whole command with one worker, in an empty folder, so it has neither a corpus nor a ledger.
 */
import { cpSync, globSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { canaries, canaryPath } from '../../test/support/bugs/canaries.ts';
import { publishedBugs, smallBugs, type PublishedBug } from '../../test/support/bugs/published-bugs.ts';
import { inTemporaryFolder } from './commands.ts';
import type { Version } from './comparison.ts';
import type { Figure } from './figure.ts';
import { measureTree } from './process-tree.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

export const firstFailureNames: readonly string[] = [
  'published-bugs',
  'published-twins',
  'small-bugs',
  'small-twins',
  'canary-bugs',
  'canary-twins',
];

export interface HuntPlan {
  /** Parts of the names of the bugs to hunt; empty for all. */
  readonly bugs: readonly string[];
  /** The wall time after which a hunt gives up. */
  readonly budgetSeconds: number;
  /** For one bug: the number of guided searches, and of hunts of seeds of each density. */
  readonly repeats: { readonly guided: number; readonly seeds: number };
  /** A temporary checkout whose guided search is measured too. */
  readonly other?: Version;
  readonly print: (line: string) => void;
}

/** One way to hunt. */
interface Contestant {
  readonly title: string;
  readonly search: keyof HuntPlan['repeats'];
  readonly flags?: readonly string[];
  /** The checkout, if it is not this one. */
  readonly root?: string;
}

const ownRoot = fileURLToPath(new URL('../..', import.meta.url));
const guided: Contestant = { title: 'guided', search: 'guided' };

/** The guided search of this checkout comes first. */
function contestantsOf({ other, repeats }: HuntPlan): Contestant[] {
  const all: Contestant[] = [
    guided,
    { title: 'seeds', search: 'seeds' },
    { title: 'dense seeds', search: 'seeds', flags: ['--set', 'chaos.strikes=20..40'] },
  ];
  if (other !== undefined) all.push({ title: `guided at ${other.revision}`, search: 'guided', root: other.root });
  return all.filter(({ search }) => repeats[search] > 0);
}

type Bug = Omit<PublishedBug, 'witness'>;

interface Hunted {
  readonly isFound: boolean;
  readonly processorSeconds: number;
}

/** Runs `orrery hunt` with these arguments, by default that of this checkout. */
export type Hunter = (parameters: readonly string[], root?: string) => Promise<Hunted>;

const exitCodes = { clean: 0, found: 20, vacuous: 23 };
/**
 * A hunt by seeds gets so many for each second of its budget, which is more than one worker runs of a published bug.
 */
const seedsPerSecond = 300;

const huntCold: Hunter = (parameters, root = ownRoot) =>
  inTemporaryFolder(async (folder) => {
    const command = [process.execPath, join(root, 'bin/orrery.mjs'), 'hunt', ...parameters];
    const { exitCode, stdout, stderr, processorSeconds } = await measureTree(command, folder);
    const isFound = exitCode === exitCodes.found;
    // A search whose process died has the exit code of a find, but leaves no scenario.
    const isLost =
      isFound && parameters.includes('guided') && globSync('**/found/*.yaml', { cwd: folder }).length === 0;
    if (isLost || !Object.values(exitCodes).includes(exitCode ?? -1)) {
      throw new Error(`${command.join(' ')} ended with code ${exitCode}:\n${stdout}${stderr}`);
    }
    return { isFound, processorSeconds };
  });

/** Hunts with different numbers, counted from 1, share no seed. */
function parametersOf(
  { file }: Bug,
  { search, flags = [], root }: Contestant,
  number: number,
  budgetSeconds: number,
): string[] {
  const seeds = bySize(seedsPerSecond * budgetSeconds, 2);
  const start =
    search === 'guided'
      ? ['--search', 'guided', '--seed', String(number), ...bySize([], ['--runs', '2'])]
      : ['--seeds', `${(number - 1) * seeds + 1}..${number * seeds}`];
  // A role file must import the `orrery` of the checkout that runs it.
  const path = root === undefined ? file : join(root, relative(ownRoot, file));
  return [path, ...start, ...flags, '--first', '--jobs', '1', '--minutes', String(budgetSeconds / 60), '--quiet'];
}

/** A miss counts as the budget. A rival that got less of a busy processor counts only what it got. */
function countedSeconds({ isFound, processorSeconds }: Hunted, contestant: Contestant, budgetSeconds: number): number {
  if (isFound) return processorSeconds;
  return contestant !== guided ? Math.min(processorSeconds, budgetSeconds) : Math.max(processorSeconds, budgetSeconds);
}

const figureOf = (name: string, what: string, unit: string, values: readonly number[]): Figure => ({
  name,
  what,
  unit,
  digits: 2,
  spread: spreadOf(values),
});

function geometricMean(values: readonly number[]): number {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}

/** One figure for each contestant. They take turns, so that a machine that slows down slows all of them. */
async function measureBug(bug: Bug, plan: HuntPlan, hunt: Hunter): Promise<Figure[]> {
  const { repeats, budgetSeconds, print } = plan;
  const results = new Map(contestantsOf(plan).map((contestant): [Contestant, Hunted[]] => [contestant, []]));
  for (let number = 1; number <= Math.max(repeats.guided, repeats.seeds); number += 1) {
    for (const [contestant, hunts] of results) {
      if (number > repeats[contestant.search]) continue;
      const hunted = await hunt(parametersOf(bug, contestant, number, budgetSeconds), contestant.root);
      hunts.push(hunted);
      const result = hunted.isFound ? 'found' : 'missed';
      print(`  ${bug.name} ${contestant.title} ${number}: ${result} in ${hunted.processorSeconds.toFixed(2)} s`);
    }
  }

  return [...results].map(([contestant, hunts]) => {
    const finds = hunts.filter(({ isFound }) => isFound).length;
    const seconds = hunts.map((hunted) => countedSeconds(hunted, contestant, budgetSeconds));
    return figureOf(bug.name, `${contestant.title}, found by ${finds} of ${hunts.length}`, 's', seconds);
  });
}

/** The figures of each bug, and then the geometric means of their medians. */
async function* measureGroup(
  group: string,
  bugs: readonly Bug[],
  plan: HuntPlan,
  hunt: Hunter,
): AsyncGenerator<Figure> {
  if (bugs.length === 0) return;
  const medians: number[][] = [];
  for (const bug of bugs) {
    const figures = await measureBug(bug, plan, hunt);
    medians.push(figures.map(({ spread }) => spread.median));
    yield* figures;
  }

  const mean = `geometric mean of ${bugs.length}`;
  const contestants = contestantsOf(plan);
  for (const [index, { title }] of contestants.entries()) {
    yield figureOf(group, `${title}, ${mean}`, 's', [geometricMean(medians.map((ofBug) => ofBug[index]!))]);
    if (index === 0) continue;
    const gains = medians.map((ofBug) => ofBug[index]! / ofBug[0]!);
    yield figureOf(group, `${title} / guided, ${mean}`, '×', [geometricMean(gains)]);
  }
  if (contestants.length === 1) return;
  const lags = medians.map(([own, ...others]) => own! / Math.min(...others));
  yield figureOf(group, 'guided / the best other, by bug', '×', lags);
}

/** Held-out bugs have means of their own. */
export async function* measureBugs(
  name: string,
  bugs: readonly Bug[],
  plan: HuntPlan,
  hunt: Hunter,
): AsyncGenerator<Figure> {
  const tuned = bugs.filter(({ isHeldOut }) => !isHeldOut);
  const heldOut = bugs.filter(({ isHeldOut }) => isHeldOut);
  yield* measureGroup(name, tuned, plan, hunt);
  yield* measureGroup(`${name} (held out)`, heldOut, plan, hunt);
}

/** Searches each twin once. Bugs of one protocol may have the same twin, so each search has another seed. */
export async function* searchTwins(bugs: readonly Bug[], plan: HuntPlan, hunt: Hunter): AsyncGenerator<Figure> {
  for (const [index, bug] of bugs.entries()) {
    const parameters = [...parametersOf(bug, guided, index + 1, plan.budgetSeconds), '--set', bug.healthy];
    const { isFound, processorSeconds } = await hunt(parameters);
    if (isFound) plan.print(`  npx orrery hunt ${parameters.join(' ')}`);
    yield figureOf(bug.name, isFound ? 'twin FAILED after' : 'twin without a failure for', 's', [processorSeconds]);
  }
}

function bugsOf(name: string): readonly Bug[] {
  if (name.startsWith('published-')) return publishedBugs();
  if (name.startsWith('small-')) return smallBugs();
  return canaries.map((canary) => ({ ...canary, file: canaryPath(canary), isHeldOut: false }));
}

/** Measures one of `firstFailureNames`, and gives each figure as soon as it is known. */
export async function* measureFirstFailures(name: string, plan: HuntPlan): AsyncGenerator<Figure> {
  const all = bugsOf(name);
  const unknown = plan.bugs.find((part) => !all.some((bug) => bug.name.includes(part)));
  if (unknown !== undefined) {
    throw new Error(`--bug ${unknown} matches none of ${all.map((bug) => bug.name).join(', ')}`);
  }
  const bugs = firstIfTiny(
    all.filter((bug) => plan.bugs.length === 0 || plan.bugs.some((part) => bug.name.includes(part))),
  );
  if (plan.other !== undefined) {
    cpSync(join(ownRoot, 'test/canaries'), join(plan.other.root, 'test/canaries'), { recursive: true });
  }

  // One short, uncounted hunt of each kind fills the caches of compiled code.
  for (const one of bySize(contestantsOf(plan), [])) await huntCold(parametersOf(bugs[0]!, one, 1, 1), one.root);
  yield* name.endsWith('-twins') ? searchTwins(bugs, plan, huntCold) : measureBugs(name, bugs, plan, huntCold);
}
