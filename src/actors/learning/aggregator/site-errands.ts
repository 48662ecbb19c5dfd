import { record, send } from '../../../authoring/actors/define.ts';
/**
 * How a member has its sites evaluate each committed model, and hands them the last one.
 *
 * The errand follows from the ledger, so it survives any change of leader. Reports are held in memory only: a site
 * repeats its own to whichever member asks. The delivery never ends, so a site that returns or joins later is served.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { spendingOf } from '../../../protocols/learning/private-training/spending.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { figuresRefused } from '../../../protocols/learning/training/site-delivery.ts';
import {
  faultOfFigures,
  joinPools,
  poolOfSite,
  shownEvaluation,
  type SiteReport,
} from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest, FinishedModel } from '../../../protocols/learning/training/site-messages.ts';
import { isAwaited } from '../../../protocols/learning/work-sharing/rules.ts';
import { rowOf } from '../roster.ts';
import { isOver, leads, patch, step, type AggregatorContext, type Draft } from './context.ts';
import type { Survey } from './site-context.ts';

/** What the sites are to do now, beside training. */
export function errandOf(context: AggregatorContext): SiteRequest | undefined {
  const { sites, resumed } = context.options;
  const { round, evaluation, stopReason } = context.ledger;
  if (sites === undefined || round === 0) return undefined;
  if (stopReason === null && round > (evaluation?.round ?? resumed?.round ?? 0)) return { round, purpose: 'evaluate' };
  return isOver(context) ? { round, purpose: 'keep' } : undefined;
}

export const isSameErrand = (a: SiteRequest, b: SiteRequest | undefined): boolean =>
  a.round === b?.round && a.purpose === b.purpose;

/** The result of a training of sites that is over. */
export function finishedModelOf(context: AggregatorContext): FinishedModel | undefined {
  const { round, model, bestModel = context.options.resumed?.best, evaluation, lineage, stopReason } = context.ledger;
  if (errandOf(context)?.purpose !== 'keep' || model === null) return undefined;
  return {
    round,
    weights: model,
    ...defined({ best: bestModel, evaluation, lineage, stopped: stopReason ?? undefined }),
    ...spendingOf(context.ledger),
  };
}

/** The sites that seem alive and have yet to answer the errand. */
export const awaitedSites = ({ workers }: AggregatorContext, { reports }: Survey): NodeId[] =>
  workers.rows
    .filter(({ node, suspected, leaving }) => !suspected && leaving === null && !(node in reports))
    .map(({ node }) => node);

/** A pool belongs to one list of serving members, so that no site counts in two. */
function offerPool(draft: Draft, survey: Survey): void {
  const { context } = draft;
  const { self, leader } = context.agreement;
  const pools = context.workers.rows.map(({ node }) => poolOfSite(node, survey.reports[node] ?? {}));
  const complete = awaitedSites(context, survey).length === 0;
  const offer = { ...survey.errand, ...context.dividedBy, complete, pool: joinPools(pools) };
  if (leads(context)) patch(draft, { pools: { ...context.pools, [self]: offer } });
  else if (leader !== null) draft.commands.push(send(leader, { kind: 'PoolOffered', ...offer }));
}

/** Announces the errand to the sites that owe an answer: when it is new, and then from time to time. */
export function runErrand(draft: Draft): void {
  const { context, nowUs } = draft;
  const errand = errandOf(context);
  if (errand === undefined) return;
  const known = isSameErrand(errand, context.survey?.errand) ? context.survey : undefined;
  if (known !== undefined && nowUs - known.announcedUs < context.options.resendAfter) return;
  const survey = { errand, reports: known?.reports ?? {}, announcedUs: nowUs };
  patch(draft, { survey });
  const awaited = awaitedSites(context, survey);
  for (const site of awaited) draft.commands.push(send(site, { kind: 'ModelAnnounced', ...errand }));
  if (known === undefined && awaited.length === 0) offerPool(draft, survey);
}

/** The periodic check. A leader that waits for the sites asks for the pools as they are. */
export function tendErrand(draft: Draft): void {
  runErrand(draft);
  const { context } = draft;
  const errand = errandOf(context);
  if (errand === undefined || !leads(context) || context.isDelivered === true) return;
  const { self, bulletin } = context.agreement;
  for (const member of bulletin.serving) {
    if (member === self) offerPool(draft, context.survey!);
    else draft.commands.push(send(member, { kind: 'PoolRequested', ...errand }));
  }
}

const givePool = step((draft, event) => {
  const { survey, agreement } = draft.context;
  if (event.type !== 'PoolRequested' || event.from !== agreement.leader) return;
  if (survey !== undefined && isSameErrand(event.message, survey.errand)) offerPool(draft, survey);
});

const giveModel = step(({ context, commands }, event) => {
  if (event.type !== 'ModelWanted' || !isSameErrand(event.message, errandOf(context))) return;
  const { ledger } = context;
  if (!takesPart(ledger, event.from)) return;
  const result = finishedModelOf(context);
  if (result !== undefined) commands.push(send(event.from, { kind: 'ModelDelivered', result }));
  else commands.push(send(event.from, { kind: 'EvaluationRequested', round: ledger.round, weights: ledger.model }));
});

function checked({ context, commands }: Draft, site: NodeId, report: SiteReport): SiteReport {
  const fault = [report.test, report.training]
    .map((figures) => figures && faultOfFigures(figures, context.options.sites!))
    .find(Boolean);
  const reason = report.hasFailed ? 'its evaluation failed, and its own log says why' : fault;
  if (reason === undefined) return report;
  commands.push(figuresRefused(context.ledger.round, site, reason));
  return { hasFailed: true };
}

const takeSiteReport = step((draft, event) => {
  const { survey: known, workers } = draft.context;
  if (event.type !== 'SiteReported' || known === undefined || !isSameErrand(event.message, known.errand)) return;
  const { from, message } = event;
  if (rowOf(workers, from) === undefined || from in known.reports) return;
  const survey = { ...known, reports: { ...known.reports, [from]: checked(draft, from, message.report) } };
  patch(draft, { survey });
  if (awaitedSites(draft.context, survey).length === 0) offerPool(draft, survey);
});

/** A site that joins again has restarted, and may have lost its model. */
const forgetReceipt = step((draft, event) => {
  const { survey } = draft.context;
  if (event.type !== 'JoinRequested' || survey?.errand.purpose !== 'keep') return;
  const { [event.from]: _, ...reports } = survey.reports;
  patch(draft, { survey: { ...survey, reports } });
});

function warnOfMissed({ context, commands }: Draft, sites: readonly NodeId[], what: string): void {
  const remedy =
    context.options.computingMaxUs === undefined
      ? 'raise training.roundTimeout, or leave it out'
      : 'lower training.bandwidth';
  for (const worker of sites) {
    const warning = `${what} went on without ${worker}, which is alive: if that recurs, ${remedy}`;
    commands.push(record('site-missed', { round: context.ledger.round, worker, warning }));
  }
}

/** A round is committed. Names the sites that it asked and did not wait for. */
export function noteMissedUpdates(draft: Draft): void {
  const { options, workers, ledger } = draft.context;
  if (options.sites === undefined) return;
  const missed = workers.rows.filter((row) => isAwaited(row) && row.opened?.round === ledger.round);
  warnOfMissed(
    draft,
    missed.map(({ node }) => node),
    'a round',
  );
}

/** The evaluation of the newest model is committed. */
export function noteEvaluation(draft: Draft): void {
  const { ledger, survey } = draft.context;
  const { round, evaluation, model, carried } = ledger;
  const data = { ...shownEvaluation(evaluation!), weights: model!.blob, ...defined({ carried }) };
  draft.commands.push(record('evaluation-committed', data));
  if (survey?.errand.round === round) warnOfMissed(draft, awaitedSites(draft.context, survey), 'an evaluation');
}

export const errandActions = { givePool, giveModel, takeSiteReport, forgetReceipt };
