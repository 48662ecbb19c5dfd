/**
 * The rounds of a gossip learner with sites, noise or consents. It trains and evaluates through the local learner, and
 * exchanges models as learner.ts does. `proceed` runs after each of the other handlers.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { leastUpdates } from '../../../ml/rules/aggregation-rule.ts';
import { countFailedTraining, isExcluded, leaveTraining } from '../../learning/learner/attendance.ts';
import type { TrainedUpdate } from '../../learning/learner/commands.ts';
import { describeLackOfSites, namesOf, siteRefused } from '../../learning/learner/coordinator.ts';
import { observeFinalModel } from '../../learning/learner/delivery.ts';
import {
  checkSiteFits,
  checkUpdate,
  finishEvaluation,
  handleLearnerEvent,
  observeSiteLeft,
  requestEvaluation,
  requestTraining,
  type LearnerEvent,
  type LearnerRefusal,
} from '../../learning/learner/local-learner.ts';
import { roundOpened, taskFailed } from '../../learning/learner/observations.ts';
import { isEvaluated } from '../../learning/learner/options.ts';
import { poolReports, roundPooled } from '../../learning/learner/pooling.ts';
import { logRelease, updateEntry } from '../../learning/learner/releases.ts';
import { silentBeatsMax } from '../../learning/learner/silence.ts';
import * as table from '../../learning/learner/site-table.ts';
import { asOwnFigures, type PooledEvaluation, type SiteReport } from '../../learning/training/site-figures.ts';
import { trainsAtSites } from '../../learning/training/site-metrics.ts';
import {
  takeTaskResult,
  takeDeviceFailure,
  failuresMax,
  hearNeighbour,
  mixIfComplete,
  recordName,
  republished,
  restoreLearner,
  saveCommand,
  computePublicModel,
  takeTaskRefusal,
  type Learner,
  type GossipStep,
} from './learner.ts';
import { mixesToOneModel } from './options.ts';
import type { ModelGossiped } from './protocol.ts';
import { awaitsScores, canScore, poolScores } from './scoring.ts';
import {
  areOthersExcluded,
  beatsAwaited,
  changeSite,
  hasSafelyEnded,
  isSelfExcluded,
  membersOf,
  othersOf,
  silenceRuleOf,
  siteFieldsOf,
  siteOf,
  type OtherSite,
} from './site-state.ts';
import { announceStatus, publicRoundOf, relink, sendHeartbeats } from './site-statuses.ts';

const otherSitesOf = (learner: Learner): NodeId[] => namesOf(othersOf(learner));

type Saved = ReturnType<typeof siteFieldsOf> & { readonly evaluation?: PooledEvaluation };

/** A stored model may lack its contributions. They then stay unknown, because counting only later rounds would mislead. */
function restoreContributions(step: GossipStep, { contributions }: Saved): void {
  const { contributions: _, ...site } = siteOf(step.state);
  step.set({ site: { ...site, ...(contributions && { contributions }) } });
}

/** Goes on from the saved model, and tells the others whether this site takes part. */
export function restoreSite(step: GossipStep, event: Extract<LearnerEvent, { type: 'restored' }>): void {
  handleLearnerEvent(step, event);
  const refusal = checkSiteFits(step);
  if (refusal !== undefined) return leave(step, refusal);

  restoreLearner(step, event.records);
  const saved: Saved = step.state.round === 0 ? {} : (event.records[recordName] as ValueMap & Saved);
  const { samples = null, figures = null, evaluation = null } = saved;
  table.noteSpending(step, saved);
  changeSite(step, { samples, figures, evaluation, savedRound: step.state.round });
  if (step.state.round > 0) restoreContributions(step, saved);
  table.noteReport(step, step.state.self, saved.figures);
  announceStatus(step);
  relink(step);
}

// Training

/** Every call is charged, and draws new noise. A site that cannot train passes on what it hears. */
function train(step: GossipStep): void {
  const { weights, shard, round, optimizerState } = step.state;
  if (step.state.local!.leftOut !== undefined || shard!.samples === 0) return computePublicModel(step);
  step.set({ phase: 'train', task: null });
  const furthestRound = Math.max(round, ...othersOf(step.state).map((one) => one.round + (one.hasEnded ? 1 : 0)));
  requestTraining(step, 'train', { weights: weights!, shard: shard!.shard, round, furthestRound, optimizerState });
}

/** The site trains no more. It goes on mixing if it has trained before. */
function leave(step: GossipStep, { reason }: LearnerRefusal): void {
  const { state } = step;
  const hasTrained = siteOf(state).samples !== null;
  leaveTraining(step, { round: state.round, to: otherSitesOf(state), reason, hasTrained });
  const leftOut = state.local!.leftOut!;
  changeSite(step, { idleBeats: 0 });
  step.issue(siteRefused(state.self, leftOut.reason));

  if (leftOut.wantsModel) computePublicModel(step);
  else step.set({ phase: 'ended', round: 0, links: [] });
  announceStatus(step);
}

/** The next beat begins the training again, unless it has failed too often. */
function restOrLeave(step: GossipStep, refusal?: LearnerRefusal): void {
  const failures = step.state.failures + 1;
  step.set({ phase: 'rest', failures });
  if (refusal !== undefined) return leave(step, refusal);
  if (failures < failuresMax) return;
  leave(step, observeSiteLeft(step, `its device or disk failed ${failures} times in a row`));
}

/** Hands an event to the local learner. */
export function passToLearner(step: GossipStep, event: LearnerEvent): void {
  const refusal = handleLearnerEvent(step, event);
  if (refusal === undefined) return;
  if (refusal.isFinal) leave(step, refusal);
  else restOrLeave(step);
}

/** Takes the result of the task of the phase. */
export function takeResult(step: GossipStep, result: Value): void {
  const { state } = step;
  if (state.phase === 'evaluate') {
    const model = { round: state.round, weights: state.weights!, to: otherSitesOf(state) };
    return endEvaluation(step, finishEvaluation(step, model, result));
  }
  if (state.phase === 'train') {
    const refusal = checkUpdate(step, result as TrainedUpdate);
    if (refusal !== undefined) return leave(step, refusal);
    // The count of consenting persons' rows would show a withdrawal.
    const samples = state.options.sites === undefined ? 1 : (result as TrainedUpdate).samples;
    changeSite(step, { samples });
  }
  takeTaskResult(step, result);
}

/** Takes the failure of that task. Its reason may quote rows, and stays in the site's log. */
export function takeFailure(
  step: GossipStep,
  { task, reason }: { readonly task: string; readonly reason: string },
): void {
  const { state } = step;
  const isOfDevice = reason === deviceFailed;
  if (state.phase === 'train') {
    step.issue(taskFailed(task, reason, state.round));
    if (state.local?.unfinished?.isInterrupted) return step.set({ phase: 'rest' });
    restOrLeave(step, isOfDevice ? undefined : countFailedTraining(step));
  } else if (state.phase === 'evaluate') {
    step.issue(taskFailed(task, reason, state.round));
    step.set({ failures: state.failures + 1 });
    if (isOfDevice && state.failures < failuresMax) changeSite(step, { isTaskLost: true });
    else endEvaluation(step, {});
  } else {
    changeSite(step, { isTaskLost: isOfDevice });
    if (isOfDevice) takeDeviceFailure(step);
    else takeTaskRefusal(step, reason);
  }
}

// Exchanging

/** Hears the early models of one neighbour, or of all. */
function hearEarlyModels(step: GossipStep, neighbour?: NodeId): void {
  const { early } = siteOf(step.state);
  const due = early.filter(({ from }) => from === (neighbour ?? from));
  changeSite(step, { early: early.filter((model) => !due.includes(model)) });
  for (const { from, message } of due) hearNeighbour(step, from, message);
}

/** Takes a neighbour's model. Sites may disagree on the graph for a moment, so that of another site is no fault. */
export function takeModel(step: GossipStep, from: NodeId, message: ModelGossiped): void {
  hearEarlyModels(step, from);
  const { links, phase, round } = step.state;
  const link = links.find(({ node }) => node === from);
  if (link === undefined || phase === 'ended') return;

  const { early } = siteOf(step.state);
  table.noteSpending(step, message);
  table.noteReport(step, from, message.figures);
  const isEarly = phase === 'wait' && link.round === round && message.round === round + 1;
  if (isEarly) changeSite(step, { early: [...early, { from, message }] });
  else hearNeighbour(step, from, message);
}

/** Sends the public model again, which costs no budget. During a round's own work, its next message brings it. */
export function resendModel(step: GossipStep, to: NodeId): void {
  const { options, links, round, name, copy, difference } = step.state;
  if (!links.some(({ node }) => node === to)) return;
  step.set({ links: links.map((link) => (link.node === to ? { ...link, wantsWhole: true } : link)) });
  if (round === 0 || publicRoundOf(step.state) < round) return;

  // The receiver may be a new neighbour, which the owner's log does not name yet.
  const { samples } = siteOf(step.state);
  if (samples !== null) step.issue(...logRelease(options, to, updateEntry(options, { round, update: copy!, samples })));
  step.send(to, { kind: 'ModelGossiped', round, base: '', name, whole: copy, difference, ...siteFieldsOf(step.state) });
}

// Evaluating

function evaluate(step: GossipStep): void {
  const { round, weights } = step.state;
  step.set({ phase: 'evaluate' });
  if (!requestEvaluation(step, 'evaluate', { round, weights: weights! })) endEvaluation(step, {});
}

function endEvaluation(step: GossipStep, report: SiteReport): void {
  const { options, self, round, weights } = step.state;
  const unpooled = options.sites === undefined ? null : { round, weights: weights! };
  step.set({ phase: 'ready', failures: 0 });
  changeSite(step, { figures: { round, report }, unpooled });
  table.noteReport(step, self, { round, report });
}

/** The neighbours' figures of a round come with their next models, so they are pooled after the next mix. */
function poolWithNeighbours(step: GossipStep): void {
  const { unpooled } = siteOf(step.state);
  if (unpooled === null) return;
  changeSite(step, { unpooled: null });
  const { options, siteTable } = step.state;
  const pooled = poolReports(siteTable!.reports, { round: unpooled.round });
  const isRenamed = pooled !== undefined && trainsAtSites(options) && !mixesToOneModel(options);
  table.closePool(step, unpooled, isRenamed ? asOwnFigures(pooled) : pooled);
}

// Between rounds

/** Whether this site has yet to hear of another. Only a training that has not begun waits for a silent site. */
function awaitsUnheard(learner: Learner): boolean {
  const hasBegun = [learner, ...othersOf(learner)].some(({ round }) => round > 0);
  return table.listUnheard(learner).some(({ presence }) => !hasBegun || presence === 'heard');
}

/** Whether another round with these sites can teach this one anything. */
function canGoOnWith(learner: Learner, sites: readonly OtherSite[]): boolean {
  const isAhead = ({ round }: OtherSite): boolean => round > learner.round;
  const partners = sites.filter((other) => !isExcluded(other.leftOut) && (!other.hasEnded || isAhead(other)));
  if (partners.length + 1 < leastUpdates(learner.options.rule)) return false;
  if (partners.length === 0 && !areOthersExcluded(learner)) return false;
  return learner.local!.leftOut === undefined || partners.some((other) => other.leftOut === null || isAhead(other));
}

/** Names the sites that are left out, silent or have ended. */
function describeStop(learner: Learner): string {
  const gone = namesOf(othersOf(learner).filter((other) => other.hasEnded || other.presence !== 'heard'));
  const missing = table.listSites(learner).filter(({ site, leftOut }) => leftOut !== null || gone.includes(site));
  return describeLackOfSites(missing);
}

/** Opens the next round, ends the training, or waits for a silent site without which it cannot go on. */
function openRoundOrEnd(step: GossipStep): void {
  const { state } = step;
  const { options, round, siteTable } = state;
  if (round >= options.rounds || siteTable!.stopped !== null) return end(step);
  if (awaitsUnheard(state)) return;

  if (canGoOnWith(state, membersOf(state))) {
    step.set({ round: round + 1 });
    step.issue(roundOpened(round + 1));
    return train(step);
  }
  const awaited = othersOf(state).filter(({ presence }) => presence !== 'absent');
  if (canGoOnWith(state, awaited)) return;
  table.stopTraining(step, describeStop(state));
  end(step);
}

// Ending

/** Evaluates the last model if that is still to do, and then offers it to neighbours that are behind. */
function end(step: GossipStep): void {
  const { state } = step;
  if (state.round > 0 && siteOf(state).figures?.round !== state.round) evaluate(step);
  if (state.phase === 'evaluate') return;
  step.set({ ...republished(state), phase: 'ended' });
  changeSite(step, { idleBeats: 0 });
  if (hasSafelyEnded(state)) announceStatus(step);
  else step.issue(saveCommand(state));
}

/** Notes that the model of a round is on the disk. */
export function noteSaved(step: GossipStep, round: number): void {
  if (round <= siteOf(step.state).savedRound) return;
  changeSite(step, { savedRound: round });
  if (hasSafelyEnded(step.state)) announceStatus(step);
}

function observeStop(step: GossipStep, reason: string): void {
  const { self, round } = step.state;
  step.observe('gossip-stopped', { round, words: `${self} stopped after round ${round}: ${reason}` });
}

/** Observes the site's last model with the figures of all sites, once those that are alive have ended too. */
function deliverIfDue(step: GossipStep): void {
  const { state } = step;
  const { options, round, weights, first, siteTable } = state;
  const site = siteOf(state);
  const isIncomplete = membersOf(state).some(({ hasEnded }) => !hasEnded) || awaitsScores(state);
  const isAwaited = isIncomplete && site.idleBeats <= beatsAwaited(options);
  if (site.isDelivered || isSelfExcluded(state) || isAwaited) return;

  // After a restart, the other sites may be gone with their figures.
  const evaluation = site.evaluation?.round === round ? site.evaluation : poolScores(state);
  const hasMoved = weights!.blob !== first!.blob;
  const lineage = trainsAtSites(options) ? { hasMoved, sites: site.contributions ?? null } : undefined;
  const model = table.completeFinalModel(state, { round, weights: weights!, evaluation, lineage });
  changeSite(step, { isDelivered: true, evaluation: model.evaluation ?? null });
  if (round > 0) {
    step.issue(saveCommand(state));
    if (options.sites !== undefined) step.issue(roundPooled(round, weights!, evaluation));
    const mayGoOn = othersOf(state).some((other) => !isExcluded(other.leftOut) && other.round < options.rounds);
    step.issue(...observeFinalModel(state, model, mayGoOn));
  }
  if (site.scoring !== undefined) announceStatus(step);
  if (siteTable!.stopped !== null) observeStop(step, siteTable!.stopped);
}

/** A site that has ended stays for `awaitSites`, unless its model is saved and no other site can need it. */
function exitIfUnneeded(step: GossipStep): void {
  const { state } = step;
  const site = siteOf(state);
  const isNeeded = othersOf(state).some(
    (other) => (!other.hasEnded || other.wantsScore) && other.presence !== 'absent',
  );
  const isUnsaved = !hasSafelyEnded(state);
  if (isUnsaved) step.issue(saveCommand(state));
  if ((isNeeded || isUnsaved) && site.idleBeats <= beatsAwaited(state.options)) return;
  if (!site.isDelivered && !isSelfExcluded(state)) return;

  if (isSelfExcluded(state) && areOthersExcluded(state)) observeStop(step, describeStop(state));
  step.set({ phase: 'done' });
}

/** A site that only scores stays for as long as others train. */
const waitsToScore = (learner: Learner): boolean =>
  isSelfExcluded(learner) && canScore(learner) && membersOf(learner).some(({ hasEnded }) => !hasEnded);

/** Once in every `wait`: sends the status, gives up silent neighbours, and repeats failed work. */
export function beat(step: GossipStep): void {
  const { state } = step;
  const site = siteOf(state);
  const isIdle = (state.phase === 'ended' || state.links.every(({ isLate }) => isLate)) && !waitsToScore(state);
  changeSite(step, { idleBeats: isIdle ? site.idleBeats + 1 : 0, isTaskLost: false });
  table.countPeriod(step, silenceRuleOf(state.options));
  sendHeartbeats(step);
  announceStatus(step);
  relink(step);
  if (state.round === 0) table.warnOfUnheard(step, silentBeatsMax);

  if (state.phase === 'ended') exitIfUnneeded(step);
  else if (state.phase === 'rest') train(step);
  else if (site.isTaskLost && state.phase === 'evaluate') evaluate(step);
  else if (site.isTaskLost) step.issue(state.task!);
}

/** Takes the steps that the last event has made possible. */
export function proceed(step: GossipStep): void {
  mixIfComplete(step);
  if (step.state.phase !== 'wait') hearEarlyModels(step);

  if (step.state.phase === 'mixed') {
    poolWithNeighbours(step);
    if (isEvaluated(step.state.options, step.state.round)) evaluate(step);
    else step.set({ phase: 'ready' });
  }
  if (step.state.phase === 'ready') openRoundOrEnd(step);
  if (step.state.phase === 'ended') deliverIfDue(step);
}
