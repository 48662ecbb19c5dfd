import { reject, send } from '../../../authoring/actors/define.ts';
import { rememberedByIdentity } from '../../../authoring/protocols/remembered.ts';
/**
 * How members get each other's updates, where the aggregation rule is not a sum and so needs them all.
 *
 * Parts and evidence name updates by digest. The leader needs them to merge, and each member to recompute. They ask the
 * member that served the worker for a few at a time, with one request per peer: all updates of a round at once would
 * fill the links for longer than nodes wait for a heartbeat.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { buggify } from '../../../kernel/node/buggify.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { nextEntryToVerify } from '../../../protocols/learning/round-commit/committee.ts';
import type { CountedUpdate, WeightedUpdate } from '../../../protocols/learning/round-commit/messages.ts';
import { updatesPerAnswerMax } from '../../../protocols/learning/work-sharing/messages.ts';
import { partsNow } from '../../../protocols/learning/work-sharing/rules.ts';
import { isPeer } from '../../../protocols/raft/configurations.ts';
import { rowOf, withoutRow, withRow } from '../roster.ts';
import {
  leads,
  mergesAlone,
  needsEachUpdate,
  patch,
  step,
  updateBytesOf,
  type AggregatorContext,
  type Draft,
  type Fetch,
} from './context.ts';
import { serverOf } from './dividing.ts';

/** Bytes of one answer, which delays all frames behind it: 63 ms at 100 Mbit/s. */
const bytesPerAnswerMax = 786_432;
/** The number of committed rounds whose updates stay available to other members. */
const decidedRoundsKept = 1;

const byDigest = rememberedByIdentity(
  (held: AggregatorContext['held']) => new Map(held.map(({ update }) => [update.blob, update])),
);

/** Keeps an update of a round, for this member and for others that ask for it. */
export function hold(draft: Draft, round: number, update: BlobRef): void {
  const { held } = draft.context;
  if (!held.some((one) => one.update.blob === update.blob)) patch(draft, { held: [...held, { round, update }] });
}

/** Releases the updates of rounds that are over. */
export function letGoOfUpdates(draft: Draft): void {
  const { held, ledger } = draft.context;
  const roundsKept = mergesAlone(draft.context) ? 0 : decidedRoundsKept;
  const kept = held.filter(({ round }) => round > ledger.round - roundsKept);
  if (kept.length < held.length) patch(draft, { held: kept });
}

/** Updates as a rule takes them; undefined while this member lacks one. */
export function heldUpdates(
  { held }: AggregatorContext,
  counted: readonly CountedUpdate[],
): readonly WeightedUpdate[] | undefined {
  const updates: WeightedUpdate[] = [];
  for (const { worker, digest, samples } of counted) {
    const found = byDigest(held).get(digest);
    if (found === undefined) return undefined;
    updates.push({ worker, update: found, samples });
  }
  return updates;
}

type Wanted = { readonly round: number; readonly digest: string; readonly peers: readonly NodeId[] };

/** The updates that this member still needs, each with the peers to ask, in order. */
function wantedUpdates(context: AggregatorContext): readonly Wanted[] {
  const { held, agreement, parts } = context;
  const isLacking = ({ digest }: CountedUpdate): boolean => !byDigest(held).has(digest);
  const { term, bulletin } = agreement;
  const now = { term, version: bulletin.version, round: context.ledger.round + 1, serving: bulletin.serving };
  const offered = leads(context) && needsEachUpdate(context) ? partsNow(parts.rows, now) : [];
  const ofParts = offered.flatMap(({ node, round, counted }) =>
    counted.filter(isLacking).map(({ digest }) => ({ round, digest, peers: [node] })),
  );
  const entry = nextEntryToVerify(agreement);
  if (entry?.evidence?.kind !== 'updates' || entry.decree.kind !== 'roundClosed') return ofParts;
  const { round } = entry.decree;
  const ofEntry = entry.evidence.updates.filter(isLacking).map(({ worker, digest }) => ({
    round,
    digest,
    peers: [serverOf(context, worker)?.server, agreement.leader].filter((peer) => peer !== undefined && peer !== null),
  }));
  return [...ofParts, ...ofEntry].map((one) => ({
    ...one,
    peers: one.peers.filter((peer) => peer !== agreement.self),
  }));
}

/** How many updates are asked for at once: as many as fit an answer, and one at least. */
function updatesPerRequest({ context, dice }: Draft): number {
  if (buggify(dice, 'one update a request')) return 1;
  const fitting = Math.floor(bytesPerAnswerMax / Math.max(1, updateBytesOf(context)));
  return Math.min(updatesPerAnswerMax, Math.max(1, fitting));
}

/** Requests missing updates from peers that have no request pending. */
export function fetchUpdates(draft: Draft): void {
  if (!needsEachUpdate(draft.context) && nextEntryToVerify(draft.context.agreement)?.evidence?.kind !== 'updates') {
    return;
  }
  for (const { round, digest, peers } of wantedUpdates(draft.context)) {
    const { fetches, lacking } = draft.context;
    if (fetches.rows.some(({ digests }) => digests.includes(digest))) continue;
    const peer = peers.find((node) => !lacking.some((one) => one.node === node && one.digest === digest));
    if (peer === undefined) continue;
    const known = rowOf(fetches, peer);
    if (known === undefined) {
      patch(draft, {
        fetches: withRow(fetches, { node: peer, round, attempt: 0, digests: [digest], askedUs: draft.nowUs }),
      });
    } else if (known.attempt === 0 && known.round === round && known.digests.length < updatesPerRequest(draft)) {
      patch(draft, { fetches: withRow(fetches, { ...known, digests: [...known.digests, digest] }) });
    }
  }
  for (const row of draft.context.fetches.rows) if (row.attempt === 0) ask(draft, row);
}

/** Sends a request that was put together in this step. */
function ask(draft: Draft, row: Fetch): void {
  const attempt = draft.context.attempts + 1;
  patch(draft, { attempts: attempt, fetches: withRow(draft.context.fetches, { ...row, attempt }) });
  draft.commands.push(send(row.node, { kind: 'UpdatesRequested', round: row.round, attempt, digests: row.digests }));
}

/** Another member lacks updates: it gets those that are here. */
export const giveUpdates = step((draft, event) => {
  if (event.type !== 'UpdatesRequested') return;
  const { from, message } = event;
  if (!isPeer(draft.context.agreement, from)) {
    return void draft.commands.push(reject('foreignMember', { from }));
  }
  const { round, attempt, digests } = message;
  const updates = draft.context.held.map(({ update }) => update).filter(({ blob }) => digests.includes(blob));
  draft.commands.push(send(from, { kind: 'UpdatesSent', round, attempt, updates }));
});

/** An answer to this member's own request; updates that are not in it have to come from another member. */
export const takeUpdates = step((draft, event) => {
  if (event.type !== 'UpdatesSent') return;
  const { from, message } = event;
  const row = rowOf(draft.context.fetches, from);
  if (row === undefined || row.attempt !== message.attempt) {
    return void draft.commands.push(reject('unaskedUpdates', { from }));
  }
  patch(draft, { fetches: withoutRow(draft.context.fetches, from) });
  const updateBytes = updateBytesOf(draft.context);
  for (const update of message.updates) {
    if (row.digests.includes(update.blob) && update.bytes === updateBytes) hold(draft, row.round, update);
  }
  noteLacking(draft, row);
  fetchUpdates(draft);
});

/** A member that did not send an update is not asked for it again soon. */
function noteLacking(draft: Draft, { node, digests }: Fetch): void {
  const missing = digests.filter((digest) => !byDigest(draft.context.held).has(digest));
  if (missing.length > 0) {
    patch(draft, { lacking: [...draft.context.lacking, ...missing.map((digest) => ({ node, digest }))] });
  }
}

/** From time to time: requests that were not answered are given up, and all members may be asked again. */
export function fetchAgain(draft: Draft): void {
  const { fetches, options, lacking } = draft.context;
  const isLost = ({ askedUs }: Fetch): boolean => draft.nowUs - askedUs > options.resendAfter;
  if (lacking.length > 0) patch(draft, { lacking: [] });
  for (const row of fetches.rows.filter(isLost)) {
    patch(draft, { fetches: withoutRow(draft.context.fetches, row.node) });
    noteLacking(draft, row);
  }
  fetchUpdates(draft);
}
