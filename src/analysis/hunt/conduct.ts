/**
 * Runs a hunt on this machine: asks the ledger what is known, makes the rest, writes each run down,
 * and makes some runs again to see that they repeat.
 *
 * A run is in the ledger as soon as it has ended, so that a hunt that was stopped goes on where it was.
 * Order of making and number of processes decide nothing about the outcome.
 */
import type { LedgerEntry } from '../results/entry.ts';
import type { Ledger } from '../results/ledger.ts';
import { makeWork } from './make-work.ts';
import type { WorkMaker, WorkOptions, WorkPhase } from './make-work.ts';
import { isDrawnForRepeat, repeatedSeeds } from './seeds.ts';
import { isFailedRun } from './tally.ts';
import { huntKey } from './work.ts';
import type { HuntPlan, HuntWork, WorkSource } from './work.ts';
import { programFileName } from '../../kernel/programs.ts';

/** How far a hunt is. */
export interface HuntProgress {
  /** Runs that are known, made now or before. */
  readonly done: number;
  readonly all: number;
  /** Of those done, runs that the ledger knew before. */
  readonly known: number;
  /** Runs made again so far, and how many that will be; 0 before it is known. */
  readonly repeated: number;
  readonly repeats: number;
  /** Failed runs by class. */
  readonly failed: ReadonlyMap<LedgerEntry['verdict'], number>;
  /** Virtual time of the runs made now. */
  readonly virtualUs: number;
  readonly wallSeconds: number;
}

export interface HuntOptions extends WorkOptions {
  readonly ledger: Ledger;
  /** Makes runs that the ledger has as well, and compares their traces. */
  readonly again: boolean;
  /** Wall time after which no further run is begun; Infinity for none. */
  readonly timeMsBudget: number;
  /** Called after each run, and once before the first. */
  readonly onProgress: (progress: HuntProgress) => void;
  /** Called once for each run, whether it is made now or found in the ledger; not for repeats. */
  readonly onEntry?: (entry: LedgerEntry) => void;
  /** Makes the runs; processes of this machine where it is left out. */
  readonly makeWork?: WorkMaker;
}

export interface Conducted {
  /** Runs that were made now, repeats not counted. */
  readonly made: number;
  readonly known: number;
  /** Runs that were made again, in fresh processes. */
  readonly repeated: number;
  readonly interrupted: boolean;
  /** Whether time ran out before all seeds were made. */
  readonly timeIsUp: boolean;
  /** Calls back with what each run came to, in the order of scenarios and seeds. */
  readonly eachEntry: (take: (scenario: number, entry: LedgerEntry) => void) => void;
}

/** Runs a hunt to its end, the end of its time, or its interruption. Throws `LedgerRefused`. */
export async function conductHunt(plan: HuntPlan, options: HuntOptions): Promise<Conducted> {
  return new Conduct(plan, options).toTheEnd();
}

/** Seeds of one scenario before it is the next one's turn, so that a hunt whose time runs out has tried them all. */
const seedsInTurn = 64;

class Conduct {
  readonly #plan: HuntPlan;
  readonly #options: HuntOptions;
  readonly #from = performance.now();
  /** Seeds made now, by scenario. */
  readonly #made: readonly Set<number>[];
  /** Seeds made by an earlier hunt, by scenario, that was stopped before it made them again. */
  readonly #unrepeated: readonly number[][];
  /** What is lost now is told now, although an earlier attempt may have been better. */
  readonly #lost = new Map<string, LedgerEntry>();
  readonly #failed = new Map<LedgerEntry['verdict'], number>();
  #known = 0;
  #repeated = 0;
  #repeats = 0;
  #virtualUs = 0;
  #timeIsUp = false;

  constructor(plan: HuntPlan, options: HuntOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#made = plan.scenarios.map(() => new Set());
    this.#unrepeated = plan.scenarios.map(() => []);
  }

  async toTheEnd(): Promise<Conducted> {
    const { signal, jobs, again: repeats } = this.#options;
    this.#progress();
    const phase = { repeats, isTimeUp: () => this.#isTimeUp() };
    await this.#make(this.#work(), (scenario, entry) => this.#ended(scenario, entry), { jobs, ...phase });
    // A user's program need not repeat itself in another process, so such runs are compared only where that is asked for.
    const again = this.#made.map((seeds, scenario) => (programFileName in this.#plan.scenarios[scenario]!.data
      ? [] : [...this.#unrepeated[scenario]!, ...repeatedSeeds([...seeds])].toReversed()));
    this.#repeats = again.flat().length;
    if (!signal.aborted && this.#repeats > 0) {
      const works = again.map((seeds, scenario) => ({ scenario, seeds })).toReversed();
      const phaseOfRepeats = { repeats: true, isTimeUp: () => false };
      await this.#make(works.values(), (_, entry) => this.#endedAgain(entry), { jobs: Math.min(jobs, this.#repeats), ...phaseOfRepeats });
    }
    return {
      made: this.#runsMade,
      known: this.#known,
      repeated: this.#repeated,
      interrupted: signal.aborted,
      timeIsUp: this.#timeIsUp,
      eachEntry: (take) => this.#eachEntry(take),
    };
  }

  async #make(
    works: Iterator<HuntWork>,
    ended: (scenario: number, entry: LedgerEntry) => void,
    phase: WorkPhase & Pick<WorkOptions, 'jobs'>,
  ): Promise<void> {
    const { code, scenarios } = this.#plan;
    const places = new Map(scenarios.map(({ digest }, place) => [digest, place]));
    const source: WorkSource = { take: async () => works.next().value as HuntWork | undefined };
    const sink = { ended: async (entry: LedgerEntry) => ended(places.get(entry.scenario)!, entry) };
    const make = this.#options.makeWork ?? makeWork;
    await make({ code, scenarios }, source, sink, { ...this.#options, ...phase });
  }

  /** What is missing, some seeds of each scenario in turn, until there is no more or time is up. */
  *#work(): Generator<HuntWork> {
    const { scenarios, seeds } = this.#plan;
    for (let from = 0; from < seeds.length; from += seedsInTurn) {
      for (const scenario of scenarios.keys()) {
        const missing = seeds.slice(from, from + seedsInTurn).filter((seed) => !this.#isKnown(scenario, seed));
        for (const seed of missing) {
          if (this.#isTimeUp()) return;
          yield { scenario, seeds: [seed] };
        }
      }
    }
  }

  #isTimeUp(): boolean {
    this.#timeIsUp ||= performance.now() - this.#from >= this.#options.timeMsBudget;
    return this.#timeIsUp;
  }

  /** What was made before is taken over; what was lost is tried again. */
  #isKnown(scenario: number, seed: number): boolean {
    if (this.#options.again) return false;
    const entry = this.#options.ledger.find(huntKey(this.#plan, scenario, seed));
    if (entry === undefined || entry.verdict === 'lost') return false;
    this.#known += 1;
    this.#count(entry);
    this.#options.onEntry?.(entry);
    if (entry.attempts === 1 && isDrawnForRepeat(seed)) this.#unrepeated[scenario]!.push(seed);
    return true;
  }

  #ended(scenario: number, entry: LedgerEntry): void {
    const standing = this.#options.ledger.record(entry);
    if (entry.verdict === 'lost') this.#lost.set(keyText(entry), entry);
    this.#made[scenario]!.add(entry.seed);
    this.#virtualUs += entry.virtualUs;
    const result = entry.verdict === 'lost' ? entry : standing;
    this.#count(result);
    this.#options.onEntry?.(result);
    this.#progress();
  }

  /** A second run with another trace makes the entry an alarm, which the ledger finds. One that is lost is lost like a first one. */
  #endedAgain(entry: LedgerEntry): void {
    const before = this.#options.ledger.find(entry);
    const standing = this.#options.ledger.record(entry);
    this.#repeated += 1;
    const told = entry.verdict === 'lost' ? entry : standing;
    if (entry.verdict === 'lost') this.#lost.set(keyText(entry), entry);
    const isNews = told.verdict === 'lost' || told.verdict === 'nondeterministic';
    if (isNews && told.verdict !== before?.verdict) this.#count(told);
    this.#progress();
  }

  get #runsMade(): number {
    return this.#made.reduce((sum, seeds) => sum + seeds.size, 0);
  }

  #count(entry: LedgerEntry): void {
    if (isFailedRun(entry)) this.#failed.set(entry.verdict, (this.#failed.get(entry.verdict) ?? 0) + 1);
  }

  #eachEntry(take: (scenario: number, entry: LedgerEntry) => void): void {
    for (const scenario of this.#plan.scenarios.keys()) {
      for (const seed of this.#plan.seeds) {
        const key = huntKey(this.#plan, scenario, seed);
        // Of a lost run of an earlier hunt nothing is known but that it was lost.
        const lost = this.#lost.get(keyText(key));
        const entry = lost ?? this.#options.ledger.find(key);
        if (entry !== undefined && (entry === lost || entry.verdict !== 'lost')) take(scenario, entry);
      }
    }
  }

  #progress(): void {
    this.#options.onProgress({
      done: this.#runsMade + this.#known,
      all: this.#plan.scenarios.length * this.#plan.seeds.length,
      known: this.#known,
      repeated: this.#repeated,
      repeats: this.#repeats,
      failed: this.#failed,
      virtualUs: this.#virtualUs,
      wallSeconds: (performance.now() - this.#from) / 1_000,
    });
  }
}

const keyText = ({ scenario, seed }: Pick<LedgerEntry, 'scenario' | 'seed'>): string => `${scenario} ${seed}`;
