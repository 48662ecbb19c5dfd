/**
 * How a lease ends: its worker is paid by its steps, or loses stake. The rest of the job is then queued for another
 * lease.
 */
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { least, minus, plus, shareOf } from '../../chain/ledger/amounts.ts';
import { moveReputation } from '../../chain/ledger/reputation.ts';
import { accusersOf, fineDissenters } from '../audits/fines.ts';
import { convict, rewound, withLeaseNoted } from '../audits/redo.ts';
import type { Books } from '../books.ts';
import { undrawnKey, uploadsKey, witnessKey, type Lease, type MarketJob } from '../entries.ts';
import type { LeaseOutcome } from '../events.ts';
import { countWork } from '../members/credits.ts';
import { auditPayFor } from '../pricing/prices.ts';
import { closeJob, enqueue, passedOver } from './jobs.ts';

export type Leased = MarketJob & { readonly lease: Lease };

/** The largest factor by which one lease can raise a measured speed. */
const speedGrowthMax = 4;

export function withoutWitness<Job extends MarketJob>(books: Books, job: Job): Job {
  if (job.parts > 0) books.remove(uploadsKey, job.id);
  for (let part = 0; part < job.parts; part += 1) books.draft.set(witnessKey(job.id, part), null);
  return { ...job, parts: 0 };
}

function endLease(books: Books, job: Leased, outcome: LeaseOutcome, pay: Unsigned, slashed: Unsigned): MarketJob {
  const {
    id,
    lease: { number, worker, stake, steps, seats },
  } = job;
  fineDissenters(books, job, outcome);
  books.release(worker, id, stake);
  for (const { account } of seats) books.release(account, id, 0);
  books.draft.emit('lease-ended', {
    job: id,
    lease: number,
    worker,
    outcome,
    steps,
    pay,
    slashed,
    speed: books.member(worker).speed,
  });
  return { ...withoutWitness(books, job), lease: null };
}

/**
 * A worker's speed after a lease. A short lease spends most of its time on transactions, so it gives only a lower
 * bound.
 */
function measuredSpeed({ parameters }: Books, { lease, terms }: Leased, previousSpeed: number): number {
  const { blocks } = lease.commitment!;
  const speed = Math.max(1, Number(BigInt(lease.steps * terms.stepGas) / BigInt(Math.max(1, blocks))));
  return Math.min(
    speedGrowthMax * previousSpeed,
    2 * blocks <= parameters.leaseBlocks ? Math.max(previousSpeed, speed) : speed,
  );
}

export function payLease(books: Books, reviewedJob: Leased): void {
  const { draft, parameters, height } = books;
  const { id, lease } = reviewedJob;
  const job = { ...books.moveJob(reviewedJob, 'accepted', height), lease };
  const { worker, pay, seats, steps, result, node } = lease;
  const { speed, paid } = books.member(worker);
  books.changeMember(worker, { speed: measuredSpeed(books, job, speed), paid: paid + 1 });
  books.pay(worker, 'work', pay, id);
  moveReputation(draft, worker, 1, pay);
  countWork(books, job);
  // The escrow holds the pay of one panel.
  const auditors = seats
    .filter(({ finding, dissents }) => finding === 'sound' && dissents !== true)
    .slice(0, parameters.panel);
  const auditPay = auditPayFor(pay, parameters);
  for (const { account } of auditors) books.pay(account, 'audit', auditPay, id);
  const cost = plus(pay, shareOf(auditPay, auditors.length, 1));
  const updatedJob = rewound(books, {
    ...withLeaseNoted(books, endLease(books, job, 'paid', pay, 0), lease),
    done: job.done + steps,
    artifact: result!,
    holder: node,
    escrow: minus(job.escrow, cost),
    spent: plus(job.spent, cost),
  });
  if (updatedJob.done === updatedJob.steps) closeJob(books, updatedJob, 'settled', 'done');
  else enqueue(books, updatedJob);
}

/**
 * Ends a lease without pay. A worker that avoids its audit loses as much as a worker that fails it. `winner` is the
 * challenger that gets the bounty.
 */
export function dropLease(
  books: Books,
  job: Leased,
  outcome: Exclude<LeaseOutcome, 'paid'>,
  winner: string | null = null,
): void {
  const { parameters } = books;
  const {
    id,
    lease: { worker, pay, stake, commitment },
  } = job;
  const slashed =
    outcome === 'void' ? 0 : outcome === 'silent' ? least(stake, shareOf(pay, parameters.silenceBps)) : stake;
  books.remove(undrawnKey, id);
  if (commitment === null) books.changeMember(worker, { speed: Math.ceil(books.member(worker).speed / 2) });
  const jobWithoutLease = passedOver(
    { ...endLease(books, job, outcome, 0, slashed), failures: job.failures + 1 },
    worker,
  );
  books.slash(worker, outcome === 'silent' ? 'silence' : 'fraud', slashed, id, winner, accusersOf(job.lease));
  if (outcome !== 'void') books.setStanding(worker, outcome === 'refuted' ? 'banned' : 'paused');
  const isConvicted = outcome !== 'void' && outcome !== 'silent';
  // A worker that may only have been down can return, but begins its probation again.
  if (isConvicted) books.changeMember(worker, { paid: 0 });
  const updatedJob = rewound(books, isConvicted ? convict(books, jobWithoutLease, worker) : jobWithoutLease);
  if (updatedJob.failures >= parameters.failuresMax) closeJob(books, updatedJob, 'failed', 'tooManyFailures');
  else enqueue(books, updatedJob);
}
