/**
 * Divides the work of a search among its strategies, like the power schedule of a fuzzer. A strategy gets more
 * *energy*, and so more work, if it has lately met more new situations per event than the others. No strategy ever
 * stops, because a new situation is only a hint of a bug. Work is counted in events, not in time.
 */
import { schedulerTuning as tuning } from './tuning.ts';

/**
 * - `seeds`: whole runs from a cold start, with the faults that a hunt of seeds draws.
 * - `dense seeds`: the same with more faults, whose number and length each run draws.
 * - `sweeps`: whole runs whose many faults aim at steps and messages.
 * - `branches`: short runs from a checkpoint at a rare situation.
 */
export const strategies = ['seeds', 'branches', 'dense seeds', 'sweeps'] as const;
/** The name of one of the `strategies`. */
export type Strategy = (typeof strategies)[number];

/** What a strategy has done so far. */
export interface StrategyTally {
  runs: number;
  events: number;
  /** The situations that this strategy met first. Runs of `seeds` do not measure coverage, so they have none. */
  situations: number;
}

interface Account {
  readonly strategy: Strategy;
  readonly tally: StrategyTally;
  /** The work of each run divided by the strategy's weight at that time, summed. The lowest sum runs next. */
  weighedWork: number;
  /** The work and the new situations, as decaying sums in which earlier runs count less and less. */
  recentWork: number;
  recentSituations: number;
}

/** Chooses the strategy of each run, by stride scheduling with changing weights. */
export class StrategyScheduler {
  /** True while short runs show little: no invariant has applied during the faults, or the scenario asks for recovery. */
  prefersWholeRuns = true;
  readonly #accounts: readonly Account[] = strategies.map((strategy) => ({
    strategy,
    tally: { runs: 0, events: 0, situations: 0 },
    weighedWork: 0,
    recentWork: 0,
    recentSituations: 0,
  }));
  /** The runs of aimed-faults.ts. The search makes them outside of this schedule. */
  readonly #aimed: StrategyTally = { runs: 0, events: 0, situations: 0 };
  #work = 0;
  #situations = 0;

  /** Counts the situations of a corpus. */
  beginWith(situations: number): void {
    this.#situations = situations;
  }

  /** Returns the strategy of the next run. The first four runs follow the order of `strategies`. */
  choose(): Strategy {
    return this.#accounts.reduce((least, one) => (one.weighedWork < least.weighedWork ? one : least)).strategy;
  }

  /** Books a run that has ended, with the number of situations that were new. */
  addRun(strategy: Strategy | 'aimed', events: number, situations: number): void {
    if (strategy === 'aimed') {
      this.#aimed.runs += 1;
      this.#aimed.events += events;
      this.#aimed.situations += situations;
      return;
    }
    const account = this.#accounts[strategies.indexOf(strategy)]!;
    account.tally.runs += 1;
    account.tally.events += events;
    account.tally.situations += situations;

    const work = events + tuning.eventsPerRun;
    this.#work += work;
    this.#situations += situations;
    const keptShare = this.#work / (this.#work + work / tuning.recentShare);
    for (const one of this.#accounts) {
      one.recentWork *= keptShare;
      one.recentSituations *= keptShare;
    }
    account.recentWork += work;
    account.recentSituations += situations;
    account.weighedWork += work / this.#weightOf(account);
  }

  /** From 0 for the early weights to 1 for the late ones. */
  #lateness(): number {
    const { min, max } = tuning.earlySituations;
    return Math.min(1, this.#work / tuning.earlyEvents + Math.max(0, this.#situations - min) / (max - min));
  }

  #weightOf({ strategy, recentWork, recentSituations }: Account): number {
    const { early, late, whole } = tuning.weights[strategy];
    const weight = this.prefersWholeRuns ? whole : early + (late - early) * this.#lateness();
    if (strategy === 'seeds') return weight;

    const followed = this.#accounts.filter((one) => one.strategy !== 'seeds');
    const sumOf = (key: 'recentWork' | 'recentSituations'): number => followed.reduce((sum, one) => sum + one[key], 0);
    const expected = (sumOf('recentSituations') * recentWork) / sumOf('recentWork');
    const energy = (recentSituations + tuning.priorSituations) / (expected + tuning.priorSituations);
    return weight * Math.min(tuning.energyMax, Math.max(1 / tuning.energyMax, energy));
  }

  tally(): Record<string, StrategyTally> {
    const scheduled = Object.fromEntries(this.#accounts.map(({ strategy, tally }) => [strategy, { ...tally }]));
    return this.#aimed.runs === 0 ? scheduled : { ...scheduled, aimed: { ...this.#aimed } };
  }
}
