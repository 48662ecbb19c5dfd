/** The metrics by which a live worker shows its privacy budget, and how much of it is spent. They name no person. */
import type { GaugeDefinition, NodeAtRest } from '../../authoring/actors/system.ts';
import { hostSettingsOf } from '../../protocols/learning/learner/site.ts';
import type { PrivateOptions } from '../../protocols/learning/private-training/options.ts';
import { siteAccountHandle, type SiteAccount } from '../../protocols/learning/private-training/site-budget.ts';
import { findWayOfRole } from '../../protocols/learning/training/site-options.ts';
import { epsilonOf, type Budget } from '../../protocols/personal-data/budget.ts';

const optionsOf = ({ role, config }: NodeAtRest): PrivateOptions =>
  (config[findWayOfRole(role)?.key ?? ''] ?? {}) as PrivateOptions;

function mostSpent(node: NodeAtRest): number | undefined {
  const { privacy, consent } = optionsOf(node);
  if (privacy === undefined) return undefined;
  if (consent === undefined) {
    const account = node.vault().find(({ handle }) => handle === siteAccountHandle)?.value as SiteAccount | undefined;
    const { trainingNumber = 1 } = hostSettingsOf(node.config, {});
    return account?.training === trainingNumber ? epsilonOf(account.chargesOfTraining, privacy.delta) : 0;
  }
  const budgets = node
    .vault()
    .filter(({ handle }) => handle.startsWith('personal/budget/') && handle.endsWith(`/${consent.dataProduct}`));
  return budgets.reduce((most, { value }) => Math.max(most, epsilonOf((value as Budget).charges, privacy.delta)), 0);
}

export const privacyGauges: readonly GaugeDefinition[] = [
  {
    name: 'orrery_privacy_epsilon_spent',
    about: 'The most privacy budget that one person of this worker has spent.',
    kinds: ['budget-charged'],
    field: 'epsilon',
    initial: mostSpent,
  },
  {
    name: 'orrery_privacy_epsilon_budget',
    about: "The scenario's privacy budget of each person.",
    kinds: ['budget-charged'],
    field: 'budget',
    initial: (node) => optionsOf(node).privacy?.epsilon,
  },
];
