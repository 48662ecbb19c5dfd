/** How a requester follows a lease: it gives the terms, and fetches and checks each round that the ledger shows. */
import type { NodeId } from '../../../kernel/ids.ts';
import { backOff } from '../../../kernel/time.ts';
import { checkDeliveryTask, type Checked } from '../../../protocols/market/data-leases/delivery.ts';
import { roundOfArtifact, type DataLease, type Delivery } from '../../../protocols/market/data-leases/entries.ts';
import type { ResultGiven, TrainingWanted } from '../../../protocols/market/home/messages.ts';
import type { Own } from '../../chain/client/part.ts';
import type { Step } from '../../chain/client/step.ts';
import { blameSource, hasTooManyDisputes, sourcesOf } from './disputes.ts';
import { change, hasEnded, keep, type Held, type Kept, type Leasing, type Proved, type Result } from './state.ts';

const askPauseUs = 250_000;
const askDoublingsMax = 4;
/** In one incarnation, for the last round of a lease that has ended. */
const lateAsksMax = 16;

/** The newest round on the ledger, if the requester lacks its files and still asks for them. */
export function lackingRound({ kept, asks }: Held): Delivery | undefined {
  const { lease, result, cancelling, absence } = kept;
  const newest = lease?.delivered ?? lease?.confirmed ?? undefined;
  const hasFoundFault = cancelling !== null && cancelling !== 'byRequester';
  const hasGivenUp = hasFoundFault || absence !== null || (hasEnded(kept) && asks >= lateAsksMax);
  return hasGivenUp || newest?.artifact === result?.hash ? undefined : newest;
}

/** A later proof says more: that the round was paid, and how the lease ended. */
function withProof(result: Result, proved: Proved | null): Result {
  if (proved === null || proved.value === null) return result;
  return roundOfArtifact(proved.value as DataLease, result.hash) === undefined ? result : { ...result, proved };
}

function takeAbsence(own: Own<Leasing>, { kept, refusal }: Held, height: number): void {
  const { id, lease } = kept;
  if (hasEnded(kept)) return change(own, id, { asks: lateAsksMax });
  // An absence before the last move is that of a validator which lags.
  const wasDeleted =
    lease === null
      ? refusal === 'wrongNumber'
      : height > (lease.dispute?.openedAt ?? lease.deadline - lease.turnBlocks);
  if (wasDeleted) keep(own, id, { absence: { status: 'unknown', reason: 'deleted' }, start: null });
  else if (refusal !== null) keep(own, id, { absence: { status: 'declined', reason: refusal }, start: null });
}

const isRequested = ({ request }: Kept, lease: DataLease): boolean =>
  lease.terms === request.terms && lease.product === request.product;

const isSameTurn = (a: DataLease, b: DataLease): boolean =>
  a.status === b.status && a.done === b.done && a.dispute?.verdict === b.dispute?.verdict;

export function takeLease(own: Own<Leasing>, held: Held, proved: Proved): void {
  const { kept } = held;
  const lease = proved.value as DataLease | null;
  change(own, kept.id, { proved, refusal: null });
  if (lease === null) return takeAbsence(own, held, proved.header.height);
  if (hasEnded(kept) || lease.done < (kept.lease?.done ?? 0)) return;
  if (kept.lease !== null && isSameTurn(lease, kept.lease)) return;
  change(own, kept.id, { asks: 0, askAt: 0, ...(held.faulty && { faulty: [] }) });
  keep(own, kept.id, { lease, result: kept.result && withProof(kept.result, proved) });
  // A request that validators had refused was executed after all, in the place of this one.
  if (!isRequested(kept, lease)) keep(own, kept.id, { cancelling: 'otherTerms' });
  if (hasEnded({ ...kept, lease })) keep(own, kept.id, { start: null });
}

export function askForRound(step: Step, own: Own<Leasing>, held: Held): void {
  const { kept, asks, askAt, checking, proved } = held;
  if (lackingRound(held) === undefined || proved === null || checking !== null || step.now < askAt) return;
  change(own, kept.id, { asks: asks + 1, askAt: step.now + backOff(askPauseUs, asks, askDoublingsMax) });
  for (const node of sourcesOf(held)) step.send(node, { kind: 'ResultWanted', lease: kept.id });
}

export function giveTraining(step: Step, own: Own<Leasing>, from: NodeId, { lease }: TrainingWanted): void {
  const kept = own.state.held[lease]?.kept;
  if (kept?.lease?.ownerNode !== from) return step.reject('unknownLease', { from });
  if (hasEnded(kept) || kept.cancelling !== null) return;
  const { training, start, possession } = kept;
  const encoding = training.joint && own.state.joints?.[training.joint.id]?.joint.encoding;
  const optional = { ...(possession !== undefined && { possession }), ...(encoding && { encoding }) };
  step.send(from, { kind: 'TrainingGiven', lease, training, start, ...optional });
}

export function takeRound(step: Step, own: Own<Leasing>, from: NodeId, given: ResultGiven): void {
  const { lease: id, model, artifact, manifests } = given;
  const held = own.state.held[id];
  if (held === undefined || !sourcesOf(held).includes(from)) return step.reject('unknownLease', { from });
  const { kept, proved, checking } = held;
  if (lackingRound(held) === undefined || artifact.blob === kept.result?.artifact.blob || checking !== null) return;
  if (proved === null || proved.value === null) return;
  const files = { model, artifact, manifests };
  change(own, id, { checking: { ...files, proved }, ...(kept.lease!.recourse && { source: from }) });
  step.compute(checkDeliveryTask.name, id, { ...files, lease: proved.value, training: kept.training });
}

/** `checked` is null if the device failed. The requester then asks again. */
export function roundChecked(step: Step, own: Own<Leasing>, id: string, checked: Checked | null): void {
  const { kept, checking, proved } = own.state.held[id]!;
  change(own, id, { checking: null });
  if (checked === null || checking === null) return;
  if ('fault' in checked) {
    step.reject(checked.fault, { lease: id });
    if (blameSource(own, own.state.held[id]!, checked.fault)) return;
    // An honest answer may be late, or ahead of the requester's proofs.
    if (checked.fault !== 'unrecordedArtifact') keep(own, id, { cancelling: checked.fault });
    return;
  }
  const round = roundOfArtifact(checking.proved.value as DataLease, checked.hash)!;
  if (round <= (kept.result?.round ?? 0)) return;
  if (hasTooManyDisputes(kept.lease!)) keep(own, id, { cancelling: kept.cancelling ?? 'tooManyDisputes' });
  keep(own, id, { result: withProof({ ...checking, round, hash: checked.hash }, proved) });
}
