/**
 * How a hunt and a test ask a system for the worst case of its aggregation rule. Types only.
 *
 * The framework makes the run that gives the real rounds, and the system knows what a rule and an update are.
 */
import type { ValueMap } from '../kernel/codec.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario, Wrap } from './resolved.ts';

/** What a search for the worst case of a rule has found. A search gives a lower bound, and proves no rule robust. */
export interface WorstCase {
  /**
   * The squared distance of the rule's result from the honest mean, divided by the variance of the honest updates. It is
   * Infinity if it grows with the forgeries. For a rule that is bounded by a length, it is that of the real rounds.
   * Without real rounds, it is that of nearly equal synthetic updates, and its size says only that it has no bound.
   */
  readonly kappa: number;
  /**
   * What limits the rule's error: the `spread` of the honest updates, as (f, κ)-robustness demands; only a `length`, which
   * is that of the updates or a fixed radius; or `nothing`.
   */
  readonly boundedBy: 'spread' | 'length' | 'nothing';
  /** The highest κ on synthetic rounds, and on the real ones of a scenario; absent where these were not searched. */
  readonly drawnKappa?: number;
  readonly realKappa?: number;
  /** The smallest forgery that shows the result, in words, and as the `plan` of the attack `worst-case`. */
  readonly forgery: string;
  readonly plan: ValueMap;
  /** For a κ that no sound rule has, which is usually one above 10: the plan that harms a training most, which a hunt plays. */
  readonly aimedPlan?: ValueMap;
  /** Present if some forgery makes the rule throw, or return no valid update. */
  readonly failure?: { readonly message: string; readonly forgery: string; readonly plan: ValueMap };
  readonly workers: number;
  readonly attackers: number;
  /** A costly rule gets fewer `trials` in a hunt than the search has `trialsWanted`. */
  readonly trials: number;
  readonly trialsWanted: number;
  /** All of this in sentences. */
  readonly summary: readonly string[];
}

/** The round for which a rule that is a function is searched. */
export interface RuleSetting {
  /** n, attackers included; 15 by default, and at most 1,000. */
  readonly workers?: number;
  /** f: how many of them attack, and what the rule is told. It is 3 by default, and less than half of `workers`. */
  readonly byzantine?: number;
  /** The rule's `aggregateOptions`. */
  readonly options?: Readonly<Record<string, number | string | boolean>>;
}

/** Collects the real rounds of one run without attackers, and then searches. */
export interface RealRoundsWatch {
  /** See `TrialOptions`. */
  readonly wrapTask: (task: TaskDefinition) => TaskDefinition;
  /** Fires when the run has given enough rounds. */
  readonly hasEnough: AbortSignal;
  /** Gives the worst case, or why there is none. With a clock of processor time, a costly rule gets fewer trials. */
  search(readSeconds?: () => number): WorstCase | string;
}

export interface RuleSearch {
  /** Throws if the setting is invalid, or the rule fails for honest updates. */
  searchFunction(rule: unknown, setting: RuleSetting): WorstCase;
  /** `attack` is the entry of `wrap` whose nodes attack. The result is a text if the scenario has no rule to search. */
  watchTraining(scenario: ResolvedScenario, registry: Registry, attack: Wrap): RealRoundsWatch | string;
}
