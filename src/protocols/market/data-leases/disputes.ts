/**
 * The dispute of a round whose files the requester lacks (version 4 of the rules).
 *
 * A worker answers a disputed delivery by uploading its result to the ledger. A leased model is too large for that, and
 * must not become public. So the availability of its files is audited as that of a job's data: the beacon draws panels,
 * which fetch the files from the owner. Unless they convict the owner, the round costs its price, and the auditors that
 * got the files pass them on.
 */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { least, minus, shareOf } from '../../chain/ledger/amounts.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import type { Draft, Refusal } from '../../chain/ledger/draft.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { auditorsWith, drawDeadline, isWithheld, leadOf } from '../audits/panels.ts';
import type { Books } from '../books.ts';
import { beaconKey } from '../entries.ts';
import { hasRules4 } from '../parameters.ts';
import { openBooks } from './bonds.ts';
import type { DataCalls } from './calls.ts';
import {
  dataLeaseKey,
  dueLeasesKey,
  isDisputed,
  undrawnDisputesKey,
  type DataLease,
  type DisputedLease,
} from './entries.ts';
import type { DataEvents } from './events.ts';
import type { Verdict } from './fields.ts';
import { closeLease, confirmRound } from './leases.ts';
import { beginPanelTurn, fetchDeadline, storeUntil } from './turns.ts';

type Finding = DataEvents['data-round-attested']['finding'];

const depositLock = ({ id, done }: DataLease): Digest => digestOf('data-deposit', [id, done]);

/** A requester may dispute each delivered round once. */
export function disputeRound(draft: Draft, by: string, { lease: id, round }: DataCalls['dispute-round']): Refusal {
  const books = openBooks(draft);
  if (!hasRules4(books.parameters)) return 'needsNewerRules';

  const lease = draft.get(dataLeaseKey(id));
  if (lease === undefined) return 'unknownLease';
  if (by !== lease.requester) return 'notRequester';
  if (lease.recourse === undefined || lease.status !== 'delivered' || round !== lease.done + 1) {
    return 'wrongLeaseState';
  }
  if (lease.dispute !== undefined) return 'roundDisputed';

  const { deposit, disputes } = lease.recourse;
  const refusal = draft.debit(by, deposit);
  if (refusal !== undefined) return refusal;

  const beaconRound = draft.need(beaconKey).round + 1;
  const dispute = { openedAt: draft.height, deposit, beaconRound, drawn: [], seats: [], verdict: null };
  const deadline = drawDeadline(books);
  storeUntil(draft, { ...lease, dispute, recourse: { ...lease.recourse, disputes: disputes + 1 } }, deadline);
  books.append(undrawnDisputesKey, id);

  draft.emit('lock-opened', { lock: depositLock(lease), purpose: 'deposit', account: by, amount: deposit });
  draft.emit('data-round-disputed', { lease: id, by, round, deposit, deadline });
  return undefined;
}

/** A deposit holds the pay of one panel. The owner gets none of it, or it would gain by provoking disputes. */
function settleDeposit(books: Books, lease: DisputedLease, earners: readonly string[]): void {
  const { draft, parameters } = books;
  const { requester: account, dispute } = lease;
  const auditors = earners.slice(0, parameters.panel);
  const pay = shareOf(dispute.deposit, 1, parameters.panel);
  const spent = shareOf(pay, auditors.length, 1);
  const returned = minus(dispute.deposit, spent);

  // The pay names no job, since it is not from an escrow.
  for (const auditor of auditors) books.pay(auditor, 'audit', pay, null);
  draft.credit(account, returned);

  if (spent !== 0) draft.emit('market-charged', { account, for: 'deposit', amount: spent, job: lease.id });
  draft.emit('lock-ended', { lock: depositLock(lease), purpose: 'deposit', account, returned, spent });
}

/** The round is refunded with the rest of the escrow. The requester shares the bounty with the accusing auditors. */
function convictOwner(books: Books, lease: DisputedLease, slashed: Unsigned): void {
  const { id, owner, requester, dispute } = lease;
  books.slash(owner, 'fraud', slashed, id, requester, auditorsWith(dispute.seats, 'unavailable'));
  books.setStanding(owner, 'paused');
  closeLease(books.draft, { ...lease, delivered: null }, { status: 'expired', reason: 'withheld', by: null });
}

/** Ends a dispute. Without a conviction, the requester has a new turn to fetch the files and to confirm the round. */
export function resolveDispute(books: Books, lease: DisputedLease, verdict: Verdict): void {
  const { id, owner, price, done, dispute } = lease;
  const isConvicted = verdict === 'withheld';
  books.remove(undrawnDisputesKey, id);
  settleDeposit(books, lease, isConvicted ? [] : auditorsWith(dispute.seats, 'sound'));

  // A worker risks many times its pay because few leases are audited. A requester notices every withheld round.
  const slashed = isConvicted ? least(price, books.member(owner).stake) : 0;
  const deadline = isConvicted ? books.height : fetchDeadline(books);
  books.draft.emit('data-dispute-resolved', { lease: id, round: done + 1, owner, verdict, slashed, deadline });

  const resolved = { ...lease, dispute: { ...dispute, deposit: 0, verdict } };
  if (isConvicted) convictOwner(books, resolved, slashed);
  else storeUntil(books.draft, resolved, deadline);
}

/** A panel without a majority for the owner is followed by the next one. */
function advanceDispute(books: Books, lease: DisputedLease): void {
  const { seats } = lease.dispute;
  if (auditorsWith(seats, null).length > 0) return books.draft.set(dataLeaseKey(lease.id), lease);
  if (leadOf(seats) > 0) return resolveDispute(books, lease, 'available');
  if (beginPanelTurn(books, lease)) return;

  resolveDispute(books, lease, isWithheld(seats, books.parameters) ? 'withheld' : 'void');
}

function recordFinding(draft: Draft, lease: DisputedLease, auditor: string, finding: Finding): DisputedLease {
  draft.emit('data-round-attested', { lease: lease.id, auditor, finding });
  const seats = lease.dispute.seats.map((seat) => (seat.account === auditor ? { ...seat, finding } : seat));
  return { ...lease, dispute: { ...lease.dispute, seats } };
}

/** An auditor says whether the owner gave it the files that the ledger names. */
export function attestRound(draft: Draft, by: string, call: DataCalls['attest-round']): Refusal {
  const lease = draft.get(dataLeaseKey(call.lease));
  if (lease === undefined) return 'unknownLease';
  if (!isDisputed(lease) || call.round !== lease.done + 1) return 'wrongLeaseState';
  if (!auditorsWith(lease.dispute.seats, null).includes(by)) return 'noSeat';

  advanceDispute(openBooks(draft), recordFinding(draft, lease, by, call.finding));
  return undefined;
}

/** Confirms a round, and so withdraws its dispute. A refusal undoes both. */
export function withdrawAndConfirm(draft: Draft, by: string, call: DataCalls['confirm-round']): Refusal {
  const lease = draft.get(dataLeaseKey(call.lease));
  if (lease !== undefined && isDisputed(lease)) resolveDispute(openBooks(draft), lease, 'withdrawn');
  return confirmRound(draft, by, call);
}

function timeOutDispute(books: Books, overdue: DisputedLease): void {
  let lease = overdue;
  for (const auditor of auditorsWith(overdue.dispute.seats, null)) {
    books.pauseAuditor(auditor, lease.id);
    lease = recordFinding(books.draft, lease, auditor, 'silent');
  }
  advanceDispute(books, lease);
}

/** Moves on the disputes whose deadline is this block. */
export function timeOutDisputes(draft: Draft): void {
  for (const id of draft.get(dueLeasesKey(draft.height)) ?? []) {
    const lease = draft.need(dataLeaseKey(id));
    if (isDisputed(lease)) timeOutDispute(openBooks(draft), lease);
  }
}
