/**
 * The additional state of a gossip learner in a training with sites, privacy noise or consents, and the questions that
 * handlers ask of that state.
 *
 * Time is counted in heartbeats (*beats*), whose interval is the option `wait`. *Figures* are the metrics that a site
 * measures on its held-out rows. ../../learning/learner/silence.ts defines when a site is *silent* or *absent*.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import { present } from '../../../kernel/assert.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isExcluded } from '../../learning/learner/attendance.ts';
import { startLearner } from '../../learning/learner/local-learner.ts';
import type { ModelReport } from '../../learning/learner/pooling.ts';
import { ruleInPeriods, silentBeatsMax } from '../../learning/learner/silence.ts';
import {
  siteTableOf,
  knownSpending,
  startSiteTable,
  type KnownSite,
  type SiteStatus,
} from '../../learning/learner/site-table.ts';
import { listedSitesMax, type Contributions } from '../../learning/training/contributions.ts';
import type { PooledEvaluation } from '../../learning/training/site-figures.ts';
import { trainsAtSites, poolsMetrics } from '../../learning/training/site-metrics.ts';
import type { GossipStep, Learner } from './learner.ts';
import type { MixInput } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped } from './protocol.ts';
import type { Scoring } from './scoring.ts';

/** What a gossiping site says of itself. `wantsScore` is set while it asks this site to score its last model. */
export type GossipStatus = SiteStatus & {
  readonly round: number;
  readonly hasEnded: boolean;
  readonly wantsScore: boolean;
};

export type OtherSite = KnownSite<GossipStatus>;

/** What a site keeps beside its table of sites. */
export type SiteState = {
  /** This site's number of training rows; null until it has trained. */
  readonly samples: number | null;
  /** Whether the device has failed at the task of the phase, which the next beat repeats. */
  readonly isTaskLost: boolean;
  /** Beats since the site last had a timely neighbour, or since it ended. */
  readonly idleBeats: number;
  /** Models of the next round. They wait for this round's mix, which must take the same models at both ends of a link. */
  readonly early: readonly { readonly from: NodeId; readonly message: ModelGossiped }[];
  /** The metrics of this site's latest evaluation that may be sent to other sites. */
  readonly figures: ModelReport | null;
  /** The model of that evaluation, until its metrics have been pooled with the neighbours' metrics. */
  readonly unpooled: { readonly round: number; readonly weights: BlobRef } | null;
  /** The pooled metrics with which this site has delivered its last model. */
  readonly evaluation: PooledEvaluation | null;
  /** The round of the model on this site's disk. */
  readonly savedRound: number;
  readonly isDelivered: boolean;
  /** At sites: how much each site has contributed to this site's model. */
  readonly contributions?: Contributions;
  /** At sites: the same for each neighbour's model that entered the latest mix. */
  readonly countsInMix?: Readonly<Record<NodeId, Contributions>>;
  /** The progress of scoring each other's last models. Only if metrics may leave sites. */
  readonly scoring?: Scoring;
};

export const silenceRuleOf = ({ wait, awaitSites }: GossipOptions) => ruleInPeriods(silentBeatsMax, wait, awaitSites);

/** `awaitSites` in beats. */
export const beatsAwaited = (options: GossipOptions): number => silenceRuleOf(options).absentFrom - 1;

/** Adds the state of a site to a new learner, in a training that needs it. */
export function startSite(learner: Learner, input: StartInput): Learner {
  const { options } = learner;
  const { local } = startLearner(input.config, options);
  if (local === undefined) return learner;

  const site: SiteState = {
    samples: null,
    isTaskLost: false,
    idleBeats: 0,
    early: [],
    figures: null,
    unpooled: null,
    evaluation: null,
    savedRound: 0,
    isDelivered: false,
    ...(trainsAtSites(options) && options.learners.count <= listedSitesMax && { contributions: [] }),
    ...(trainsAtSites(options) && poolsMetrics(options) && { scoring: { copies: {}, scores: {}, taken: {} } }),
  };
  const firstStatus: GossipStatus = { leftOut: null, round: 0, hasEnded: false, wantsScore: false };
  return { ...learner, local, site, ...startSiteTable(input, options, firstStatus) };
}

export const siteOf = ({ site }: Learner): SiteState => present(site, 'the state of a site');

export function changeSite(step: GossipStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...siteOf(step.state), ...changes } });
}

export const othersOf = (learner: Learner): readonly OtherSite[] => siteTableOf(learner).others;

/** Whether this site neither sends nor gets models. A site that has only spent its budget goes on mixing. */
export const isSelfExcluded = ({ local }: Learner): boolean => isExcluded(local!.leftOut);

export const areOthersExcluded = (learner: Learner): boolean =>
  othersOf(learner).every(({ leftOut }) => isExcluded(leftOut));

/**
 * Whether the site has ended and has saved its last model. Only then does it announce its end, because the other sites
 * leave once they know of it.
 */
export const hasSafelyEnded = (learner: Learner): boolean =>
  learner.phase === 'ended' && siteOf(learner).savedRound >= learner.round;

/** The other sites of the graph. */
export const membersOf = (learner: Learner): OtherSite[] =>
  othersOf(learner).filter(({ leftOut, presence }) => !isExcluded(leftOut) && presence === 'heard');

/**
 * Whether the site should wait because all its neighbours are late. It would otherwise spend its privacy budget on a
 * model of its own rows alone.
 */
export function awaitsTimelyNeighbour(learner: Learner): boolean {
  const { site, links, options } = learner;
  if (site === undefined || site.idleBeats > beatsAwaited(options)) return false;
  return links.every(({ isLate }) => isLate) && !areOthersExcluded(learner);
}

/** The fields that accompany a site's model, both in messages to its neighbours and on its disk. */
export function siteFieldsOf(
  learner: Learner,
): Pick<ModelGossiped, 'samples' | keyof PrivacySpending | 'figures' | 'contributions'> {
  const { site, options } = learner;
  if (site === undefined) return {};
  const { samples, figures, contributions } = site;
  return {
    ...(samples !== null && { samples }),
    ...(options.privacy && knownSpending(learner)),
    ...(figures && { figures }),
    ...(contributions && { contributions }),
  };
}

/**
 * The numbers of rows by which a mix weighs the sites' models. A robust rule gets no rows, as it counts each model
 * once.
 */
export function rowsOf(learner: Learner): Pick<MixInput, 'rows'> {
  const { options, links } = learner;
  if (options.sites === undefined || options.rule.name !== 'average' || options.rule.preAggregate !== undefined) {
    return {};
  }
  const ofNeighbours = Object.fromEntries(links.map(({ node, samples = 0 }) => [node, samples]));
  const isGraphComplete = links.length === membersOf(learner).length;
  return { rows: { own: siteOf(learner).samples ?? 0, ofNeighbours, isGraphComplete } };
}
