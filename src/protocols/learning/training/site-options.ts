/**
 * What the roles of a training know when each site keeps its data (`dataset: sites`, docs/learning/data.md).
 *
 * A *site* is an organisation, such as a hospital, whose node trains on rows that never leave it. A *way of training*
 * is one of the four built-in methods: federated rounds, a swarm, FedBuff, or gossip averaging.
 */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { OwnFormat } from '../../../ml/data/own-options.ts';
import { bindFigures, defaultPolicy, type SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import type { Strategy } from '../../../ml/strategies/strategy.ts';

/** A way of training: the key of its section, and the role whose nodes have the data. */
export type TrainingWay = { readonly key: string; readonly role: string };

export const federatedRounds: TrainingWay = { key: 'training', role: 'worker' };

/** All ways of training that can have sites, noise and consents. */
export const trainingWays: readonly TrainingWay[] = [
  federatedRounds,
  { key: 'swarm', role: 'swarm-peer' },
  { key: 'asynchronous', role: 'async-worker' },
  { key: 'gossip-averaging', role: 'gossip-learner' },
];

/** The way in which the nodes of a role train on their own rows; undefined for any other role. */
export const findWayOfRole = (role: string | undefined): TrainingWay | undefined =>
  trainingWays.find((way) => way.role === role);

/** Whether the nodes of a role train on their own rows, in any way of training. */
export const isTrainingRole = (role: string | undefined): boolean => findWayOfRole(role) !== undefined;

/** Input of code that all ways of training share. Without `way`, it serves federated rounds. */
export type WithWay<Input> = Input & { readonly way?: TrainingWay };

/** What holds for all sites. */
export type Sites = {
  /** Null where the trainer reads the data. */
  readonly format: OwnFormat | null;
  /** The largest count that one site may report. */
  readonly samplesMax: number;
  /** See `PartialSum`. */
  readonly samplesUnit: number;
  /** The section that messages name, if it is not `training`. */
  readonly sectionKey?: string;
};

/** A site's own data as encoded data sets. No record and no message may name these blobs. */
export type SiteData = {
  /** Null where the trainer reads the data; `test` also where nothing is held out. */
  readonly train: BlobRef | null;
  readonly test: BlobRef | null;
  /** Rows, or under DP-SGD the persons, also those without a usable row. */
  readonly samples: number;
  readonly testSamples: number;
  /** For statistics with noise, which have no samples: the persons that they cover. */
  readonly noisedPersons?: number;
  /** Under `siteMetrics: noised`: the held-out rows behind a score, if the policy lets one out. */
  readonly scored?: BlobRef;
  /** The fewest rows behind an update of local steps, where a person may have several. */
  readonly rowsMin?: number;
  /** The fewest rows of a step, where a person may have several. */
  readonly batchMin?: number;
  /** Set if too few persons are held out for their figures to leave the site. */
  readonly keepsTestFigures?: true;
  /** Set if each held-out class has enough persons for its counts to leave the site. */
  readonly releasesClasses?: true;
};

/** Why a site's data do not fit the scenario. The text quotes none of the data, so it may be sent to other nodes. */
export type SiteRefusal = { readonly refused: string };

export type SiteOptions = {
  readonly sites?: Sites;
  /** As that of `sites`, for a large data set that is dealt to the workers. */
  readonly samplesUnit?: number;
  /** Only in the configuration of that site's worker. */
  readonly site?: SiteData | SiteRefusal;
  /** Only at that site's worker. A deployed site always has a policy, and a simulated site if it has a policy.yaml. */
  readonly policy?: SitePolicy;
  /** Only at a site under `privacy`, for its account and the artifact: whether a column identifies its persons. */
  readonly namesPersons?: boolean;
};

/** The policy that a site follows: its own, or else the default one. */
export const policyOf = (options: SiteOptions): SitePolicy =>
  bindFigures(
    options.policy ?? defaultPolicy,
    (options as { readonly strategy?: Strategy }).strategy?.algorithm !== undefined,
  );

const unread: SiteData = { train: null, test: null, samples: 0, testSamples: 0 };

/** The data of a worker's site. There are none where the trainer reads them, or where they were refused. */
export const siteDataOf = ({ site = unread }: SiteOptions): SiteData => ('refused' in site ? unread : site);

/** The field that tasks and acts need to weigh updates of many rows. */
export function unitField({ sites, samplesUnit = sites?.samplesUnit }: SiteOptions): { readonly samplesUnit?: number } {
  return samplesUnit === undefined ? {} : { samplesUnit };
}

/**
 * Why a site's count of samples is refused; undefined if it is valid. The text omits the count, which secure
 * aggregation would hide.
 */
export function faultOfCount(samples: number, sites: Pick<Sites, 'samplesMax' | 'sectionKey'>): string | undefined {
  const { samplesMax, sectionKey = federatedRounds.key } = sites;
  if (samples > samplesMax) return `its count of samples is above the ${samplesMax} of ${sectionKey}.sites.samplesMax`;
  return Number.isInteger(samples) && samples >= 1 ? undefined : 'its count of samples is not a whole number from 1';
}

/**
 * The least batch from `batch` on in which no step, not even the last, has fewer persons than the policy's `groupMin`.
 * After a step on one row with a suitable rate, the bias of a regression is that row's target.
 */
export function batchAtSite(
  batch: number,
  rows: number,
  { groupMin }: SitePolicy,
  batchMin: number = groupMin,
): number {
  let size = Math.max(batch, batchMin);
  while (size < rows && rows % size > 0 && rows % size < batchMin) size += 1;
  return size;
}

/**
 * The batch of a training of so many full steps. At a site, a step has at least the policy's `groupMin` persons, and an
 * update at least `personsMin`.
 */
export function batchOfSteps(options: SiteOptions & { readonly batch: number }, steps: number): number {
  if (options.sites === undefined) return options.batch;
  const { groupMin, personsMin } = policyOf(options);
  const { rowsMin = personsMin, batchMin = groupMin } = siteDataOf(options);
  return Math.max(options.batch, batchMin, Math.ceil(samplesForDistinct(rowsMin) / steps));
}

/**
 * How many consecutive samples hold at least so many different rows. A round may span the end of one pass through the
 * rows and the start of the next, which has another order, and so take each row twice.
 */
export const samplesForDistinct = (rows: number): number => 2 * rows - 1;
