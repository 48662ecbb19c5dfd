/** One round of aggregation under attack, without a network or a model. */
import type { AttackedRound } from '../../../authoring/actors/adversaries/attacked-round.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { makeNodeId } from '../../../kernel/ids.ts';
import { clamped, clampRehearsed } from '../../../ml/attacks/forge.ts';
import type { Rehearsal, SentUpdate } from '../../../ml/attacks/optimised.ts';
import { runOwnAttack, type OwnAttack } from '../../../ml/attacks/own-attack.ts';
import { HonestRound } from '../../../ml/attacks/worst-case/honest-round.ts';
import { runOwnRule, type OwnRule, type OwnRuleContext } from '../../../ml/rules/own-rule.ts';
import { streamOf, type Stream } from '../../../ml/streams.ts';
import { makeAttack } from './attacks.ts';
import { toUpdates } from './updates.ts';

/** What a rule made of an attacked round. */
export interface PlayedRound {
  /** What the rule was given: the honest updates, and the forged one for each attacker. */
  readonly updates: readonly Float32Array[];
  readonly result: Float32Array;
  /**
   * The squared distance of the result from the honest mean, divided by the mean squared distance of the honest updates
   * from it. A robust rule keeps this ratio below a constant, whatever the attack.
   */
  readonly kappa: number;
}

/**
 * Lets an attack forge its update, and gives all updates to a rule. `options` are the rule's `aggregateOptions`. The
 * round is the first, the weights are 0, and the attacker's own update is the first honest one. Throws if the rule or
 * the attack returns no valid update.
 *
 * @example
 * ```ts
 * import { makeRule, playRound } from 'orrery/ml';
 *
 * const round = { honest: [[1], [3]], byzantine: 1, attack: { as: 'ipm', factor: 5 }, position: 0, seed: 1 };
 * playRound(makeRule({ aggregate: 'mean' }), round).kappa; // 16
 * ```
 */
export function playRound(rule: OwnRule, round: AttackedRound, options: OwnRuleContext['options'] = {}): PlayedRound {
  const { byzantine, position, seed } = round;
  const honest = toUpdates(round.honest, 'playRound');
  const workers = honest.length + byzantine;
  const shared = { byzantine, round: 1, weights: new Float32Array(honest[0]!.length) };

  const makeStream = (user: string): Stream => streamOf(childKey(seedKey(seed, 0), user));
  const joinUpdates = (forged: Parameters<Rehearsal>[0]): SentUpdate[] => {
    const asHonest = (update: Float32Array): SentUpdate => ({ update, rowsFactor: 1 });
    const sent = forged instanceof Float32Array ? Array.from({ length: byzantine }, () => asHonest(forged)) : forged;
    return honest.map(asHonest).toSpliced(position, 0, ...sent);
  };
  const aggregate = (all: readonly SentUpdate[], user: string): Float32Array => {
    const senders = all.map(({ rowsFactor }, place) => ({ worker: makeNodeId('worker', place), samples: rowsFactor }));
    const context = { ...shared, senders, options, lastAggregate: undefined, memory: {}, random: makeStream(user) };
    return runOwnRule(
      'playRound',
      { aggregate: rule },
      all.map(({ update }) => update),
      context,
    );
  };

  const attack = typeof round.attack === 'function' ? (round.attack as OwnAttack) : makeAttack(round.attack);
  let hasReadRank = false;
  const forgeAs = (rank: number): SentUpdate => {
    const sent = runOwnAttack('the attack of playRound', attack, {
      ...shared,
      own: honest[0]!,
      honest,
      workers,
      options: {},
      random: makeStream('attack'),
      rehearse: clampRehearsed((tried) => aggregate(joinUpdates(tried), 'adversary')),
      readRank() {
        hasReadRank = true;
        return rank;
      },
    });
    return { ...sent, update: clamped(sent.update) };
  };
  // An attack that does not ask for its rank is called once, because all attackers then send the same update.
  const first = forgeAs(0);
  const forged = Array.from({ length: byzantine }, (_, rank) =>
    rank > 0 && hasReadRank ? forgeAs(rank) : { ...first, update: first.update.slice() },
  );
  const all = joinUpdates(forged);
  const result = aggregate(all, 'committee');
  return { updates: all.map(({ update }) => update), result, kappa: new HonestRound(honest).measureKappa(result) };
}
