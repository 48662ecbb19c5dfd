/** The names and options of forged updates. The arithmetic of each attack is src/ml/attacks. */
import * as Schema from 'effect/Schema';
import type { AdversaryDefinition, Wrapped } from '../../../authoring/actors/adversaries/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { ForgeryPlan } from '../../../ml/attacks/worst-case/plan.ts';
import type { RawCompressionOptions } from '../../../protocols/learning/compression-options.ts';
import type { Forgery } from './forger.ts';

const krumFamily: ReadonlySet<string> = new Set(['krum', 'multi-krum', 'bulyan']);

function whyTooFewHonest(needed: number, wrapped: Wrapped | undefined, reason: string): string | undefined {
  if (wrapped === undefined || wrapped.liars === 0 || wrapped.nodes - wrapped.liars >= needed) return undefined;
  const { nodes, liars } = wrapped;
  return `${reason}, so ${needed} must stay honest, and ${nodes} workers − ${liars} Byzantine = ${nodes - liars}`;
}

function whyNotEncodable({ compression = 'off' }: RawCompressionOptions): string | undefined {
  if ((typeof compression === 'string' ? compression : compression.name) === 'off') return undefined;
  return 'no method of compression encodes NaN or infinity, so the forgery would never leave its worker: use scaling, or compression: off';
}

const needsTwoHonest: AdversaryDefinition['refuses'] = (_, wrapped) =>
  whyTooFewHonest(2, wrapped, 'the attack compares honest updates');

function whyNotPlan(plan: unknown): string | undefined {
  try {
    Schema.decodeUnknownSync(Schema.NullOr(ForgeryPlan))(plan, { onExcessProperty: 'error' });
    return undefined;
  } catch (error) {
    const cause = (error as Error).message.replaceAll(/\s+/gu, ' ');
    return `the plan is not valid (${cause}): copy one that a hunt has printed, or leave it out`;
  }
}

/** The built-in attacks. Workers and Flower's SuperNodes each make their adversaries from this list. */
export const forgeryKinds: readonly Forgery[] = [
  {
    name: 'sign-flip',
    about: 'Sends its negated update, multiplied by `factor`.',
    readsHonest: false,
    reads: { factor: 1 },
    attack: ({ factor }) => ({ name: 'sign-flip', factor: factor! }),
  },
  {
    name: 'scaling',
    about: 'Sends its update multiplied by `factor`.',
    readsHonest: false,
    reads: { factor: 10 },
    attack: ({ factor }) => ({ name: 'scaling', factor: factor! }),
  },
  {
    name: 'gaussian',
    about: 'Sends noise in the place of its update.',
    readsHonest: false,
    needsNoData: true,
    reads: { deviation: 1 },
    attack: ({ deviation }) => ({ name: 'gaussian', mean: 0, deviation: deviation! }),
  },
  {
    name: 'zero',
    about: 'Sends an update that changes nothing, as a free rider does.',
    readsHonest: false,
    needsNoData: true,
    reads: {},
    attack: () => ({ name: 'zero' }),
  },
  {
    name: 'non-finite',
    about: 'Puts NaN and infinities into its update.',
    readsHonest: false,
    needsNoData: true,
    reads: { share: 0.01 },
    refuses: ({ training = {} }) => whyNotEncodable(training),
    attack: ({ share }) => ({ name: 'non-finite', share: share! }),
  },
  {
    name: 'ipm',
    about: 'Inner product manipulation: sends the negated mean of the honest updates, multiplied by `factor`.',
    readsHonest: true,
    reads: { factor: 100 },
    attack: ({ factor }) => ({ name: 'ipm', tau: factor! }),
  },
  {
    name: 'alie',
    about:
      'A little is enough: sends the honest mean, moved by as many standard deviations as stay hidden among honest updates.',
    readsHonest: true,
    reads: { deviations: null },
    attack: ({ deviations }) => ({ name: 'alie', z: deviations ?? null }),
  },
  {
    name: 'min-max',
    about: 'Sends the honest mean, moved as far as the largest distance among honest updates hides it.',
    readsHonest: true,
    reads: { perturbation: 'std' },
    refuses: needsTwoHonest,
    attack: ({ perturbation }) => ({ name: 'min-max', perturbation: perturbation! }),
  },
  {
    name: 'min-sum',
    about: 'Sends the honest mean, moved as far as the largest sum of squared distances among honest updates hides it.',
    readsHonest: true,
    reads: { perturbation: 'std' },
    refuses: needsTwoHonest,
    attack: ({ perturbation }) => ({ name: 'min-sum', perturbation: perturbation! }),
  },
  {
    name: 'mimic',
    about: 'Sends a copy of the update of one honest worker, whose data then weigh too much.',
    readsHonest: true,
    reads: { victim: null },
    refuses(_, wrapped) {
      const victim = wrapped?.options.victim ?? 0;
      return whyTooFewHonest(victim + 1, wrapped, `mimic copies honest worker ${victim}, counted from 0`);
    },
    attack: ({ victim }) => ({ name: 'mimic', victim: victim ?? null }),
  },
  {
    name: 'fang',
    about: 'Sends an update against the signs of the honest mean, made to pass Krum or to move a trimmed mean.',
    readsHonest: true,
    reads: { against: null },
    refuses: needsTwoHonest,
    attack: ({ against }, rule) => ({
      name: 'fang',
      against: against ?? (krumFamily.has(rule.name) ? 'krum' : 'trimmed-mean'),
    }),
  },
  {
    name: 'optimal-alie',
    about: 'Like alie, with the factor that moves the result of the rule farthest in each round.',
    readsHonest: true,
    reads: { evaluations: 20, search: 'wide' },
    refuses: needsTwoHonest,
    attack: ({ evaluations, search }) => ({ name: 'optimal-alie', evaluations: evaluations!, search: search! }),
  },
  {
    name: 'optimal-ipm',
    about: 'Like ipm, with the factor that moves the result of the rule farthest in each round.',
    readsHonest: true,
    reads: { evaluations: 20, search: 'wide' },
    refuses: (_, wrapped) => whyTooFewHonest(1, wrapped, 'the attack is made of honest updates'),
    attack: ({ evaluations, search }) => ({ name: 'optimal-ipm', evaluations: evaluations!, search: search! }),
  },
  {
    name: 'decoy',
    about:
      'The first attacker sends the negated honest mean, multiplied by `factor`, and the others send the mean of that and the honest updates.',
    readsHonest: true,
    reads: { factor: 1_000 },
    attack: ({ factor }) => ({ name: 'decoy', factor: factor! }),
  },
  {
    name: 'worst-case',
    about:
      'Plays `plan`. Without one, it searches in each round the parts and the lies about rows that harm the rule most.',
    readsHonest: true,
    // A `rowsFactor` tells the committee to take the rows that these attackers claim.
    reads: { evaluations: 60, plan: null, rowsFactor: 1 },
    refuses: (sections, wrapped) => whyNotPlan(wrapped?.options.plan ?? null) ?? needsTwoHonest?.(sections, wrapped),
    attack: ({ evaluations, plan }) => ({
      name: 'worst-case',
      evaluations: evaluations!,
      plan: plan as ValueMap | null,
    }),
  },
];
