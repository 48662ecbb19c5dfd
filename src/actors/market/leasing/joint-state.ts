/**
 * What a requester knows of its joint leases, and how it keeps that on its disk. A joint lease buys one model from
 * several products. The ledger sees only an ordinary lease of each product, whose terms name the joint lease.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Product } from '../../../protocols/market/data-leases/entries.ts';
import type { LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { CommonModel } from '../../../protocols/market/joint-leases/merge.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { allHeld, slotsByAge, type CheckedRound, type HeldLease, type LeasingState } from './state.ts';

/** One of the products that the user named. */
export type JointMember = {
  /** The product's entry when the joint lease began. */
  readonly product: Product;
  /** Why the joint lease goes on without this product; null while the product takes part. */
  readonly leftBecause: string | null;
  /** The product's merged models, from the first round on. `last` has the files and the proof of the last of them. */
  readonly parts: readonly BlobRef[];
  readonly last: CheckedRound | null;
};

/** The record of a joint lease. */
export type Joint = {
  readonly id: Digest;
  /** Orders the requester's joint leases. */
  readonly number: number;
  /** Counts the record's changes. Of the record's two slots on the disk, the slot with the higher serial is valid. */
  readonly serial: number;
  readonly name: string | null;
  /** The terms. They get the field `joint` once the encoding is chosen. */
  readonly training: LeaseTraining;
  readonly encoding: BlobRef | null;
  readonly start: BlobRef | null;
  readonly possession?: Digest;
  readonly members: readonly JointMember[];
  /** The last round that was merged, and its model. */
  readonly round: number;
  readonly common: CommonModel | null;
  readonly isCancelled: boolean;
};

/** A joint lease in one incarnation. */
export type HeldJoint = Pick<HeldLease, 'turn' | 'calls'> & {
  readonly joint: Joint;
  /** `saved` is the record that is on the disk, and `saving` the record that is being written. */
  readonly saved: Joint | null;
  readonly saving: Joint | null;
  /** The encodings that owners have sent, by product. */
  readonly shapes: { readonly [product: Digest]: BlobRef };
  readonly firstAsked: { readonly at: Micros; readonly height: number } | null;
  /** The status period in which the requester last asked for shapes, or a task failed. */
  readonly triedIn: number;
  /** While a task runs: the results that it merges, by the places of their members. */
  readonly computing: readonly { readonly place: number; readonly result: CheckedRound }[] | null;
};

const recordPrefix = 'market/joint-lease/';
const recordOf = (id: Digest, turn: number): string => `${recordPrefix}${id}/${turn}`;
const transientFields = {
  saving: null,
  calls: [],
  shapes: {},
  firstAsked: null,
  triedIn: -1,
  computing: null,
} as const;

/** All joint leases, oldest first. */
export const allJoints = ({ joints = {} }: LeasingState): HeldJoint[] =>
  Object.values(joints).sort((a, b) => a.joint.number - b.joint.number);

export const isJointOnDisk = ({ joint, saved }: HeldJoint): boolean => saved?.serial === joint.serial;
export const isActive = ({ leftBecause }: JointMember): boolean => leftBecause === null;
export const isJointComplete = ({ round, training }: Joint): boolean => round === training.rounds;

/** Whether a further round will be merged. */
export const isTraining = (joint: Joint): boolean =>
  !isJointComplete(joint) && !joint.isCancelled && joint.members.some(isActive);

export const needsProduct = (joint: Joint | undefined, product: Digest): boolean =>
  joint?.isCancelled === false && joint.members.some((member) => member.product.id === product && isActive(member));

/** A member's name includes its node, because owners may give their products the same name. */
export const nameOfMember = ({ product }: JointMember): string => `${product.name}@${product.node}`;

/** The member's own lease, once it is requested. */
export const leaseOfMember = (state: LeasingState, { id }: Joint, { product }: JointMember): HeldLease | undefined =>
  allHeld(state).find(({ kept }) => kept.training.joint?.id === id && kept.request.product === product.id);

function putJoint(own: Own<LeasingState>, held: HeldJoint): void {
  own.set({ joints: { ...own.state.joints, [held.joint.id]: held } });
}

/** `call` is answered once the new joint lease is on the disk. */
export function addJoint(own: Own<LeasingState>, call: string, joint: Joint): void {
  putJoint(own, { ...transientFields, joint, saved: null, turn: 0, calls: [{ call, isRequest: true }] });
}

export function eraseJoint(step: ChainStep, own: Own<LeasingState>, id: Digest): void {
  for (const turn of slotsByAge(own.state.joints![id]!)) step.save(recordOf(id, turn), null);
  own.set({ joints: omitKey(own.state.joints!, id) });
}

export function changeJoint(own: Own<LeasingState>, id: Digest, changes: Partial<HeldJoint>): void {
  putJoint(own, { ...own.state.joints![id]!, ...changes });
}

/** Changes the record of a joint lease, which `saveJoint` then writes to the disk. */
export function updateJointRecord(own: Own<LeasingState>, id: Digest, changes: Partial<Joint>): void {
  const { joint } = own.state.joints![id]!;
  changeJoint(own, id, { joint: { ...joint, ...changes, serial: joint.serial + 1 } });
}

export function leaveOutMember(own: Own<LeasingState>, id: Digest, product: Digest, reason: string): void {
  const { members } = own.state.joints![id]!.joint;
  const place = members.findIndex((member) => member.product.id === product && isActive(member));
  if (place >= 0) {
    updateJointRecord(own, id, { members: members.with(place, { ...members[place]!, leftBecause: reason }) });
  }
}

export function saveJoint(step: ChainStep, own: Own<LeasingState>, held: HeldJoint): void {
  const { joint, saving, turn } = held;
  if (isJointOnDisk(held) || saving !== null || own.state.failedIn === step.context.ticks) return;
  changeJoint(own, joint.id, { saving: joint });
  step.save(recordOf(joint.id, turn), joint, joint.id);
}

function observeChanges(step: ChainStep, before: Joint | null, after: Joint): void {
  const { id: joint, round, common, members } = after;
  if (before === null) step.observe('joint-lease-begun', { joint });

  for (const [place, member] of members.entries()) {
    if (member.leftBecause === (before?.members[place]!.leftBecause ?? null)) continue;
    step.observe('joint-product-left', { joint, product: nameOfMember(member), reason: member.leftBecause });
  }

  if (common !== null && round !== before?.round) {
    const mergedRounds = members.flatMap(({ parts, last }) => (parts.length === round ? [last!] : []));
    const parts = mergedRounds.map(({ proved, model }) => ({
      lease: (proved.value as ValueMap)['id']!,
      model: model.blob,
    }));
    step.observe('joint-round-merged', { joint, round, model: common.model.blob, parts });
  }

  const wasTraining = before === null || isTraining(before);
  if (wasTraining && !isTraining(after)) {
    step.observe('joint-training-ended', { joint, isComplete: isJointComplete(after) });
  }
}

/**
 * Handles the end of a save. A new joint lease that did not reach the disk is given up. Every other change is written
 * again.
 */
export function finishJointSave(
  step: ChainStep,
  own: Own<LeasingState>,
  event: Happened<'saved' | 'saveFailed'>,
): void {
  const held = event.key.startsWith(recordPrefix) ? own.state.joints?.[event.ticket] : undefined;
  if (held === undefined || held.saving === null) return;
  const { saved, saving, turn, calls } = held;
  if (event.type === 'saved') {
    changeJoint(own, saving.id, { saved: saving, saving: null, turn: 1 - turn });
    return observeChanges(step, saved, saving);
  }

  own.set({ failedIn: step.context.ticks });
  if (saved !== null) return changeJoint(own, saving.id, { saving: null });
  eraseJoint(step, own, saving.id);
  for (const { call } of calls) step.decline(call, 'saveFailed');
}

export function restoreJoints(step: ChainStep, own: Own<LeasingState>, records: ValueMap): void {
  for (const key of Object.keys(records).sort()) {
    if (!key.startsWith(recordPrefix) || records[key] === null) continue;
    const joint = records[key] as Joint;
    if (joint.serial <= (own.state.joints?.[joint.id]?.joint.serial ?? 0)) continue;
    putJoint(own, { ...transientFields, joint, saved: joint, turn: key === recordOf(joint.id, 0) ? 1 : 0 });
  }
  for (const { joint } of allJoints(own.state)) observeChanges(step, null, joint);
}
