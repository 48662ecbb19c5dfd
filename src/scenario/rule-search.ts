/**
 * How a hunt and a test ask a system for the worst case of its aggregation rule. Types only.
 *
 * The framework runs the scenario to obtain *real rounds*, which are the honest updates of an actual training. Only the
 * system knows what a rule and an update are.
 */
import type { ValueMap } from '../kernel/codec.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario, Wrap } from './resolved.ts';

/** What a search for the worst case of a rule has found. A search gives a lower bound, and proves no rule robust. */
export interface WorstCase {
  /**
   * κ: the squared distance of the rule's result from the honest mean, divided by the variance of the honest updates.
   * It is Infinity if the distance grows with the size of the forgeries. For `boundedBy: 'length'`, κ is measured on
   * the real rounds. Without real rounds it is measured on nearly equal synthetic updates, and a large value then shows
   * only that κ has no bound.
   */
  readonly kappa: number;
  /**
   * What limits the rule's error: the `spread` of the honest updates, as (f, κ)-robustness demands; only a `length`,
   * which is the norm of the updates or a fixed radius; or `nothing`.
   */
  readonly boundedBy: 'spread' | 'length' | 'nothing';
  /**
   * The highest κ on synthetic rounds, and on a scenario's real rounds. Each is absent if such rounds were not
   * searched.
   */
  readonly drawnKappa?: number;
  readonly realKappa?: number;
  /** The smallest forgery that shows the result, in words, and as the `plan` of the attack `worst-case`. */
  readonly forgery: string;
  readonly plan: ValueMap;
  /**
   * The plan that harms a training most, which a hunt then runs. It is present only if κ is too high for a sound rule,
   * which usually means above 10.
   */
  readonly aimedPlan?: ValueMap;
  /** Present if some forgery makes the rule throw, or return no valid update. */
  readonly failure?: { readonly message: string; readonly forgery: string; readonly plan: ValueMap };
  readonly workers: number;
  readonly attackers: number;
  /** The trials that were made. In a hunt, a costly rule gets fewer than `trialsWanted`. */
  readonly trials: number;
  readonly trialsWanted: number;
  /** The fields above, as sentences for the user. */
  readonly summary: readonly string[];
}

/** The size and options of the round on which a rule that is given as a function is searched. */
export interface RuleSetting {
  /** n, attackers included; 15 by default, and at most 1,000. */
  readonly workers?: number;
  /** f: the number of attackers, which the rule is also given. It is 3 by default, and less than half of `workers`. */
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
  /**
   * Returns the worst case, or why none was found. If `readSeconds` reads the processor time, a costly rule gets fewer
   * trials. That clock limits only a user's rule, because the work of a built-in rule is counted.
   */
  search(readSeconds?: () => number): WorstCase | string;
}

export interface RuleSearch {
  /** Throws if the setting is invalid, or the rule fails for honest updates. */
  searchFunction(rule: unknown, setting: RuleSetting): WorstCase;
  /** `attack` is the entry of `wrap` whose nodes attack. The result is a text if the scenario has no rule to search. */
  watchTraining(scenario: ResolvedScenario, registry: Registry, attack: Wrap): RealRoundsWatch | string;
}
