/**
 * Plans and runs studies for the command line: progress on standard error, results of all studies in one
 * ledger.
 *
 * It returns the summary; the verb writes the results and the last line.
 */
import { availableParallelism } from 'node:os';
import { memoryOfOneJob } from '../analysis/hunt/job-memory.ts';
import type { LedgerEntry, RunKey } from '../analysis/results/entry.ts';
import type { Ledger } from '../analysis/results/ledger.ts';
import { chooseStamp } from '../analysis/results/unknown-inputs.ts';
import { conduct, type Conducted, type StudyProgress } from '../analysis/study/conduct.ts';
import { planStudy, type Planned, type StudyPlan } from '../analysis/study/plan.ts';
import { commandOfRun } from '../analysis/study/run-command.ts';
import { readStudy } from '../analysis/study/study-file.ts';
import { failureText, listCaveats, summarize, type StudySummary } from '../analysis/study/summary.ts';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import { counted } from '../kernel/text/plain-words.ts';
import { dataFoldersOf } from '../scenario/data/data-folders.ts';
import { problemText } from '../scenario/problems.ts';
import { CommandRefused } from '../terminal/command-refused.ts';
import type { StudyFlags } from '../terminal/surroundings.ts';
import type { Terminal } from '../terminal/terminal.ts';
import { formatPace, PacedLines } from './paced-lines.ts';
import { TimeLeft } from './time-left.ts';

/** The result of a study: its summary, or the reason why there is none. */
export type Ended =
  | { readonly kind: 'done'; readonly summary: StudySummary; readonly wallSeconds: number }
  | { readonly kind: 'invalid' }
  | { readonly kind: 'interrupted'; readonly plan: StudyPlan; readonly done: number; readonly wallSeconds: number };

/** Maximum number of failed runs that are listed; runs.csv has all of them. */
const shownFailuresMax = 10;

/** Maximum number of notes on scenarios that are shown: cells repeat them with other numbers. */
const shownNotesMax = 4;

export class StudySession {
  readonly #files: readonly string[];
  readonly #flags: StudyFlags;
  readonly #terminal: Terminal;
  readonly #ledger: Ledger;
  readonly #systems: readonly SystemDefinition[];
  /** One stamp for all files and grids, so that `--resume` never mixes the runs of two commands. */
  #stamp: ((digest: string) => string) | undefined;

  constructor(
    files: readonly string[],
    flags: StudyFlags,
    terminal: Terminal,
    ledger: Ledger,
    systems: readonly SystemDefinition[],
  ) {
    this.#files = files;
    this.#flags = flags;
    this.#terminal = terminal;
    this.#ledger = ledger;
    this.#systems = systems;
  }

  /** Runs one study. `check` gets its plan before any run, and may throw. */
  async conduct(file: string, grid: 'full' | 'small', check: (plan: StudyPlan) => void): Promise<Ended> {
    const fromMs = this.#terminal.nowMs();
    const planned = await this.#plan(file, grid);
    if (planned.kind === 'refused') {
      for (const message of planned.messages) this.#terminal.words(message);
      return { kind: 'invalid' };
    }
    const { plan, notes } = planned;
    check(plan);
    if (this.#flags.quiet !== true) this.#introduce(plan, notes);
    this.#stamp ??= await this.#chooseStamp(plan, file);
    const conducted = await this.#make(plan);
    const wallSeconds = (this.#terminal.nowMs() - fromMs) / 1_000;
    const entries = conducted.entries.filter((entry) => entry !== null);
    if (conducted.interrupted || entries.length < plan.runs.length) {
      return { kind: 'interrupted', plan, done: entries.length, wallSeconds };
    }
    return { kind: 'done', summary: this.#summary(plan, entries), wallSeconds };
  }

  #introduce(plan: StudyPlan, notes: readonly string[]): void {
    this.#terminal.words(titleOf(plan));
    for (const note of notes.slice(0, shownNotesMax)) this.#terminal.words(note);
    const hidden = notes.length - shownNotesMax;
    if (hidden > 0) this.#terminal.words(`… and ${hidden} more notes on the scenarios of single cells.`);
  }

  async #plan(file: string, grid: 'full' | 'small'): Promise<Planned> {
    const { set, seeds, world } = this.#flags;
    const read = await readStudy({
      file,
      overrides: set,
      grid,
      ...(seeds === undefined ? {} : { seeds: parseSeeds(seeds) }),
    });
    if (read.kind === 'refused') return { kind: 'refused', messages: read.problems.map(problemText) };
    const variables = this.#terminal.environment;
    return planStudy(read.study, {
      file,
      grid,
      world,
      systems: this.#systems,
      dataFolder: this.#dataFolder,
      variables,
    });
  }

  get #dataFolder(): string | undefined {
    return dataFoldersOf(this.#terminal.environment);
  }

  /** Undefined if the plan needs no stamp. A command that resumes looks for the latest stamp of all its plans. */
  async #chooseStamp(plan: StudyPlan, planFile: string): Promise<((digest: string) => string) | undefined> {
    const keys = listUnknownKeys(plan);
    if (keys.length === 0) return undefined;
    const { resume = false, again = false, gallery } = this.#flags;
    if (!resume && !again) return chooseStamp(this.#ledger, keys, false);

    const keysOfPlans = [keys];
    for (const file of this.#files) {
      for (const grid of gallery === undefined ? [plan.grid] : (['small', 'full'] as const)) {
        if (file === planFile && grid === plan.grid) continue;
        const planned = await this.#plan(file, grid);
        if (planned.kind !== 'refused') keysOfPlans.push(listUnknownKeys(planned.plan));
      }
    }
    return chooseStamp(this.#ledger, keysOfPlans.flat(), true);
  }

  #make(plan: StudyPlan): Promise<Conducted> {
    const { jobs = availableParallelism(), again = false, quiet = false } = this.#flags;
    return conduct(plan, {
      ledger: this.#ledger,
      jobs,
      dataFolder: this.#dataFolder,
      again,
      stamp: this.#stamp,
      signal: this.#terminal.interrupted,
      onProgress: new StudyProgressWriter(this.#terminal, quiet).show,
      memoryMebibytes: memoryOfOneJob(jobs),
    });
  }

  /** Makes the summary, and prints warnings that matter for reading the figures. */
  #summary(plan: StudyPlan, entries: readonly LedgerEntry[]): StudySummary {
    const summary = summarize(plan, entries);
    for (const caveat of listCaveats(summary)) this.#terminal.words(caveat);
    const [unpassed] = summary.unpassed;
    if (unpassed !== undefined) {
      this.#terminal.words(`To repeat the first run that did not pass: ${commandOfRun(plan, unpassed.run)}`);
    }
    for (const failure of summary.failures.slice(0, shownFailuresMax)) this.#terminal.words(failureText(failure));
    const hidden = summary.failures.length - shownFailuresMax;
    if (hidden > 0) this.#terminal.words(`… and ${hidden} more runs that failed; runs.csv has all of them.`);
    const [first] = summary.failures;
    if (first !== undefined) this.#terminal.words(`To repeat the first of them: ${commandOfRun(plan, first.run)}`);
    return summary;
  }
}

const listUnknownKeys = ({ runs }: StudyPlan): RunKey[] =>
  runs.filter(({ hasUnknownInputs }) => hasUnknownInputs).map(({ key }) => key);

function titleOf({ name, grid, world, cells, seeds, scenarioFile }: StudyPlan): string {
  const which = grid === 'small' ? ', on its small grid' : '';
  const where = world === 'direct' ? ', in the world direct' : '';
  return `Studying ${name}${which}${where}: ${counted(cells.length, 'cell')} × ${counted(seeds.length, 'seed')} of ${scenarioFile}.`;
}

/** Parses the flag: a seed, a range, or seeds with commas. Throws `CommandRefused` for anything else. */
function parseSeeds(text: string): string | number | readonly number[] {
  if (/^\d{1,15}$/u.test(text)) return Number(text);
  if (/^\d{1,15}(?:,\d{1,15})+$/u.test(text)) return text.split(',').map(Number);
  if (/^\d{1,15}\.\.\d{1,15}$/u.test(text)) return text;
  throw new CommandRefused(`--seeds ${text}: expected a seed, a range such as 1..5, or seeds with commas`);
}

// Progress of a study on standard error: a line at once, then at most one a second, and one at the end.

export class StudyProgressWriter {
  readonly #lines: PacedLines;
  readonly #timeLeft = new TimeLeft();

  constructor(terminal: Terminal, quiet: boolean) {
    this.#lines = new PacedLines(terminal, quiet);
  }

  /** Shows the progress of a study, unless a line was shown less than a second ago. */
  readonly show = (progress: StudyProgress): void => {
    const secondsLeft = this.#timeLeft.update(progress);
    this.#lines.show(() => studyProgressLine(progress, secondsLeft), progress.done === progress.all);
  };
}

/** `37 of 140 runs · 12 cached · 1 failed · 1.9 runs/s · about 54 s left` */
export function studyProgressLine(
  { done, all, known, failed, wallSeconds }: StudyProgress,
  secondsLeft?: number,
): string {
  const made = done - known;
  const parts = [`${done} of ${all} runs`];
  if (known > 0) parts.push(`${known} cached`);
  if (failed > 0) parts.push(`${failed} failed`);
  if (made > 0 && wallSeconds > 0) {
    parts.push(formatPace(made, wallSeconds));
    if (secondsLeft !== undefined) parts.push(`about ${secondsLeft} s left`);
  }
  return parts.join(' · ');
}
