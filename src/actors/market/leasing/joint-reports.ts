/** What a requester tells its user of a joint lease. */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { plus } from '../../../protocols/chain/ledger/amounts.ts';
import type { LeaseReport } from '../../../protocols/market/data-leases/operations.ts';
import {
  isActive,
  isJointComplete,
  isTraining,
  leaseOfMember,
  nameOfMember,
  type Joint,
  type JointMember,
} from './joint-state.ts';
import { hasLeaseEnded, reportOfLease, type CheckedRound, type LeasingState } from './state.ts';

/**
 * A joint lease ends with the leases of its active members. That of a silent owner may stay open until its deadline.
 */
function standingOf(state: LeasingState, joint: Joint): Pick<LeaseReport, 'status' | 'reason' | 'hasEnded'> {
  const leases = joint.members.filter(isActive).map((member) => leaseOfMember(state, joint, member)?.kept);
  const open = { reason: null, hasEnded: false };
  if (isTraining(joint)) {
    if (joint.encoding === null) return { ...open, status: 'sending' };
    const isAwaited = leases.some((kept) => (kept?.lease?.status ?? 'requested') === 'requested');
    const isRefused = leases.some((kept) => kept?.lease?.status === 'refused');
    return { ...open, status: isAwaited || isRefused ? 'requested' : 'running' };
  }

  if (leases.some((kept) => kept !== undefined && !hasLeaseEnded(kept))) return { ...open, status: 'running' };
  if (isJointComplete(joint)) return { status: 'settled', reason: 'allRounds', hasEnded: true };
  if (joint.isCancelled) return { status: 'cancelled', reason: 'byRequester', hasEnded: true };
  return { status: 'stopped', reason: 'noProductLeft', hasEnded: true };
}

export function reportOfJoint(state: LeasingState, joint: Joint): LeaseReport {
  const members = joint.members.map((member) => {
    const kept = leaseOfMember(state, joint, member)?.kept;
    const { leftBecause, parts } = member;
    return { name: nameOfMember(member), leftBecause, merged: parts.length, lease: kept ? reportOfLease(kept) : null };
  });
  const total = (key: 'price' | 'spent'): Unsigned =>
    members.reduce<Unsigned>((sum, { lease }) => plus(sum, lease?.[key] ?? 0), 0);

  return {
    ...standingOf(state, joint),
    lease: joint.id,
    product: joint.members[0]!.product.id,
    rounds: joint.training.rounds,
    done: joint.round,
    price: total('price'),
    spent: total('spent'),
    modelRound: joint.round === 0 ? null : joint.round,
    members,
  };
}

/** A member's last merged round, with the newest proof that names it. */
export function lastResultOf(state: LeasingState, joint: Joint, member: JointMember): CheckedRound | null {
  const newest = leaseOfMember(state, joint, member)?.kept.result;
  return newest && newest.hash === member.last?.hash ? newest : member.last;
}

/** The files that belong in the folder of a joint lease's model. */
export const filesOfJoint = ({ common, members }: Joint): (BlobRef | undefined)[] => [
  common?.model,
  ...members.flatMap(({ parts, last }) => [...parts, last?.artifact, last?.manifests]),
];
