/**
 * What a node knows of the other sites of a training: their statuses, their silence, their metrics and their spending.
 *
 * FedBuff's server keeps such a table, and so does each node of a swarm or of gossip. Each of these ways of training
 * carries the statuses in its own messages. coordinator.ts has the rules that they share with federated rounds.
 *
 * A site reports only on itself, so no site can have another one left out.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { joinCounts } from '../private-training/spending.ts';
import { defined } from '../round-commit/carried.ts';
import { keepEarlier } from '../training/earlier-figures.ts';
import { toShortText } from '../training/messages.ts';
import { declinersOf } from '../training/options.ts';
import type { EarlierFigures, PooledEvaluation } from '../training/site-figures.ts';
import { isFailing, type LeftOutReason } from './attendance.ts';
import { finishModel, namesOf, noteAttendance, siteRefused } from './coordinator.ts';
import type { FinalModel } from './delivery.ts';
import type { LocalState } from './local-learner.ts';
import { observation } from './observations.ts';
import { learnersOf, type LearnerOptions } from './options.ts';
import { addSiteReport, roundPooled, type ModelReport, type ReportsBySite } from './pooling.ts';
import { judgeSilence, type Presence, type SilenceRule } from './silence.ts';
import { guardsRows } from './site.ts';

/** What a site says of itself: why it trains no more, and whether its latest training has failed. */
export type SiteStatus = { readonly leftOut: LeftOutReason | null; readonly isFailing?: boolean };

type NamedStatus = SiteStatus & { readonly site: NodeId };

/** A site with its latest status, to which a way of training may add fields. */
export type KnownSite<Status extends SiteStatus = SiteStatus> = Status & {
  readonly site: NodeId;
  readonly hasSpoken: boolean;
  /** The periods that `countPeriod` has counted since the site's latest message, and the judgement of that silence. */
  readonly silentPeriods: number;
  readonly presence: Presence;
};

export type SiteTable<Status extends SiteStatus = SiteStatus> = {
  /** All sites but the node's own, in the order of `learnersOf`. */
  readonly others: readonly KnownSite<Status>[];
  /** The latest metrics of each site, including the node's own. */
  readonly reports: ReportsBySite;
  /** Under `figures: all`: the pooled metrics of earlier rounds, with which those of the last model are compared. */
  readonly earlier?: EarlierFigures;
  /** The highest privacy spending that the node has heard of. */
  readonly spending: PrivacySpending;
  /** Why the training ends before its last round. */
  readonly stopped: string | null;
};

/** The part of a role's state that these functions read. Only a node that is a site itself has `local`. */
interface TableKeeper<Status extends SiteStatus = SiteStatus> {
  readonly self: NodeId;
  readonly options: LearnerOptions;
  readonly local?: LocalState;
  siteTable?: SiteTable<Status>;
}

/** The part of a role's step that these functions use. They replace `state.siteTable`, and issue observations. */
interface TableStep<Status extends SiteStatus = SiteStatus> {
  readonly state: TableKeeper<Status>;
  issue(command: RecordCommand): void;
}

/**
 * The table in a role's first state, if the training has sites, noise or consents. A site that is not in the
 * network, or has declined the training, is absent until it speaks.
 */
export function startSiteTable<Status extends SiteStatus>(
  { self, config }: { readonly self: NodeId; readonly config: ValueMap },
  options: LearnerOptions,
  firstStatus: Status,
): { siteTable?: SiteTable<Status> } {
  if (!guardsRows(options)) return {};
  const inNetwork = (config['known'] as Readonly<Record<string, readonly NodeId[]>>)[options.learners.role] ?? [];
  const expected = new Set(inNetwork).difference(new Set(declinersOf(config).decliners));
  const others = learnersOf(options)
    .filter((site) => site !== self)
    .map((site): KnownSite<Status> => {
      const presence = expected.has(site) ? 'heard' : 'absent';
      return { ...firstStatus, site, hasSpoken: false, silentPeriods: 0, presence };
    });
  return { siteTable: { others, reports: {}, spending: {}, stopped: null } };
}

export const siteTableOf = <Status extends SiteStatus>(node: TableKeeper<Status>): SiteTable<Status> =>
  present(node.siteTable, 'the table of sites');

export function changeSiteTable<Status extends SiteStatus>(
  { state }: TableStep<Status>,
  changes: Partial<SiteTable<Status>>,
): void {
  state.siteTable = { ...siteTableOf(state), ...changes };
}

// Attendance

/** The statuses of all sites. That of the node's own site comes first. */
export function listSites(node: TableKeeper): NamedStatus[] {
  const own = node.local && { site: node.self, leftOut: node.local.leftOut ?? null, isFailing: isFailing(node) };
  return [...(own ? [own] : []), ...siteTableOf(node).others];
}

export const findOther = <Status extends SiteStatus>(node: TableKeeper<Status>, site: NodeId) =>
  siteTableOf(node).others.find((other) => other.site === site);

/** Replaces the entry of a site from which a message has come. */
export function noteAlive<Status extends SiteStatus>(step: TableStep<Status>, entry: KnownSite<Status>): void {
  const heard: KnownSite<Status> = { ...entry, silentPeriods: 0, presence: 'heard' };
  const others = siteTableOf(step.state).others.map((other) => (other.site === entry.site ? heard : other));
  changeSiteTable(step, { others });
}

/** Takes a site's status, and warns if the site has just been left out. Its reason is untrusted text. */
export function noteStatus<Status extends SiteStatus>(step: TableStep<Status>, site: NodeId, status: Status): void {
  const before = present(findOther(step.state, site), 'a known site');
  const leftOut = status.leftOut && { ...status.leftOut, reason: printable(status.leftOut.reason) };
  if (leftOut !== null && before.leftOut === null) step.issue(siteRefused(site, leftOut.reason));
  noteAlive(step, { ...before, ...status, leftOut, hasSpoken: true });
}

/** Counts one period of the node's timer as silence of every site. */
export function countPeriod(step: TableStep, rule: SilenceRule): void {
  const others = siteTableOf(step.state).others.map((other): KnownSite => {
    const silentPeriods = other.silentPeriods + 1;
    return other.presence === 'absent'
      ? other
      : { ...other, silentPeriods, presence: judgeSilence(rule, silentPeriods) };
  });
  changeSiteTable(step, { others });
}

/** The sites that have yet to speak, and are still awaited. */
export const listUnheard = <Status extends SiteStatus>(node: TableKeeper<Status>): KnownSite<Status>[] =>
  siteTableOf(node).others.filter(({ hasSpoken, presence }) => !hasSpoken && presence !== 'absent');

/** Warns that the first round waits, in the period in which an unheard site has missed `periods` of them. */
export function warnOfUnheard(step: TableStep, periods: number): void {
  const unheard = listUnheard(step.state);
  if (!unheard.some(({ silentPeriods }) => silentPeriods === periods)) return;
  const named = `${unheard.length} of ${step.state.options.learners.count} sites (${fewOf(namesOf(unheard))})`;
  const warning = `the training waits for ${named}, at most for the time of awaitSites`;
  step.issue(observation('sites-absent', { warning }));
}

// Pooling

/** Keeps a site's metrics of a model. Only a training at sites has any. */
export function noteReport(step: TableStep, site: NodeId, report: ModelReport | undefined): void {
  const { sites } = step.state.options;
  if (sites === undefined || report === undefined) return;
  changeSiteTable(step, { reports: addSiteReport(siteTableOf(step.state).reports, site, report, sites) });
}

/** Observes the pooled metrics of a round's model, and keeps what later models are compared with. */
export function closePool(
  step: TableStep,
  { round, weights }: { readonly round: number; readonly weights: BlobRef },
  evaluation: PooledEvaluation | undefined,
): void {
  changeSiteTable(step, keepEarlier(step.state.options, siteTableOf(step.state).earlier, evaluation));
  step.issue(roundPooled(round, weights, evaluation));
}

// Stopping

/** Ends the training before its last round. The reason is delivered with the model. */
export function stopTraining(step: TableStep, reason: string): void {
  changeSiteTable(step, { stopped: toShortText(reason) });
}

/** The reason of the stop, unless the node has since taken the model of the planned last round from another node. */
export function stoppedField({ siteTable, options }: TableKeeper, round: number): { readonly stopped?: string } {
  return typeof siteTable?.stopped === 'string' && round < options.rounds ? { stopped: siteTable.stopped } : {};
}

// Delivery

/** Notes the spending that comes with a message. It counts even if the update that it paid for is never applied. */
export function noteSpending(step: TableStep, stated: PrivacySpending): void {
  if (!stated.stepsCharged) return;
  changeSiteTable(step, { spending: joinCounts([siteTableOf(step.state).spending, stated]) });
}

/** The highest spending of the other sites, of the node's own site and of a model. */
export const knownSpending = (node: TableKeeper, model?: PrivacySpending | null) =>
  joinCounts([node.siteTable?.spending, node.local, model]);

type LastModel = Pick<FinalModel, 'round' | 'weights' | keyof PrivacySpending> & {
  readonly evaluation?: FinalModel['evaluation'] | undefined;
  readonly lineage?: FinalModel['lineage'] | undefined;
};

/**
 * Adds to the last model all that is delivered with it: the spending, the metrics of earlier rounds, why sites have
 * missed rounds, and why the training has stopped.
 */
export function completeFinalModel(node: TableKeeper, model: LastModel): FinalModel & { stepsCharged: number } {
  const { earlier } = siteTableOf(node);
  const { round, weights, evaluation, lineage } = model;
  const spending = knownSpending(node, model);
  const finished = finishModel({
    round,
    weights,
    evaluation: evaluation && { ...defined({ earlier }), ...evaluation },
    lineage: lineage && noteAttendance(lineage, listSites(node)),
    spending,
    stopped: stoppedField(node, round).stopped ?? null,
  });
  return { ...finished, stepsCharged: spending.stepsCharged };
}
