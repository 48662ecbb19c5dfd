/** What a scenario may set under `owner`: the code that an owner has installed, its policy, and how much it computes. */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { between, SectionRefused, type PrepareInput, type SectionDefinition } from '../../define.ts';
import { installingHooks, ModelFiles, trainerModel } from '../../learning/learner/installed-models.ts';
import { PolicyWords } from '../../learning/training/site-policy-words.ts';
import { trainerWords } from '../../learning/training/trainer.ts';
import { described, withDefault } from '../../quantities.ts';

const Words = Schema.Struct({
  models: described(
    withDefault(ModelFiles, {}),
    'TypeScript files of models, by the name under which a lease asks for one.',
  ),
  trainer: described(
    trainerWords.trainer,
    `The command of a trainer that adds noise. Its model is named ${trainerModel}.`,
  ),
  foreignWeights: described(
    Schema.optionalKey(Schema.Boolean),
    'Lets the trainer start from weights that a requester chose, as a joint lease needs. It must then fail on no row.',
  ),
  policy: described(
    Schema.optionalKey(PolicyWords),
    "The keys of a site's policy.yaml. A deployed owner's node key policy replaces it.",
  ),
  result: described(
    Schema.optionalKey(Schema.Literals(['full', 'brief'])),
    "With full, an owner holds persons out, and gives the model's noised score on them. The default with a policy, and from draws 5 on.",
  ),
  roundGflopMax: described(
    withDefault(between(1, 1_000_000_000), 100),
    'Billions of floating-point operations of one round. A larger lease is refused.',
  ),
});

/** In a prepared section, `models` has the ids of modules in place of their paths. */
export type OwnerOptions = typeof Words.Type;

const wordsOf = (section: ValueMap): OwnerOptions => section as OwnerOptions;

/** A protection that leases lack is refused, and never dropped. */
function findUnmetDemand({ masks, approval }: Partial<SitePolicy> = {}): string | undefined {
  if (masks === 'required') {
    return 'its policy requires masks, which no lease has: give the owner a policy without them';
  }
  if (approval !== 'required') return undefined;
  return 'its policy requires approval, but an offer approves all leases on its terms: give the owner a policy without it';
}

const warnOfIdleKeys = ({ files }: Partial<SitePolicy> = {}): string[] =>
  files === undefined ? [] : ["An owner reads only the rows that it enrols, so its policy's files have no effect."];

function prepare(section: ValueMap, input: PrepareInput): ValueMap {
  const unmet = findUnmetDemand(wordsOf(section).policy);
  if (unmet !== undefined) throw new SectionRefused(unmet, ['policy']);
  return installingHooks.prepare(section, input);
}

export const ownerSection: SectionDefinition = {
  key: 'owner',
  about: 'The models that an owner of data has installed. It runs no code of a requester.',
  schema: Words,
  ...installingHooks,
  prepare,
  withDefaults: (section, { draws = 1 }) => (draws >= 5 ? { result: 'full', ...section } : section),
  advise: (section) => warnOfIdleKeys(wordsOf(section).policy),
  followPolicy(policy) {
    const refused = findUnmetDemand(policy);
    const notes = warnOfIdleKeys(policy).map((warning) => `warning: ${warning}`);
    return refused === undefined ? { options: { policy }, notes } : { refused, notes };
  },
};

export const ownerOptionsOf = (config: ValueMap): OwnerOptions => config[ownerSection.key] as OwnerOptions;
