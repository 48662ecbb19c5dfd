/**
 * Disputes, by refereed delegation: the parties bisect to the first step on which they differ, and the ledger runs that
 * step.
 *
 * The defender supplies the witness, so a challenger needs nothing but its own digests. An auditor that confirmed the
 * segment defends it after the worker. So a worker cannot get honest auditors slashed by losing on purpose, nor shield
 * its friends by falling silent.
 */
import { sha256Pure } from '../../../crypto/digest.ts';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { checkedScale, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { least, minus, shareOf } from '../../chain/ledger/amounts.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import { accountKey } from '../../chain/ledger/entries.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books, Handler } from '../books.ts';
import { partBytes, type Calls } from '../calls.ts';
import { refereeKey, uploadsKey, witnessKey, type Dispute, type Range } from '../entries.ts';
import { defenderOf, firstHalfOf, disputeTurnOf, type Turn } from '../jobs/duties.ts';
import { fundedMax } from '../jobs/jobs.ts';
import { advanceReview, hasOpenSeat, leasedIn, reviewDeadline, withFinding, withLease } from '../jobs/leases.ts';
import { dropLease, withoutWitness, type Leased } from '../jobs/settlement.ts';
import { hasRules5 } from '../parameters.ts';
import { leaseDepositFor } from '../pricing/prices.ts';
import { witnessLimitOf } from '../work-proof/referee.ts';
import { segmentOf, stateDigest } from '../work-proof/terms.ts';
import { uploadBlocksOf } from './uploads.ts';

export const judgementsPerBlock = 2;
/** Witnesses of several parts that the state holds at one time. */
export const uploadsMax = 3;

export type Disputed = Leased & { readonly dispute: Dispute };
type Decider = 'referee' | 'deadline';

const depositLock = ({ id, dispute }: Disputed): Digest => digestOf('market-deposit', [id, dispute.number]);

function nextTurn(books: Books, job: Leased, dispute: Dispute): void {
  books.moveJob({ ...job, dispute, move: job.move + 1 }, 'disputed', books.height + books.parameters.moveBlocks);
}

function rangeOf({ parameters }: Books, { lease }: Leased, about: Calls['dispute']['about']): Range | undefined {
  if (typeof about !== 'number') {
    return { first: lease.first, steps: lease.steps, before: lease.artifact, after: lease.result! };
  }
  const index = lease.challenge!.segments[about];
  const ends = lease.ends[about];
  return index === undefined ? undefined : { ...segmentOf(lease, parameters.segments, index), ...ends! };
}

/** Each seat disputes once, and the sponsor once about the work and once about the delivery. So every review ends. */
function withRightUsed(books: Books, job: Leased, from: string, isDelivery: boolean): Leased | string {
  if (from !== job.sponsor) {
    return !isDelivery && hasOpenSeat(job.lease, from) ? withFinding(books, job, from, 'disputed') : 'noSeat';
  }
  const { review } = job.lease;
  const used = isDelivery ? ('demanded' as const) : ('disputed' as const);
  return review.includes('approved') || review.includes(used)
    ? 'alreadyReviewed'
    : withLease(job, { review: [...review, used] });
}

/** A dissenter is fined unless it wins, so no deposit may keep it out. It keeps half of its balance for its moves. */
function depositOf({ draft, parameters }: Books, { lease }: Leased, from: string): Unsigned {
  const due = leaseDepositFor(lease.pay, parameters);
  const isDissenter = lease.seats.some(({ account, dissents }) => account === from && dissents === true);
  return isDissenter ? least(due, shareOf(draft.need(accountKey(from)).balance, 1, 2)) : due;
}

export const dispute: Handler<'dispute'> = (books, from, call) => {
  const { draft } = books;
  const revealed = leasedIn(books, call, 'revealed', 'resolved');
  if (typeof revealed === 'string') return revealed;
  const whole = rangeOf(books, revealed, call.about);
  if (whole === undefined) return 'unknownSegment';
  const job = withRightUsed(books, revealed, from, call.about === 'delivery');
  if (typeof job === 'string') return job;
  const { worker, seats, number } = job.lease;
  const subject = typeof call.about === 'number' ? ('segment' as const) : call.about;
  const deposit = depositOf(books, job, from);
  const confirmers =
    subject === 'segment' ? seats.filter(({ finding }) => finding === 'sound').map(({ account }) => account) : [];
  const defenders = [worker, ...confirmers];
  const opened = {
    number: job.move,
    challenger: from,
    subject,
    deposit,
    whole,
    range: whole,
    middle: null,
    defenders,
    lost: 0,
    isUploaded: false,
  };
  // This dispute deletes a delivered result, which the sponsor may not have read yet.
  const review = job.lease.review.filter((done) => done !== 'demanded' || job.parts === 0);
  nextTurn(books, withoutWitness(books, withLease(job, { review })), opened);
  draft.emit('lock-opened', {
    lock: depositLock({ ...job, dispute: opened }),
    purpose: 'deposit',
    account: from,
    amount: deposit,
  });
  draft.emit('dispute-opened', {
    job: job.id,
    lease: number,
    challenger: from,
    subject,
    first: whole.first,
    steps: whole.steps,
    deposit,
  });
  return draft.debit(from, deposit);
};

function findDisputeAtTurn(
  books: Books,
  from: string,
  call: { readonly job: Digest; readonly move: number },
  turn: Turn,
): Disputed | string {
  const found = books.jobIn(call.job, 'disputed');
  if (typeof found === 'string') return found;
  const job = { ...found, lease: found.lease!, dispute: found.dispute! };
  if (job.move !== call.move || disputeTurnOf(job.dispute) !== turn) return 'wrongMove';
  return from === (turn === 'choose' ? job.dispute.challenger : defenderOf(job.dispute)) ? job : 'notOnTurn';
}

export const split: Handler<'split'> = (books, from, call) => {
  const job = findDisputeAtTurn(books, from, call, 'split');
  if (typeof job === 'string') return job;
  nextTurn(books, job, { ...job.dispute, middle: call.middle });
  return undefined;
};

export const chooseInDispute: Handler<'choose'> = (books, from, call) => {
  const job = findDisputeAtTurn(books, from, call, 'choose');
  if (typeof job === 'string') return job;
  const {
    range: { first, steps, before, after },
    middle,
  } = job.dispute;
  const half = firstHalfOf(job.dispute.range).steps;
  const range =
    call.half === 'first'
      ? { first, steps: half, before, after: middle! }
      : { first: first + half, steps: steps - half, before: middle!, after };
  nextTurn(books, job, { ...job.dispute, range, middle: null });
  books.draft.emit('dispute-narrowed', {
    job: job.id,
    lease: job.lease.number,
    first: range.first,
    steps: range.steps,
  });
  return undefined;
};

/**
 * From version 5 of the rules on, the first part sets a deadline for all parts, so that a slow defender cannot hold a
 * job for long.
 */
function withUploadDeadline({ parameters, height }: Books, job: Disputed): Dispute {
  if (job.parts > 0 || !hasRules5(parameters)) return job.dispute;
  return { ...job.dispute, uploadDeadline: height + uploadBlocksOf(parameters) };
}

/** The referee runs at the end of a block, so that admitting a transaction never costs a step's gas. */
export const witness: Handler<'witness'> = (books, from, call) => {
  const { part, chunks, isLast } = call;
  const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
  const job = findDisputeAtTurn(books, from, call, 'witness');
  if (typeof job === 'string') return job;
  if (part !== job.parts || (!isLast && bytes !== partBytes)) return 'wrongPart';
  if (part * partBytes + bytes > witnessLimitOf(books.parameters)) return 'witnessTooLarge';
  if (part === 0 && !isLast) {
    // The defender gets a new turn. A refusal would cost it its stake, and an end without a verdict would let a cheater
    // go.
    if (books.list(uploadsKey).length >= uploadsMax) return void nextTurn(books, job, job.dispute);
    books.append(uploadsKey, job.id);
  }
  books.draft.set(witnessKey(job.id, part), chunks);
  if (isLast) books.append(refereeKey, job.id);
  const uploading = { ...withUploadDeadline(books, job), isUploaded: isLast };
  const nextPartBy = Math.min(books.height + books.parameters.moveBlocks, uploading.uploadDeadline ?? Infinity);
  const deadline = isLast ? books.height + fundedMax / judgementsPerBlock : nextPartBy;
  books.moveJob({ ...job, parts: part + 1, dispute: uploading }, 'disputed', deadline);
  return undefined;
};

/** Ends the dispute and its deposit, of which the challenger loses `spent`. */
function resolve(books: Books, job: Disputed, winner: string, by: Decider, spent: Unsigned): Leased {
  const { draft } = books;
  const {
    id,
    lease,
    dispute: { challenger, subject, deposit },
  } = job;
  draft.credit(challenger, minus(deposit, spent));
  if (spent !== 0) draft.emit('market-charged', { account: challenger, for: 'deposit', amount: spent, job: id });
  draft.emit('lock-ended', {
    lock: depositLock(job),
    purpose: 'deposit',
    account: challenger,
    returned: minus(deposit, spent),
    spent,
  });
  draft.emit('dispute-resolved', { job: id, lease: lease.number, challenger, subject, winner, by });
  // The parts that are left are those of a delivered result, which the sponsor reads one after the other.
  const readingBlocks = hasRules5(books.parameters) ? job.parts : 0;
  const deadline = reviewDeadline(books, job) + readingBlocks;
  return { ...books.moveJob({ ...job, dispute: null }, 'resolved', deadline), lease };
}

/** A delivery refunds only the least fees of its parts, or a worker would gain by withholding its result. */
function upholdDefender(books: Books, job: Disputed, by: Decider): void {
  const { draft } = books;
  const { deposit, subject } = job.dispute;
  const defender = defenderOf(job.dispute);
  const isDelivery = subject === 'delivery';
  const spent = isDelivery ? least(deposit, checkedScale(draft.parameters.minimumFee, job.parts) ?? deposit) : deposit;
  const earned = isDelivery ? spent : shareOf(spent, 1, 2);
  books.pay(defender, 'defence', earned, job.id);
  draft.addTo('treasury', minus(spent, earned));
  // The sponsor reads a delivered result from the state.
  advanceReview(books, resolve(books, isDelivery ? job : withoutWitness(books, job), defender, by, spent), {
    isOverdue: false,
  });
}

function refuteDefender(books: Books, job: Disputed, by: Decider): void {
  const { challenger, defenders, lost, whole, subject } = job.dispute;
  if (lost + 1 < defenders.length) {
    return nextTurn(books, withoutWitness(books, job), {
      ...job.dispute,
      lost: lost + 1,
      range: whole,
      middle: null,
      isUploaded: false,
    });
  }
  const resolved = resolve(books, job, challenger, by, 0);
  for (const auditor of defenders.slice(1)) {
    // Without the bound, a worker and its sponsor could stake little to hurt an auditor that is down.
    const amount = least(job.lease.stake, shareOf(books.member(auditor).stake, books.parameters.auditorSlashBps));
    books.slash(auditor, 'falseAttestation', amount, job.id, challenger);
    books.setStanding(auditor, 'paused');
  }
  dropLease(books, resolved, subject === 'delivery' ? 'withheld' : 'refuted', challenger);
}

function judge(books: Books, job: Disputed): void {
  const {
    id,
    terms,
    lease,
    parts,
    dispute: { range, subject },
  } = job;
  const bytes = concatBytes(
    ...Array.from({ length: parts }, (_, part) => books.draft.need(witnessKey(id, part))).flat(),
  );
  const found =
    subject === 'delivery'
      ? stateDigest(bytes)
      : (books.rules.refereeStep(terms, range.first, range.before, bytes, sha256Pure, books.parameters) ?? null);
  if (subject !== 'delivery') {
    const defender = defenderOf(job.dispute);
    books.draft.emit('step-refereed', {
      job: id,
      lease: lease.number,
      defender,
      step: range.first,
      claimed: range.after,
      found,
    });
  }
  if (found === range.after) upholdDefender(books, job, 'referee');
  else refuteDefender(books, job, 'referee');
}

export function runReferee(books: Books): void {
  for (const id of books.list(refereeKey).slice(0, judgementsPerBlock)) {
    const job = books.job(id)!;
    books.remove(refereeKey, id);
    judge(books, { ...job, lease: job.lease!, dispute: job.dispute! });
  }
}

/** The party on turn has missed its deadline. */
export function timeOutDispute(books: Books, job: Disputed): void {
  if (disputeTurnOf(job.dispute) === 'choose') upholdDefender(books, job, 'deadline');
  else refuteDefender(books, job, 'deadline');
}
