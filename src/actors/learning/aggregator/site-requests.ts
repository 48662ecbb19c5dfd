/**
 * How a member asks its sites, the workers with data of their own, to evaluate each committed model and to keep the
 * last one. The member pools their reports, and offers the pool to the leader (site-leading.ts).
 *
 * The current request follows from the ledger, so it survives any change of leader. Reports are held in memory only,
 * because a site repeats its report to whichever member asks. The request to keep the final model stays open, so a site
 * that returns or joins later also gets that model.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { checkReport, finishModel, poolSites } from '../../../protocols/learning/learner/coordinator.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { figuresRefused } from '../../../protocols/learning/training/site-delivery.ts';
import { shownEvaluation } from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest, FinishedModel } from '../../../protocols/learning/training/site-messages.ts';
import { isAwaitedInRound } from '../../../protocols/learning/work-sharing/rules.ts';
import { listRosterRows } from '../roster-tree.ts';
import { isOver, leads, type AggregatorContext } from './context.ts';
import type { SiteSurvey } from './site-context.ts';
import { findStanding, readStandings } from './standings.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { findWorker } from './worker-table.ts';

/** The current request to the sites: to evaluate the newest model, or to keep the final one. */
export function siteRequestOf(context: AggregatorContext): SiteRequest | undefined {
  const { sites, resumed } = context.options;
  const { round, evaluation, stopReason } = context.ledger;
  if (sites === undefined || round === 0) return undefined;
  if (stopReason === null && round > (evaluation?.round ?? resumed?.round ?? 0)) return { round, purpose: 'evaluate' };
  return isOver(context) ? { round, purpose: 'keep' } : undefined;
}

export const isSameSiteRequest = (a: SiteRequest, b: SiteRequest | undefined): boolean =>
  a.round === b?.round && a.purpose === b.purpose;

/** The final model with its evaluation and its privacy spending; undefined until a training at sites is over. */
export function finishedModelOf(context: AggregatorContext): FinishedModel | undefined {
  const { ledger, options } = context;
  const { round, model: weights, bestModel: best = options.resumed?.best, evaluation, lineage, stopReason } = ledger;
  if (siteRequestOf(context)?.purpose !== 'keep' || weights === null) return undefined;
  return finishModel({ round, weights, best, evaluation, lineage, spending: ledger, stopped: stopReason });
}

/** The sites that seem alive and have yet to answer the request. */
export const awaitedSites = ({ workers }: AggregatorContext, { reports }: SiteSurvey): NodeId[] =>
  listRosterRows(workers)
    .filter(({ node, suspected, leaving }) => !suspected && leaving === null && !(node in reports))
    .map(({ node }) => node);

/** Offers the sites' pooled reports. A pool belongs to one list of serving members, so no site counts twice. */
function offerPool(step: AggregatorStep, survey: SiteSurvey): void {
  const context = step.state;
  const { self, leader } = context.agreement;
  const pool = poolSites(listRosterRows(context.workers).map(({ node }) => [node, survey.reports[node] ?? {}]));
  const complete = awaitedSites(context, survey).length === 0;
  const offer = { ...survey.errand, ...context.assignedUnder, complete, pool };
  if (leads(context)) step.set({ pools: { ...context.pools, [self]: offer } });
  else if (leader !== null) step.send(leader, { kind: 'PoolOffered', ...offer });
}

/** Announces the request to the sites that owe an answer: when it is new, and then from time to time. */
export function announceSiteRequest(step: AggregatorStep): void {
  const context = step.state;
  const request = siteRequestOf(context);
  if (request === undefined) return;
  const known = isSameSiteRequest(request, context.survey?.errand) ? context.survey : undefined;
  if (known !== undefined && step.mono - known.announcedUs < context.options.resendAfter) return;
  const rows = listRosterRows(context.workers);
  if (rows.some((row) => findStanding(context, row) === undefined)) return readStandings(step, () => rows);
  const survey = { errand: request, reports: known?.reports ?? {}, announcedUs: step.mono };
  step.set({ survey });
  const awaited = awaitedSites(context, survey);
  for (const site of awaited) {
    const { counted } = findStanding(context, findWorker(context.workers, site)!)!;
    step.send(site, { kind: 'ModelAnnounced', ...request, ...defined({ counted }) });
  }
  if (known === undefined && awaited.length === 0) offerPool(step, survey);
}

/** Repeats the request at each periodic check. A waiting leader also asks the members for their pools so far. */
export function repeatSiteRequest(step: AggregatorStep): void {
  announceSiteRequest(step);
  const context = step.state;
  const request = siteRequestOf(context);
  if (request === undefined || !leads(context) || context.isDelivered === true) return;
  if (!isSameSiteRequest(request, context.survey?.errand)) return; // The standings are still being read.
  const { self, bulletin } = context.agreement;
  for (const member of bulletin.serving) {
    if (member === self) offerPool(step, context.survey!);
    else step.send(member, { kind: 'PoolRequested', ...request });
  }
}

function answerPoolRequest(step: AggregatorStep, { from, message }: EventOf<'PoolRequested'>): void {
  const { survey, agreement } = step.state;
  if (from !== agreement.leader) return;
  if (survey !== undefined && isSameSiteRequest(message, survey.errand)) offerPool(step, survey);
}

/** Sends the announced model to a site that lacks it. */
function sendModelToSite(step: AggregatorStep, { from, message }: EventOf<'ModelWanted'>): void {
  if (!isSameSiteRequest(message, siteRequestOf(step.state))) return;
  const { ledger } = step.state;
  if (!takesPart(ledger, from)) return;
  const result = finishedModelOf(step.state);
  if (result !== undefined) step.send(from, { kind: 'ModelDelivered', result });
  else step.send(from, { kind: 'EvaluationRequested', round: ledger.round, weights: ledger.model! });
}

function receiveSiteReport(step: AggregatorStep, { from, message }: EventOf<'SiteReported'>): void {
  const { survey: known, workers } = step.state;
  if (known === undefined || !isSameSiteRequest(message, known.errand)) return;
  if (findWorker(workers, from) === undefined || from in known.reports) return;
  const { report, fault } = checkReport(message.report, step.state.options.sites!);
  if (fault !== undefined) step.issue(figuresRefused(step.state.ledger.round, from, fault));
  const survey = { ...known, reports: { ...known.reports, [from]: report } };
  step.set({ survey });
  if (awaitedSites(step.state, survey).length === 0) offerPool(step, survey);
}

/** Forgets that a site has the final model. A site that joins again has restarted, and may have lost the model. */
function forgetModelDelivery(step: AggregatorStep, { from }: EventOf<'JoinRequested'>): void {
  const { survey } = step.state;
  if (survey?.errand.purpose !== 'keep') return;
  const { [from]: _, ...reports } = survey.reports;
  step.set({ survey: { ...survey, reports } });
}

/** Warns that a phase has ended without these sites, although they are alive. */
function warnOfMissedSites(step: AggregatorStep, phase: 'a round' | 'an evaluation', sites: readonly NodeId[]): void {
  const remedy =
    step.state.options.computingMaxUs === undefined
      ? 'raise training.roundTimeout, or leave it out'
      : 'lower training.bandwidth';
  for (const worker of sites) {
    const warning = `${phase} went on without ${worker}, which is alive: if that recurs, ${remedy}`;
    step.observe('site-missed', { round: step.state.ledger.round, worker, warning });
  }
}

/** After a round is committed, warns of the sites that were asked for an update and were not waited for. */
export function warnOfMissedUpdates(step: AggregatorStep): void {
  const { options, workers, ledger } = step.state;
  if (options.sites === undefined) return;
  const missed = listRosterRows(workers).filter((row) => isAwaitedInRound(row) && row.opened?.round === ledger.round);
  const sites = missed.map(({ node }) => node);
  warnOfMissedSites(step, 'a round', sites);
}

/** After an evaluation is committed, warns of the sites that it did not wait for. */
export function warnOfMissedReports(step: AggregatorStep): void {
  const { ledger, survey } = step.state;
  if (survey?.errand.round === ledger.round) warnOfMissedSites(step, 'an evaluation', awaitedSites(step.state, survey));
}

/** Observes that the evaluation of the newest model is committed. */
export function observeCommittedEvaluation(step: AggregatorStep): void {
  const { evaluation, model, carried } = step.state.ledger;
  const data = { ...shownEvaluation(evaluation!), weights: model!.blob, ...defined({ carried }) };
  step.observe('evaluation-committed', data);
}

export const siteRequestHandlers = { answerPoolRequest, sendModelToSite, receiveSiteReport, forgetModelDelivery };
