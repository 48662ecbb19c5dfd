/**
 * Evaluations run beside the rounds. Sites evaluate on their own held-out rows. Their heartbeats carry the metrics that
 * their policies let them send, and each peer pools those metrics.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import * as learner from '../../../protocols/learning/learner/local-learner.ts';
import { hasReported, poolReports, reportsKept } from '../../../protocols/learning/learner/pooling.ts';
import { closePool, noteReport } from '../../../protocols/learning/learner/site-table.ts';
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
  if (isUnused && peer.local!.leftOut!.evaluates !== true) return;

  const key = takeTaskKey(step);
  const model = { round, weights };
  const hasBegun = learner.requestEvaluation(step, key, model);
  if (hasBegun) step.set({ evaluations: { ...peer.evaluations, [key]: model } });
  else shareReport(step, model, {});
}

export function takeEvaluation(step: PeerStep, outcome: learner.TaskOutcome): void {
  const { [outcome.key]: model, ...others } = step.state.evaluations;
  step.set({ evaluations: others, ...('result' in outcome && { evaluated: model!.weights }) });
  shareReport(step, model!, learner.takeEvaluationOutcome(step, { ...model!, to: othersOf(step.state) }, outcome));
}

/** An empty report is sent too, so that no pool waits for this site. */
function shareReport(step: PeerStep, { round, weights }: Evaluation, report: SiteReport): void {
  const { self, options } = step.state;
  if (options.sites === undefined || !poolsMetrics(options)) return;
  noteReport(step, self, { round, weights: weights.blob, report });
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
    const { pools } = peer.site!;
    const { reports } = peer.siteTable!;
    const isAwaited = pool.members.some((node) => isAlive(node) && !hasReported(reports, node, pool.round));
    if (isAwaited && pools.length < reportsKept && peer.phase !== 'closing') return;

    const evaluation = pooledFiguresOf(peer, pool);
    changeSite(step, { pools: pools.slice(1) });
    if (evaluation !== undefined) closePool(step, pool, evaluation);
  }
}

/** What the sites have reported of a model so far. */
export const pooledFiguresOf = ({ siteTable }: Peer, { round, weights }: Evaluation): PooledEvaluation | undefined =>
  poolReports(siteTable!.reports, { round, weights: weights.blob });
