import { record, reject, send } from '../../../authoring/actors/define.ts';
import { rememberedByIdentity } from '../../../authoring/protocols/remembered.ts';
import { isSignedBy, type SignedFrame } from '../../../authoring/protocols/signed-frames.ts';
/**
 * Why a worker is removed: it left, there is nothing for it to learn from, or two frames that it signed prove that it
 * told two aggregators different things.
 *
 * The member that serves the worker asks the leader until the committee has committed the removal.
 *
 * A worker sends its update to the member that serves it, and the update's digest to another one, its witness. The
 * witness compares the digest with what the leader's evidence says was counted, and reports a mismatch to the serving
 * member, which has the other signed frame: two frames that contradict each other are the proof.
 */
import { ed25519Pure } from '../../../crypto/ed25519.ts';
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { HeldEntry } from '../../../protocols/learning/round-commit/committee.ts';
import { takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import type { CountedUpdate, Evidence } from '../../../protocols/learning/round-commit/messages.ts';
import { logEntriesMax } from '../../../protocols/learning/round-commit/sizes.ts';
import type { RemovalRequested } from '../../../protocols/learning/work-sharing/messages.ts';
import { areEquivocal, statementOf } from '../../../protocols/learning/work-sharing/rules.ts';
import { findRow, putRow } from '../roster-tree.ts';
import { rowOf, withRow } from '../roster.ts';
import { isProposed, proposeCommand } from './agreement.ts';
import { withWorker } from './attendance.ts';
import { claimsOf, isLarge, leads, patch, step, type AggregatorContext, type Draft } from './context.ts';
import { serverOf } from './dividing.ts';

type Reason = RemovalRequested['reason'];

/** Asks the committee to remove a worker; repeated by `askAgainForRemovals` until it has. */
export function askForRemoval(draft: Draft, worker: NodeId, reason: Reason, proof: readonly SignedFrame[]): void {
  const row = rowOf(draft.context.workers, worker);
  if (row !== undefined) patch(draft, { workers: withWorker(draft.context.workers, { ...row, leaving: reason }) });
  const { leader, self } = draft.context.agreement;
  if (leads(draft.context)) proposeRemoval(draft, worker, reason);
  else if (leader !== null && leader !== self) {
    draft.commands.push(send(leader, { kind: 'RemovalRequested', worker, reason, proof }));
  }
}

function proposeRemoval(draft: Draft, worker: NodeId, reason: Reason): void {
  const { ledger } = draft.context;
  if (!takesPart(ledger, worker)) return;
  if (isLarge(draft.context) && draft.context.agreement.log.length >= logEntriesMax) return;
  if (isProposed(draft.context, (decree) => decree.kind === 'workerRemoved' && decree.worker === worker)) return;
  proposeCommand(draft, { kind: 'workerRemoved', worker, reason });
}

/** Repeats the removal requests that are not yet committed. */
export function askAgainForRemovals(draft: Draft): void {
  for (const { node, leaving } of draft.context.workers.rows) {
    if (leaving !== null && leaving !== 'equivocation') askForRemoval(draft, node, leaving, []);
  }
  const { ledger, proofs } = draft.context;
  for (const { node, frames } of proofs.rows) {
    if (takesPart(ledger, node)) askForRemoval(draft, node, 'equivocation', frames);
  }
}

/** Whether two frames prove, to every node that knows the worker's key, that the worker contradicted itself. */
export function isProof({ publicKeys }: AggregatorContext, worker: NodeId, frames: readonly SignedFrame[]): boolean {
  const [first, second] = frames;
  const key = publicKeys[worker];
  if (first === undefined || second === undefined || key === undefined) return false;
  if (first.from !== worker || second.from !== worker || !areEquivocal(first, second)) return false;
  return isSignedBy(first, key, ed25519Pure.verify) && isSignedBy(second, key, ed25519Pure.verify);
}

/**
 * Two frames of one worker contradict each other: requests its removal if they are a proof that other members can
 * verify.
 */
export function accuse(draft: Draft, worker: NodeId, frames: readonly SignedFrame[]): void {
  if (rowOf(draft.context.proofs, worker) !== undefined) return;
  if (!isProof(draft.context, worker, frames)) {
    draft.commands.push(reject('unprovenEquivocation', { from: worker }));
    return;
  }
  const [first, second] = frames.map((frame) => statementOf(frame)!);
  const data = { worker, round: first!.round, first: first!.digest, second: second!.digest };
  draft.commands.push(record('equivocation-proved', data));
  patch(draft, { proofs: withRow(draft.context.proofs, { node: worker, frames }) });
  const row = rowOf(draft.context.workers, worker);
  if (row !== undefined) patch(draft, { workers: withWorker(draft.context.workers, { ...row, update: 'refused' }) });
  askForRemoval(draft, worker, 'equivocation', frames);
}

/** A member asks this leader to remove a worker. An accusation counts only with its proof. */
export const takeRemoval = step((draft, event) => {
  if (event.type !== 'RemovalRequested' || !leads(draft.context)) return;
  const { from, message } = event;
  const { worker, reason, proof } = message;
  const isUnproven = reason === 'equivocation' && !isProof(draft.context, worker, proof);
  if (!draft.context.agreement.members.includes(from)) draft.commands.push(reject('foreignMember', { from }));
  else if (isUnproven) draft.commands.push(reject('unprovenEquivocation', { from }));
  else proposeRemoval(draft, worker, reason);
});

// As a witness, and as the server of a worker that has one.

/** Handles a worker's claim to its witness about the update that it sent to another aggregator. */
export const takeClaim = step((draft, event) => {
  if (event.type !== 'UpdateClaimed') return;
  const { from, message } = event;
  if (!takesPart(draft.context.ledger, from)) return void draft.commands.push(reject('foreignClaim', { from }));
  // Another member may be one round ahead of this one, but no more.
  const newest = draft.context.ledger.round + 2;
  if (message.round > newest) return void draft.commands.push(reject('futureClaim', { from, round: message.round }));
  const frame = present(event.signed, 'the signed frame of a claim');
  compareStatements(draft, from, frame);
  const known = findRow(claimsOf(draft.context), from);
  if (known !== undefined && known.round > message.round) return;
  const { context } = draft;
  const claim = { node: from, round: message.round, frame };
  patch(
    draft,
    isLarge(context) ? { manyClaims: putRow(claimsOf(context), claim) } : { claims: withRow(context.claims, claim) },
  );
  compareLateClaim(draft, from, message.round);
});

/** Compares a worker's statement with all that it signed for this aggregator in this round and the previous one. */
export function compareStatements(draft: Draft, worker: NodeId, frame: SignedFrame): void {
  if (!takesPart(draft.context.ledger, worker)) return;
  const row = rowOf(draft.context.workers, worker);
  const taken = row === undefined || row.update === null || row.update === 'refused' ? undefined : row.update.frame;
  const earlier = [taken, row?.previous ?? undefined, findRow(claimsOf(draft.context), worker)?.frame];
  const other = earlier.find((one) => one !== undefined && areEquivocal(one, frame));
  if (other !== undefined) accuse(draft, worker, [other, frame]);
}

/** A witness reports a digest that differs from that of the update counted here. */
export const takeReport = step((draft, event) => {
  if (event.type !== 'ClaimReported') return;
  const { worker, claim } = event.message;
  if (!draft.context.agreement.members.includes(event.from)) {
    return void draft.commands.push(reject('foreignMember', { from: event.from }));
  }
  if (claim.from === worker && statementOf(claim) !== undefined) compareStatements(draft, worker, claim);
  else draft.commands.push(reject('unprovenEquivocation', { from: worker }));
});

type Counted = Pick<CountedUpdate, 'worker' | 'digest'>;

function countedBy(evidence: Evidence): readonly Counted[] {
  if (evidence.kind === 'model' || evidence.kind === 'totals') return [];
  return evidence.kind === 'sums' ? evidence.counted : evidence.updates;
}

/** As a witness: checks that the digests which workers claimed match those in the evidence. */
export function compareClaims(draft: Draft, round: number, evidence: Evidence): void {
  for (const counted of countedBy(evidence)) compareClaim(draft, round, counted);
}

function compareClaim(draft: Draft, round: number, { worker, digest }: Counted): void {
  const claim = findRow(claimsOf(draft.context), worker);
  if (claim === undefined || claim.round !== round || claim.frame.message['digest'] === digest) return;
  const server = serverOf(draft.context, worker)?.server;
  if (server === draft.context.agreement.self) compareStatements(draft, worker, claim.frame);
  else if (server !== undefined) {
    draft.commands.push(send(server, { kind: 'ClaimReported', worker, round, claim: claim.frame }));
  }
}

/**
 * The last entry of a log that closes each round. Cached, because every claim looks it up, and the log may hold
 * hundreds of admissions.
 */
const closingsIn = rememberedByIdentity((log: readonly HeldEntry[]) => {
  const closings = new Map<number, HeldEntry>();
  for (const entry of log) if (entry.decree.kind === 'roundClosed') closings.set(entry.decree.round, entry);
  return closings;
});
const countedByWorker = rememberedByIdentity(
  (evidence: Evidence) => new Map(countedBy(evidence).map((one) => [one.worker, one])),
);

/** Checks a claim that arrives after its round was proposed against that proposal's evidence. */
function compareLateClaim(draft: Draft, worker: NodeId, round: number): void {
  const proposed = closingsIn(draft.context.agreement.log).get(round);
  if (proposed === undefined || proposed.evidence === null) return;
  const counted = countedByWorker(proposed.evidence).get(worker);
  if (counted !== undefined) compareClaim(draft, round, counted);
}
