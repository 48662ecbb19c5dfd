/**
 * The additional state of a gossip learner in a training with sites, privacy noise or consents, and the questions that
 * handlers ask of that state.
 *
 * Time is counted in heartbeats (*beats*), whose interval is the option `wait`. *Figures* are the metrics that a site
 * measures on its held-out rows. ../../learning/learner/silence.ts defines when a site is *silent* or *absent*. The
 * state is part of stored runs, so its fields keep their names.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isExpected, type LeftOutReason } from '../../learning/learner/attendance.ts';
import { startLearner } from '../../learning/learner/local-learner.ts';
import { learnersOf } from '../../learning/learner/options.ts';
import type { ModelReport, ReportsBySite } from '../../learning/learner/pooling.ts';
import { judgeSilence, ruleInPeriods, silentBeatsMax } from '../../learning/learner/silence.ts';
import { joinSpending } from '../../learning/private-training/spending.ts';
import { listedSitesMax, type Contributions } from '../../learning/training/contributions.ts';
import type { EarlierFigures, PooledEvaluation } from '../../learning/training/site-figures.ts';
import { trainsAtSites, poolsMetrics } from '../../learning/training/site-metrics.ts';
import type { GossipStep, Learner } from './learner.ts';
import type { MixInput } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped } from './protocol.ts';
import type { Scoring } from './scoring.ts';

/** What this site knows of another site, from the latest status that the other site has sent. */
export type OtherSite = {
  readonly site: NodeId;
  readonly hasSpoken: boolean;
  readonly silentBeats: number;
  readonly round: number;
  readonly leftOut: LeftOutReason | null;
  readonly hasEnded: boolean;
  /** Set while the other site asks this site to score its last model. */
  readonly wantsScore?: true;
};

export type SiteState = {
  /** In id order. */
  readonly others: readonly OtherSite[];
  readonly leftOut: LeftOutReason | null;
  /** This site's number of training rows; null until it has trained. */
  readonly samples: number | null;
  /** The highest number of charged privacy steps (`stepsCharged`) that a neighbour has sent with a model. */
  readonly stepsHeard: number;
  /** Whether the neighbours' privacy steps all protected whole persons, and not only single rows. */
  readonly isHeardByPerson?: boolean;
  /** Trainings in a row that the task has refused. */
  readonly failedTrainings: number;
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
  /** The latest metrics of each site, including this site. */
  readonly reports: ReportsBySite;
  /** The pooled metrics with which this site has delivered its last model. */
  readonly evaluation: PooledEvaluation | null;
  /** Why the site ends before its last round. */
  readonly stopped: string | null;
  /** The round of the model on this site's disk. */
  readonly savedRound: number;
  readonly isDelivered: boolean;
  /** At sites: how much each site has contributed to this site's model. */
  readonly contributions?: Contributions;
  /** At sites: the same for each neighbour's model that entered the latest mix. */
  readonly countsInMix?: Readonly<Record<NodeId, Contributions>>;
  /** The progress of scoring each other's last models. Only if metrics may leave sites. */
  readonly scoring?: Scoring;
  /** Under `figures: all`: the pooled metrics of earlier rounds, with which the last model's metrics are compared. */
  readonly earlier?: EarlierFigures;
};

const silenceRuleOf = ({ wait, awaitSites }: GossipOptions) => ruleInPeriods(silentBeatsMax, wait, awaitSites);

/** `awaitSites` in beats. */
export const beatsAwaited = (options: GossipOptions): number => silenceRuleOf(options).absentFrom - 1;

/** Adds the state of a site to a new learner, in a training that needs it. */
export function startSite(learner: Learner, config: ValueMap): Learner {
  const { options, self } = learner;
  const { local } = startLearner(config, options);
  if (local === undefined) return learner;

  const initialEntryOf = (site: NodeId): OtherSite => {
    const silentBeats = isExpected(config, options, site) ? 0 : silenceRuleOf(options).absentFrom;
    return { site, hasSpoken: false, silentBeats, round: 0, leftOut: null, hasEnded: false };
  };
  const site: SiteState = {
    others: learnersOf(options)
      .filter((node) => node !== self)
      .map(initialEntryOf),
    leftOut: null,
    samples: null,
    stepsHeard: 0,
    failedTrainings: 0,
    isTaskLost: false,
    idleBeats: 0,
    early: [],
    figures: null,
    unpooled: null,
    reports: {},
    evaluation: null,
    stopped: null,
    savedRound: 0,
    isDelivered: false,
    ...(trainsAtSites(options) && options.learners.count <= listedSitesMax && { contributions: [] }),
    ...(trainsAtSites(options) && poolsMetrics(options) && { scoring: { copies: {}, scores: {}, taken: {} } }),
  };
  return { ...learner, local, site };
}

export const siteOf = ({ site }: Learner): SiteState => present(site, 'the state of a site');

export function changeSite(step: GossipStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...siteOf(step.state), ...changes } });
}

/** Whether a site neither sends nor gets models. A site that has only spent its budget goes on mixing. */
export const isExcluded = ({ leftOut }: Pick<OtherSite, 'leftOut'>): boolean => leftOut?.wantsModel === false;

/**
 * Whether the site has ended and has saved its last model. Only then does it announce its end, because the other sites
 * leave once they know of it.
 */
export const hasSafelyEnded = (learner: Learner): boolean =>
  learner.phase === 'ended' && siteOf(learner).savedRound >= learner.round;

export const isSilent = (options: GossipOptions, { silentBeats }: OtherSite): boolean =>
  judgeSilence(silenceRuleOf(options), silentBeats) !== 'heard';

/** Whether a site is no longer awaited at all. */
export const isAbsent = (options: GossipOptions, { silentBeats }: OtherSite): boolean =>
  judgeSilence(silenceRuleOf(options), silentBeats) === 'absent';

/** The other sites of the graph. */
export const membersOf = (learner: Learner): OtherSite[] =>
  siteOf(learner).others.filter((other) => !isExcluded(other) && !isSilent(learner.options, other));

/**
 * Whether the site should wait because all its neighbours are late. It would otherwise spend its privacy budget on a
 * model of its own rows alone.
 */
export function awaitsTimelyNeighbour({ site, links, options }: Learner): boolean {
  if (site === undefined || site.idleBeats > beatsAwaited(options)) return false;
  return links.every(({ isLate }) => isLate) && !site.others.every(isExcluded);
}

/** The privacy spending that the neighbours have sent with their models. */
export const neighboursSpendingOf = ({
  stepsHeard,
  isHeardByPerson,
}: NonNullable<Learner['site']>): PrivacySpending => ({
  stepsCharged: stepsHeard,
  ...(isHeardByPerson === true && { isByPerson: true }),
});

/** The fields that accompany a site's model, both in messages to its neighbours and on its disk. */
export function siteFieldsOf({
  site,
  local,
  options,
}: Learner): Pick<ModelGossiped, 'samples' | keyof PrivacySpending | 'figures' | 'contributions'> {
  if (site === undefined) return {};
  const { samples, figures, contributions } = site;
  return {
    ...(samples !== null && { samples }),
    ...(options.privacy && joinSpending([neighboursSpendingOf(site), local])),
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
