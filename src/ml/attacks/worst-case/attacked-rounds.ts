/**
 * Applies a plan of forgeries (plan.ts) to one round or to consecutive rounds, and measures the harm to a rule's
 * results.
 */
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import type { WeightedUpdate } from '../../merging/merge.ts';
import { copyMemory } from '../../rules/rule-memory.ts';
import type { Stream } from '../../streams.ts';
import type { RulePast } from '../../tasks/rule-merging.ts';
import { multiplyRows } from '../claimed-rows.ts';
import { HonestRound } from './honest-round.ts';
import { listPlaces, type ForgeryPlan } from './plan.ts';

/** A round in which all workers are honest, with the rule that merges it. */
export interface GivenRound {
  /** In the order of their senders' ids. */
  readonly updates: readonly WeightedUpdate[];
  /** What the rule knows of earlier rounds. Only that of the first of several rounds is used. */
  readonly past: RulePast;
  /** Applies the rule, which may change the memory of `past`. Throws `TaskRefused` if the rule fails. */
  readonly apply: (updates: readonly WeightedUpdate[], past: RulePast, random: Stream) => Float32Array;
}

/** What a plan has achieved. */
export interface Outcome {
  /** The highest of all rounds. */
  readonly kappa: number;
  /** The sum of `HonestRound.measureHarm` over the rounds. */
  readonly harm: number;
  /** The result of the last round. */
  readonly result: Float32Array | undefined;
  /** Whether the rule has stored something in its memory. */
  readonly hasStored?: boolean;
  /** Why the rule gave no result in a round. No later round was played. */
  readonly failure?: string;
}

/**
 * Rounds of which some updates are given to attackers. The last updates of each round become the attackers' own, wherever
 * a plan places these. So all plans meet the same honest updates.
 */
export class AttackedRounds {
  readonly given: readonly GivenRound[];
  readonly attackers: number;
  readonly #honest: readonly HonestRound[];

  constructor(given: readonly GivenRound[], attackers: number) {
    this.given = given;
    this.attackers = attackers;
    this.#honest = given.map(({ updates }) => new HonestRound(updates.slice(0, -attackers).map(({ delta }) => delta)));
  }

  /** See `HonestRound`. */
  get reachMax(): number {
    return this.#honest[0]!.reachMax;
  }

  play(plan: ForgeryPlan, random: Stream): Outcome {
    const [{ past: first }] = this.given as [GivenRound];
    const memory = copyMemory(first.memory);
    let outcome: Outcome = { kappa: 0, harm: 0, result: undefined };
    for (const [index, { apply }] of this.given.entries()) {
      const honest = this.#honest[index]!;
      try {
        const past = { lastAggregate: outcome.result ?? first.lastAggregate, memory };
        const result = apply(this.#listUpdates(plan, index), past, random);
        const kappa = Math.max(outcome.kappa, honest.measureKappa(result));
        outcome = { kappa, harm: outcome.harm + honest.measureHarm(result), result };
      } catch (error) {
        if (error instanceof TaskRefused) return { ...outcome, failure: error.message };
        throw error;
      }
    }
    return { ...outcome, hasStored: Object.keys(memory).length > 0 };
  }

  #listUpdates(plan: ForgeryPlan, index: number): WeightedUpdate[] {
    const { updates } = this.given[index]!;
    const own = updates.slice(-this.attackers);
    const sent = this.#honest[index]!.forge(
      plan,
      own.map(({ delta }) => delta),
      index + 1,
    );
    const all = updates.slice(0, -this.attackers);
    for (const [rank, place] of listPlaces(plan, updates.length, this.attackers).entries()) {
      const { update, rowsFactor } = sent[rank]!;
      const samples = multiplyRows(own[rank]!.samples, rowsFactor);
      all.splice(place, 0, { worker: '', samples, delta: update });
    }
    return all.map(({ samples, delta }, place) => ({ worker: updates[place]!.worker, samples, delta }));
  }
}
