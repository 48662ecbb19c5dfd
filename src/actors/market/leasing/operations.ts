/** A requester's operations on its data leases. A joint lease goes by its id wherever a lease does. */
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { readPieceTask } from '../../../protocols/market/data-leases/delivery.ts';
import { leaseOperations } from '../../../protocols/market/data-leases/operations.ts';
import { serving, type Own, type ServedOperations } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { inquire } from './inquiries.ts';
import { filesOfJoint, lastResultOf, reportOfJoint } from './joint-reports.ts';
import { allJoints, changeJoint, updateJointRecord, type HeldJoint } from './joint-state.ts';
import {
  allHeld,
  changeHeldLease,
  hasLeaseEnded,
  reportOfLease,
  updateLeaseRecord,
  type CheckedRound,
  type HeldLease,
  type LeaseRecord,
  type LeasingState,
} from './state.ts';

type Named = { readonly lease: string | number };

const heldAs = (state: LeasingState, lease: Named['lease']): HeldLease | undefined =>
  allHeld(state).find(({ kept }) => kept.id === lease || kept.request.number === lease);

/** The joint lease with this id, or of which this lease is a member. */
const jointAs = (state: LeasingState, lease: Named['lease']): HeldJoint | undefined =>
  state.joints?.[heldAs(state, lease)?.kept.training.joint?.id ?? lease];

const fileOf = ({ blob, bytes }: BlobRef) => ({ sha256: blob, size: bytes });

function filesOf({ proved, model, artifact, manifests }: CheckedRound) {
  return { proved, model: fileOf(model), artifact: fileOf(artifact), manifests: fileOf(manifests) };
}

/** A lease without a name of its own goes by that of its product. */
const nameOf = ({ name, lease, training }: LeaseRecord): string | undefined =>
  training.joint ? undefined : (name ?? lease?.name);

function listLeases(
  step: ChainStep,
  { state }: Own<LeasingState>,
  call: string,
  { name }: { readonly name?: string },
): void {
  const held = allHeld(state).filter(({ kept }) => name === undefined || nameOf(kept) === name);
  const joints = allJoints(state).flatMap(({ saved }) => saved ?? []);
  const joint = joints.filter((one) => name === undefined || one.name === name).map((one) => reportOfJoint(state, one));
  step.answer(call, { leases: held.map(({ kept }) => reportOfLease(kept)), ...(joint.length > 0 && { joint }) });
}

function cancelJoint(step: ChainStep, own: Own<LeasingState>, call: string, { joint, calls }: HeldJoint): void {
  if (reportOfJoint(own.state, joint).hasEnded) return step.decline(call, 'leaseEnded');
  updateJointRecord(own, joint.id, { isCancelled: true });
  changeJoint(own, joint.id, { calls: [...calls, { call, isRequest: false }] });
}

function cancelLease(
  step: ChainStep,
  own: Own<LeasingState>,
  call: string,
  input: Named & { readonly joint?: boolean },
): void {
  const held = heldAs(own.state, input.lease);
  const joint = held === undefined || input.joint === true ? jointAs(own.state, input.lease) : undefined;
  if (joint !== undefined) return cancelJoint(step, own, call, joint);
  if (held === undefined || input.joint === true) return step.decline(call, 'unknownLease');

  const { kept, calls } = held;
  if (hasLeaseEnded(kept)) return step.decline(call, 'leaseEnded');
  updateLeaseRecord(own, kept.id, { cancelling: kept.cancelling ?? 'byRequester' });
  changeHeldLease(own, kept.id, { calls: [...calls, { call, isRequest: false }] });
}

function showResult(step: ChainStep, { state }: Own<LeasingState>, call: string, { lease }: Named): void {
  const kept = heldAs(state, lease)?.kept;
  if (kept === undefined) return step.decline(call, 'unknownLease');
  if (kept.result === null) return step.decline(call, 'noModel');
  step.answer(call, { ...filesOf(kept.result), chain: step.profile.chain, terms: kept.training });
}

function showJointResult(step: ChainStep, { state }: Own<LeasingState>, call: string, { lease }: Named): void {
  const joint = jointAs(state, lease)?.saved;
  if (!joint) return step.decline(call, 'unknownLease');
  if (joint.common === null) return step.decline(call, 'noModel');

  const members = joint.members.flatMap((member) => {
    const last = lastResultOf(state, joint, member);
    return last === null ? [] : [{ ...filesOf(last), earlier: member.parts.slice(0, -1).map(fileOf) }];
  });
  step.answer(call, { chain: step.profile.chain, terms: joint.training, model: fileOf(joint.common.model), members });
}

export const leasingOperations: ServedOperations<LeasingState> = {
  'market.lease': serving(leaseOperations['market.lease'], inquire),
  'market.leases': serving(leaseOperations['market.leases'], listLeases),
  'market.leasesNamed': serving(leaseOperations['market.leasesNamed'], listLeases),
  'market.cancelLease': serving(leaseOperations['market.cancelLease'], cancelLease),
  'market.leaseResult': serving(leaseOperations['market.leaseResult'], showResult),
  'market.jointResult': serving(leaseOperations['market.jointResult'], showJointResult),
  'market.leaseFile': serving(leaseOperations['market.leaseFile'], (step, { state }, call, input) => {
    const result = heldAs(state, input.lease)?.kept.result;
    const joint = jointAs(state, input.lease)?.saved;
    const files = [result?.model, result?.artifact, result?.manifests, ...(joint ? filesOfJoint(joint) : [])];
    const file = files.find((one) => one?.blob === input.sha256);
    if (file === undefined) return step.decline(call, 'unknownFile');
    step.compute(readPieceTask.name, call, { file, offset: input.offset });
  }),
};
