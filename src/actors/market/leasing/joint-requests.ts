/** How a call of `market.lease` with several products becomes a joint lease. */
import { digestOf } from '../../../protocols/chain/ledger/blocks.ts';
import { isProductNamed } from '../../../protocols/market/data-leases/operations.ts';
import { trainingDigest, type LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { accountOf } from '../../chain/client/wallet.ts';
import { reportOfJoint } from './joint-reports.ts';
import {
  addJoint,
  allJoints,
  eraseJoint,
  isJointOnDisk,
  isTraining,
  leaseOfMember,
  type HeldJoint,
  type Joint,
} from './joint-state.ts';
import { endedWithoutCost, type Inquiry, type LeasingState } from './state.ts';

/** The most joint leases that a requester keeps. Their members' leases then fit among the leases that it keeps. */
const jointsMax = 24;

function jointEndedWithoutCost(state: LeasingState, joint: Joint): boolean {
  const leases = joint.members.flatMap((member) => leaseOfMember(state, joint, member) ?? []);
  return !isTraining(joint) && leases.every(({ kept }) => endedWithoutCost(kept));
}

/** The joint lease that an inquiry repeats. The order of its products does not count. */
export function findRepeatedJoint(
  state: LeasingState,
  inquiry: Inquiry,
  training: LeaseTraining,
): HeldJoint | undefined {
  const written = [inquiry.product, ...inquiry.moreProducts!];
  return allJoints(state).findLast(({ joint }) => {
    const { joint: _, ...asked } = joint.training;
    return (
      joint.name === inquiry.name &&
      written.every((one) => joint.members.some((member) => isProductNamed(member.product, one))) &&
      joint.members.every((member) => written.some((one) => isProductNamed(member.product, one))) &&
      trainingDigest(asked) === trainingDigest(training) &&
      !jointEndedWithoutCost(state, joint)
    );
  });
}

/** Erases an ended joint lease if the list is full, if possible one that cost nothing. False if all are open. */
export function makeRoomForJoint(step: ChainStep, own: Own<LeasingState>): boolean {
  const all = allJoints(own.state);
  if (all.length < jointsMax) return true;

  const idle = all.filter((held) => isJointOnDisk(held) && held.calls.length === 0);
  const ended = idle.filter(({ joint }) => reportOfJoint(own.state, joint).hasEnded);
  const erased = ended.find(({ joint }) => jointEndedWithoutCost(own.state, joint)) ?? ended[0];
  if (erased !== undefined) eraseJoint(step, own, erased.joint.id);
  return erased !== undefined;
}

type Agreed = Pick<Joint, 'training' | 'start' | 'members'>;

export function beginJoint(
  step: ChainStep,
  own: Own<LeasingState>,
  { call, name, possession }: Inquiry,
  agreed: Agreed,
): void {
  const number = (allJoints(own.state).at(-1)?.joint.number ?? -1) + 1;
  // The time keeps ids apart where a number returns, as after the loss of a disk.
  const id = digestOf('joint-lease', [accountOf(step, step.profile.self).key, number, step.at]);
  const unbegun = { serial: 1, encoding: null, round: 0, common: null, isCancelled: false };
  addJoint(own, call, { ...unbegun, ...agreed, id, number, name, ...(possession !== undefined && { possession }) });
}
