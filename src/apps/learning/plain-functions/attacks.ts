/** The built-in attacks on updates as plain functions, with the signature of a user's own attack. */
import * as Schema from 'effect/Schema';
import type { Forgery } from '../../../actors/learning/adversaries/forger.ts';
import { forgeryKinds } from '../../../actors/learning/adversaries/forgery-kinds.ts';
import type { AttackWords } from '../../../authoring/actors/adversaries/attacked-round.ts';
import { optionSchemas, type OptionName } from '../../../authoring/actors/adversaries/options.ts';
import { Attack, needsRank } from '../../../ml/attacks/attack.ts';
import { forgeUpdate } from '../../../ml/attacks/forge.ts';
import type { OwnAttackContext } from '../../../ml/attacks/own-attack.ts';
import { toUpdates } from './updates.ts';

/**
 * An `OwnAttack` whose context may lack what the attack does not read. It needs `honest` or `own`, and the optimised
 * attacks need `tryRule`.
 */
export type PlainAttack = (
  context: Partial<Omit<OwnAttackContext, 'honest' | 'own'>> & {
    readonly honest?: readonly ArrayLike<number>[];
    readonly own?: ArrayLike<number>;
  },
) => Float32Array;

const strengths = [1, 0.5, 2, 0.1, 8, 100, 10_000];
const perturbations = ['std', 'unit', 'sign'] as const;

/**
 * The built-in attacks in which all attackers play the same part and send finite updates, in several strengths, for
 * `attackedRoundsOf` of `orrery/testing`. `searchWorstCase` also tries attackers with different parts.
 */
export const builtInAttacks: readonly AttackWords[] = [
  ...['ipm', 'sign-flip', 'scaling'].flatMap((as) => strengths.map((factor) => ({ as, factor }))),
  ...strengths.map((deviation) => ({ as: 'gaussian', deviation })),
  ...[1, -1, 0.5, 1.5, 3, 10].map((deviations) => ({ as: 'alie', deviations })),
  ...['min-max', 'min-sum'].flatMap((as) => perturbations.map((perturbation) => ({ as, perturbation }))),
  { as: 'fang', against: 'trimmed-mean' },
  { as: 'fang', against: 'krum' },
  { as: 'optimal-ipm', search: 'wide' },
  { as: 'optimal-alie', search: 'wide' },
  { as: 'mimic' },
  { as: 'zero' },
];

function decodeAttack({ name, reads, attack }: Forgery, options: Omit<AttackWords, 'as'>): Attack {
  for (const [option, value] of Object.entries(options)) {
    if (!Object.hasOwn(reads, option)) {
      throw new TypeError(
        `makeAttack: ${option} does not apply to ${name}, which reads ${Object.keys(reads).join(', ') || 'no option'}`,
      );
    }
    if (!Schema.is(optionSchemas[option as OptionName])(value)) {
      throw new RangeError(
        `makeAttack: ${option} of ${name} cannot be ${JSON.stringify(value)}: see its range under wrap`,
      );
    }
  }
  return Schema.decodeUnknownSync(Attack)(attack({ ...reads, ...options }, { name: 'mean' }));
}

/**
 * A built-in attack as a function. Its result is clamped to ±64, as in a run. `byzantine` is 1 by default, and `fang`
 * aims at the trimmed mean unless `against` names Krum.
 *
 * @example
 * ```ts
 * import { makeAttack } from 'orrery/ml';
 *
 * const ipm = makeAttack({ as: 'ipm', factor: 8 });
 * ipm({ honest: [[1], [3]] }); // Float32Array [-16]
 * ```
 */
export function makeAttack({ as, ...options }: AttackWords): PlainAttack {
  if (as === 'worst-case') {
    throw new TypeError('makeAttack: for the worst case of a rule, call searchWorstCase of orrery/testing');
  }
  const forgery = forgeryKinds.find(({ name }) => name === as);
  if (forgery === undefined) {
    throw new TypeError(`makeAttack: as is ${as}: expected one of ${forgeryKinds.map(({ name }) => name).join(', ')}`);
  }
  const attack = decodeAttack(forgery, options);
  return (context) => {
    // An attacker that overhears nothing must not even read `honest`.
    const needed = forgery.readsHonest ? context.honest : context.own && [context.own];
    if (needed === undefined) {
      throw new TypeError(`${as} needs ${forgery.readsHonest ? 'honest' : 'own'} in its context`);
    }

    const updates = toUpdates(needed, as);
    const honest = forgery.readsHonest ? updates : [];
    const { byzantine = 1, workers = honest.length + byzantine, round = 1, random, tryRule } = context;
    return forgeUpdate(attack, {
      dimensions: updates[0]!.length,
      own: forgery.readsHonest ? null : updates[0]!,
      honest,
      workers,
      liars: byzantine,
      rank: needsRank(attack) ? context.rank : undefined,
      seed: random === undefined ? 1 : Math.floor(random() * 0x1_0000_0000),
      worker: 'attacker',
      round,
      rehearse: tryRule,
    }).update;
  };
}
