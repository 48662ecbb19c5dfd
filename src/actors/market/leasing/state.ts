/** What a requester knows of its data leases, and how it keeps that on its disk. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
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
import type { Step } from '../../chain/client/step.ts';
import { without } from '../party/state.ts';
import type { HeldJoint } from './joint-state.ts';

export type Proved = Omit<ProofGiven, 'kind'>;

/** A round that has passed the check. The entry that `proved` shows names `hash`, which is that of its artifact. */
export type Result = RoundFiles & { readonly round: number; readonly hash: Digest; readonly proved: Proved };

/** The record of a lease. */
export type Kept = {
  readonly id: Digest;
  /** Counts its changes. Of two records of one lease, the higher one holds. */
  readonly serial: number;
  readonly request: DataCalls['lease-data'];
  /** Tells it from other leases of the same product on the same terms. */
  readonly name?: string;
  readonly training: LeaseTraining;
  readonly start: BlobRef | null;
  /** See `possessionOf`. */
  readonly possession?: Digest;
  /** The newest entry that a proof has shown. */
  readonly lease: DataLease | null;
  /** Why the ledger will show no further entry. */
  readonly absence: { readonly status: 'declined' | 'unknown'; readonly reason: string } | null;
  /** Why the requester wants the lease to end. */
  readonly cancelling: 'byRequester' | 'tooManyDisputes' | DeliveryFault | null;
  readonly result: Result | null;
};

export type Held = {
  readonly kept: Kept;
  /** The serial that is on the disk, and the one that is being written. */
  readonly saved: number;
  readonly saving: number | null;
  /** Which of its two records the next save takes, because a crash can tear the one that is being written. */
  readonly turn: number;
  /** Calls of operations that are answered once `kept` is on the disk. */
  readonly calls: readonly { readonly call: string; readonly isRequest: boolean }[];
  /** The newest proof of this incarnation. */
  readonly proved: Proved | null;
  /** Why validators refused the request. It counts once a later proof shows no lease. */
  readonly refusal: string | null;
  /** The requests for the files of the current round, and the earliest time of the next. */
  readonly asks: number;
  readonly askAt: Micros;
  readonly checking: (RoundFiles & { readonly proved: Proved }) | null;
  /** Under rules 4: the node that gave `checking`, and those that have given wrong files in this turn. */
  readonly source?: NodeId;
  readonly faulty?: readonly NodeId[];
};

/**
 * A call of `market.lease` that waits for proofs, which `entries` collects by key. If its terms have `joint`, it
 * requests the lease of a member, and no caller waits.
 */
export type Inquiry = {
  readonly call: string;
  readonly until: Micros;
  readonly product: string;
  readonly moreProducts?: readonly string[];
  readonly name: string | null;
  /** The status period in which it found no such product. */
  readonly missedIn: number | null;
  readonly priceMax: Unsigned | null;
  readonly training: LeaseTraining;
  /** Under `requesters.tuning: scaled`: the terms that the same call had without it, as before an upgrade. */
  readonly unscaled?: LeaseTraining;
  readonly start: BlobRef | 'awaited' | null;
  readonly possession?: Digest;
  readonly entries: { readonly [key: string]: Value };
};

export type Leasing = {
  readonly held: { readonly [lease: Digest]: Held };
  readonly joints?: { readonly [id: Digest]: HeldJoint };
  /** Set under `requesters.tuning: scaled`. */
  readonly scalesEpochs?: true;
  readonly inquiries: readonly Inquiry[];
  /** The height at which an order last ended. An older proof may show a move that was made since. */
  readonly endedAt: number;
  /** Orders that were refused in a row, and the status period before which it signs no other. */
  readonly refusals: number;
  readonly restsUntil: number;
  /** The status period in which a save last failed. */
  readonly failedIn: number;
  readonly pollAt: Micros;
};

export const idle: Leasing = {
  held: {},
  inquiries: [],
  endedAt: 0,
  refusals: 0,
  restsUntil: 0,
  failedIn: -1,
  pollAt: 0,
};

/** A further lease erases the oldest that has ended. */
const heldMax = 256;
const recordPrefix = 'market/lease/';
const recordOf = (id: Digest, turn: number): string => `${recordPrefix}${id}/${turn}`;

const untouched = { saving: null, calls: [], proved: null, refusal: null, asks: 0, askAt: 0, checking: null } as const;

export const hasEnded = ({ lease, absence }: Kept): boolean =>
  absence !== null || (lease !== null && !isOpen(lease.status));

/** A lease that the ledger deleted unseen may have cost anything. */
export const endedWithoutCost = (kept: Kept): boolean =>
  hasEnded(kept) && kept.absence?.status !== 'unknown' && (kept.lease?.spent ?? 0) === 0;

export const isOnDisk = ({ kept, saved }: Held): boolean => saved === kept.serial;

/** Oldest first. */
export const allHeld = ({ held }: Leasing): Held[] =>
  Object.values(held).sort((a, b) => a.kept.request.number - b.kept.request.number);

/** The one request that the ledger has neither executed nor declined. */
export const unansweredRequest = (state: Leasing): Held | undefined =>
  allHeld(state).find(({ kept }) => kept.lease === null && !hasEnded(kept));

function put(own: Own<Leasing>, held: Held): void {
  own.set({ held: { ...own.state.held, [held.kept.id]: held } });
}

export function change(own: Own<Leasing>, id: Digest, changes: Partial<Held>): void {
  put(own, { ...own.state.held[id]!, ...changes });
}

/** A change that `saveChanges` takes to the disk. */
export function keep(own: Own<Leasing>, id: Digest, changes: Partial<Kept>): void {
  const { kept } = own.state.held[id]!;
  change(own, id, { kept: { ...kept, ...changes, serial: kept.serial + 1 } });
}

function makeRoom(step: Step, own: Own<Leasing>): void {
  const all = allHeld(own.state);
  const single = all.filter(({ kept }) => own.state.joints?.[kept.training.joint?.id ?? ''] === undefined);
  const oldest = single.find((held) => hasEnded(held.kept) && isOnDisk(held) && held.checking === null);
  if (all.length < heldMax || oldest === undefined) return;
  for (const turn of [0, 1]) step.save(recordOf(oldest.kept.id, turn), null);
  own.set({ held: without(own.state.held, oldest.kept.id) });
}

/** A request that the ledger declined leaves its id to the next one, which takes over its records. */
export function hold(step: Step, own: Own<Leasing>, call: string, fresh: Omit<Kept, 'serial'>): void {
  const before = own.state.held[fresh.id];
  if (before === undefined) makeRoom(step, own);
  const { saved = 0, saving = null, turn = 0, calls = [] } = before ?? {};
  const kept = { ...fresh, serial: (before?.kept.serial ?? 0) + 1 };
  const waiting = fresh.training.joint === undefined ? [...calls, { call, isRequest: true }] : calls;
  put(own, { ...untouched, kept, saved, saving, turn, calls: waiting });
}

export function reportOf(kept: Kept): LeaseReport {
  const { id, request, lease, absence, cancelling, result } = kept;
  const ownReason = lease?.status === 'cancelled' ? cancelling : null;
  return {
    lease: id,
    product: request.product,
    status: absence?.status ?? lease?.status ?? 'sending',
    reason: absence?.reason ?? ownReason ?? lease?.reason ?? null,
    hasEnded: hasEnded(kept),
    rounds: request.rounds,
    done: lease?.done ?? 0,
    price: request.price,
    spent: lease?.spent ?? 0,
    modelRound: result?.round ?? null,
  };
}

export function saveChanges(step: Step, own: Own<Leasing>, held: Held): void {
  const { kept, saving, turn } = held;
  if (isOnDisk(held) || saving !== null || own.state.failedIn === step.context.ticks) return;
  change(own, kept.id, { saving: kept.serial });
  step.save(recordOf(kept.id, turn), kept, kept.id);
}

/** A request that did not reach the disk is given up. Every other change is written again. */
function saveFailed(step: Step, own: Own<Leasing>, { kept, calls }: Held): void {
  own.set({ failedIn: step.context.ticks });
  change(own, kept.id, { saving: null });
  if (calls.length === 0 || kept.lease !== null || kept.cancelling !== null) return;
  keep(own, kept.id, { absence: { status: 'declined', reason: 'saveFailed' }, start: null });
  change(own, kept.id, { calls: [] });
  for (const { call } of calls) step.decline(call, 'saveFailed');
}

export function saveEnded(step: Step, own: Own<Leasing>, event: Happened<'saved' | 'saveFailed'>): void {
  const held = event.key.startsWith(recordPrefix) ? own.state.held[event.ticket] : undefined;
  if (held === undefined || held.saving === null) return;
  if (event.type === 'saveFailed') return saveFailed(step, own, held);
  const { kept, saving, turn, calls } = held;
  change(own, kept.id, { saved: saving, saving: null, turn: 1 - turn });
  if (saving !== kept.serial) return;
  change(own, kept.id, { calls: [] });
  for (const { call, isRequest } of calls) step.answer(call, { ...reportOf(kept), ...(isRequest && { isNew: true }) });
}

export function restoreLeases(own: Own<Leasing>, records: ValueMap): void {
  for (const key of Object.keys(records).sort()) {
    if (!key.startsWith(recordPrefix) || records[key] === null) continue;
    const kept = records[key] as Kept;
    if (kept.serial <= (own.state.held[kept.id]?.saved ?? 0)) continue;
    put(own, { ...untouched, kept, saved: kept.serial, turn: key === recordOf(kept.id, 0) ? 1 : 0 });
  }
}
