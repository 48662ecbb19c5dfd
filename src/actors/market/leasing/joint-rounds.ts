/**
 * The rounds of a joint lease. The requester waits for each member's *part*, which is the model that its owner has
 * trained in this round. It merges the parts, stores the common model, and only then gives that model to the owners.
 *
 * A *turn* is the `turnBlocks` that the ledger allows for each move in a lease. No owner may miss its deadline while it
 * waits for another owner. Confirming a round starts the owner's next turn, so the requester holds the confirmation
 * back until the merge, but for half a turn at most. Once half of that next turn has passed too, the late members are
 * left out. They have then had a whole turn more than the waiting owner needed.
 */
import { assert } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { CommonModelWanted } from '../../../protocols/market/home/messages.ts';
import { chooseEncodingTask, type Agreement } from '../../../protocols/market/joint-leases/encodings.ts';
import { mergeRoundTask, type Merged, type Merging } from '../../../protocols/market/joint-leases/merge.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { inquireForMember } from './inquiries.ts';
import { reportOfJoint } from './joint-reports.ts';
import { adoptEncoding, collectShapes } from './joint-shapes.ts';
import {
  allJoints,
  changeJoint,
  isActive,
  isJointOnDisk,
  isTraining,
  leaseOfMember,
  leaveOutMember,
  needsProduct,
  updateJointRecord,
  type HeldJoint,
  type Joint,
} from './joint-state.ts';
import { lackingRound } from './rounds.ts';
import {
  hasLeaseEnded,
  isOnDisk,
  reportOfLease,
  updateLeaseRecord,
  type HeldLease,
  type LeaseRecord,
  type LeasingState,
} from './state.ts';

export const jointTasks = [chooseEncodingTask, mergeRoundTask];

/** After its own restart, a requester asks so often for a delivered part before it blames the owner. */
const asksMin = 3;

const isHalfOver = (step: ChainStep, { deadline, turnBlocks }: DataLease): boolean =>
  2 * (deadline - step.height) <= turnBlocks;

/** The stored joint lease that a lease still serves. */
function jointServedBy(state: LeasingState, { training, request }: LeaseRecord): Joint | undefined {
  const joint = training.joint && state.joints?.[training.joint.id]?.saved;
  return joint && needsProduct(joint, request.product) ? joint : undefined;
}

/** Whether a delivered round, whose files are stored, may be confirmed now. */
export function mayConfirm(step: ChainStep, state: LeasingState, kept: LeaseRecord, lease: DataLease): boolean {
  if (kept.training.joint === undefined) return true;
  const joint = jointServedBy(state, kept);
  if (joint === undefined || lease.done > joint.round) return false;
  return lease.done < joint.round || lease.done + 1 === lease.rounds || isHalfOver(step, lease);
}

/**
 * Cancels a lease that its joint lease no longer needs. A member that was left out is not cancelled while it owes a
 * round or its files, because that would pay it for its silence.
 */
export function cancelIfUnneeded(own: Own<LeasingState>, held: HeldLease): void {
  const { kept } = held;
  const { joint: terms } = kept.training;
  if (terms === undefined || hasLeaseEnded(kept) || kept.cancelling !== null || jointServedBy(own.state, kept)) return;

  const member = own.state.joints?.[terms.id]?.saved?.members.find((one) => one.product.id === kept.request.product);
  const isOwing = kept.lease?.status === 'running' || lackingRound(held) !== undefined;
  if (!isOwing || (member !== undefined && isActive(member))) {
    updateLeaseRecord(own, kept.id, { cancelling: 'byRequester' });
  }
}

export function giveCommonModel(
  step: ChainStep,
  own: Own<LeasingState>,
  from: NodeId,
  wanted: CommonModelWanted,
): void {
  const { lease, round } = wanted;
  const kept = own.state.held[lease]?.kept;
  if (kept?.lease?.ownerNode !== from) return step.reject('unknownLease', { from });

  const joint = jointServedBy(own.state, kept);
  // No owner needs the final model, which is the requester's alone.
  if (!joint?.common || joint.round !== round || !isTraining(joint)) return;
  step.send(from, { kind: 'CommonModelGiven', lease, round, ...joint.common });
}

/** Why a member that lacks its part is no longer awaited. `isUrgent`: another owner can wait no longer. */
function whyNotAwaited(held: HeldLease | undefined, round: number, isUrgent: boolean): string | null {
  if (held === undefined) return isUrgent ? 'tooLate' : null;
  const { kept, proved, asks } = held;
  // An owner that is ahead cannot have begun from the common model.
  if ((kept.result?.round ?? 0) > round) return 'unfitPart';

  const ending = hasLeaseEnded(kept) ? reportOfLease(kept).reason : kept.cancelling;
  const isFetching = lackingRound(held) !== undefined && ending !== 'withheld';
  if (ending !== null && !isFetching) return ending;

  const hasHadChance = proved !== null && (!isFetching || asks > asksMin);
  return isUrgent && hasHadChance ? (ending ?? 'tooLate') : null;
}

function advanceRound(step: ChainStep, own: Own<LeasingState>, joint: Joint): void {
  const active = joint.members.flatMap((member, place) =>
    isActive(member) ? [{ member, place, held: leaseOfMember(own.state, joint, member) }] : [],
  );
  const awaited = active.filter(({ held }) => (held?.kept.result?.round ?? 0) !== joint.round + 1);
  const isUrgent = active.some(({ held }) => {
    const lease = held?.kept.lease;
    return lease?.status === 'running' && lease.done > joint.round && isHalfOver(step, lease);
  });

  for (const { member, held } of awaited) {
    const reason = whyNotAwaited(held, joint.round + 1, isUrgent);
    if (reason !== null) leaveOutMember(own, joint.id, member.product.id, reason);
    else if (held === undefined) inquireForMember(step, own, joint, member.product);
  }
  if (awaited.length > 0 || !active.every(({ held }) => isOnDisk(held!))) return;

  const computing = active.map(({ place, held }) => ({ place, result: held!.kept.result! }));
  changeJoint(own, joint.id, { computing });
  step.compute(mergeRoundTask.name, joint.id, {
    parts: computing.map(({ place, result }) => ({
      model: result.model,
      previous: joint.members[place]!.parts.at(-1)?.blob ?? null,
    })),
    before: joint.common?.model ?? null,
    requester: accountOf(step, step.profile.self).key,
  } satisfies Merging);
}

function adoptMerge(own: Own<LeasingState>, { joint, computing }: HeldJoint, { common, rows }: Merged): void {
  assert(computing?.length === rows.length, 'a merge weighs each part that it was given');
  const members = [...joint.members];
  for (const [index, { place, result }] of computing.entries()) {
    const member = members[place]!;
    assert(member.parts.length === joint.round, 'an active member has taken part in every round');
    if (rows[index] === 0) members[place] = { ...member, leftBecause: 'unfitPart' };
    else members[place] = { ...member, parts: [...member.parts, result.model], last: result };
  }
  updateJointRecord(own, joint.id, {
    members,
    ...(common !== null && { common, round: joint.round + 1, start: null }),
  });
}

/** A task that failed is repeated in the next status period. */
export function finishJointTask(
  step: ChainStep,
  own: Own<LeasingState>,
  event: Happened<'computed' | 'computeFailed'>,
): void {
  const held = own.state.joints?.[event.key];
  if (held === undefined || !jointTasks.some(({ name }) => name === event.task)) return;

  changeJoint(own, event.key, { computing: null });
  if (event.type === 'computeFailed') changeJoint(own, event.key, { triedIn: step.context.ticks });
  else if (event.task === mergeRoundTask.name) adoptMerge(own, held, event.result as Merged);
  else adoptEncoding(own, held.joint, event.result as Agreement | null);
}

/** Each step of a joint lease begins from a record that is on the disk. */
export function advanceJoints(step: ChainStep, own: Own<LeasingState>): void {
  for (const held of allJoints(own.state).filter(isJointOnDisk)) {
    const { joint, calls, computing, triedIn } = held;
    for (const { call, isRequest } of calls) {
      step.answer(call, { ...reportOfJoint(own.state, joint), ...(isRequest && { isNew: true }) });
    }
    if (calls.length > 0) changeJoint(own, joint.id, { calls: [] });

    if (!isTraining(joint) || computing !== null || triedIn === step.context.ticks) continue;
    if (joint.encoding === null) collectShapes(step, own, held);
    else advanceRound(step, own, joint);
  }
}
