/**
 * Plans and runs a hunt for the command line: progress on standard error, results in one ledger.
 *
 * It returns the results; the verb prints them and sets the exit code.
 */
import { availableParallelism } from 'node:os';
import type { RoleDefinition } from '../actors/define.ts';
import type { SystemDefinition } from '../actors/system.ts';
import { conductHunt, type Conducted, type HuntProgress } from '../analysis/hunt/conduct.ts';
import { memoryOfOneJob } from '../analysis/hunt/job-memory.ts';
import type { WorkMaker } from '../analysis/hunt/make-work.ts';
import { planHunt } from '../analysis/hunt/plan.ts';
import { rolesOfPlan } from '../analysis/hunt/roles.ts';
import { huntSeeds, huntSeedsText } from '../analysis/hunt/seeds.ts';
import { sliceOf } from '../analysis/hunt/slice.ts';
import { HuntTallier } from '../analysis/hunt/tally.ts';
import type { HuntPlan } from '../analysis/hunt/work.ts';
import { queuedWorkMaker } from '../analysis/queue/queued-hunt.ts';
import type { Ledger } from '../analysis/results/ledger.ts';
import { IntentTally } from '../host/intent.ts';
import { microsPerSecond } from '../kernel/time.ts';
import type { HuntResults, PasteLines } from '../report/hunt/results.ts';
import { dataFoldersOf } from '../scenario/data/data-folders.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import type { HuntFlags } from '../terminal/surroundings.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { PacedLines } from './paced-lines.ts';
import { pasteLine } from './paste-line.ts';
import { queueOfHunt } from './queue-address.ts';
import { withQueue } from './queue-link.ts';
import { TimeLeft } from './time-left.ts';

/** The result of a hunt, which may be partial, or the end of one that did not begin. */
export type HuntEnd =
  | { readonly kind: 'done'; readonly results: HuntResults; readonly eachEntry: Conducted['eachEntry'] }
  | { readonly kind: 'invalid' };

export { memoryOfOneJob };

/** Runs a hunt according to the flags. Throws `CommandRefused` and `LedgerRefused`. */
export async function huntWith(
  files: readonly string[],
  flags: HuntFlags,
  terminal: Terminal,
  { ledger, systems }: { readonly ledger: Ledger; readonly systems: readonly SystemDefinition[] },
): Promise<HuntEnd> {
  const seeds = seedsOf(flags);
  const fromMs = terminal.nowMs();
  const dataFolder = dataFoldersOf(terminal.environment);
  const planned = await planHunt({
    files,
    overrides: flags.set,
    seeds,
    systems,
    dataFolder,
    variables: terminal.environment,
  });
  if (planned.kind === 'refused') {
    for (const message of planned.messages) terminal.words(message);
    return { kind: 'invalid' };
  }
  const { plan, notes } = planned;
  const { jobs = availableParallelism(), quiet = false, again = false } = flags;
  if (!quiet) {
    const names = plan.scenarios.map(({ name }) => name).join(', ');
    terminal.words(
      `Hunting in ${names} with the seeds ${huntSeedsText(plan.seeds)}, in ${jobs} ${jobs === 1 ? 'process' : 'processes'}.`,
    );
    for (const note of notes) terminal.words(note);
  }
  const conducted = await withWorkMaker(flags, terminal, { systems, dataFolder }, (makeWork) =>
    conductHunt(plan, {
      ledger,
      jobs,
      dataFolder,
      again,
      stopsAtFailure: flags.first === true,
      ...(makeWork === undefined ? {} : { makeWork }),
      memoryMebibytes: memoryOfOneJob(jobs),
      timeMsMax: flags.runSeconds * 1_000,
      timeMsBudget: flags.minutes === undefined ? Infinity : flags.minutes * 60_000,
      signal: terminal.interrupted,
      onProgress: new HuntProgressWriter(terminal, quiet).show,
    }),
  );
  const roles = await rolesOfPlan(plan, systems);
  const results = resultsOf(plan, conducted, roles, (terminal.nowMs() - fromMs) / 1_000);
  if (!quiet) for (const words of earlyEndMessages(results)) terminal.words(words);
  return { kind: 'done', results, eachEntry: conducted.eachEntry };
}

/** The seeds that the flags name, or the slice of them. */
export function seedsOf({ seeds: words, slice }: HuntFlags): readonly number[] {
  const seeds = huntSeeds(words);
  if (typeof seeds === 'string') throw new CommandRefused(`--seeds ${words}: ${seeds}`);
  if (slice === undefined) return seeds;
  const part = sliceOf(seeds, slice);
  if (typeof part === 'string') throw new CommandRefused(`--slice ${slice}: ${part}`);
  return part;
}

function resultsOf(
  plan: HuntPlan,
  conducted: Conducted,
  roles: ReadonlyMap<string, RoleDefinition>,
  wallSeconds: number,
): HuntResults {
  // The chart of a program has one state, and says nothing about its code.
  const coverage = new IntentTally(new Map([...roles].filter(([, role]) => role.isProgram !== true)));
  const talliers = plan.scenarios.map(({ faultKinds }) => new HuntTallier(faultKinds));
  conducted.eachEntry((scenario, entry) => {
    talliers[scenario]!.add(entry);
    coverage.add(entry.intent);
  });
  const { made, repeated, interrupted, timeIsUp } = conducted;
  const tallies = talliers.map((tallier) => tallier.tally());
  // An interrupted hunt has not read all of its known runs from the ledger.
  const known = tallies.reduce((sum, { runs }) => sum + runs, 0) - made;
  return {
    plan,
    tallies,
    coverage: coverage.tallies(),
    known,
    repeated,
    interrupted,
    timeIsUp,
    wallSeconds,
    pasteLines,
  };
}

/** The commands that repeat and shrink one run. */
const pasteLines: PasteLines = ({ file, overrides, namesSeed }, seed) => {
  const line = (verb: 'run' | 'shrink'): string =>
    pasteLine({
      verb,
      scenario: file,
      seed,
      overrides: namesSeed ? [...overrides, `seed=${seed}`] : overrides,
      world: 'sim',
    });
  return { replay: line('run'), shrink: line('shrink') };
};

function earlyEndMessages({ interrupted, timeIsUp, plan, tallies }: HuntResults): string[] {
  const runs = tallies.reduce((sum, tally) => sum + tally.runs, 0);
  const all = plan.seeds.length * plan.scenarios.length;
  const rest = `${runs} of ${all} runs are in the ledger, and the same command continues from there.`;
  if (interrupted) return [`Interrupted: ${rest}`];
  return timeIsUp && runs < all ? [`Time is up: ${rest}`] : [];
}

// Progress of a hunt on standard error: a line at once, then at most one a second, and one at the end.

export class HuntProgressWriter {
  readonly #lines: PacedLines;
  readonly #timeLeft = new TimeLeft();

  constructor(terminal: Terminal, quiet: boolean) {
    this.#lines = new PacedLines(terminal, quiet);
  }

  /** Shows the progress of a hunt, unless a line was shown less than a second ago. */
  readonly show = (progress: HuntProgress): void => {
    const secondsLeft = this.#timeLeft.update(progress);
    const isLast = progress.done === progress.all && progress.repeated === progress.repeats;
    this.#lines.show(() => huntProgressLine(progress, secondsLeft), isLast);
  };
}

/** `370 of 1000 runs · 12 cached · 9.8 runs/s · 6.2 virtual hours · 2 fail, 1 lost · about 65 s left` */
export function huntProgressLine(progress: HuntProgress, secondsLeft?: number): string {
  const { done, all, known, repeated, repeats, failed, virtualUs, wallSeconds } = progress;
  const made = done - known;
  const parts = [`${done} of ${all} runs`];
  if (known > 0) parts.push(`${known} cached`);
  if (made > 0 && wallSeconds > 0) {
    const pace = made / wallSeconds;
    if (repeats === 0) parts.push(`${pace.toFixed(pace < 10 ? 2 : 0)} runs/s`);
    parts.push(`${(virtualUs / microsPerSecond / 3_600).toFixed(1)} virtual hours`);
    parts.push(failureWords(failed));
    if (secondsLeft !== undefined && repeats === 0) parts.push(`about ${secondsLeft} s left`);
  }
  if (repeats > 0) parts.push(`${repeated} of ${repeats} repeated`);
  return parts.join(' · ');
}

function failureWords(failed: HuntProgress['failed']): string {
  return failed.size === 0 ? 'no failure' : [...failed].map(([verdict, runs]) => `${runs} ${verdict}`).join(', ');
}

// Distributes the work of a hunt by a queue: refuses work that cannot be distributed, and makes runs through
// the queue.

/** Seeds of one batch: a few seconds of work, so that the end of a hunt finds every worker busy. */
const seedsPerBatch = 10;

export interface HuntMakers {
  readonly systems: readonly SystemDefinition[];
  readonly dataFolder: string | undefined;
}

/**
 * Runs a hunt with a maker of work that uses the queue of the flags, or with `undefined` where they name
 * none. Throws `CommandRefused` for a queue that cannot be used.
 */
export async function withWorkMaker<T>(
  flags: HuntFlags,
  terminal: Terminal,
  { systems, dataFolder }: HuntMakers,
  hunt: (makeWork: WorkMaker | undefined) => Promise<T>,
): Promise<T> {
  const address = queueOfHunt(flags, terminal);
  if (address === undefined) return hunt(undefined);
  const meanwhile = `finished runs are in ${flags.ledger} or with their workers`;
  return withQueue({ address, meanwhile, connectWithin: flags.connectWithin }, terminal, async (link) => {
    if (flags.quiet !== true) terminal.words(`The work is shared by the queue at ${link.shown}.`);
    const takeOverAfterSeconds = flags.takeOverAfter / 1_000;
    const serving = { folder: process.cwd(), systems, dataFolder };
    return hunt(queuedWorkMaker({ link, seedsPerBatch, takeOverAfterSeconds, tell: terminal.words, ...serving }));
  });
}
