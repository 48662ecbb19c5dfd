/**
 * Runs a study: looks up known runs in the ledger, then executes and records the rest.
 *
 * A run is written to the ledger as soon as it ends, so an interrupted study resumes where it left off. Cells whose
 * settings give the same scenario share a run. The outcome does not depend on the order of execution or the number of
 * processes.
 */
import { roleFilesOf } from '../../scenario/roles/role-files.ts';
import { abortedFigures, lostFigures } from '../processes/lost.ts';
import { makeRuns, type LostRun, type MadeRun } from '../processes/worker-pool.ts';
import type { LedgerEntry, RunKey } from '../results/entry.ts';
import type { Ledger } from '../results/ledger.ts';
import { figureName, type ChosenMeasure } from './measures/define.ts';
import type { PlannedRun, StudyPlan } from './plan.ts';

/** The progress of a study. */
export interface StudyProgress {
  readonly done: number;
  readonly all: number;
  /** How many of the `done` runs were already in the ledger. */
  readonly known: number;
  readonly failed: number;
  readonly wallSeconds: number;
}

export interface ConductOptions {
  readonly ledger: Ledger;
  readonly jobs: number;
  readonly dataFolder: string | undefined;
  /** Also executes the runs that are already in the ledger, and compares their traces. */
  readonly again: boolean;
  /** Stamps the keys of runs with unknown inputs (results/unknown-inputs.ts). */
  readonly stamp?: ((digest: string) => string) | undefined;
  readonly signal: AbortSignal;
  /** Called after each run, and once before the first. */
  readonly onProgress: (progress: StudyProgress) => void;
  /** Heap of a process where the study names none. */
  readonly memoryMebibytes: number;
}

export interface Conducted {
  /** The result of each planned run, in the order of the plan; null for runs that an interruption left out. */
  readonly entries: readonly (LedgerEntry | null)[];
  /** Runs that were executed, rather than found in the ledger. */
  readonly made: number;
  readonly interrupted: boolean;
}

/** Wall time after which a run counts as hung, where the study names none: 10 minutes. */
const timeUsDefault = 600_000_000;

/**
 * Whether a run has no measurable result: it crashed, or was aborted, refused, lost, nondeterministic or interrupted.
 * The figures of a run whose attack was weakened do not count either, because the rule looks too strong in them.
 */
export function isFailure({ verdict, evidence }: Pick<LedgerEntry, 'verdict' | 'evidence'>): boolean {
  return (
    (verdict === 'vacuous' && evidence?.weakened !== undefined) ||
    verdict === 'crash' ||
    verdict === 'aborted' ||
    verdict === 'invalid' ||
    verdict === 'lost' ||
    verdict === 'nondeterministic' ||
    verdict === 'interrupted'
  );
}

/** Runs a planned study to its end or interruption. */
export async function conduct(plan: StudyPlan, options: ConductOptions): Promise<Conducted> {
  const { stamp } = options;
  const runs = plan.runs.map((run) =>
    stamp && run.hasUnknownInputs ? { ...run, key: { ...run.key, scenario: stamp(run.key.scenario) } } : run,
  );
  return new Conduct({ ...plan, runs }, options).toTheEnd();
}

/** The measures that each run watches: those of the table, and those that only have a curve. */
export function listWatched({ measures, curves }: StudyPlan): ChosenMeasure[] {
  return [...new Map([...curves, ...measures].map((measure) => [figureName(measure), measure])).values()];
}

const keyText = ({ code, scenario, seed }: RunKey): string => `${code} ${scenario} ${seed}`;

class Conduct {
  readonly #plan: StudyPlan;
  readonly #options: ConductOptions;
  /** Results by key: cells with one key share their runs. */
  readonly #entries = new Map<string, LedgerEntry>();
  readonly #runs: readonly PlannedRun[];
  readonly #from = performance.now();
  #known = 0;

  constructor(plan: StudyPlan, options: ConductOptions) {
    this.#plan = plan;
    this.#options = options;
    this.#runs = [...new Map(plan.runs.map((run) => [keyText(run.key), run])).values()];
  }

  async toTheEnd(): Promise<Conducted> {
    if (!this.#options.again) this.#lookUp();
    const missing = this.#runs.filter(({ key }) => !this.#entries.has(keyText(key)));
    this.#progress();
    const { jobs, dataFolder, signal, memoryMebibytes } = this.#options;
    const { scenarioFile: file, limits } = this.#plan;
    const measures = listWatched(this.#plan);
    // Cells may differ in their role files, for example in the version that an upgrade brings.
    const byFiles = new Map(missing.map(({ scenario }) => [JSON.stringify(scenario.roles), scenario]));
    const sources = [...byFiles.keys()];
    const scenarios = Array.from(byFiles.values(), (scenario) => {
      const roles = { roleFiles: roleFilesOf(scenario, file), roleNames: Object.keys(scenario.roles) };
      return { ...roles, text: null, file, overrides: [] };
    });
    const waiting = missing.values();
    const take = () => {
      const { value: run } = waiting.next();
      if (run === undefined) return undefined;
      const source = sources.indexOf(JSON.stringify(run.scenario.roles));
      const order = { kind: 'resolved', scenario: run.scenario, source } as const;
      return { order, ended: (outcome: MadeRun | LostRun) => this.#ended(run, outcome) };
    };
    await makeRuns(take, {
      jobs: Math.min(jobs, missing.length),
      setup: { kind: 'setup', scenarios, dataFolder: dataFolder ?? null, measures },
      timeMsMax: Math.ceil((limits.timeUs ?? timeUsDefault) / 1_000),
      memoryMebibytes:
        limits.memoryBytes === undefined ? memoryMebibytes : Math.max(64, Math.floor(limits.memoryBytes / 1_048_576)),
      signal,
    });
    return {
      entries: this.#plan.runs.map(({ key }) => this.#entries.get(keyText(key)) ?? null),
      made: this.#entries.size - this.#known,
      interrupted: signal.aborted && this.#entries.size < this.#runs.length,
    };
  }

  /** Reuses earlier results. Lost runs, and runs that lack a requested figure, are executed again. */
  #lookUp(): void {
    const watched = listWatched(this.#plan);
    for (const { key } of this.#runs) {
      const entry = this.#options.ledger.find(key);
      if (entry === undefined || entry.verdict === 'lost' || !hasFigures(entry, watched)) continue;
      this.#entries.set(keyText(key), entry);
    }
    this.#known = this.#entries.size;
  }

  #ended({ key, id }: PlannedRun, outcome: MadeRun | LostRun): void {
    const entry: LedgerEntry = {
      ...key,
      id,
      attempts: 1,
      ...('lost' in outcome ? figuresOfLoss(outcome) : outcome.figures),
    };
    const standing = this.#options.ledger.record(entry);
    // A run lost now is reported as lost, even if an earlier attempt has a result.
    this.#entries.set(keyText(key), 'lost' in outcome ? entry : standing);
    this.#progress();
  }

  #progress(): void {
    const failed = [...this.#entries.values()].filter(isFailure).length;
    const wallSeconds = (performance.now() - this.#from) / 1_000;
    this.#options.onProgress({
      done: this.#entries.size,
      all: this.#runs.length,
      known: this.#known,
      failed,
      wallSeconds,
    });
  }
}

/** A study has `limits.time` in place of a hunt's `--run-seconds`, which the remedy of a slow run would name. */
function figuresOfLoss(run: LostRun): ReturnType<typeof lostFigures> {
  const { abort, wallSeconds } = run;
  return abort === undefined || abort.code === 'slowRun' ? lostFigures(run) : abortedFigures(abort, wallSeconds);
}

/** Whether an entry has every figure that is asked for; a failed run never has any. */
function hasFigures(entry: LedgerEntry, measures: readonly ChosenMeasure[]): boolean {
  return isFailure(entry) || measures.every((measure) => Object.hasOwn(entry.measures, figureName(measure)));
}
