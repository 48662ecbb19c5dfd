/** A site's privacy limit, as its worker applies it to a training. */
import { ActRefused, type ActContext } from '../../../crypto/acts.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isAtSites } from '../../../protocols/learning/private-training/options.ts';
import {
  chargedSiteAccount,
  siteAccountIn,
  type SiteUse,
} from '../../../protocols/learning/private-training/site-budget.ts';
import { refusalWords } from '../../../protocols/learning/private-training/worker-acts.ts';
import {
  selectionNeedsMetrics,
  trainingOptionsOf,
  type TrainingOptions,
} from '../../../protocols/learning/training/options.ts';
import { sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { hostSettingsOf, type HostSettings, type WorkerContext } from './context.ts';

export const siteUseOf = (worker: HostSettings & Pick<WorkerContext, 'options'>): SiteUse => ({
  privacy: worker.options.privacy ?? null,
  training: worker.trainingNumber ?? 1,
  epsilonMax: worker.epsilonMax ?? null,
});

/** No deployable scenario gives such options, but a site gets them ready-made from its coordinator. */
function bypassesNoise(options: TrainingOptions): boolean {
  const { privacy, secureAggregation, consent } = options;
  if (privacy === undefined) return false;
  // DP-FedAvg adds its noise while it masks, and under `consent` the site's account is not charged.
  const isMasked = privacy.mechanism === 'dp-fedavg' && secureAggregation !== undefined;
  const isNoised = privacy.mechanism === 'dp-sgd' || isMasked;
  return !isNoised || consent !== undefined || sharesMetrics(options) || selectionNeedsMetrics(options);
}

/** A further sentence about a limit that the owner's settings do not show. */
function originOfLimit({ epsilonMax }: SiteUse, vault: Pick<ActContext, 'get'>): string {
  const { limit } = siteAccountIn(vault);
  if (epsilonMax !== null || limit === null) return '';
  return `. No epsilonMax is set: the site's first private training, or an earlier epsilonMax, set the limit of ε = ${limit.epsilon}`;
}

/** A site stays out of a training whose first round it cannot pay for, so it sends no metrics either. */
export function whySiteDeclines(config: ValueMap, vault: Pick<ActContext, 'get'>): string | null {
  const options = trainingOptionsOf(config);
  if (config['masks'] === 'required' && options.secureAggregation === undefined) {
    return 'the site requires masks, and the training has no secureAggregation';
  }
  const use = siteUseOf({ options, ...hostSettingsOf(config) });
  try {
    if (!isAtSites(options)) {
      // A trainer could read the site's data in such a training too.
      const limit = use.epsilonMax ?? siteAccountIn(vault).limit ?? 'off';
      const why = 'the site has a privacy limit, which needs `dataset: sites` (its owner can write epsilonMax: off)';
      return limit === 'off' ? null : why + originOfLimit(use, vault);
    }
    if (bypassesNoise(options)) return 'the training has privacy, but would send updates or metrics without noise';
    // A site that restarts after its last charge still gets the model.
    const hasPaid = use.privacy !== null && siteAccountIn(vault).training === use.training;
    if (!hasPaid) chargedSiteAccount(vault, use);
    return null;
  } catch (error) {
    if (!(error instanceof ActRefused)) throw error;
    const isOfLimit = ['noiseRequired', 'spentSiteBudget'].includes(error.message);
    return refusalWords(error.message) + (isOfLimit ? originOfLimit(use, vault) : '');
  }
}
