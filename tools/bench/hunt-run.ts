/**
 * Processor time of a run of a hunt, with warm starts and from the cold, and against another revision.
 *
 * Each side is the process that its own `orrery hunt` starts, with its own scenarios/fifty-nodes-chaos.yaml. The sides
 * take turns at the same seeds, so that a machine that slows down slows all of them.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FromProcess, ToProcess } from '../../src/analysis/processes/process-messages.ts';
import { withRevision } from './comparison.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';
import type { ProcessorTime } from './timed-answers.ts';

export const huntRunName = 'hunt-run';

const seedsOfRepetition = 20;
/** Repetitions that do not count: the compiler is at work, and the starts are simulated. */
const warmUps = 3;
/** Where the process of a hunt stands, now and in earlier revisions. */
const entries = ['src/analysis/processes/run-process.ts', 'src/run/processes/run-process.ts'];

type Answer = FromProcess & { readonly used: ProcessorTime };
type Cost = ProcessorTime & { readonly events: number };

class Side {
  readonly title: string;
  readonly #runs: Cost[] = [];
  readonly #child: ChildProcess;
  readonly #setup: ToProcess;
  #used: ProcessorTime | undefined;

  constructor(title: string, root: string, overrides: readonly string[]) {
    const file = join(root, 'scenarios/fifty-nodes-chaos.yaml');
    const entry = entries.map((path) => join(root, path)).find(existsSync);
    if (entry === undefined) throw new Error(`${title} has no hunts`);
    const scenarios = [{ roleFiles: [], text: readFileSync(file, 'utf8'), file, overrides }];
    const execArgv = ['--max-semi-space-size=32', '--import', new URL('./timed-answers.ts', import.meta.url).href];
    this.title = title;
    this.#setup = { kind: 'setup', scenarios, dataFolder: null, measures: [], watchIntent: true };
    this.#child = fork(entry, { execArgv, serialization: 'advanced' });
  }

  /** Makes a run. Throws when it fails, since its time would mean nothing. */
  async run(seed: number): Promise<void> {
    this.#used ??= (await this.#ask(this.#setup)).used;
    const answer = await this.#ask({ kind: 'run', order: { kind: 'seed', source: 0, seed } });
    if (answer.kind !== 'ended' || answer.figures.verdict !== 'pass') {
      throw new Error(`${this.title}: seed ${seed} does not pass`);
    }
    const {
      used,
      figures: { events },
    } = answer;
    this.#runs.push({
      threadMs: used.threadMs - this.#used.threadMs,
      processMs: used.processMs - this.#used.processMs,
      events,
    });
    this.#used = used;
  }

  /** The mean run of each repetition that counts. */
  get costs(): readonly Cost[] {
    return Array.from({ length: this.#runs.length / seedsOfRepetition }, (_, count) => {
      const runs = this.#runs.slice(count * seedsOfRepetition, (count + 1) * seedsOfRepetition);
      const mean = (part: keyof Cost): number => runs.reduce((sum, run) => sum + run[part], 0) / runs.length;
      return { threadMs: mean('threadMs'), processMs: mean('processMs'), events: mean('events') };
    }).slice(warmUps);
  }

  #ask(question: ToProcess): Promise<Answer> {
    return new Promise((resolve, reject) => {
      const gone = (): void => reject(new Error(`the process of ${this.title} ended`));
      this.#child
        .once('exit', gone)
        .once('message', (answer: Answer) => {
          this.#child.off('exit', gone);
          resolve(answer);
        })
        .send(question);
    });
  }

  close(): void {
    this.#child.kill('SIGKILL');
  }
}

/** The figures of this checkout, and their ratios in pairs to those of a revision where one is given. */
export function measureHuntRun(root: string, repeat: number, revision: string | undefined): Promise<readonly Figure[]> {
  if (revision === undefined) return inTurns(root, repeat, []);
  return withRevision(root, revision, (checkout) => inTurns(root, repeat, [new Side(revision, checkout, [])]));
}

async function inTurns(root: string, repeat: number, others: readonly Side[]): Promise<readonly Figure[]> {
  const own = [new Side('warm', root, []), new Side('cold', root, ['warm.cold=100%'])];
  const sides = [...own, ...others];
  try {
    for (let seed = 1; seed <= (warmUps + repeat) * seedsOfRepetition; seed += 1) {
      for (const side of seed % 2 === 0 ? sides : sides.toReversed()) await side.run(seed);
    }
  } finally {
    for (const side of sides) side.close();
  }
  return [...sides.flatMap(figuresOf), ...others.flatMap((other) => own.flatMap((side) => ratiosOf(side, other)))];
}

const times = [
  ['threadMs', 'main thread'],
  ['processMs', 'all threads'],
] as const;

const figure = (what: string, unit: string, digits: number, values: readonly number[]): Figure => ({
  name: huntRunName,
  what,
  unit,
  digits,
  spread: spreadOf(values),
});

function figuresOf({ title, costs }: Side): Figure[] {
  return [
    ...times.map(([part, words]) =>
      figure(
        `${title}, ${words}`,
        'ms a run',
        1,
        costs.map((cost) => cost[part]),
      ),
    ),
    figure(
      title,
      'events a run',
      0,
      costs.map(({ events }) => events),
    ),
  ];
}

function ratiosOf({ title, costs }: Side, other: Side): Figure[] {
  return times.map(([part, words]) =>
    figure(
      `${title} against ${other.title}, ${words}`,
      '× as fast',
      2,
      costs.map((cost, at) => other.costs[at]![part] / cost[part]),
    ),
  );
}
