/**
 * What follows when a deadline has passed. Any account may claim it, and the ledger does so itself within
 * `sweepBlocks`.
 */
import { timeOutDispute } from '../audits/disputes.ts';
import { timeOutTrial } from '../audits/trials.ts';
import type { Books, Handler } from '../books.ts';
import { hasEnded, marketJobKey, sweepKey, type MarketJob } from '../entries.ts';
import { isOverdue } from './duties.ts';
import { closeJob } from './jobs.ts';
import { advanceReview, withFinding } from './leases.ts';
import { takeOfferBack } from './offers.ts';
import { dropLease, type Leased } from './settlement.ts';

function endReview(books: Books, job: Leased): void {
  const silent = job.lease.seats.filter(({ finding }) => finding === null).map(({ account }) => account);
  for (const account of silent) books.pauseAuditor(account, job.id);
  advanceReview(
    books,
    silent.reduce((before, account) => withFinding(books, before, account, 'silent'), job),
    { isOverdue: true },
  );
}

export function timeOut(books: Books, job: MarketJob): void {
  const { status, offer, lease, dispute } = job;
  if (offer !== null) {
    // An offer that the job's end cut short says nothing about the worker.
    if (job.deadline < job.expiresAt) books.setStanding(offer.worker, 'paused');
    return takeOfferBack(books, job);
  }
  if (lease === null) return closeJob(books, job, 'expired', status === 'draft' ? 'notFunded' : 'noWorker');
  if (dispute !== null) return timeOutDispute(books, { ...job, lease, dispute });
  if (lease.result !== null) return endReview(books, { ...job, lease });
  if (lease.trial !== undefined) return timeOutTrial(books, { ...job, lease });
  if (status === 'committed' && lease.challenge === null) return dropLease(books, { ...job, lease }, 'void');
  dropLease(books, { ...job, lease }, (lease.challenge?.cause ?? null) === null ? 'silent' : 'unrevealed');
}

export const claim: Handler<'claim'> = (books, _, { job: id }) => {
  const job = books.job(id);
  if (job === undefined) return 'unknownJob';
  if (!isOverdue(job, books.height)) return 'notOverdue';
  books.rules.timeOut(books, job);
  return undefined;
};

/** An ended job stays for one period at least, so that its sponsor can read the end. */
export function sweep(books: Books): void {
  const {
    draft,
    parameters: { sweepBlocks },
    height,
  } = books;
  const key = sweepKey(height % sweepBlocks);
  const jobs = books.list(key).map((id) => books.job(id)!);
  const deleted = jobs.filter(({ status, deadline }) => hasEnded(status) && height >= deadline + sweepBlocks);
  for (const { id } of jobs) {
    // A conviction in an earlier job may have changed this one.
    const job = books.job(id)!;
    if (deleted.includes(job)) draft.set(marketJobKey(job.id), null);
    else if (isOverdue(job, height)) books.rules.timeOut(books, job);
    // The few workers that it has passed over may be all that there are.
    else if (job.status === 'funded' && job.offer === null && job.passedOver.length > 0) {
      books.putJob({ ...job, passedOver: [] });
    }
  }
  if (deleted.length > 0) {
    draft.setList(
      key,
      jobs.filter((job) => !deleted.includes(job)).map(({ id }) => id),
    );
  }
}
