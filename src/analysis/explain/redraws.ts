/**
 * Runs a scenario again with later draws reseeded, in processes, and counts how often it fails in the same way.
 *
 * A redraw changes the salt of everything created from a moment on (`reseed` of a scenario); what is in flight keeps
 * its draws. The salts are the same ones at every moment, so that moments are compared with common random numbers. The
 * result does not depend on the number of processes or on how runs are assigned to them.
 */
import { shapeText, type FailureShape } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { RunFigures } from '../processes/process-messages.ts';
import { makeRuns, type OrderedRun } from '../processes/worker-pool.ts';
import { estimateOfShare, type Estimate } from '../study/statistics.ts';

export interface RedrawOptions {
  readonly scenario: ResolvedScenario;
  /** The scenario's file; its data files may be next to it. */
  readonly file: string;
  /** The scenario's own roles, by absolute path. */
  readonly roleFiles: readonly string[];
  readonly dataFolder: string | undefined;
  readonly finding: Finding;
  /** The shape of the finding where it is the most severe one of its run, else null. */
  readonly shape: FailureShape | null;
  readonly redraws: number;
  readonly jobs: number;
  readonly signal: AbortSignal;
  readonly onProgress: (made: number) => void;
}

/** Wall time and heap limits beyond which a run counts as lost: far more than a run that `why` can explain needs. */
const timeMsMax = 600_000;
const memoryMebibytes = 2_048;

/** Keeps the salts of redraws clear of the small salts that users write. */
const firstSalt = 1_000_003;

/** The scenario with all draws after `at` reseeded for the `number`th time; its own later reseeds are dropped. */
export function redrawn(scenario: ResolvedScenario, at: Micros, number: number): ResolvedScenario {
  const earlier = scenario.reseed.filter(({ atUs }) => atUs < at);
  return { ...scenario, reseed: [...earlier, { atUs: at, salt: firstSalt + number }] };
}

/**
 * Whether a run fails like the original: compared by shape or, if the finding is not the most severe, by class and
 * property.
 */
export function failsAlike(
  { shape, findings }: Pick<RunFigures, 'shape' | 'findings'>,
  wanted: Pick<RedrawOptions, 'shape' | 'finding'>,
): boolean {
  if (wanted.shape !== null) return shape === shapeText(wanted.shape);
  return findings.some((one) => one.class === wanted.finding.class && one.property === wanted.finding.property);
}

/** A worker pool that is reused for several rounds of estimates. */
export class Redraws {
  readonly #options: RedrawOptions;
  readonly #waiting: OrderedRun[] = [];
  readonly #takers: (() => void)[] = [];
  readonly #over: Promise<void>;
  #closed = false;
  #made = 0;
  /** Why runs were lost, if any were. */
  readonly lost: string[] = [];

  constructor(options: RedrawOptions) {
    this.#options = options;
    const { roleFiles, file, dataFolder, jobs, signal } = options;
    const source = { roleFiles, roleNames: Object.keys(options.scenario.roles), text: null, file, overrides: [] };
    const setup = { kind: 'setup', scenarios: [source], dataFolder: dataFolder ?? null, measures: [] } as const;
    this.#over = makeRuns(() => this.#take(), { jobs, setup, timeMsMax, memoryMebibytes, signal });
    // The race in `at` reports the error to its callers; without a listener here the process would end.
    this.#over.catch(() => {});
    signal.addEventListener('abort', () => this.#wakeAll(), { once: true });
  }

  /** The share of runs that fail in the same way, for each moment; undefined when it was interrupted. */
  async at(moments: readonly Micros[]): Promise<Estimate[] | undefined> {
    const { signal } = this.#options;
    const asked = Promise.all(moments.map((moment) => this.#estimate(moment)));
    const aborted = new Promise<undefined>((settle) => {
      if (signal.aborted) settle(undefined);
      signal.addEventListener('abort', () => settle(undefined), { once: true });
    });
    const broken = this.#over.then(() => undefined);
    return Promise.race([asked, aborted, broken]);
  }

  async #estimate(at: Micros): Promise<Estimate> {
    const { scenario, redraws } = this.#options;
    const numbers = Array.from({ length: redraws }, (_, number) => number);
    const outcomes = await Promise.all(numbers.map((number) => this.#failed(redrawn(scenario, at, number))));
    return estimateOfShare(outcomes.filter((failed) => failed !== null).map(Number));
  }

  /** Null where the run was lost. */
  #failed(scenario: ResolvedScenario): Promise<boolean | null> {
    return new Promise((settle) => {
      this.#waiting.push({
        order: { kind: 'resolved', scenario },
        ended: (outcome) => {
          this.#options.onProgress((this.#made += 1));
          if (!('lost' in outcome)) return settle(failsAlike(outcome.figures, this.#options));
          this.lost.push(outcome.lost);
          settle(null);
        },
      });
      this.#takers.shift()?.();
    });
  }

  async #take(): Promise<OrderedRun | undefined> {
    while (this.#waiting.length === 0) {
      if (this.#closed || this.#options.signal.aborted) return undefined;
      await new Promise<void>((wake) => this.#takers.push(wake));
    }
    return this.#waiting.shift();
  }

  #wakeAll(): void {
    for (const wake of this.#takers.splice(0)) wake();
  }

  /** Ends the processes. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#wakeAll();
    await this.#over;
  }
}
