/** Applies the privacy limit that a site's owner has set to a training. */
import { ActRefused, type ActContext } from '../../../crypto/acts.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { encode, type ValueMap } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { VaultCall, VaultCommand } from '../../../kernel/vault.ts';
import { isAtSites } from '../private-training/options.ts';
import { chargedSiteAccount, siteAccountIn, type SiteUse } from '../private-training/site-budget.ts';
import { countSpending, type StepCount } from '../private-training/step-count.ts';
import { describeActRefusal } from '../private-training/worker-acts.ts';
import { noisesMetrics, sharesMetrics } from '../training/site-metrics.ts';
import { siteDataOf } from '../training/site-options.ts';
import { costsBudget, hostSettingsOf, type CommonTrainingOptions, type TrainingNode } from './site.ts';

type Options = CommonTrainingOptions & { readonly selection?: { readonly by: string } };

/** A digest that distinguishes sets of training rows, without revealing the name of their blob. */
const digestTrainedRows = (options: CommonTrainingOptions): string =>
  toHex(sha256Pure(encode(siteDataOf(options).train)));

/** The input of the acts that check and charge a site's account. */
export const siteUseOf = ({ options, host }: Pick<TrainingNode, 'options' | 'host'>): SiteUse => ({
  privacy: options.privacy ?? null,
  training: host.trainingNumber ?? 1,
  epsilonMax: host.epsilonMax ?? null,
  ...(options.namesPersons === true && { namesPersons: true }),
  ...(noisesMetrics(options) && { trainedRows: digestTrainedRows(options) }),
});

/** The call that adds to the site's spending; no call if the training costs no budget. */
export function spendingCalls(
  { options, host }: Pick<TrainingNode, 'options' | 'host'>,
  count: Pick<StepCount, 'steps' | 'round' | 'isFinished'>,
): VaultCall[] {
  if (!costsBudget(options)) return [];
  const { mechanism, noiseMultiplier } = options.privacy!;
  const isByPerson = mechanism === 'dp-sgd' && options.namesPersons === true;
  const budget = isAtSites(options) && { privacy: options.privacy! };
  return [countSpending.call({ ...count, ...budget, training: host.trainingNumber ?? 1, noiseMultiplier, isByPerson })];
}

/** The ticket of a request that counts the spending without charging anything. */
export const countingTicket = 'steps charged';

/** Reads the site's spending from its vault, and notes there whether the training is finished. */
export function requestSpending(site: Pick<TrainingNode, 'options' | 'host'>, isFinished: boolean): VaultCommand[] {
  const calls = spendingCalls(site, { steps: 0, isFinished });
  return calls.length === 0 ? [] : [{ type: 'vault', ticket: countingTicket, calls }];
}

/**
 * Whether a training with `privacy` would still release something without noise or without a charge. No deployable
 * scenario gives such options, but a site gets them ready-made from its coordinator, and so checks them itself.
 */
function bypassesNoise(options: Options): boolean {
  const { privacy, secureAggregation, consent } = options;
  if (privacy === undefined) return false;
  // DP-FedAvg adds its noise while it masks, and under `consent` the site's account is not charged.
  const isMasked = privacy.mechanism === 'dp-fedavg' && secureAggregation !== undefined;
  const isNoised = privacy.mechanism === 'dp-sgd' || isMasked;
  const sendsLoss = options.selection?.by === 'oort';
  return !isNoised || consent !== undefined || sharesMetrics(options) || sendsLoss;
}

/** Why a site stays out of a training. Other nodes may be told `refused`, and `notes` are only for the site's owner. */
interface Declining {
  readonly refused: string;
  readonly notes: readonly string[];
}

const withoutNotes = (refused: string): Declining => ({ refused, notes: [] });

/** A further sentence about a limit that the owner's settings do not show. */
function originOfLimit({ epsilonMax }: SiteUse, vault: Pick<ActContext, 'get'>): string[] {
  const { limit } = siteAccountIn(vault);
  if (epsilonMax !== null || limit === null) return [];
  const origin = "the site's first private training, or an earlier epsilonMax";
  return [`No epsilonMax is set: ${origin}, set the limit of ε = ${limit.epsilon}`];
}

/** A site stays out of a training whose first round it cannot pay for, so it sends no metrics either. */
function judgeTraining(config: ValueMap, vault: Pick<ActContext, 'get'>, sectionKey: string): Declining | null {
  const options = config[sectionKey] as ValueMap & Options;
  if (sectionKey !== 'training' && options.secureAggregation !== undefined) {
    return withoutNotes('the training claims masks, which only federated rounds have');
  }
  if (config['masks'] === 'required' && options.secureAggregation === undefined) {
    return withoutNotes('the site requires masks, and the training has no secureAggregation');
  }
  const use = siteUseOf({ options, host: hostSettingsOf(config, options) });
  try {
    if (!isAtSites(options)) {
      // A trainer could read the site's data in such a training too.
      const limit = use.epsilonMax ?? siteAccountIn(vault).limit ?? 'off';
      const why = 'the site has a privacy limit, which needs `dataset: sites` (its owner can write epsilonMax: off)';
      return limit === 'off' ? null : { refused: why, notes: originOfLimit(use, vault) };
    }
    if (bypassesNoise(options)) {
      return withoutNotes('the training has privacy, but would send updates or metrics without noise');
    }
    // A site that restarts after its last charge still gets the model.
    const hasPaid = use.privacy !== null && siteAccountIn(vault).training === use.training;
    if (!hasPaid) chargedSiteAccount(vault, use);
    return null;
  } catch (error) {
    if (!(error instanceof ActRefused)) throw error;
    const isCausedByLimit = ['noiseRequired', 'spentSiteBudget'].includes(error.message);
    return { refused: describeActRefusal(error.message), notes: isCausedByLimit ? originOfLimit(use, vault) : [] };
  }
}

/** The reason why a site stays out of a training, which other nodes may hear; null if it takes part. */
export function whySiteDeclines(
  config: ValueMap,
  vault: Pick<ActContext, 'get'>,
  sectionKey: string = 'training',
): string | null {
  return judgeTraining(config, vault, sectionKey)?.refused ?? null;
}

/** The notes that only the site's owner gets, in addition to the reason of `whySiteDeclines`. */
export function notesOnDeclining(
  config: ValueMap,
  vault: Pick<ActContext, 'get'>,
  sectionKey: string = 'training',
): readonly string[] {
  return judgeTraining(config, vault, sectionKey)?.notes ?? [];
}
