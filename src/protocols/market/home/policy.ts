/** What a site's policy means for an owner's products and leases. */
import { pathOfModule } from '../../../kernel/user-code/modules.ts';
import type { Encoding } from '../../../ml/data/encoding.ts';
import {
  allows,
  allowsColumn,
  defaultPolicy,
  forbidsLeases,
  type SitePolicy,
} from '../../../ml/data/sites/site-policy.ts';
import { heldOutCount } from '../../../ml/data/sites/site-split.ts';
import { findModelCode, hasModel, trainerModel } from '../../learning/learner/installed-models.ts';
import { siteDelta } from '../../learning/private-training/site-budget.ts';
import { whyPolicyDeclines } from '../../learning/training/site-policy.ts';
import type { Limit } from '../../personal-data/budget.ts';
import { ownerAdvice } from './operations.ts';
import type { OwnerOptions } from './options.ts';
import type { LeaseTraining } from './terms.ts';

/** Why a policy keeps all persons of a product from being offered. */
export const policyExclusions = {
  tooFewPersons: "they are fewer than the policy's personsMin",
  forbiddenColumns: 'the shape has a column that the policy does not allow',
  masksRequired: ownerAdvice.masksRequired,
} as const;

/**
 * Why the policy forbids offering a product with this number of persons and these columns; undefined if it allows it.
 */
export function whyProductIsWithheld(
  policy: SitePolicy,
  persons: number,
  { columns, label, predicts, outputs }: Encoding,
): keyof typeof policyExclusions | undefined {
  if (forbidsLeases(policy)) return 'masksRequired';
  if (persons < policy.personsMin) return 'tooFewPersons';
  // A product that names no columns uses all columns of its file, so any list of allowed columns forbids it.
  if (columns === null) return policy.columns === undefined ? undefined : 'forbiddenColumns';

  const names = [...columns.map(({ column }) => column), ...(predicts === 'numbers' ? outputs : [label ?? 'label'])];
  return names.every((name) => allowsColumn(policy, name)) ? undefined : 'forbiddenColumns';
}

/** The policy's privacy budget for all leases together. It applies in addition to each person's own budget. */
export const limitOfPolicy = (policy: SitePolicy | undefined): Limit | undefined =>
  typeof policy?.epsilonMax === 'number' ? { epsilon: policy.epsilonMax, delta: siteDelta } : undefined;

/**
 * A model's path as the policy spells it. `market join` stores the path from the node's folder, so a policy may list
 * only the end of that path.
 */
function spellAsListed({ trainers = [] }: SitePolicy, module: string): string {
  const path = pathOfModule(module);
  return trainers.find((listedPath) => `/${path}`.endsWith(`/${listedPath.replace(/^\.\//u, '')}`)) ?? path;
}

/** Why an owner's policy declines the model of a lease; undefined if it does not. */
export function whyLeaseIsDeclined(options: OwnerOptions, { model }: LeaseTraining): string | undefined {
  const { policy } = options;
  if (policy === undefined || !hasModel(options, model)) return undefined;

  const code = findModelCode(options, model);
  const trainerField = code !== null && { trainer: model === trainerModel ? code : spellAsListed(policy, code) };
  const masks = forbidsLeases(policy) ? 'required' : 'optional';
  return whyPolicyDeclines({ ...policy, masks }, { model, ...trainerField, privacy: { mechanism: 'dp-sgd' } });
}

/**
 * The fewest persons that are held out for scoring. Noise would drown the scores of fewer persons, so they are used for
 * training instead, unless the policy states `heldOut`.
 */
const scoredPersonsMin = 10;

/** Whether an owner tells requesters how good their models are. Only a stored scenario may leave `score` open. */
export const sharesScores = ({ policy, score = policy ? 'on' : 'off' }: OwnerOptions): boolean =>
  score === 'on' && allows(policy?.metrics, 'accuracy');

/** How many of a lease's persons are held out from training. */
export function countHeldOut(options: OwnerOptions, persons: number): number {
  const { policy = defaultPolicy } = options;
  const count = heldOutCount(persons, policy);
  return policy.heldOut !== undefined || (sharesScores(options) && count >= scoredPersonsMin) ? count : 0;
}
