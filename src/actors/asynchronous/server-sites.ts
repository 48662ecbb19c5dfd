/**
 * What a parameter server adds in a training with sites, noise or consents. It polls the sites, and so learns which are
 * alive, which train no more, and what they have measured. It sends them the models to evaluate, and the last one.
 */
import type { PrivacySpending } from '../../authoring/protocols/results/artifacts.ts';
import { present } from '../../kernel/assert.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { AsynchronousOptions } from '../../protocols/asynchronous/options.ts';
import { endingIn, endingKey, type Ending } from '../../protocols/asynchronous/records.ts';
import {
  describeLackOfSites,
  isExpected,
  sitesAbsent,
  type LeftOutReason,
} from '../../protocols/learning/learner/attendance.ts';
import { observeFinalModel, siteRefused, type FinalModel } from '../../protocols/learning/learner/delivery.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import {
  addSiteReport,
  hasReported,
  poolReports,
  roundPooled,
  type ReportsBySite,
} from '../../protocols/learning/learner/pooling.ts';
import { judgeSilence, ruleInPeriods } from '../../protocols/learning/learner/silence.ts';
import { guardsRows } from '../../protocols/learning/learner/site.ts';
import { joinCounts, replaceSpending } from '../../protocols/learning/private-training/spending.ts';
import { addReasons, failingReason } from '../../protocols/learning/training/contributions.ts';
import { keepEarlier } from '../../protocols/learning/training/earlier-figures.ts';
import { toShortText } from '../../protocols/learning/training/messages.ts';
import { trainsAtSites } from '../../protocols/learning/training/site-metrics.ts';
import type { Server, ServerStep } from './serving.ts';
import type { EventOf } from './step.ts';

interface Site {
  readonly hasAnswered: boolean;
  readonly silentPolls: number;
  readonly leftOut: LeftOutReason | null;
  readonly isFailing?: boolean;
  /** The last poll before a model was sent to it. The answer to a later poll shows whether that model was lost. */
  readonly servedAfterPoll: number;
}

/** What the server knows of its sites. Only `ending` is ever saved. */
export interface Attendance {
  readonly sites: Readonly<Record<NodeId, Site>>;
  /** The number of the latest poll. */
  readonly poll: number;
  /** The evaluation that the sites are making, and the poll after which it began. */
  readonly pool: { readonly reports: ReportsBySite; readonly sincePoll: number } | null;
  readonly ending: Ending;
  /** Whether an earlier incarnation has ended the training. */
  readonly hasEndedBefore: boolean;
  /** Whether the training is one of a queue, which delivers the model's files itself. */
  readonly isSubmitted: boolean;
}

const pollsPerPatience = 6;

/** The time between two polls. */
export const pollPeriodUs = ({ patience }: AsynchronousOptions): Micros => Math.ceil(patience / pollsPerPatience);

const ruleOf = (options: AsynchronousOptions) =>
  ruleInPeriods(pollsPerPatience, pollPeriodUs(options), options.awaitSites);

/** The server's first `attendance`, in a training that needs one. */
export function startAttendance(config: ValueMap, options: AsynchronousOptions): { attendance?: Attendance } {
  if (!guardsRows(options)) return {};
  const firstOf = (site: NodeId): Site => ({
    hasAnswered: false,
    silentPolls: isExpected(config, options, site) ? 0 : ruleOf(options).absentFrom,
    leftOut: null,
    servedAfterPoll: 0,
  });
  const sites = Object.fromEntries(learnersOf(options).map((site) => [site, firstOf(site)]));
  const ending = { rounds: options.rounds, version: 0 };
  return {
    attendance: { sites, poll: 0, pool: null, ending, hasEndedBefore: false, isSubmitted: 'trainingRun' in config },
  };
}

const attendanceOf = ({ attendance }: Server): Attendance => present(attendance, 'the attendance of sites');
const siteOf = (server: Server, site: NodeId): Site => present(attendanceOf(server).sites[site], 'a known site');
const judgeSite = (server: Server, site: NodeId) =>
  judgeSilence(ruleOf(server.options), siteOf(server, site).silentPolls);
const isAbsent = (server: Server, site: NodeId): boolean => judgeSite(server, site) === 'absent';
const wantsModel = (server: Server, site: NodeId): boolean => siteOf(server, site).leftOut?.wantsModel !== false;

function change(step: ServerStep, changes: Partial<Attendance>): void {
  step.set({ attendance: { ...attendanceOf(step.state), ...changes } });
}

function changeSite(step: ServerStep, site: NodeId, changes: Partial<Site>): void {
  change(step, { sites: { ...attendanceOf(step.state).sites, [site]: { ...siteOf(step.state, site), ...changes } } });
}

// Polling

/** The sites that the first assignments wait for, so that an early site does not train the model alone. */
export function listAwaitedAtStart(server: Server): NodeId[] {
  if (server.attendance === undefined || server.model!.version > 0 || server.buffer.length > 0) return [];
  return learnersOf(server.options).filter((site) => !siteOf(server, site).hasAnswered && !isAbsent(server, site));
}

/** Whether updates can still be expected of a site. */
export const canTrain = (server: Server, site: NodeId): boolean =>
  server.attendance === undefined || (siteOf(server, site).leftOut === null && !isAbsent(server, site));

/** Whether the server knows of no site at all. It may then be cut off itself, and goes on waiting. */
export const isIsolated = (server: Server): boolean =>
  !attendanceOf(server).isSubmitted &&
  learnersOf(server.options).every((site) => isAbsent(server, site) && siteOf(server, site).leftOut === null);

/** Asks every site how it is doing. */
export function pollSites(step: ServerStep): void {
  const { state } = step;
  const poll = attendanceOf(state).poll + 1;
  const sites = { ...attendanceOf(state).sites };
  for (const site of learnersOf(state.options)) {
    sites[site] = { ...sites[site]!, silentPolls: sites[site]!.silentPolls + 1 };
    step.send(site, { kind: 'SitePolled', poll });
  }
  change(step, { poll, sites });

  const awaited = poll === pollsPerPatience ? listAwaitedAtStart(state) : [];
  if (awaited.length > 0) step.issue(sitesAbsent(state.options, awaited));
}

function noteAnswer(step: ServerStep, { from, message: { leftOut, isFailing } }: EventOf<'SiteAnswered'>): void {
  if (leftOut !== null && siteOf(step.state, from).leftOut === null) step.issue(siteRefused(from, leftOut.reason));
  changeSite(step, from, { hasAnswered: true, silentPolls: 0, leftOut });
  if (trainsAtSites(step.state.options)) changeSite(step, from, { isFailing: isFailing === true });
}

/** Takes a site's answer during the training, and sends the model to evaluate again if the site lacks it. */
export function takeAnswer(step: ServerStep, event: EventOf<'SiteAnswered'>): void {
  noteAnswer(step, event);
  const { state } = step;
  const {
    from,
    message: { poll, evaluation },
  } = event;
  const { pool } = attendanceOf(state);
  if (pool === null) return;

  const { version: round, weights } = state.evaluated!;
  if (evaluation?.version !== round || evaluation.digest !== weights.blob) {
    const isMissed = poll > siteOf(state, from).servedAfterPoll && !hasReported(pool.reports, from, round);
    if (isMissed) sendForEvaluation(step, from);
  } else if (evaluation.report !== null) {
    const reports = addSiteReport(pool.reports, from, { round, report: evaluation.report }, state.options.sites!);
    change(step, { pool: { ...pool, reports } });
  }
}

// Evaluating at the sites

const isEvaluator = (server: Server, site: NodeId): boolean =>
  wantsModel(server, site) && judgeSite(server, site) === 'heard';

function sendForEvaluation(step: ServerStep, site: NodeId): void {
  if (!isEvaluator(step.state, site)) return;
  changeSite(step, site, { servedAfterPoll: attendanceOf(step.state).poll });
  step.send(site, { kind: 'EvaluationAssigned', ...step.state.evaluated! });
}

/** Sends the newest model to the sites, which evaluate it on their held-out rows. */
export function openPool(step: ServerStep): void {
  const { version, weights } = step.state.model!;
  step.set({ evaluated: { version, weights } });
  change(step, { pool: { reports: {}, sincePoll: attendanceOf(step.state).poll } });
  for (const site of learnersOf(step.state.options)) sendForEvaluation(step, site);
}

/** A silent site is awaited for `patience`, and one that answers without figures for `awaitSites`. */
export function isPoolComplete(server: Server): boolean {
  const { pool, poll } = attendanceOf(server);
  const { reports, sincePoll } = present(pool, 'an evaluation at the sites');
  if (judgeSilence(ruleOf(server.options), poll - sincePoll) === 'absent') return true;
  const { version } = server.evaluated!;
  return learnersOf(server.options).every((site) => hasReported(reports, site, version) || !isEvaluator(server, site));
}

/** Observes the pooled figures, and keeps them for the end. */
export function closePool(step: ServerStep): void {
  const { version, weights } = step.state.evaluated!;
  const { pool, ending } = attendanceOf(step.state);
  const pooled = poolReports(pool!.reports, { round: version });
  const evaluation = pooled && { ...pooled, ...keepEarlier(step.state.options, ending.evaluation?.earlier, pooled) };
  step.set({ reported: weights });
  change(step, { pool: null, ending: { ...ending, ...(evaluation && { evaluation }) } });
  step.issue(roundPooled(version, weights, evaluation));
}

// Ending

/** The server has seen an update even if it never applies it, so the artifact must count its steps. */
export function noteSpending(step: ServerStep, update: PrivacySpending): void {
  const before = step.state.attendance?.ending;
  if (before === undefined || !update.stepsCharged) return;
  change(step, { ending: replaceSpending(before, joinCounts([before, update])) });
}

const totalSpending = (server: Server) => joinCounts([server.model, attendanceOf(server).ending]);

/** Keeps the reason of an early end for the sites. */
export function keepStopReason(step: ServerStep, reason: string): void {
  const { attendance } = step.state;
  if (attendance !== undefined) change(step, { ending: { ...attendance.ending, stopped: toShortText(reason) } });
}

/** Makes the present model the last one, because no buffer can be applied any more. */
export function stopForLackOfSites(step: ServerStep): void {
  const { state } = step;
  const missing = learnersOf(state.options).filter((site) => !canTrain(state, site));
  keepStopReason(step, describeLackOfSites(missing.map((site) => ({ site, leftOut: siteOf(state, site).leftOut }))));
}

/** Freezes the reasons of the sites that are left out, so that all get the same result. */
function freezeLineage(step: ServerStep): void {
  const { state } = step;
  const { ending } = attendanceOf(state);
  if (state.model!.lineage === undefined || ending.lineage !== undefined) return;
  const reasons = learnersOf(state.options).map((site) => {
    const { leftOut, isFailing = false } = siteOf(state, site);
    return [site, leftOut?.reason ?? (isFailing ? failingReason : undefined)] as const;
  });
  change(step, { ending: { ...ending, lineage: addReasons(state.model!.lineage, reasons) } });
}

/** The sites leave once they have the model, so a restarted server could not ask them again. */
export function saveEnding(step: ServerStep): void {
  freezeLineage(step);
  const { version, stepsCharged = 0, isByPerson } = step.state.model!;
  const total = totalSpending(step.state);
  const addsToModel = total.stepsCharged !== stepsCharged || total.isByPerson !== isByPerson;
  step.save(endingKey, { ...replaceSpending(attendanceOf(step.state).ending, addsToModel ? total : {}), version });
}

/** The training goes on if `rounds` has changed, or if it had stopped without a model. */
export function restoreEnding(step: ServerStep, records: ValueMap): void {
  const { attendance, options, model } = step.state;
  const ending = attendance && endingIn(records);
  if (ending?.rounds !== options.rounds || ending.version !== model?.version) return;
  change(step, { ending, hasEndedBefore: true });
}

/** Undefined if nothing was learned. */
function finalModelOf(server: Server): (FinalModel & { stepsCharged: number }) | undefined {
  if (server.model === null || server.model.version === 0) return undefined;
  const { version: round, weights } = server.model;
  const { evaluation, stopped, lineage = server.model.lineage } = attendanceOf(server).ending;
  return {
    round,
    weights,
    ...totalSpending(server),
    ...(evaluation?.round === round && { evaluation }),
    ...(stopped !== undefined && { stopped }),
    ...(lineage && { lineage }),
  };
}

function deliverTo(step: ServerStep, site: NodeId): void {
  const result = wantsModel(step.state, site) ? finalModelOf(step.state) : undefined;
  changeSite(step, site, { servedAfterPoll: attendanceOf(step.state).poll });
  step.send(site, result === undefined ? { kind: 'AssignmentsEnded' } : { kind: 'LastModelGiven', result });
}

/** Keeps the last model, and gives it to the sites that have answered. The others get it when they ask. */
export function deliverLastModel(step: ServerStep): void {
  const { state } = step;
  const result = finalModelOf(state);
  if (result !== undefined) step.issue(...observeFinalModel(state, result));
  for (const site of learnersOf(state.options)) if (siteOf(state, site).hasAnswered) deliverTo(step, site);
}

/** A site has asked after the end. The model may still be on its way, which a poll finds out. */
export function pollLateSite(step: ServerStep, site: NodeId): void {
  const poll = attendanceOf(step.state).poll + 1;
  change(step, { poll });
  step.send(site, { kind: 'SitePolled', poll });
}

/** Takes a site's answer after the end. A site that has the last model answers no more. */
export function takeLateAnswer(step: ServerStep, event: EventOf<'SiteAnswered'>): void {
  const { from, message } = event;
  noteAnswer(step, event);
  if (message.poll === 0) pollLateSite(step, from);
  else if (message.poll > siteOf(step.state, from).servedAfterPoll) deliverTo(step, from);
}
