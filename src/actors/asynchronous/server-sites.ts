/**
 * What a parameter server adds in a training with sites, noise or consents. It polls the sites, and so learns which are
 * alive, which train no more, and what they have measured. It sends them the models to evaluate, and the last one.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { StartInput } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { AsynchronousOptions } from '../../protocols/asynchronous/options.ts';
import { endingIn, endingKey, type Ending } from '../../protocols/asynchronous/records.ts';
import { isExcluded } from '../../protocols/learning/learner/attendance.ts';
import { describeLackOfSites, namesOf } from '../../protocols/learning/learner/coordinator.ts';
import { observeFinalModel } from '../../protocols/learning/learner/delivery.ts';
import { learnersOf } from '../../protocols/learning/learner/options.ts';
import { hasReported, poolReports } from '../../protocols/learning/learner/pooling.ts';
import { judgeSilence, ruleInPeriods } from '../../protocols/learning/learner/silence.ts';
import * as table from '../../protocols/learning/learner/site-table.ts';
import { siteTableOf, type KnownSite } from '../../protocols/learning/learner/site-table.ts';
import { replaceSpending, spendingOf } from '../../protocols/learning/private-training/spending.ts';
import { defined } from '../../protocols/learning/round-commit/carried.ts';
import type { Server, ServerStep } from './serving.ts';
import type { EventOf } from './step.ts';

/** What the server keeps beside its table of sites. */
export interface Polling {
  /** The number of the latest poll. */
  readonly poll: number;
  /** By site, the last poll before it was sent a model. A later answer shows whether that model was lost. */
  readonly servedAfterPoll: Readonly<Record<NodeId, number>>;
  /** The poll after which the sites began the evaluation that they are making. */
  readonly poolSincePoll: number | null;
  /** The latest pooled metrics, and from the end of the training on, the lineage that every site gets. */
  readonly ending: Pick<Ending, 'evaluation' | 'lineage'>;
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

/** The fields of the server's first state, in a training that needs them. */
export function startSites(input: StartInput, options: AsynchronousOptions): Pick<Server, 'siteTable' | 'polling'> {
  const { siteTable } = table.startSiteTable(input, options, { leftOut: null });
  const isSubmitted = 'trainingRun' in input.config;
  const polling = { poll: 0, servedAfterPoll: {}, poolSincePoll: null, ending: {}, hasEndedBefore: false, isSubmitted };
  return siteTable === undefined ? {} : { siteTable, polling };
}

const pollingOf = ({ polling }: Server): Polling => polling!;

function change(step: ServerStep, changes: Partial<Polling>): void {
  step.set({ polling: { ...pollingOf(step.state), ...changes } });
}

function noteServed(step: ServerStep, site: NodeId): void {
  const { poll, servedAfterPoll } = pollingOf(step.state);
  change(step, { servedAfterPoll: { ...servedAfterPoll, [site]: poll } });
}

const isAfterServing = (server: Server, site: NodeId, poll: number): boolean =>
  poll > (pollingOf(server).servedAfterPoll[site] ?? 0);

// Polling

/** Whether the first assignments still wait for a site, so that an early site does not train the model alone. */
export function awaitsStart(server: Server): boolean {
  if (server.siteTable === undefined || server.model!.version > 0 || server.buffer.length > 0) return false;
  return table.listUnheard(server).length > 0;
}

const canTrain = ({ leftOut, presence }: KnownSite): boolean => leftOut === null && presence !== 'absent';

/** The workers of which updates can still be expected. */
export const listAbleWorkers = ({ siteTable, options }: Server): NodeId[] =>
  siteTable === undefined ? learnersOf(options) : namesOf(siteTable.others.filter(canTrain));

/** Whether the server knows of no site at all. It may then be cut off itself, and goes on waiting. */
export const isIsolated = (server: Server): boolean =>
  !pollingOf(server).isSubmitted &&
  siteTableOf(server).others.every(({ leftOut, presence }) => leftOut === null && presence === 'absent');

/** Asks some sites how they are doing. */
export function sendPoll(step: ServerStep, sites: readonly NodeId[]): void {
  const poll = pollingOf(step.state).poll + 1;
  change(step, { poll });
  for (const site of sites) step.send(site, { kind: 'SitePolled', poll });
}

/** Begins the next period of polling. */
export function pollSites(step: ServerStep): void {
  const { state } = step;
  table.countPeriod(step, ruleOf(state.options));
  sendPoll(step, learnersOf(state.options));
  if (awaitsStart(state)) table.warnOfUnheard(step, pollsPerPatience);
}

function noteAnswer(step: ServerStep, { from, message }: EventOf<'SiteAnswered'>): void {
  table.noteStatus(step, from, { leftOut: message.leftOut, isFailing: message.isFailing === true });
}

/** Takes a site's answer during the training, and sends the model to evaluate again if the site lacks it. */
export function takeAnswer(step: ServerStep, event: EventOf<'SiteAnswered'>): void {
  noteAnswer(step, event);
  const { state } = step;
  if (pollingOf(state).poolSincePoll === null) return;

  const { from, message } = event;
  const { evaluation, poll } = message;
  const { version: round, weights } = state.evaluated!;
  if (evaluation?.version !== round || evaluation.digest !== weights.blob) {
    const isMissed = isAfterServing(state, from, poll) && !hasReported(siteTableOf(state).reports, from, round);
    if (isMissed) sendForEvaluation(step, table.findOther(state, from)!);
  } else if (evaluation.report !== null) {
    table.noteReport(step, from, { round, report: evaluation.report });
  }
}

// Evaluating at the sites

const isEvaluator = ({ leftOut, presence }: KnownSite): boolean => !isExcluded(leftOut) && presence === 'heard';

function sendForEvaluation(step: ServerStep, other: KnownSite): void {
  if (!isEvaluator(other)) return;
  noteServed(step, other.site);
  step.send(other.site, { kind: 'EvaluationAssigned', ...step.state.evaluated! });
}

/** Sends the newest model to the sites, which evaluate it on their held-out rows. */
export function openPool(step: ServerStep): void {
  const { version, weights } = step.state.model!;
  step.set({ evaluated: { version, weights } });
  change(step, { poolSincePoll: pollingOf(step.state).poll });
  for (const other of siteTableOf(step.state).others) sendForEvaluation(step, other);
}

/** A silent site is awaited for `patience`, and one that answers without figures for `awaitSites`. */
export function isPoolComplete(server: Server): boolean {
  const { poll, poolSincePoll } = pollingOf(server);
  if (judgeSilence(ruleOf(server.options), poll - poolSincePoll!) === 'absent') return true;
  const { others, reports } = siteTableOf(server);
  return others.every((other) => hasReported(reports, other.site, server.evaluated!.version) || !isEvaluator(other));
}

/** Observes the pooled figures, and keeps them for the end. */
export function closePool(step: ServerStep): void {
  const { version: round, weights } = step.state.evaluated!;
  const evaluation = poolReports(siteTableOf(step.state).reports, { round });
  table.closePool(step, { round, weights }, evaluation);
  table.changeSiteTable(step, { reports: {} });
  step.set({ reported: weights });
  change(step, { poolSincePoll: null, ending: defined({ evaluation }) });
}

// Ending

/** Makes the present model the last one, because no buffer can be applied any more. */
export function stopForLackOfSites(step: ServerStep): void {
  const missing = siteTableOf(step.state).others.filter((other) => !canTrain(other));
  table.stopTraining(step, describeLackOfSites(missing));
}

function finalModelOf(server: Server) {
  const { version: round, ...model } = server.model!;
  const { evaluation, lineage } = pollingOf(server).ending;
  const lastModel = { ...model, round, evaluation: evaluation?.round === round ? evaluation : undefined };
  return { ...table.completeFinalModel(server, lastModel), ...defined({ lineage }) };
}

/** Fixes the reasons of the sites that are left out, so that all sites get the same result. */
function fixLineage(step: ServerStep): void {
  const { lineage } = finalModelOf(step.state);
  change(step, { ending: { ...pollingOf(step.state).ending, ...defined({ lineage }) } });
}

/** The sites leave once they have the model, so a restarted server could not ask them again. */
export function saveEnding(step: ServerStep): void {
  fixLineage(step);
  const { model, options } = step.state;
  const { round: version, weights: _, ...details } = finalModelOf(step.state);
  const addsToModel = details.stepsCharged !== (model!.stepsCharged ?? 0) || details.isByPerson !== model!.isByPerson;
  const ending: Ending = { ...details, version, rounds: options.rounds };
  step.save(endingKey, addsToModel ? ending : replaceSpending(ending, {}));
}

/** The training goes on if `rounds` has changed, or if it had stopped without a model. */
export function restoreEnding(step: ServerStep, records: ValueMap): void {
  const { polling, options, model } = step.state;
  const ending = polling && endingIn(records);
  if (ending?.rounds !== options.rounds || ending.version !== model?.version) return;
  table.changeSiteTable(step, { stopped: ending.stopped ?? null, spending: spendingOf(ending) });
  change(step, { ending, hasEndedBefore: true });
}

const hasLearned = ({ model }: Server): boolean => model !== null && model.version > 0;

function deliverTo(step: ServerStep, { site, leftOut }: KnownSite): void {
  noteServed(step, site);
  if (isExcluded(leftOut) || !hasLearned(step.state)) step.send(site, { kind: 'AssignmentsEnded' });
  else step.send(site, { kind: 'LastModelGiven', result: finalModelOf(step.state) });
}

/** Keeps the last model, and gives it to the sites that have answered. The others get it when they ask. */
export function deliverLastModel(step: ServerStep): void {
  if (hasLearned(step.state)) {
    fixLineage(step);
    step.issue(...observeFinalModel(step.state, finalModelOf(step.state)));
  }
  for (const other of siteTableOf(step.state).others) if (other.hasSpoken) deliverTo(step, other);
}

/**
 * Takes a site's answer after the end. A site that has the last model answers no more. If a site speaks unasked, the
 * model may still be on its way, which a poll finds out.
 */
export function takeLateAnswer(step: ServerStep, event: EventOf<'SiteAnswered'>): void {
  const { from, message } = event;
  noteAnswer(step, event);
  if (message.poll === 0) sendPoll(step, [from]);
  else if (isAfterServing(step.state, from, message.poll)) deliverTo(step, table.findOther(step.state, from)!);
}
