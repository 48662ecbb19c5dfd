/**
 * Removes workers that have left, that have no data, or that equivocate by reporting different updates for one round.
 *
 * The member that serves a worker asks the leader for the removal until the committee has committed it.
 *
 * One of three sites also counts as having left after a long silence (`dropLostSite`).
 *
 * To expose equivocation, a worker sends its update to the member that serves it, and the update's digest to a second
 * member, its witness. The witness compares that digest with the digest in the leader's evidence. It reports a mismatch
 * to the serving member, which holds the other signed frame. The two contradicting frames are the proof.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { isFrameSignedBy, type SignedFrame } from '../../../authoring/protocols/signed-frames.ts';
import { ed25519Pure } from '../../../crypto/ed25519.ts';
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { CommitteeEntry } from '../../../protocols/learning/round-commit/committee.ts';
import { countTakingPart, takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import type { CountedUpdate, MergeEvidence } from '../../../protocols/learning/round-commit/messages.ts';
import { logEntriesMax } from '../../../protocols/learning/round-commit/sizes.ts';
import { countQuorum } from '../../../protocols/learning/training/rules.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import type { RemovalRequested } from '../../../protocols/learning/work-sharing/messages.ts';
import { areEquivocal, statementOf } from '../../../protocols/learning/work-sharing/rules.ts';
import { findRow, putRow } from '../roster-tree.ts';
import { rowOf, withRow } from '../roster.ts';
import { membersOfWorker } from './assigning-workers.ts';
import { isLargeTraining, isOver, leads, type AggregatorContext } from './context.ts';
import { isProposed, proposeCommand } from './raft-member.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { findWorker, withWorker, workerFilter } from './worker-table.ts';

type Reason = Exclude<RemovalRequested['reason'], 'silent'>;

/** Asks the committee to remove a worker. `askAgainForRemovals` repeats the request until the removal is committed. */
export function askForRemoval(
  step: AggregatorStep,
  worker: NodeId,
  reason: Reason,
  proof: readonly SignedFrame[] = [],
): void {
  const row = findWorker(step.state.workers, worker);
  if (row !== undefined && row.leaving !== reason) {
    step.set({ workers: withWorker(step.state.workers, { ...row, leaving: reason }) });
  }
  const { leader, self } = step.state.agreement;
  if (leads(step.state)) proposeRemoval(step, worker, reason);
  else if (leader !== null && leader !== self) {
    step.send(leader, { kind: 'RemovalRequested', worker, reason, proof });
  }
}

function proposeRemoval(step: AggregatorStep, worker: NodeId, reason: Reason): void {
  const { ledger } = step.state;
  if (!takesPart(ledger, worker)) return;
  if (isLargeTraining(step.state) && step.state.agreement.log.length >= logEntriesMax) return;
  if (isProposed(step.state, (decree) => decree.kind === 'workerRemoved' && decree.worker === worker)) return;
  proposeCommand(step, { kind: 'workerRemoved', worker, reason });
}

/** How long the rounds wait for the third of three sites, so that a restart or a short outage costs the model nothing. */
const silenceMaxUs = 60 * microsPerSecond;

/** Whether the quorum means to tolerate a loss, and yet rounds up to all three sites, as the default of 70% does. */
function needsAllThreeSites({ options, ledger }: AggregatorContext): boolean {
  const sites = countTakingPart(ledger);
  return trainsAtSites(options) && sites === 3 && options.quorum < 1 && countQuorum(options.quorum, sites) === sites;
}

const listSuspected = workerFilter(({ suspected }) => suspected);

/** Lets the other two of three sites go on without one that has long been silent. It joins again when it is back. */
export function dropLostSite(step: AggregatorStep): void {
  if (!needsAllThreeSites(step.state) || isOver(step.state)) return;
  const [lost, ...others] = listSuspected(step.state.workers);
  // If several sites are silent, the fault may well lie in this member's own line.
  if (lost === undefined || others.length > 0 || step.mono - lost.pulse.heardUs < silenceMaxUs) return;
  const { leader, self } = step.state.agreement;
  if (leads(step.state)) proposeDropping(step, lost.node);
  else if (leader !== null && leader !== self) {
    step.send(leader, { kind: 'RemovalRequested', worker: lost.node, reason: 'silent', proof: [] });
  }
}

/** Two members may each have lost a site, and only one of those sites may be dropped. */
function proposeDropping(step: AggregatorStep, worker: NodeId): void {
  if (!needsAllThreeSites(step.state) || isProposed(step.state, ({ kind }) => kind === 'workerRemoved')) return;
  proposeRemoval(step, worker, 'left');
}

const listLeaving = workerFilter(({ leaving }) => leaving !== null);

/** Repeats the removal requests that are not yet committed. */
export function askAgainForRemovals(step: AggregatorStep): void {
  for (const { node, leaving } of listLeaving(step.state.workers)) {
    if (leaving !== null && leaving !== 'equivocation') askForRemoval(step, node, leaving);
  }
  const { ledger, proofs } = step.state;
  for (const { node, frames } of proofs.rows) {
    if (takesPart(ledger, node)) askForRemoval(step, node, 'equivocation', frames);
  }
}

/** Whether two frames prove, to every node that knows the worker's key, that the worker contradicted itself. */
export function provesEquivocation(
  { publicKeys }: AggregatorContext,
  worker: NodeId,
  frames: readonly SignedFrame[],
): boolean {
  const [first, second] = frames;
  const key = publicKeys[worker];
  if (first === undefined || second === undefined || key === undefined) return false;
  if (first.from !== worker || second.from !== worker || !areEquivocal(first, second)) return false;
  return isFrameSignedBy(first, key, ed25519Pure.verify) && isFrameSignedBy(second, key, ed25519Pure.verify);
}

/** Requests the removal of a worker whose frames contradict each other, if other members can verify that. */
export function accuseOfEquivocation(step: AggregatorStep, worker: NodeId, frames: readonly SignedFrame[]): void {
  if (rowOf(step.state.proofs, worker) !== undefined) return;
  if (!provesEquivocation(step.state, worker, frames)) return step.reject('unprovenEquivocation', worker);
  const [first, second] = frames.map((frame) => statementOf(frame)!);
  const data = { worker, round: first!.round, first: first!.digest, second: second!.digest };
  step.observe('equivocation-proved', data);
  step.set({ proofs: withRow(step.state.proofs, { node: worker, frames }) });
  const row = findWorker(step.state.workers, worker);
  if (row !== undefined) step.set({ workers: withWorker(step.state.workers, { ...row, update: 'refused' }) });
  askForRemoval(step, worker, 'equivocation', frames);
}

/**
 * Handles a member's request to remove a worker. The leader accepts an accusation of equivocation only with its proof.
 */
function handleRemovalRequest(step: AggregatorStep, { from, message }: EventOf<'RemovalRequested'>): void {
  if (!leads(step.state)) return;
  const { worker, reason, proof } = message;
  const isUnproven = reason === 'equivocation' && !provesEquivocation(step.state, worker, proof);
  if (!step.state.agreement.members.includes(from)) step.reject('foreignMember', from);
  else if (isUnproven) step.reject('unprovenEquivocation', from);
  else if (reason === 'silent') proposeDropping(step, worker);
  else proposeRemoval(step, worker, reason);
}

// Detecting equivocation, as a worker's witness or as the member that serves the worker.

/** Handles a worker's claim to its witness about the update that it sent to another aggregator. */
function receiveWitnessClaim(step: AggregatorStep, { from, message, signed }: EventOf<'UpdateClaimed'>): void {
  if (!takesPart(step.state.ledger, from)) return step.reject('foreignClaim', from);
  // Another member may be one round ahead of this member, but no more.
  const newestPossibleRound = step.state.ledger.round + 2;
  if (message.round > newestPossibleRound) return step.reject('futureClaim', { from, round: message.round });
  const frame = present(signed, 'the signed frame of a claim');
  accuseIfContradicted(step, from, frame);
  const knownClaim = findRow(step.state.claims, from);
  if (knownClaim !== undefined && knownClaim.round > message.round) return;
  step.set({ claims: putRow(step.state.claims, { node: from, round: message.round, frame }) });
  compareLateClaim(step, from, message.round);
}

/**
 * Accuses a worker if a frame contradicts another frame that it has signed for this aggregator, in this round or the
 * previous round.
 */
export function accuseIfContradicted(step: AggregatorStep, worker: NodeId, frame: SignedFrame): void {
  if (!takesPart(step.state.ledger, worker)) return;
  const row = findWorker(step.state.workers, worker);
  const acceptedFrame =
    row === undefined || row.update === null || row.update === 'refused' ? undefined : row.update.frame;
  const earlierFrames = [acceptedFrame, row?.previous ?? undefined, findRow(step.state.claims, worker)?.frame];
  const contradictedFrame = earlierFrames.find(
    (earlierFrame) => earlierFrame !== undefined && areEquivocal(earlierFrame, frame),
  );
  if (contradictedFrame !== undefined) accuseOfEquivocation(step, worker, [contradictedFrame, frame]);
}

/** Handles a witness's report that a worker claimed a different update than this member counted. */
function handleMismatchReport(step: AggregatorStep, { from, message }: EventOf<'ClaimReported'>): void {
  const { worker, claim } = message;
  if (!step.state.agreement.members.includes(from)) return step.reject('foreignMember', from);
  if (claim.from === worker && statementOf(claim) !== undefined) accuseIfContradicted(step, worker, claim);
  else step.reject('unprovenEquivocation', worker);
}

type UpdateDigest = Pick<CountedUpdate, 'worker' | 'digest'>;

function listUpdateDigests(evidence: MergeEvidence): readonly UpdateDigest[] {
  if (evidence.kind === 'model' || evidence.kind === 'totals') return [];
  return evidence.kind === 'sums' ? evidence.counted : evidence.updates;
}

/** Checks that the digests which workers sent to this member, their witness, match the digests in the evidence. */
export function compareClaims(step: AggregatorStep, round: number, evidence: MergeEvidence): void {
  for (const countedUpdate of listUpdateDigests(evidence)) reportClaimIfMismatched(step, round, countedUpdate);
}

function reportClaimIfMismatched(step: AggregatorStep, round: number, { worker, digest }: UpdateDigest): void {
  const claim = findRow(step.state.claims, worker);
  if (claim === undefined || claim.round !== round || claim.frame.message['digest'] === digest) return;
  const server = membersOfWorker(step.state, worker)?.server;
  if (server === step.state.agreement.self) accuseIfContradicted(step, worker, claim.frame);
  else if (server !== undefined) {
    step.send(server, { kind: 'ClaimReported', worker, round, claim: claim.frame });
  }
}

/**
 * The last entry of a log that closes each round. Cached, because every claim looks it up, and the log may hold
 * hundreds of admissions.
 */
const closingEntriesByRound = memoizeByIdentity((log: readonly CommitteeEntry[]) => {
  const closings = new Map<number, CommitteeEntry>();
  for (const entry of log) if (entry.decree.kind === 'roundClosed') closings.set(entry.decree.round, entry);
  return closings;
});
const updateDigestsByWorker = memoizeByIdentity(
  (evidence: MergeEvidence) => new Map(listUpdateDigests(evidence).map((update) => [update.worker, update])),
);

/** Checks a claim that arrives after its round was proposed against that proposal's evidence. */
function compareLateClaim(step: AggregatorStep, worker: NodeId, round: number): void {
  const proposedEntry = closingEntriesByRound(step.state.agreement.log).get(round);
  if (proposedEntry === undefined || proposedEntry.evidence === null) return;
  const countedUpdate = updateDigestsByWorker(proposedEntry.evidence).get(worker);
  if (countedUpdate !== undefined) reportClaimIfMismatched(step, round, countedUpdate);
}

export const removalHandlers = { handleRemovalRequest, receiveWitnessClaim, handleMismatchReport };
