/**
 * Runs the seeds of a hunt: looks up known runs in the ledger, executes and records the rest, and repeats some runs
 * to check that they are deterministic.
 *
 * A run is written to the ledger as soon as it ends, so a stopped hunt resumes where it left off. The outcome does not
 * depend on the order of execution or the number of processes.
 */
import { isProgramFile } from '../../kernel/user-code/programs.ts';
import { stopSharingAnswers } from '../../platform/subprocesses/shared-answers.ts';
import { wasStuck } from '../../platform/watchdog.ts';
import { abortShape, isAborted } from '../processes/lost.ts';
import type { LedgerEntry } from '../results/entry.ts';
import { acceptKnownFailures } from '../results/known-failures.ts';
import type { Ledger } from '../results/ledger.ts';
import { chooseStamp } from '../results/unknown-inputs.ts';
import { HuntControl, type HuntSettings } from './conduct.ts';
import { makeWork, noId, type WorkMaker, type WorkOptions, type WorkPhase } from './make-work.ts';
import { isDrawnForRepeat, repeatedSeeds } from './seeds.ts';
import { isFailedRun } from './tally.ts';
import { huntKey, type HuntPlan, type HuntWork, type WorkSource } from './work.ts';

/** The progress of a hunt. */
export interface HuntProgress {
  /** Runs with a result, from this hunt or an earlier one. */
  readonly done: number;
  readonly all: number;
  /** How many of the `done` runs were already in the ledger. */
  readonly known: number;
  /** Runs repeated so far; `repeats` is the planned total, or 0 until that is known. */
  readonly repeated: number;
  readonly repeats: number;
  /** Failed runs by class. */
  readonly failed: ReadonlyMap<LedgerEntry['verdict'], number>;
  /** Virtual time of the runs that this hunt executed. */
  readonly virtualUs: number;
  readonly wallSeconds: number;
}

export interface HuntOptions extends HuntSettings, WorkOptions {
  readonly ledger: Ledger;
  /** Called after each run, and once before the first. */
  readonly onProgress: (progress: HuntProgress) => void;
  /** Called once for each run, whether it is executed or found in the ledger; not for repeats. */
  readonly onEntry?: (entry: LedgerEntry) => void;
  /** Executes the runs; by default in local processes. */
  readonly makeWork?: WorkMaker;
}

export interface Conducted {
  /** Runs that this hunt executed, excluding repeats. */
  readonly made: number;
  readonly known: number;
  /** Runs that were repeated, in fresh processes. */
  readonly repeated: number;
  readonly interrupted: boolean;
  /** Whether time ran out before all seeds were run. */
  readonly timeIsUp: boolean;
  /** Calls back with the result of each run, in the order of scenarios and seeds. */
  readonly eachEntry: (take: (scenario: number, entry: LedgerEntry) => void) => void;
}

/** The plan with the keys under which its runs are stored (results/unknown-inputs.ts). Throws `LedgerRefused`. */
export function stampPlan(plan: HuntPlan, ledger: Ledger, resumes: boolean): HuntPlan {
  const unknown = plan.scenarios.filter(({ hasUnknownInputs }) => hasUnknownInputs);
  const keys = unknown.map(({ digest }) => ({ code: plan.code, scenario: digest }));
  const stamp = chooseStamp(ledger, keys, resumes);
  const scenarios = plan.scenarios.map((one) => (one.hasUnknownInputs ? { ...one, digest: stamp(one.digest) } : one));
  return { ...plan, scenarios };
}

/** Runs a hunt to its end, the end of its time, or its interruption. Throws `LedgerRefused`. */
export async function runSeeds(plan: HuntPlan, options: HuntOptions): Promise<Conducted> {
  return new SeedRuns(plan, options).toTheEnd();
}

/** Scenarios take turns of this many seeds, so that a hunt that runs out of time has tried every scenario. */
const seedsInTurn = 64;
/** A busy machine may lose a run of a sound project, so its hunt ends only at this many. */
const lostRunsMax = 3;
/** These aborts may concern only one seed. Any other ends the hunt of its scenario. */
const perSeedAborts: ReadonlySet<string | null> = new Set((['slowRun', 'heap', 'killed'] as const).map(abortShape));

class SeedRuns {
  readonly #plan: HuntPlan;
  readonly #options: HuntOptions;
  readonly #control: HuntControl;
  /** Seeds that this hunt ran, by scenario. */
  readonly #made: readonly Set<number>[];
  /** By scenario: seeds that an earlier hunt ran but was stopped before repeating. */
  readonly #unrepeated: readonly number[][];
  /** Runs lost in this hunt. They are reported as lost even if an earlier attempt has a result. */
  readonly #lost = new Map<string, LedgerEntry>();
  readonly #failed = new Map<LedgerEntry['verdict'], number>();
  /** The digests of the scenarios that get no further runs. */
  readonly #broken = new Set<string>();
  #known = 0;
  #repeated = 0;
  #repeats = 0;
  #virtualUs = 0;
  #timeIsUp = false;

  constructor(plan: HuntPlan, options: HuntOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#control = new HuntControl(options);
    this.#made = plan.scenarios.map(() => new Set());
    this.#unrepeated = plan.scenarios.map(() => []);
  }

  async toTheEnd(): Promise<Conducted> {
    const { signal, jobs, again: repeats } = this.#options;
    this.#progress();
    this.#recordFailedBaselines();
    const phase = { repeats, isTimeUp: () => this.#isOver() };
    await this.#make(this.#work(), (scenario, entry) => this.#ended(scenario, entry), { jobs, ...phase });
    // A trainer need not be deterministic across processes, so its runs are compared only on request.
    const again = this.#made.map((seeds, scenario) => {
      const { data, digest, isProject = false } = this.#plan.scenarios[scenario]!;
      if (this.#broken.has(digest)) return [];
      if (Object.keys(data).some(isProgramFile) && !isProject) return [];
      return [...this.#unrepeated[scenario]!, ...repeatedSeeds([...seeds])].toReversed();
    });
    // A failed run was repeated when it was made.
    this.#repeats = this.#control.stop === 'first' ? 0 : again.flat().length;
    if (!signal.aborted && this.#repeats > 0) {
      stopSharingAnswers(); // A repeat checks them too.
      const works = again.map((seeds, scenario) => ({ scenario, seeds })).toReversed();
      const phaseOfRepeats = { repeats: true, isTimeUp: () => false };
      await this.#make(works.values(), (_, entry) => this.#endedAgain(entry), {
        jobs: Math.min(jobs, this.#repeats),
        ...phaseOfRepeats,
      });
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

  #recordFailedBaselines(): void {
    for (const [scenario, { failedBaseline, digest }] of this.#plan.scenarios.entries()) {
      if (failedBaseline === undefined) continue;
      const key = huntKey(this.#plan, scenario, this.#plan.seeds[0]!);
      this.#broken.add(digest);
      this.#ended(scenario, { ...key, attempts: 1, id: noId, ...failedBaseline });
    }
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

  /** Yields the missing seeds, alternating between scenarios, until none are left or time is up. */
  *#work(): Generator<HuntWork> {
    const { scenarios, seeds } = this.#plan;
    for (let from = 0; from < seeds.length; from += seedsInTurn) {
      for (const scenario of scenarios.keys()) {
        if (scenarios[scenario]!.failedBaseline !== undefined) continue;
        const missing = seeds.slice(from, from + seedsInTurn).filter((seed) => !this.#isKnown(scenario, seed));
        for (const seed of missing) {
          if (this.#isOver()) return;
          if (this.#broken.has(scenarios[scenario]!.digest)) break;
          yield { scenario, seeds: [seed] };
        }
      }
    }
  }

  /** Whether no further run is to be begun. */
  #isOver(): boolean {
    const { stop } = this.#control;
    this.#timeIsUp ||= stop === 'time';
    return stop !== undefined;
  }

  /** Results are reused, but for lost and stuck runs, and for crashes of a project, such as a failed download. */
  #isKnown(scenario: number, seed: number): boolean {
    if (this.#options.again) return false;
    const entry = this.#options.ledger.find(huntKey(this.#plan, scenario, seed));
    if (entry === undefined || entry.verdict === 'lost' || wasStuck(entry)) return false;
    if (entry.verdict === 'crash' && this.#plan.scenarios[scenario]!.isProject) return false;
    this.#known += 1;
    this.#count(entry);
    this.#options.onEntry?.(entry);
    if (entry.attempts === 1 && isDrawnForRepeat(seed)) this.#unrepeated[scenario]!.push(seed);
    return true;
  }

  #ended(scenario: number, entry: LedgerEntry): void {
    // The key of a project covers neither its data nor its packages, so an earlier hunt may rightly differ.
    const replaces = this.#plan.scenarios[scenario]!.isProject === true && entry.verdict !== 'lost';
    const standing = this.#options.ledger.record(entry, { replaces });
    if (entry.verdict === 'lost') this.#lost.set(keyText(entry), entry);
    this.#made[scenario]!.add(entry.seed);
    this.#virtualUs += entry.virtualUs;
    const result = entry.verdict === 'lost' ? entry : standing;
    this.#count(result);
    this.#options.onEntry?.(result);
    this.#progress();
  }

  /**
   * The ledger marks the entry nondeterministic if the repeat has another trace. A lost repeat is treated like a lost
   * first run.
   */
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

  #count(stored: LedgerEntry): void {
    const { knownFailures } = this.#plan.scenarios.find(({ digest }) => digest === stored.scenario)!;
    const entry = acceptKnownFailures(stored, knownFailures).run;
    if (!isFailedRun(entry)) return;
    const endsScenario = isAborted(entry) && !perSeedAborts.has(entry.shape);
    if (endsScenario || this.#showsBrokenProject(entry)) this.#broken.add(entry.scenario);
    this.#control.noteFailure({ isFatal: this.#broken.size === this.#plan.scenarios.length });
    const verdict = isAborted(entry) ? 'aborted' : entry.verdict;
    this.#failed.set(verdict, (this.#failed.get(verdict) ?? 0) + 1);
  }

  /** A project that hangs or kills its process would do so for most seeds, and each would take long. */
  #showsBrokenProject({ scenario, verdict }: LedgerEntry): boolean {
    if (!this.#plan.scenarios.some(({ digest, isProject }) => isProject && digest === scenario)) return false;
    const lost = [...this.#lost.values()].filter((entry) => entry.scenario === scenario);
    return verdict === 'crash' || lost.length >= lostRunsMax;
  }

  #eachEntry(take: (scenario: number, entry: LedgerEntry) => void): void {
    for (const scenario of this.#plan.scenarios.keys()) {
      for (const seed of this.#plan.seeds) {
        // A hunt that repeats runs takes no earlier result, also for the seeds that it has not reached.
        if (this.#options.again && !this.#made[scenario]!.has(seed)) continue;
        const key = huntKey(this.#plan, scenario, seed);
        // A run lost in an earlier hunt has no result to report.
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
      wallSeconds: this.#control.wallSeconds,
    });
  }
}

const keyText = ({ scenario, seed }: Pick<LedgerEntry, 'scenario' | 'seed'>): string => `${scenario} ${seed}`;
