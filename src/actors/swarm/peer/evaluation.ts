/**
 * Evaluations run beside the rounds. Sites evaluate on their own held-out rows. Their heartbeats carry the figures that
 * may leave, and each peer pools those.
 */
import { reject } from '../../../authoring/actors/define.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { failedTrainingsMax } from '../../../protocols/learning/learner/attendance.ts';
import * as learner from '../../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../../protocols/learning/learner/observations.ts';
import {
  addReport,
  hasReported,
  poolReports,
  reportsKept,
  roundPooled,
} from '../../../protocols/learning/learner/pooling.ts';
import type { PooledEvaluation, SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import { sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { announce, othersOf } from './presence.ts';
import { changeSite, isLeftOut, localStep } from './site.ts';
import { isLast, nextKey, type Evaluation, type Peer, type Turn } from './turn.ts';

const evaluationsMax = 32;

/** Evaluates the model that the peer holds, unless it has done so. */
export function evaluate(turn: Turn): void {
  const { peer, commands } = turn;
  const { round, weights } = peer.held!;
  const underWay = Object.values(peer.evaluations);
  if (peer.evaluated?.blob === weights.blob || underWay.some((one) => one.weights.blob === weights.blob)) return;
  if (underWay.length >= evaluationsMax && !isLast(peer)) {
    return void commands.push(reject('tooManyEvaluations', { round }));
  }
  // A site that was left out before it paid for any step does not use its rows at all, unless only its training fails.
  const isUnused = peer.options.sites !== undefined && isLeftOut(peer) && peer.local!.stepsCharged === 0;
  if (isUnused && peer.site!.chargedFailures < failedTrainingsMax) return;

  const key = nextKey(turn);
  const model = { round, weights };
  if (learner.requestEvaluation(localStep(turn), key, model)) peer.evaluations = { ...peer.evaluations, [key]: model };
  else shareReport(turn, model, {});
}

/** Takes the result of an evaluation's task. The reason of a failure stays at this peer. */
export function finishEvaluation(turn: Turn, key: string, outcome: { result: Value } | { reason: string }): void {
  const { peer, commands } = turn;
  const { [key]: model, ...others } = peer.evaluations;
  const { round, weights } = model!;
  peer.evaluations = others;
  if ('reason' in outcome) {
    commands.push(taskFailed('learning/evaluate', outcome.reason, round));
    return shareReport(turn, model!, {});
  }

  peer.evaluated = weights;
  shareReport(
    turn,
    model!,
    learner.finishEvaluation(localStep(turn), { round, weights, to: othersOf(peer) }, outcome.result),
  );
}

/** An empty report is sent too, so that no pool waits for this site. */
function shareReport(turn: Turn, { round, weights }: Evaluation, report: SiteReport): void {
  const { self, site, options } = turn.peer;
  if (options.sites === undefined || !sharesMetrics(options)) return;
  const own = { round, weights: weights.blob, report };
  changeSite(turn, { reports: addReport(site!.reports, self, own, options.sites) });
  announce(turn);
}

/** Awaits the members' figures of the model that the peer holds. Those of the last model are pooled at its delivery. */
export function openPool(turn: Turn, members: readonly NodeId[]): void {
  const { site, options, held } = turn.peer;
  if (!sharesMetrics(options) || isLast(turn.peer)) return;
  changeSite(turn, { pools: [...site!.pools, { round: held!.round, weights: held!.weights, members }] });
}

/** Observes the pools, in order, for which no living member is awaited. */
export function closePools(turn: Turn): void {
  const { peer, commands } = turn;
  const isAlive = (node: NodeId): boolean => node === peer.self || peer.heard.some((one) => one.peer === node);

  for (const pool of peer.site?.pools ?? []) {
    const { pools, reports } = peer.site!;
    const isAwaited = pool.members.some((node) => isAlive(node) && !hasReported(reports, node, pool.round));
    if (isAwaited && pools.length < reportsKept && peer.phase !== 'closing') return;

    changeSite(turn, { pools: pools.slice(1) });
    const evaluation = pooledFiguresOf(peer, pool);
    if (evaluation !== undefined) commands.push(roundPooled(pool.round, pool.weights, evaluation));
  }
}

/** What the sites have reported of a model so far. */
export const pooledFiguresOf = ({ site }: Peer, { round, weights }: Evaluation): PooledEvaluation | undefined =>
  poolReports(site!.reports, { round, weights: weights.blob });
