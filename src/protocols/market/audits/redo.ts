/**
 * Under version 2 of the rules a conviction sends every open job back to the model before the convict's first unaudited
 * lease.
 *
 * A running lease is finished and paid first, and later leases stay paid, so other workers lose nothing. The convict
 * refills the escrow from the stake that it has left. Its forfeit is not used for that, or it could win the forfeit
 * back through a job of its own.
 */
import { checkedAdd } from '../../../kernel/numbers/integers.ts';
import { isLess, least, minus, plus } from '../../chain/ledger/amounts.ts';
import { Books } from '../books.ts';
import { queueKey, type Lease, type MarketJob } from '../entries.ts';
import { enqueue } from '../jobs/jobs.ts';
import { hasRules2 } from '../parameters.ts';
import { escrowOf, payOf } from '../pricing/prices.ts';
import { isAudited, lacksRoomFor, markedKey, marksOf, withOldestMarks, type Mark } from './unaudited.ts';

const withMarkChanged = (job: MarketJob, worker: string, changes: Partial<Mark>): MarketJob => ({
  ...job,
  unaudited: marksOf(job).map((mark) => (mark.worker === worker ? { ...mark, ...changes } : mark)),
});

/** Notes a lease that is about to be paid, unless it was audited. */
export function withLeaseNoted(books: Books, job: MarketJob, lease: Lease): MarketJob {
  if (!hasRules2(books.parameters)) return job;
  const { worker, number, stake, isConvicted = false } = lease;
  if (isAudited(lease) || lacksRoomFor(job, worker)) return job;
  const known = marksOf(job).find((mark) => mark.worker === worker);
  if (known !== undefined) {
    return withMarkChanged(job, worker, { staked: checkedAdd(known.staked, stake) ?? known.staked });
  }
  books.append(markedKey(worker), job.id);
  const { done, artifact, holder, spent } = job;
  const mark = { worker, lease: number, done, artifact, holder, spent, staked: stake, isConvicted };
  return { ...job, unaudited: [...marksOf(job), mark] };
}

function rewoundTo(books: Books, job: MarketJob, place: number): MarketJob {
  const { worker, lease, done, artifact, holder, spent, staked } = marksOf(job)[place]!;
  const { stake, locked, standing } = books.member(worker);
  const owed = minus(job.spent, spent);
  // A worker that was not refuted may only have been down.
  const liable = standing === 'banned' ? owed : least(owed, staked);
  const repaid = least(liable, minus(stake, locked));
  books.changeMember(worker, { stake: minus(stake, repaid) });
  books.release(worker, job.id, 0);
  const steps = job.done - done;
  const pay = payOf(job, { first: done, steps });
  books.draft.emit('job-rewound', { job: job.id, worker, lease, done, artifact, steps, pay, owed, repaid });
  return {
    ...withOldestMarks(books, job, place),
    done,
    artifact,
    holder,
    escrow: plus(job.escrow, repaid),
    spent: minus(job.spent, repaid),
    redone: (job.redone ?? 0) + steps,
  };
}

/** A job without an offer or a lease, less the work of its convicts. Of several, each repays its own part. */
export function rewound(books: Books, job: MarketJob): MarketJob {
  const place = marksOf(job).findLastIndex(({ isConvicted }) => isConvicted);
  return place < 0 ? job : rewound(books, rewoundTo(books, job, place));
}

function rewindWaiting({ draft, parameters, rules }: Books, job: MarketJob): void {
  // The sender of the call has no part in this job.
  const books = new Books(draft, parameters, rules, null);
  if (job.offer === null) books.remove(queueKey, job.id);
  else books.release(job.offer.worker, job.id, job.offer.stake);
  enqueue(books, rewound(books, { ...job, offer: null }));
}

/** Applies a conviction to all other jobs. It returns `ended`, whose lease has just ended, for the caller to rewind. */
export function convict(books: Books, ended: MarketJob, worker: string): MarketJob {
  if (!hasRules2(books.parameters)) return ended;
  const { jobs } = books.member(worker);
  for (const id of jobs.filter((other) => other !== ended.id)) {
    const job = books.job(id)!;
    if (job.lease?.worker === worker) books.putJob({ ...job, lease: { ...job.lease, isConvicted: true } });
  }
  for (const id of books.list(markedKey(worker)).filter((other) => other !== ended.id)) {
    const job = books.putJob(withMarkChanged(books.job(id)!, worker, { isConvicted: true }));
    if (job.lease === null) rewindWaiting(books, job);
    // A member that has a part in a job cannot withdraw its stake.
    else if (!jobs.includes(id)) books.engage(worker, id, 0);
  }
  return withMarkChanged(ended, worker, { isConvicted: true });
}

/** Whether the escrow covers a lease of the next steps with its audit. It does unless a convict has repaid too little. */
export function affords({ parameters }: Books, job: MarketJob, steps: number): boolean {
  if (job.redone === undefined) return true;
  return !isLess(job.escrow, escrowOf(payOf(job, { first: job.done, steps }), parameters)!);
}
