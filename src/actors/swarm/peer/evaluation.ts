/**
 * Evaluations run beside the rounds. Sites evaluate on their own held-out rows. Their heartbeats carry the metrics that
 * their policies let them send, and each peer pools those metrics.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { failedTrainingsMax } from '../../../protocols/learning/learner/attendance.ts';
import * as learner from '../../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../../protocols/learning/learner/observations.ts';
import {
  addSiteReport,
  hasReported,
  poolReports,
  reportsKept,
  roundPooled,
} from '../../../protocols/learning/learner/pooling.ts';
import { keepEarlier } from '../../../protocols/learning/training/earlier-figures.ts';
import type { PooledEvaluation, SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import { poolsMetrics, sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { sendStatus, othersOf } from './presence.ts';
import { changeSite, isLeftOut } from './site.ts';
import { holdsLastState, takeTaskKey, type Evaluation, type Peer, type PeerStep } from './step.ts';

const evaluationsMax = 32;

/** Evaluates the model that the peer holds, unless it has done so. */
export function evaluateHeldModel(step: PeerStep): void {
  const peer = step.state;
  const { round, weights } = peer.held!;
  const underWay = Object.values(peer.evaluations);
  if (peer.evaluated?.blob === weights.blob || underWay.some((one) => one.weights.blob === weights.blob)) return;
  if (underWay.length >= evaluationsMax && !holdsLastState(peer)) {
    return step.reject('tooManyEvaluations', { round });
  }
  // A site that was left out before it paid for any step does not use its rows at all, unless only its training fails.
  const isUnused = peer.options.sites !== undefined && isLeftOut(peer) && peer.local!.stepsCharged === 0;
  if (isUnused && peer.site!.chargedFailures < failedTrainingsMax) return;

  const key = takeTaskKey(step);
  const model = { round, weights };
  const hasBegun = learner.requestEvaluation(step, key, model);
  if (hasBegun) step.set({ evaluations: { ...peer.evaluations, [key]: model } });
  else shareReport(step, model, {});
}

/** Takes the result of an evaluation's task. The reason of a failure stays at this peer. */
export function takeEvaluation(step: PeerStep, key: string, outcome: { result: Value } | { reason: string }): void {
  const { [key]: model, ...others } = step.state.evaluations;
  const { round, weights } = model!;
  step.set({ evaluations: others });
  if ('reason' in outcome) {
    step.issue(taskFailed('learning/evaluate', outcome.reason, round));
    return shareReport(step, model!, {});
  }

  step.set({ evaluated: weights });
  const report = learner.finishEvaluation(step, { round, weights, to: othersOf(step.state) }, outcome.result);
  shareReport(step, model!, report);
}

/** An empty report is sent too, so that no pool waits for this site. */
function shareReport(step: PeerStep, { round, weights }: Evaluation, report: SiteReport): void {
  const { self, site, options } = step.state;
  if (options.sites === undefined || !poolsMetrics(options)) return;
  const own = { round, weights: weights.blob, report };
  changeSite(step, { reports: addSiteReport(site!.reports, self, own, options.sites) });
  sendStatus(step);
}

/** Awaits the members' figures of the model that the peer holds. Those of the last model are pooled at its delivery. */
export function openPool(step: PeerStep, members: readonly NodeId[]): void {
  const { site, options, held } = step.state;
  if (!sharesMetrics(options) || holdsLastState(step.state)) return;
  changeSite(step, { pools: [...site!.pools, { round: held!.round, weights: held!.weights, members }] });
}

/** Observes the pools, in order, for which no living member is awaited. */
export function closePools(step: PeerStep): void {
  const peer = step.state;
  const isAlive = (node: NodeId): boolean => node === peer.self || peer.heard.some((one) => one.peer === node);

  for (const pool of peer.site?.pools ?? []) {
    const { pools, reports, earlier } = peer.site!;
    const isAwaited = pool.members.some((node) => isAlive(node) && !hasReported(reports, node, pool.round));
    if (isAwaited && pools.length < reportsKept && peer.phase !== 'closing') return;

    const evaluation = pooledFiguresOf(peer, pool);
    changeSite(step, { pools: pools.slice(1), ...keepEarlier(peer.options, earlier, evaluation) });
    if (evaluation !== undefined) step.issue(roundPooled(pool.round, pool.weights, evaluation));
  }
}

/** What the sites have reported of a model so far. */
export function pooledFiguresOf({ site }: Peer, { round, weights }: Evaluation): PooledEvaluation | undefined {
  const { reports, earlier } = site!;
  const pooled = poolReports(reports, { round, weights: weights.blob });
  return pooled && { ...pooled, ...(earlier && { earlier }) };
}
