/** How a requester follows a lease: it gives the terms, and fetches and checks each round that the ledger shows. */
import type { NodeId } from '../../../kernel/ids.ts';
import { backOff } from '../../../kernel/time.ts';
import { clockOf } from '../../../protocols/chain/ledger/clock.ts';
import { checkDeliveryTask, type Checked } from '../../../protocols/market/data-leases/delivery.ts';
import { roundOfArtifact, type DataLease, type Delivery } from '../../../protocols/market/data-leases/entries.ts';
import type { ResultGiven, TrainingWanted } from '../../../protocols/market/home/messages.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { blameSource, hasTooManyDisputes, sourcesOfRound } from './disputes.ts';
import {
  changeHeldLease,
  hasLeaseEnded,
  updateLeaseRecord,
  type CheckedRound,
  type HeldLease,
  type LeaseProof,
  type LeaseRecord,
  type LeasingState,
} from './state.ts';

const askPauseUs = 250_000;
const askDoublingsMax = 4;
/** How often one incarnation asks for the last round of a lease that has ended. */
const lateAsksMax = 16;

/** The newest round on the ledger, if the requester lacks its files and still asks for them. */
export function lackingRound({ kept, asks }: HeldLease): Delivery | undefined {
  const { lease, result, cancelling, absence } = kept;
  const newest = lease?.delivered ?? lease?.confirmed ?? undefined;
  const hasFoundFault = cancelling !== null && cancelling !== 'byRequester';
  const hasGivenUp = hasFoundFault || absence !== null || (hasLeaseEnded(kept) && asks >= lateAsksMax);
  return hasGivenUp || newest?.artifact === result?.hash ? undefined : newest;
}

/** Gives a round a later proof if that still names it, since the later one shows its payment and the lease's end. */
function withProof(result: CheckedRound, proved: LeaseProof | null): CheckedRound {
  if (proved === null || proved.value === null) return result;
  return roundOfArtifact(proved.value as DataLease, result.hash) === undefined ? result : { ...result, proved };
}

/** Takes a proof that the ledger lacks a lease, which means that it was declined, is deleted, or is still to come. */
function takeAbsence(own: Own<LeasingState>, { kept, refusal }: HeldLease, height: number): void {
  const { id, lease } = kept;
  if (hasLeaseEnded(kept)) return changeHeldLease(own, id, { asks: lateAsksMax });
  // A proof from before the lease's last change comes from a validator that lags, and shows no deletion.
  const wasDeleted =
    lease === null
      ? refusal === 'wrongNumber'
      : height > (lease.dispute?.openedAt ?? lease.deadline - lease.turnBlocks);
  if (wasDeleted) updateLeaseRecord(own, id, { absence: { status: 'unknown', reason: 'deleted' }, start: null });
  else if (refusal !== null) {
    updateLeaseRecord(own, id, { absence: { status: 'declined', reason: refusal }, start: null });
  }
}

const isRequested = ({ request }: LeaseRecord, lease: DataLease): boolean =>
  lease.terms === request.terms && lease.product === request.product;

const isSameTurn = (a: DataLease, b: DataLease): boolean =>
  a.status === b.status && a.done === b.done && a.dispute?.verdict === b.dispute?.verdict;

export function takeLeaseProof(own: Own<LeasingState>, held: HeldLease, proved: LeaseProof): void {
  const { kept } = held;
  const lease = proved.value as DataLease | null;
  changeHeldLease(own, kept.id, { proved, refusal: null });
  if (lease === null) return takeAbsence(own, held, clockOf(proved.header));
  if (hasLeaseEnded(kept) || lease.done < (kept.lease?.done ?? 0)) return;
  if (kept.lease !== null && isSameTurn(lease, kept.lease)) return;
  changeHeldLease(own, kept.id, { asks: 0, askAt: 0, ...(held.faulty && { faulty: [] }) });
  updateLeaseRecord(own, kept.id, { lease, result: kept.result && withProof(kept.result, proved) });
  // A request that validators had refused was executed after all, in the place of this one.
  if (!isRequested(kept, lease)) updateLeaseRecord(own, kept.id, { cancelling: 'otherTerms' });
  if (hasLeaseEnded({ ...kept, lease })) updateLeaseRecord(own, kept.id, { start: null });
}

export function askForRound(step: ChainStep, own: Own<LeasingState>, held: HeldLease): void {
  const { kept, asks, askAt, checking, proved } = held;
  if (lackingRound(held) === undefined || proved === null || checking !== null || step.now < askAt) return;
  changeHeldLease(own, kept.id, { asks: asks + 1, askAt: step.now + backOff(askPauseUs, asks, askDoublingsMax) });
  for (const node of sourcesOfRound(held)) step.send(node, { kind: 'ResultWanted', lease: kept.id });
}

export function giveTraining(step: ChainStep, own: Own<LeasingState>, from: NodeId, { lease }: TrainingWanted): void {
  const kept = own.state.held[lease]?.kept;
  if (kept?.lease?.ownerNode !== from) return step.reject('unknownLease', { from });
  if (hasLeaseEnded(kept) || kept.cancelling !== null) return;
  const { training, start, possession } = kept;
  const encoding = training.joint && own.state.joints?.[training.joint.id]?.joint.encoding;
  const optional = { ...(possession !== undefined && { possession }), ...(encoding && { encoding }) };
  step.send(from, { kind: 'TrainingGiven', lease, training, start, ...optional });
}

export function takeRoundFiles(step: ChainStep, own: Own<LeasingState>, from: NodeId, given: ResultGiven): void {
  const { lease: id, model, artifact, manifests } = given;
  const held = own.state.held[id];
  if (held === undefined || !sourcesOfRound(held).includes(from)) return step.reject('unknownLease', { from });
  const { kept, proved, checking } = held;
  if (lackingRound(held) === undefined || artifact.blob === kept.result?.artifact.blob || checking !== null) return;
  if (proved === null || proved.value === null) return;
  const files = { model, artifact, manifests };
  changeHeldLease(own, id, { checking: { ...files, proved }, ...(kept.lease!.recourse && { source: from }) });
  step.compute(checkDeliveryTask.name, id, { ...files, lease: proved.value, training: kept.training });
}

/** Takes the check of a round's files. `checked` is null if the device failed, and the requester then asks again. */
export function finishRoundCheck(step: ChainStep, own: Own<LeasingState>, id: string, checked: Checked | null): void {
  const { kept, checking, proved } = own.state.held[id]!;
  changeHeldLease(own, id, { checking: null });
  if (checked === null || checking === null) return;
  if ('fault' in checked) {
    step.reject(checked.fault, { lease: id });
    if (blameSource(own, own.state.held[id]!, checked.fault)) return;
    // An honest answer may be late, or ahead of the requester's proofs.
    if (checked.fault !== 'unrecordedArtifact') updateLeaseRecord(own, id, { cancelling: checked.fault });
    return;
  }
  const round = roundOfArtifact(checking.proved.value as DataLease, checked.hash)!;
  if (round <= (kept.result?.round ?? 0)) return;
  if (hasTooManyDisputes(kept.lease!)) updateLeaseRecord(own, id, { cancelling: kept.cancelling ?? 'tooManyDisputes' });
  updateLeaseRecord(own, id, { result: withProof({ ...checking, round, hash: checked.hash }, proved) });
}
