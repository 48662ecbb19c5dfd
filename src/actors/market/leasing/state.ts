/**
 * A requester's records of its data leases, and how it saves and restores them. A lease alternates between two slots on
 * the disk, because a crash can tear the one that is being written.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { ProofGiven } from '../../../protocols/chain/messages.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { DataCalls } from '../../../protocols/market/data-leases/calls.ts';
import type { DeliveryFault, RoundFiles } from '../../../protocols/market/data-leases/delivery.ts';
import { isOpen, type DataLease } from '../../../protocols/market/data-leases/entries.ts';
import type { LeaseReport } from '../../../protocols/market/data-leases/operations.ts';
import type { LeaseTraining } from '../../../protocols/market/home/terms.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import type { HeldJoint } from './joint-state.ts';

export type LeaseProof = Omit<ProofGiven, 'kind'>;

/** A round whose files have passed the check. `hash` is that of its artifact, which the entry in `proved` names. */
export type CheckedRound = RoundFiles & { readonly round: number; readonly hash: Digest; readonly proved: LeaseProof };

/** The record of a lease. */
export type LeaseRecord = {
  readonly id: Digest;
  /** Counts the record's changes. Of the two slots of a lease, the one with the higher serial is valid. */
  readonly serial: number;
  readonly request: DataCalls['lease-data'];
  /** Tells this lease from others of the same product on the same terms. */
  readonly name?: string;
  readonly training: LeaseTraining;
  readonly start: BlobRef | null;
  /** The proof that the requester has the file `start`, and not just its hash (protocols/market/home/terms.ts). */
  readonly possession?: Digest;
  /** The newest entry that a proof has shown. */
  readonly lease: DataLease | null;
  /** Why the ledger will show no further entry. */
  readonly absence: { readonly status: 'declined' | 'unknown'; readonly reason: string } | null;
  /** Why the requester wants the lease to end. */
  readonly cancelling: 'byRequester' | 'tooManyDisputes' | DeliveryFault | null;
  readonly result: CheckedRound | null;
};

/** A lease in memory: its record, and what a restart may forget. */
export type HeldLease = {
  readonly kept: LeaseRecord;
  /** The serial that is on the disk, and the one that is being written. */
  readonly saved: number;
  readonly saving: number | null;
  /** The slot, 0 or 1, that the next save writes. */
  readonly turn: number;
  /** Calls of operations that are answered once `kept` is on the disk. */
  readonly calls: readonly { readonly call: string; readonly isRequest: boolean }[];
  /** The newest proof of this incarnation. */
  readonly proved: LeaseProof | null;
  /** Why validators refused the request. The refusal is final only once a later proof shows no lease. */
  readonly refusal: string | null;
  /** The requests for the files of the current round, and the earliest time of the next. */
  readonly asks: number;
  readonly askAt: Micros;
  readonly checking: (RoundFiles & { readonly proved: LeaseProof }) | null;
  /**
   * Under version 4 of the rules: the node that gave `checking`, and those that have given wrong files in this turn.
   */
  readonly source?: NodeId;
  readonly faulty?: readonly NodeId[];
};

/**
 * A call of `market.lease` that waits for proofs, which `entries` collects by key. If its terms have `joint`, it
 * requests the lease of one member of a joint lease, and no caller waits for it.
 */
export type Inquiry = {
  readonly call: string;
  readonly until: Micros;
  readonly product: string;
  readonly moreProducts?: readonly string[];
  readonly name: string | null;
  /** The status period in which the proofs last showed no such product. */
  readonly missedIn: number | null;
  readonly priceMax: Unsigned | null;
  readonly training: LeaseTraining;
  /** The terms without scaled epochs. A stored lease that the call repeats may have these. */
  readonly unscaled?: LeaseTraining;
  readonly start: BlobRef | 'awaited' | null;
  readonly possession?: Digest;
  readonly entries: { readonly [key: string]: Value };
};

export type LeasingState = {
  readonly held: { readonly [lease: Digest]: HeldLease };
  readonly joints?: { readonly [id: Digest]: HeldJoint };
  readonly inquiries: readonly Inquiry[];
  /** The height at which an order last ended. An older proof may show a move that was made since. */
  readonly endedAt: number;
  /** How many calls were refused in a row. */
  readonly refusals: number;
  /** The status period before which no further call is signed. */
  readonly restsUntil: number;
  /** The status period in which a save last failed. */
  readonly failedIn: number;
  readonly pollAt: Micros;
};

export const firstLeasingState: LeasingState = {
  held: {},
  inquiries: [],
  endedAt: 0,
  refusals: 0,
  restsUntil: 0,
  failedIn: -1,
  pollAt: 0,
};

/** The most leases that a requester keeps. A further one erases the oldest that has ended. */
const heldMax = 256;
const recordPrefix = 'market/lease/';
const recordOf = (id: Digest, turn: number): string => `${recordPrefix}${id}/${turn}`;

const untouched = { saving: null, calls: [], proved: null, refusal: null, asks: 0, askAt: 0, checking: null } as const;

export const hasLeaseEnded = ({ lease, absence }: LeaseRecord): boolean =>
  absence !== null || (lease !== null && !isOpen(lease.status));

/** Whether a lease is known to have cost nothing. A lease that the ledger deleted unseen may have cost anything. */
export const endedWithoutCost = (kept: LeaseRecord): boolean =>
  hasLeaseEnded(kept) && kept.absence?.status !== 'unknown' && (kept.lease?.spent ?? 0) === 0;

export const isOnDisk = ({ kept, saved }: HeldLease): boolean => saved === kept.serial;

/** Oldest first. */
export const allHeld = ({ held }: LeasingState): HeldLease[] =>
  Object.values(held).sort((a, b) => a.kept.request.number - b.kept.request.number);

/** The one request that the ledger has neither executed nor declined. */
export const unansweredRequest = (state: LeasingState): HeldLease | undefined =>
  allHeld(state).find(({ kept }) => kept.lease === null && !hasLeaseEnded(kept));

function put(own: Own<LeasingState>, held: HeldLease): void {
  own.set({ held: { ...own.state.held, [held.kept.id]: held } });
}

/** Changes fields of a lease in memory, without a save. */
export function changeHeldLease(own: Own<LeasingState>, id: Digest, changes: Partial<HeldLease>): void {
  put(own, { ...own.state.held[id]!, ...changes });
}

/** Changes the record of a lease, which `saveLease` then writes to the disk. */
export function updateLeaseRecord(own: Own<LeasingState>, id: Digest, changes: Partial<LeaseRecord>): void {
  const { kept } = own.state.held[id]!;
  changeHeldLease(own, id, { kept: { ...kept, ...changes, serial: kept.serial + 1 } });
}

/** Both slots of a record, the older first. Erased in this order, a crash cannot leave the older as the only one. */
export const slotsByAge = ({ turn }: { readonly turn: number }): readonly number[] => [turn, 1 - turn];

function makeRoom(step: ChainStep, own: Own<LeasingState>): void {
  const all = allHeld(own.state);
  const single = all.filter(({ kept }) => own.state.joints?.[kept.training.joint?.id ?? ''] === undefined);
  const oldest = single.find((held) => hasLeaseEnded(held.kept) && isOnDisk(held) && held.checking === null);
  if (all.length < heldMax || oldest === undefined) return;
  for (const turn of slotsByAge(oldest)) step.save(recordOf(oldest.kept.id, turn), null);
  own.set({ held: omitKey(own.state.held, oldest.kept.id) });
}

/** Adds a new lease. A request that the ledger declined leaves its id to the next one, which takes over its slots. */
export function addLease(
  step: ChainStep,
  own: Own<LeasingState>,
  call: string,
  fresh: Omit<LeaseRecord, 'serial'>,
): void {
  const before = own.state.held[fresh.id];
  if (before === undefined) makeRoom(step, own);
  const { saved = 0, saving = null, turn = 0, calls = [] } = before ?? {};
  const kept = { ...fresh, serial: (before?.kept.serial ?? 0) + 1 };
  const waiting = fresh.training.joint === undefined ? [...calls, { call, isRequest: true }] : calls;
  put(own, { ...untouched, kept, saved, saving, turn, calls: waiting });
}

export function reportOfLease(kept: LeaseRecord): LeaseReport {
  const { id, request, lease, absence, cancelling, result } = kept;
  const ownReason = lease?.status === 'cancelled' ? cancelling : null;
  return {
    lease: id,
    product: request.product,
    status: absence?.status ?? lease?.status ?? 'sending',
    reason: absence?.reason ?? ownReason ?? lease?.reason ?? null,
    hasEnded: hasLeaseEnded(kept),
    rounds: request.rounds,
    done: lease?.done ?? 0,
    price: request.price,
    spent: lease?.spent ?? 0,
    modelRound: result?.round ?? null,
  };
}

export function saveLease(step: ChainStep, own: Own<LeasingState>, held: HeldLease): void {
  const { kept, saving, turn } = held;
  if (isOnDisk(held) || saving !== null || own.state.failedIn === step.context.ticks) return;
  changeHeldLease(own, kept.id, { saving: kept.serial });
  step.save(recordOf(kept.id, turn), kept, kept.id);
}

/** A request that did not reach the disk is given up. Every other change is written again. */
function handleSaveFailure(step: ChainStep, own: Own<LeasingState>, { kept, calls }: HeldLease): void {
  own.set({ failedIn: step.context.ticks });
  changeHeldLease(own, kept.id, { saving: null });
  if (calls.length === 0 || kept.lease !== null || kept.cancelling !== null) return;
  updateLeaseRecord(own, kept.id, { absence: { status: 'declined', reason: 'saveFailed' }, start: null });
  changeHeldLease(own, kept.id, { calls: [] });
  for (const { call } of calls) step.decline(call, 'saveFailed');
}

export function finishLeaseSave(
  step: ChainStep,
  own: Own<LeasingState>,
  event: Happened<'saved' | 'saveFailed'>,
): void {
  const held = event.key.startsWith(recordPrefix) ? own.state.held[event.ticket] : undefined;
  if (held === undefined || held.saving === null) return;
  if (event.type === 'saveFailed') return handleSaveFailure(step, own, held);
  const { kept, saving, turn, calls } = held;
  changeHeldLease(own, kept.id, { saved: saving, saving: null, turn: 1 - turn });
  if (saving !== kept.serial) return;
  changeHeldLease(own, kept.id, { calls: [] });
  for (const { call, isRequest } of calls) {
    step.answer(call, { ...reportOfLease(kept), ...(isRequest && { isNew: true }) });
  }
}

export function restoreLeases(own: Own<LeasingState>, records: ValueMap): void {
  for (const key of Object.keys(records).sort()) {
    if (!key.startsWith(recordPrefix) || records[key] === null) continue;
    const kept = records[key] as LeaseRecord;
    if (kept.serial <= (own.state.held[kept.id]?.saved ?? 0)) continue;
    put(own, { ...untouched, kept, saved: kept.serial, turn: key === recordOf(kept.id, 0) ? 1 : 0 });
  }
}
