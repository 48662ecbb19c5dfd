/** What the local learner knows of its site: the training's options, and the settings of the site's owner. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Model } from '../../../ml/models/models.ts';
import type { PrivateOptions } from '../private-training/options.ts';
import type { SiteOptions } from '../training/site-options.ts';

/** The options that the sections of all ways of training have in common. */
export type CommonTrainingOptions = SiteOptions &
  PrivateOptions & {
    readonly dataset: string;
    readonly model: Model;
    readonly seed: number;
    readonly rounds: number;
    readonly rate: number;
    readonly learners?: { readonly role: string; readonly count: number };
    readonly siteMetrics?: 'shared' | 'noised' | 'local';
    readonly figures?: 'all' | 'basic';
    readonly earlyStopping?: object;
  };

/** What the host of a deployed node adds to its configuration, or its site's policy, and no scenario can set. */
export type HostSettings = {
  /** The number of the training, in a network that has several. */
  readonly trainingNumber?: number;
  /** The key of that name in the node's configuration or the site's policy; the lower one if both have it. */
  readonly epsilonMax?: number | 'off';
  /** Set if either has `masks: required`. */
  readonly requiresMasks?: true;
};

/** A node that trains. */
export interface TrainingNode {
  readonly self: NodeId;
  readonly options: CommonTrainingOptions;
  readonly host: HostSettings;
  /** Under `consent`: its rows, encrypted for each person. */
  readonly sealedRows: BlobRef | null;
}

/** Whether a training has sites, consents or noise. Its learners then ask their vaults before they use a row. */
export const guardsRows = ({ dataset, consent, privacy }: Partial<CommonTrainingOptions>): boolean =>
  dataset === 'sites' || consent !== undefined || privacy !== undefined;

/** Whether a training adds real noise, and so costs budget. */
export const costsBudget = ({ privacy }: PrivateOptions): boolean => privacy !== undefined && privacy.mock !== true;

/** Joins the settings of a node's configuration with the policy in its options, by default those of `training`. */
export function hostSettingsOf(
  config: ValueMap,
  { policy }: SiteOptions = config['training'] as SiteOptions,
): HostSettings {
  const { trainingRun, epsilonMax: ofNode } = config as HostSettings & {
    readonly trainingRun?: { readonly number: number };
  };
  const limits = [ofNode, policy?.epsilonMax];
  const numbers = limits.filter((limit) => typeof limit === 'number');
  const epsilonMax = numbers.length > 0 ? Math.min(...numbers) : limits.find((limit) => limit === 'off');
  const requiresMasks = config['masks'] === 'required' || policy?.masks === 'required';
  return {
    ...(trainingRun && { trainingNumber: trainingRun.number }),
    ...(epsilonMax && { epsilonMax }),
    ...(requiresMasks && { requiresMasks }),
  };
}
