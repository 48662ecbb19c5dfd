/**
 * The attacks as data: their names and their parameters.
 *
 * An attack is what a worker sends instead of its update. This file holds no arithmetic: each family of attacks has its
 * own file, and forge.ts chooses among them. Which workers attack, when and whom is decided elsewhere.
 */
import * as Schema from 'effect/Schema';
import { ForgeryPlan } from './worst-case/plan.ts';

const number = (minimum: number, maximum: number) => Schema.Finite.check(Schema.isBetween({ minimum, maximum }));

/** The parameters of attacks with their ranges. A test compares them with the options under a scenario's `wrap`. */
export const attackFields = {
  /** The factor by which the adversary scales its own update. */
  factor: number(0, 1e6),
  /** Mean of a coordinate. */
  mean: number(-64, 64),
  /** Standard deviation of a coordinate. */
  deviation: number(0, 1e6),
  /** The fraction of coordinates that are set to NaN or ±Infinity; at least one always is. */
  share: number(0, 1),
  /** The factor by which the negated mean of the honest updates is scaled. */
  tau: number(0, 1e6),
  /**
   * The offset from the mean in standard deviations; null for the largest that stays hidden with f of n workers
   * Byzantine.
   */
  z: Schema.NullOr(number(-100, 100)),
  /** The direction subtracted from the honest mean: the honest standard deviations, the mean itself, or its signs. */
  perturbation: Schema.Literals(['std', 'unit', 'sign']),
  /** The index of the honest update that is copied; null for the one farthest along the direction of most variance. */
  victim: Schema.NullOr(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))),
  /** The rule that Fang's attack is made for. */
  against: Schema.Literals(['krum', 'trimmed-mean']),
  /** How often the line search runs the rule. */
  evaluations: Schema.Int.check(Schema.isBetween({ minimum: 2, maximum: 100 })),
  /** `line` uses the result of ByzFL's line search; `wide` also tries small factors and uses the most harmful one. */
  search: Schema.Literals(['line', 'wide']),
} as const;

const { factor, mean, deviation, share, tau, z, perturbation, victim, against, evaluations, search } = attackFields;
export type Perturbation = typeof perturbation.Type;

/** The attacks that `learning/forge` implements. */
export const Attack = Schema.Union([
  Schema.Struct({ name: Schema.Literal('sign-flip'), factor }),
  Schema.Struct({ name: Schema.Literal('scaling'), factor }),
  Schema.Struct({ name: Schema.Literal('gaussian'), mean, deviation }),
  Schema.Struct({ name: Schema.Literal('zero') }),
  Schema.Struct({ name: Schema.Literal('non-finite'), share }),
  Schema.Struct({ name: Schema.Literal('ipm'), tau }),
  Schema.Struct({ name: Schema.Literal('alie'), z }),
  Schema.Struct({ name: Schema.Literal('min-max'), perturbation }),
  Schema.Struct({ name: Schema.Literal('min-sum'), perturbation }),
  Schema.Struct({ name: Schema.Literal('mimic'), victim }),
  Schema.Struct({ name: Schema.Literal('fang'), against }),
  Schema.Struct({ name: Schema.Literal('optimal-alie'), evaluations, search }),
  Schema.Struct({ name: Schema.Literal('optimal-ipm'), evaluations, search }),
  Schema.Struct({ name: Schema.Literal('decoy'), factor }),
  Schema.Struct({ name: Schema.Literal('worst-case'), evaluations, plan: Schema.NullOr(ForgeryPlan) }),
  Schema.Struct({
    name: Schema.Literal('file'),
    file: Schema.String,
    module: Schema.String,
    options: Schema.Record(Schema.String, Schema.Union([Schema.Finite, Schema.String, Schema.Boolean])),
    /** For an attacker that overhears nothing, and so cannot count a round: n and f as the scenario has them. */
    alone: Schema.NullOr(Schema.Struct({ workers: Schema.Int, liars: Schema.Int })),
  }),
]);
export type Attack = typeof Attack.Type;

/** Whether the attackers play different parts, so that each must be told its rank. */
export const needsRank = (attack: Readonly<Record<string, unknown>>): boolean =>
  attack['name'] === 'decoy' || attack['name'] === 'worst-case' || attack['name'] === 'file';
