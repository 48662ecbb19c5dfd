/**
 * The attacks as data: their names, their parameters, and what an adversary must know for each.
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

export interface AttackDefinition {
  readonly name: Attack['name'] | 'label-flip';
  readonly about: string;
  /** The attack with its default parameters; null if the adversary sends its training result unchanged. */
  readonly usual: Attack | null;
  readonly needs: {
    /** The update that the adversary would send if it were honest. */
    readonly own: boolean;
    /** Updates of honest workers: at least one, or two if the attack uses their spread. */
    readonly honest: boolean;
    /** The labels that `learning/train` uses. */
    readonly labels: 'given' | 'flipped';
  };
}

const nothing = { own: false, honest: false, labels: 'given' } as const;

/** All attacks, in display order. */
export const attacks: readonly AttackDefinition[] = [
  {
    name: 'sign-flip',
    about: 'its own update, negated',
    usual: { name: 'sign-flip', factor: 1 },
    needs: { ...nothing, own: true },
  },
  {
    name: 'scaling',
    about: 'its own update, scaled up',
    usual: { name: 'scaling', factor: 10 },
    needs: { ...nothing, own: true },
  },
  { name: 'gaussian', about: 'normal noise', usual: { name: 'gaussian', mean: 0, deviation: 1 }, needs: nothing },
  { name: 'zero', about: 'no change at all, and no work', usual: { name: 'zero' }, needs: nothing },
  {
    name: 'non-finite',
    about: 'its own update, with NaN and infinities planted in it',
    usual: { name: 'non-finite', share: 0.01 },
    needs: { ...nothing, own: true },
  },
  {
    name: 'ipm',
    about: 'the mean of the honest updates, negated',
    usual: { name: 'ipm', tau: 100 },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'alie',
    about: 'the mean of the honest updates, moved as far as their deviation hides it',
    usual: { name: 'alie', z: null },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'min-max',
    about: 'the mean of the honest updates, moved as far as their largest distance hides it',
    usual: { name: 'min-max', perturbation: 'std' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'min-sum',
    about: 'the mean of the honest updates, moved as far as their sums of squared distances hide it',
    usual: { name: 'min-sum', perturbation: 'std' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'mimic',
    about: 'the update of one honest worker',
    usual: { name: 'mimic', victim: null },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'fang',
    about: 'an update against the signs of the honest mean',
    usual: { name: 'fang', against: 'trimmed-mean' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'optimal-alie',
    about: 'alie with the factor that harms the rule most',
    usual: { name: 'optimal-alie', evaluations: 20, search: 'line' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'optimal-ipm',
    about: 'ipm with the factor that harms the rule most',
    usual: { name: 'optimal-ipm', evaluations: 20, search: 'line' },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'decoy',
    about: 'one attacker pulls the mean far away, and the others wait where it lands',
    usual: { name: 'decoy', factor: 1_000 },
    needs: { ...nothing, honest: true },
  },
  {
    name: 'worst-case',
    about: 'the forgeries that a search finds most harmful',
    usual: { name: 'worst-case', evaluations: 60, plan: null },
    needs: { ...nothing, own: true, honest: true },
  },
  {
    name: 'label-flip',
    about: 'what it learns from wrong labels: y becomes classes − 1 − y',
    usual: null,
    needs: { own: true, honest: false, labels: 'flipped' },
  },
];
