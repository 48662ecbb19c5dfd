/** A round of aggregation as data. `orrery/testing` draws such rounds, and `orrery/ml` plays them. */
import type { OptionValues } from './options.ts';

/** A built-in attack on updates with its options, as under `wrap`: `{ as: 'ipm', factor: 8 }`. */
export type AttackWords = { readonly as: string } & OptionValues;

/** The honest updates of one round, and the attack on them. */
export interface AttackedRound {
  readonly honest: readonly (readonly number[])[];
  /** f: how many attackers join the honest workers. All of them send the same update. */
  readonly byzantine: number;
  /** A built-in attack, or an `OwnAttack`. */
  readonly attack: AttackWords | ((context: never) => ArrayLike<number>);
  /** How many honest updates come before those of the attackers. */
  readonly position: number;
  /** Decides what the rule and the attack draw. */
  readonly seed: number;
}
