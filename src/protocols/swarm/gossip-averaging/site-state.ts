/** What a gossip learner knows in a training with sites, noise or consents. Its time counts in beats, one each `wait`. */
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
import { hasFullResult, poolsMetrics } from '../../learning/training/site-metrics.ts';
import type { GossipStep, Learner } from './learner.ts';
import type { MixInput } from './mixing.ts';
import type { GossipOptions } from './options.ts';
import type { ModelGossiped } from './protocol.ts';
import type { Scoring } from './scoring.ts';

/** Another site, by its latest status. */
export type OtherSite = {
  readonly site: NodeId;
  readonly hasSpoken: boolean;
  readonly silentBeats: number;
  readonly round: number;
  readonly leftOut: LeftOutReason | null;
  readonly hasEnded: boolean;
  /** Set while it asks this site to score its last model. */
  readonly wantsScore?: true;
};

export type SiteState = {
  /** In id order. */
  readonly others: readonly OtherSite[];
  readonly leftOut: LeftOutReason | null;
  /** Its count of rows; null until it has trained. */
  readonly samples: number | null;
  /** The highest count that came with a neighbour's model. */
  readonly stepsHeard: number;
  /** Whether all those counts were of whole persons. */
  readonly isHeardByPerson?: boolean;
  /** Trainings in a row that the task has refused. */
  readonly failedTrainings: number;
  /** Whether the device has failed at the task of the phase, which the next beat repeats. */
  readonly isTaskLost: boolean;
  /** Beats since the site last had a timely neighbour, or since it ended. */
  readonly idleBeats: number;
  /** Models of the next round. They wait for this round's mix, which must take the same models at both ends of a link. */
  readonly early: readonly { readonly from: NodeId; readonly message: ModelGossiped }[];
  /** What may leave of its latest evaluation. */
  readonly figures: ModelReport | null;
  /** The model of that evaluation, until it is pooled with the neighbours' figures. */
  readonly unpooled: { readonly round: number; readonly weights: BlobRef } | null;
  readonly reports: ReportsBySite;
  /** The figures that it has delivered. */
  readonly evaluation: PooledEvaluation | null;
  /** Why the site ends before its last round. */
  readonly stopped: string | null;
  /** The round of the model on its disk. */
  readonly savedRound: number;
  readonly isDelivered: boolean;
  /** Under `result: full`: which sites are in its model, and by neighbour in the models of its latest mix. */
  readonly contributions?: Contributions;
  readonly countsInMix?: Readonly<Record<NodeId, Contributions>>;
  /** Under `result: full`, if figures may leave sites. */
  readonly scoring?: Scoring;
  /** Under `figures: all`: what the last model's figures are compared with. */
  readonly earlier?: EarlierFigures;
};

const ruleOf = ({ wait, awaitSites }: GossipOptions) => ruleInPeriods(silentBeatsMax, wait, awaitSites);

/** `awaitSites` in beats. */
export const beatsAwaited = (options: GossipOptions): number => ruleOf(options).absentFrom - 1;

/** Adds the state of a site to a new learner, in a training that needs it. */
export function startSite(learner: Learner, config: ValueMap): Learner {
  const { options, self } = learner;
  const { local } = startLearner(config, options);
  if (local === undefined) return learner;

  const firstOf = (site: NodeId): OtherSite => {
    const silentBeats = isExpected(config, options, site) ? 0 : ruleOf(options).absentFrom;
    return { site, hasSpoken: false, silentBeats, round: 0, leftOut: null, hasEnded: false };
  };
  const site: SiteState = {
    others: learnersOf(options)
      .filter((node) => node !== self)
      .map(firstOf),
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
    ...(hasFullResult(options) && options.learners.count <= listedSitesMax && { contributions: [] }),
    ...(hasFullResult(options) && poolsMetrics(options) && { scoring: { copies: {}, scores: {}, taken: {} } }),
  };
  return { ...learner, local, site };
}

export const siteOf = ({ site }: Learner): SiteState => present(site, 'the state of a site');

export function changeSite(step: GossipStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...siteOf(step.state), ...changes } });
}

/** Whether a site neither sends nor gets models. A site that has only spent its budget goes on mixing. */
export const isExcluded = ({ leftOut }: Pick<OtherSite, 'leftOut'>): boolean => leftOut?.wantsModel === false;

/** Others leave once a site has ended, so it says so only when a crash can no longer take its model. */
export const hasSafelyEnded = (learner: Learner): boolean =>
  learner.phase === 'ended' && siteOf(learner).savedRound >= learner.round;

export const isSilent = (options: GossipOptions, { silentBeats }: OtherSite): boolean =>
  judgeSilence(ruleOf(options), silentBeats) !== 'heard';

/** Whether a site is no longer awaited at all. */
export const isAbsent = (options: GossipOptions, { silentBeats }: OtherSite): boolean =>
  judgeSilence(ruleOf(options), silentBeats) === 'absent';

/** The other sites of the graph. */
export const membersOf = (learner: Learner): OtherSite[] =>
  siteOf(learner).others.filter((other) => !isExcluded(other) && !isSilent(learner.options, other));

/** A site without a timely neighbour waits, instead of spending its budget on a model of its own rows alone. */
export function lacksCompany({ site, links, options }: Learner): boolean {
  if (site === undefined || site.idleBeats > beatsAwaited(options)) return false;
  return links.every(({ isLate }) => isLate) && !site.others.every(isExcluded);
}

/** The spending that came with the neighbours' models. */
export const heardSpending = ({ stepsHeard, isHeardByPerson }: NonNullable<Learner['site']>): PrivacySpending => ({
  stepsCharged: stepsHeard,
  ...(isHeardByPerson === true && { isByPerson: true }),
});

/** What goes with a site's model, to its neighbours and to its disk. */
export function siteFieldsOf({
  site,
  local,
  options,
}: Learner): Pick<ModelGossiped, 'samples' | keyof PrivacySpending | 'figures' | 'contributions'> {
  if (site === undefined) return {};
  const { samples, figures, contributions } = site;
  return {
    ...(samples !== null && { samples }),
    ...(options.privacy && joinSpending([heardSpending(site), local])),
    ...(figures && { figures }),
    ...(contributions && { contributions }),
  };
}

/** The counts by which sites weigh their models. A robust rule counts each model once. */
export function rowsOf(learner: Learner): Pick<MixInput, 'rows'> {
  const { options, links } = learner;
  if (options.sites === undefined || options.rule.name !== 'average' || options.rule.preAggregate !== undefined) {
    return {};
  }
  const ofNeighbours = Object.fromEntries(links.map(({ node, samples = 0 }) => [node, samples]));
  const isGraphComplete = links.length === membersOf(learner).length;
  return { rows: { own: siteOf(learner).samples ?? 0, ofNeighbours, isGraphComplete } };
}
