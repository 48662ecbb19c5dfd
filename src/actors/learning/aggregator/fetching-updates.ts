/**
 * How members fetch single updates from each other, for an aggregation rule that is not a sum and so needs them all.
 *
 * Parts and evidence name updates by digest. The leader needs the updates to merge them, and the other members need
 * them to recompute the merge. A member asks the member that served the worker for a few updates at a time, with one
 * request per peer. All updates of a round at once would fill the links for longer than nodes wait for a heartbeat.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { buggify } from '../../../kernel/node/buggify.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { sendsReplies } from '../../../ml/strategies/algorithm.ts';
import { nextEntryToVerify } from '../../../protocols/learning/round-commit/committee.ts';
import type { CountedUpdate, WeighedUpdateRef } from '../../../protocols/learning/round-commit/messages.ts';
import { updateBytesOf } from '../../../protocols/learning/training/blob-sizes.ts';
import { updatesPerAnswerMax } from '../../../protocols/learning/work-sharing/messages.ts';
import { partsNow } from '../../../protocols/learning/work-sharing/rules.ts';
import { isPeer } from '../../../protocols/raft/configurations.ts';
import { rowOf, withoutRow, withRow } from '../roster.ts';
import { membersOfWorker } from './assigning-workers.ts';
import {
  leads,
  mergesAlone,
  needsEachUpdate,
  expectedUpdateBytes,
  type AggregatorContext,
  type UpdateFetch,
} from './context.ts';
import { currentPartScope } from './serving-members.ts';
import type { AggregatorStep, EventOf } from './step.ts';

/** Limits an answer, because it delays all frames behind it on its link. This size takes 63 ms at 100 Mbit/s. */
const bytesPerAnswerMax = 786_432;
/** The number of committed rounds whose updates stay available to other members. */
const committedRoundsKept = 1;

const byDigest = memoizeByIdentity(
  (heldUpdates: AggregatorContext['heldUpdates']) => new Map(heldUpdates.map(({ update }) => [update.blob, update])),
);

/** Keeps an update of a round, for this member and for others that ask for it. */
export function holdUpdate(step: AggregatorStep, round: number, update: BlobRef): void {
  const { heldUpdates } = step.state;
  if (!heldUpdates.some((one) => one.update.blob === update.blob)) {
    step.set({ heldUpdates: [...heldUpdates, { round, update }] });
  }
}

/** Releases the updates of rounds that are over. */
export function releaseOldUpdates(step: AggregatorStep): void {
  const { heldUpdates, ledger } = step.state;
  const roundsKept = mergesAlone(step.state) ? 0 : committedRoundsKept;
  const kept = heldUpdates.filter(({ round }) => round > ledger.round - roundsKept);
  if (kept.length < heldUpdates.length) step.set({ heldUpdates: kept });
}

/** The updates with these digests, in the form that a rule takes; undefined while this member lacks any. */
export function findHeldUpdates(
  { heldUpdates }: AggregatorContext,
  counted: readonly CountedUpdate[],
): readonly WeighedUpdateRef[] | undefined {
  const updates: WeighedUpdateRef[] = [];
  for (const { worker, digest, samples } of counted) {
    const found = byDigest(heldUpdates).get(digest);
    if (found === undefined) return undefined;
    updates.push({ worker, update: found, samples });
  }
  return updates;
}

type WantedUpdate = { readonly round: number; readonly digest: string; readonly peers: readonly NodeId[] };

/** The updates that this member still needs, each with the peers to ask, in order. */
function wantedUpdates(context: AggregatorContext): readonly WantedUpdate[] {
  const { heldUpdates, agreement, parts } = context;
  const isLacking = ({ digest }: CountedUpdate): boolean => !byDigest(heldUpdates).has(digest);
  const offered = leads(context) && needsEachUpdate(context) ? partsNow(parts.rows, currentPartScope(context)) : [];
  const neededToMerge = offered.flatMap(({ node, round, counted }) =>
    counted.filter(isLacking).map(({ digest }) => ({ round, digest, peers: [node] })),
  );
  const entry = nextEntryToVerify(agreement);
  if (entry?.evidence?.kind !== 'updates' || entry.decree.kind !== 'roundClosed') return neededToMerge;
  const { round } = entry.decree;
  const neededToVerify = entry.evidence.updates.filter(isLacking).map(({ worker, digest }) => ({
    round,
    digest,
    peers: [membersOfWorker(context, worker)?.server, agreement.leader].filter(
      (peer) => peer !== undefined && peer !== null,
    ),
  }));
  return [...neededToMerge, ...neededToVerify].map((one) => ({
    ...one,
    peers: one.peers.filter((peer) => peer !== agreement.self),
  }));
}

/** How many updates are asked for at once: as many as fit an answer, and one at least. */
function updatesPerRequest({ state, dice }: AggregatorStep): number {
  if (buggify(dice, 'one update a request')) return 1;
  // A single reply may have any length.
  if (sendsReplies(state.options.strategy)) return 1;
  const fitting = Math.floor(bytesPerAnswerMax / Math.max(1, updateBytesOf(state.options)));
  return Math.min(updatesPerAnswerMax, Math.max(1, fitting));
}

/** Requests missing updates from peers that have no request pending. */
export function fetchUpdates(step: AggregatorStep): void {
  if (!needsEachUpdate(step.state) && nextEntryToVerify(step.state.agreement)?.evidence?.kind !== 'updates') return;
  for (const { round, digest, peers } of wantedUpdates(step.state)) {
    const { fetches, lacking } = step.state;
    if (fetches.rows.some(({ digests }) => digests.includes(digest))) continue;
    const peer = peers.find((node) => !lacking.some((one) => one.node === node && one.digest === digest));
    if (peer === undefined) continue;
    // Add the digest to the peer's request, unless that request is full or was sent already (its attempt is not 0).
    const request = rowOf(fetches, peer);
    if (request === undefined) {
      step.set({
        fetches: withRow(fetches, { node: peer, round, attempt: 0, digests: [digest], askedUs: step.mono }),
      });
    } else if (request.attempt === 0 && request.round === round && request.digests.length < updatesPerRequest(step)) {
      step.set({ fetches: withRow(fetches, { ...request, digests: [...request.digests, digest] }) });
    }
  }
  for (const row of step.state.fetches.rows) if (row.attempt === 0) sendFetch(step, row);
}

/** Sends a request whose digests `fetchUpdates` has just collected. */
function sendFetch(step: AggregatorStep, row: UpdateFetch): void {
  const attempt = step.state.keyCount + 1;
  step.set({ keyCount: attempt, fetches: withRow(step.state.fetches, { ...row, attempt }) });
  step.send(row.node, { kind: 'UpdatesRequested', round: row.round, attempt, digests: row.digests });
}

/** Sends another member those of the requested updates that this member holds. */
function sendRequestedUpdates(step: AggregatorStep, { from, message }: EventOf<'UpdatesRequested'>): void {
  if (!isPeer(step.state.agreement, from)) return step.reject('foreignMember', from);
  const { round, attempt, digests } = message;
  const updates = step.state.heldUpdates.map(({ update }) => update).filter(({ blob }) => digests.includes(blob));
  step.send(from, { kind: 'UpdatesSent', round, attempt, updates });
}

/**
 * Stores the updates that answer this member's request. Updates that the answer lacks must come from another member.
 */
function receiveFetchedUpdates(step: AggregatorStep, { from, message }: EventOf<'UpdatesSent'>): void {
  const row = rowOf(step.state.fetches, from);
  if (row === undefined || row.attempt !== message.attempt) return step.reject('unaskedUpdates', from);
  step.set({ fetches: withoutRow(step.state.fetches, from) });
  for (const update of message.updates) {
    const isWhole = update.bytes === expectedUpdateBytes(step.state, update);
    if (row.digests.includes(update.blob) && isWhole) holdUpdate(step, row.round, update);
  }
  recordMissingUpdates(step, row);
  fetchUpdates(step);
}

/** Records which updates a peer did not send, so that it is not asked for them before the next periodic check. */
function recordMissingUpdates(step: AggregatorStep, { node, digests }: UpdateFetch): void {
  const missing = digests.filter((digest) => !byDigest(step.state.heldUpdates).has(digest));
  if (missing.length > 0) {
    step.set({ lacking: [...step.state.lacking, ...missing.map((digest) => ({ node, digest }))] });
  }
}

/** At each periodic check, gives up unanswered requests, and lets peers that lacked an update be asked again. */
export function retryFetches(step: AggregatorStep): void {
  const { fetches, options, lacking } = step.state;
  const isLost = ({ askedUs }: UpdateFetch): boolean => step.mono - askedUs > options.resendAfter;
  if (lacking.length > 0) step.set({ lacking: [] });
  for (const row of fetches.rows.filter(isLost)) {
    step.set({ fetches: withoutRow(step.state.fetches, row.node) });
    recordMissingUpdates(step, row);
  }
  fetchUpdates(step);
}

export const fetchHandlers = { sendRequestedUpdates, receiveFetchedUpdates };
