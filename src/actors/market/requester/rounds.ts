/** Leads a job on several providers through its rounds: posts the pieces of each round, and averages their results. */
import { assert } from '../../../kernel/assert.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import { tokensOf } from '../../../protocols/market/economy/profits.ts';
import { jobIdOf } from '../../../protocols/market/entries.ts';
import { jobsPerSponsorMax } from '../../../protocols/market/jobs/jobs.ts';
import type { JobSummary } from '../../../protocols/market/posting/operations.ts';
import { averageTask, cutPieceTask } from '../../../protocols/market/posting/shard-tasks.ts';
import { placesIn, placesOf, stepsOfPiece, type Place } from '../../../protocols/market/posting/shards.ts';
import { payOf } from '../../../protocols/market/pricing/prices.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { dropItems, ensureComputedIn, putItem, saveItems } from '../party/folders.ts';
import { isRevokingAll } from './consents.ts';
import {
  addResult,
  concludePost,
  concludeUndrafted,
  evaluateEnd,
  maySaveEnd,
  saveEnd,
  type ModelProgress,
} from './endings.ts';
import { findLostJob, findUnrecordedJob, isPosting, savePost } from './new-posts.ts';
import { stopIn, stopLabel } from './posts.ts';
import {
  isFiledPiece,
  isVacant,
  postedPiecesOf,
  shardedPlanIn,
  shardedSummary,
  wasNeverFunded,
  type PostedPiece,
  type ShardedPlan,
} from './sharded-posts.ts';
import type { RequesterState } from './state.ts';

/** A job ends when this many of its drafts have expired, as they do under a base fee that stays too high. */
const expiredDraftsMax = 16;
const noMean = 'noMean';

/** One sharded job during a step. */
type ShardedScope = {
  readonly step: ChainStep;
  readonly own: Own<RequesterState>;
  readonly id: Digest;
  readonly plan: ShardedPlan;
  readonly pieces: readonly PostedPiece[];
};

const isSettled = ({ summary, state }: PostedPiece): boolean => summary.status === 'settled' && state !== null;
const hasFailed = (piece: PostedPiece): boolean => !piece.summary.isOpen && !isSettled(piece) && !wasNeverFunded(piece);

const resultsOf = ({ pieces }: ShardedScope, round: number): PostedPiece[] =>
  pieces.filter((piece) => piece.round === round && piece.state !== null);

/** Computes the mean of a round whose pieces have ended. It is unavailable if that task has failed. */
function averageRound(scope: ShardedScope, round: number): ModelProgress {
  const { step, own, id, plan } = scope;
  const results = resultsOf(scope, round);
  const states = results.map(({ state }) => state!);
  const label = `mean ${round}`;
  const mean = ensureComputedIn(step, own, { job: id, label, era: 0 }, averageTask, { states }) ?? undefined;
  const { items } = own.state.folders[id]!;
  if (mean === undefined) return { kind: label in items ? 'unavailable' : 'pending' };

  // The last round of a stopped job may lack pieces.
  if (!(stopLabel in items) && !(`observed ${label}` in items)) {
    putItem(own, id, `observed ${label}`, 0, true);
    step.observe('round-averaged', {
      job: id,
      round,
      shards: plan.sharding.shards,
      pieces: results.map(({ summary }) => summary.job),
      states: states.map(({ blob }) => blob),
      state: mean.blob,
    });
  }
  return { kind: 'ready', state: mean };
}

/** The reward of one piece. The rewards of all pieces add up to the job's reward. */
function rewardOfPiece({ sharding, order, steps }: ShardedPlan, place: Place): number {
  const earlierPlaces = placesOf(sharding).slice(0, place.round * sharding.shards + place.shard);
  const firstStep = earlierPlaces.reduce((sum, otherPlace) => sum + stepsOfPiece(sharding, otherPlace), 0);
  return tokensOf(payOf({ reward: order.reward, steps }, { first: firstStep, steps: stepsOfPiece(sharding, place) }));
}

/** Whether the ledger has room for the requester's next job, and the proof of its number is not outdated. */
function mayTakeNumber(state: RequesterState): boolean {
  const { drafted, jobs } = state.sponsor!;
  const nextJobId = jobIdOf(state.account, drafted);
  const isProofFresh =
    state.sponsorAt >= state.endedAt && !(nextJobId in state.folders) && !isFiledPiece(state, nextJobId);
  return isProofFresh && jobs.length < jobsPerSponsorMax;
}

function postPiece({ step, own, id, plan }: ShardedScope, place: Place, state: BlobRef): void {
  const { name, asked, bundle, terms, sharding } = plan;
  const label = `cut ${place.round} ${place.shard}`;
  const input = { bundle, stepGas: terms.stepGas, sharding, place };
  const cut = ensureComputedIn(step, own, { job: id, label, era: 0 }, cutPieceTask, input);
  if (cut === undefined || isPosting(own.state) || !maySaveEnd(step, own.state)) return;

  const steps = stepsOfPiece(sharding, place);
  const piece = { ...cut, state, steps, dense: null, name, asked, piece: { of: id, place } };
  const manifest = plan.manifests[place.shard]!;
  const lostJob = findLostJob(own.state, piece) ?? findUnrecordedJob(own.state, plan.number, manifest.hash);
  if (lostJob === undefined && !mayTakeNumber(own.state)) return;

  const order = { ...plan.order, manifest, reward: rewardOfPiece(plan, place) };
  const placement = lostJob ?? { number: own.state.sponsor!.drafted, consent: manifest.hash, order };
  const job = savePost(step, own, { ...piece, ...placement });
  dropItems(step, own, id, (itemLabel) => itemLabel === label);
  step.observe('piece-posted', { job: id, piece: job, ...place });
}

/** Posts the next piece of a round, if the round still lacks a piece. */
function fillRound(scope: ShardedScope, round: number): void {
  const { own, id, plan, pieces } = scope;
  const place = placesIn(plan.sharding, round).find((otherPlace) => isVacant(pieces, otherPlace));
  if (place === undefined) return;

  if (round === 0) return postPiece(scope, place, plan.state);
  const mean = averageRound(scope, round - 1);
  if (mean.kind === 'unavailable') putItem(own, id, stopLabel, 0, noMean);
  if (mean.kind === 'ready') postPiece(scope, place, mean.state);
}

/** Why the job cannot go on, apart from its owner's cancellation. */
function findStopReason({ step, own, pieces }: ShardedScope): string | undefined {
  const failedPiece = pieces.find(hasFailed)?.summary;
  if (failedPiece !== undefined) {
    return failedPiece.status === 'settled' ? 'resultLost' : (failedPiece.reason ?? failedPiece.status);
  }
  if (pieces.filter(wasNeverFunded).length >= expiredDraftsMax) return 'notFunded';
  if (isRevokingAll(step, own.state)) return 'consentRevoked';

  // An open piece has a reason if the ledger has refused it.
  return pieces.find(({ summary }) => summary.isCancelling)?.summary.reason ?? undefined;
}

function endStatusOf(
  { own, id, plan, pieces }: ShardedScope,
  hasModel: boolean,
): Pick<JobSummary, 'status' | 'reason'> {
  const { shards, rounds } = plan.sharding;
  const isComplete = pieces.filter(isSettled).length === shards * rounds;
  if (isComplete && hasModel) return { status: 'settled', reason: 'done' };

  const reason = stopIn(own.state.folders[id]!);
  if (isComplete || reason === noMean) return { status: 'failed', reason: noMean };
  assert(reason !== undefined, 'an incomplete job ends only after it was stopped');

  const cause = pieces.find((piece) => hasFailed(piece) && piece.summary.status !== 'cancelled');
  if (cause === undefined) return { status: 'cancelled', reason };
  return { status: cause.summary.status === 'expired' ? 'expired' : 'failed', reason };
}

/** Ends a job that has no open piece. Its model is the mean of the last round that has results. */
function endJob(scope: ShardedScope): void {
  const { step, own, id, plan, pieces } = scope;
  if (pieces.length === 0) return concludeUndrafted(step, own, shardedSummary(own.state, id));
  if (!maySaveEnd(step, own.state)) return;

  const round = pieces.findLast(({ state }) => state !== null)?.round;
  const mean: ModelProgress = round === undefined ? { kind: 'unavailable' } : averageRound(scope, round);
  if (mean.kind === 'pending') return;

  const state = mean.kind === 'ready' ? mean.state : null;
  const averaged = state === null ? [] : resultsOf(scope, round!);
  const summary = {
    ...shardedSummary(own.state, id, averaged),
    ...endStatusOf(scope, state !== null),
    isOpen: false,
    isCancelling: false,
    model: state?.blob ?? null,
    endedAt: Math.max(...pieces.map((piece) => piece.summary.endedAt ?? 0)) || step.height,
  };
  const evaluated = evaluateEnd(step, own, plan, summary, state);
  const leases = pieces.flatMap((piece) => piece.leases ?? []);
  const end = evaluated && addResult(step, own, plan, evaluated, leases);
  if (end !== undefined) saveEnd(step, own, { ...end, averaged: averaged.map((piece) => piece.state!) });
}

function stopJob(scope: ShardedScope, reason: string): void {
  const { step, own, id, pieces } = scope;
  putItem(own, id, stopLabel, 0, reason);
  saveItems(step, own, id, stopLabel);

  const openPieces = pieces.filter(({ summary }) => summary.isOpen);
  for (const { summary } of openPieces) putItem(own, summary.job, stopLabel, 0, reason);
  if (openPieces.length === 0) endJob(scope);
}

/** Does what is due in the sharded job `id`. */
export function advanceShardedJob(step: ChainStep, own: Own<RequesterState>, id: Digest): void {
  const { sponsor, applications, ended, folders } = own.state;
  if (sponsor === null || applications[0]?.job === id) return;
  const filedEnd = ended.find(({ summary }) => summary.job === id);
  if (filedEnd !== undefined) return concludePost(step, own, filedEnd);

  const scope = { step, own, id, plan: shardedPlanIn(folders[id])!, pieces: postedPiecesOf(own.state, id) };
  const reason = stopIn(folders[id]!) ?? findStopReason(scope);
  if (reason !== undefined) return stopJob(scope, reason);

  const { shards, rounds } = scope.plan.sharding;
  const settledCount = scope.pieces.filter(isSettled).length;
  assert(settledCount <= shards * rounds, 'no piece is settled twice');
  if (settledCount === shards * rounds) endJob(scope);
  else fillRound(scope, Math.floor(settledCount / shards));
}
