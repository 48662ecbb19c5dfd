/** A job's beginning and end: its draft, its escrow, the base fee, and the refund. */
import { checkedScale, fromBigInt, toBigInt } from '../../../kernel/numbers/integers.ts';
import { isLess, plus } from '../../chain/ledger/amounts.ts';
import { withOldestMarks } from '../audits/unaudited.ts';
import { Books, type Handler } from '../books.ts';
import { jobIdOf, pricesKey, queueKey, sponsorKey, sweepKey, type EndStatus, type MarketJob } from '../entries.ts';
import { nextBaseFee } from '../pricing/base-fee.ts';
import { escrowOf, unitsOf } from '../pricing/prices.ts';
import { consentRefusal } from './consents.ts';
import { keepOutcome } from './outcomes.ts';
import { findDisplaced, placeInQueue } from './queue.ts';

/** Jobs that hold an escrow at one time. Lists of them fit one entry. */
export const fundedMax = 256;
export const jobsPerSponsorMax = 64;
export const jobsPerSweepMax = 128;
export const lifeBlocksMax = 1_000_000;
const passedOverMax = 8;

export const draftJob: Handler<'draft'> = (books, from, call) => {
  const { draft, parameters, height } = books;
  const { number, node, terms, artifact, consent, purpose, steps, reward, speedMin, expiresAt } = call;
  const sponsor = draft.get(sponsorKey(from)) ?? { drafted: 0, jobs: [] };
  const units = unitsOf(steps, terms.stepGas, parameters);
  const sweep = sweepKey(height % parameters.sweepBlocks);
  if (number !== sponsor.drafted) return 'wrongJobNumber';
  if (sponsor.jobs.length >= jobsPerSponsorMax) return 'tooManyJobs';
  if (terms.stepGas > parameters.stepGasMax) return 'stepTooLarge';
  if (units > 2 * parameters.unitsTarget) return 'jobTooLarge';
  // Every lease then has a pay, and with it a stake.
  if (isLess(reward, steps)) return 'rewardTooLow';
  if (expiresAt <= height) return 'deadlinePassed';
  if (expiresAt > height + lifeBlocksMax) return 'deadlineTooFar';
  if (books.list(sweep).length >= jobsPerSweepMax) return 'blockFull';
  const id = jobIdOf(from, number);
  const deadline = Math.min(expiresAt, height + parameters.draftBlocks);
  books.putJob({
    id,
    sponsor: from,
    node,
    status: 'draft',
    deadline,
    expiresAt,
    terms,
    consent,
    purpose,
    artifact,
    holder: node,
    steps,
    done: 0,
    reward,
    speedMin,
    escrow: 0,
    spent: 0,
    offers: 0,
    passedOver: [],
    leases: 0,
    failures: 0,
    move: 0,
    parts: 0,
    offer: null,
    lease: null,
    dispute: null,
  });
  draft.set(sponsorKey(from), { drafted: number + 1, jobs: [...sponsor.jobs, id] });
  books.append(sweep, id);
  const { stepGas, data } = terms;
  draft.emit('job-drafted', {
    job: id,
    sponsor: from,
    steps,
    stepGas,
    units,
    reward,
    consent,
    purpose,
    data,
    artifact,
  });
  draft.emit('job-moved', { job: id, from: null, to: 'draft', deadline, by: from });
  return undefined;
};

/**
 * Closes a job that this one may displace, and returns whether there was one. This keeps jobs that no honest worker
 * takes at their price from blocking a full market.
 */
function makeRoomFor(books: Books, job: MarketJob): boolean {
  const displaced = findDisplaced(books, job);
  if (displaced === undefined) return false;

  closeJob(new Books(books.draft, books.parameters, books.rules, null), displaced, 'expired', 'crowdedOut');
  return true;
}

export const fund: Handler<'fund'> = (books, from, { job: id, baseFeeMax }) => {
  const { draft, parameters } = books;
  const job = books.jobIn(id, 'draft');
  if (typeof job === 'string') return job;
  if (from !== job.sponsor) return 'notSponsor';
  const { baseFee, used } = draft.need(pricesKey);
  const units = unitsOf(job.steps, job.terms.stepGas, parameters);
  const escrow = escrowOf(job.reward, parameters);
  const fee = checkedScale(baseFee, units);
  if (escrow === undefined || fee === undefined) return 'overflow';
  if (isLess(baseFeeMax, baseFee)) return 'baseFeeTooHigh';
  if (draft.need(pricesKey).funded >= fundedMax && !makeRoomFor(books, job)) return 'marketFull';
  const refusal = consentRefusal(books, job) ?? draft.debit(from, escrow) ?? draft.debit(from, fee);
  if (refusal !== undefined) return refusal;
  if (used + units > 2 * parameters.unitsTarget) return 'blockFull';
  draft.addTo('burned', fee);
  draft.set(pricesKey, { baseFee, used: used + units, funded: draft.need(pricesKey).funded + 1 });
  draft.emit('market-charged', { account: from, for: 'baseFee', amount: fee, job: id });
  draft.emit('lock-opened', { lock: id, purpose: 'escrow', account: from, amount: escrow });
  enqueue(books, { ...job, escrow });
  return undefined;
};

export const cancel: Handler<'cancel'> = (books, from, { job: id }) => {
  const job = books.jobIn(id, 'draft', 'funded');
  if (typeof job === 'string') return job;
  if (from !== job.sponsor) return 'notSponsor';
  closeJob(books, job, 'cancelled', 'bySponsor');
  return undefined;
};

/** Lets a job without an offer or a lease wait for a worker. */
export function enqueue(books: Books, job: MarketJob, { wasDeclined = false } = {}): void {
  if (books.height >= job.expiresAt) return closeJob(books, job, 'expired', 'noWorker');
  books.moveJob(job, 'funded', job.expiresAt);
  books.draft.set(queueKey, books.list(queueKey).toSpliced(placeInQueue(books, job, wasDeclined), 0, job.id));
}

export const passedOver = (job: MarketJob, worker: string): MarketJob => ({
  ...job,
  passedOver: [worker, ...job.passedOver].slice(0, passedOverMax),
});

export function endEscrow({ draft }: Books, { id, sponsor, escrow, spent }: MarketJob): void {
  if (plus(escrow, spent) === 0) return;
  const prices = draft.need(pricesKey);
  draft.set(pricesKey, { ...prices, funded: prices.funded - 1 });
  draft.credit(sponsor, escrow);
  draft.emit('lock-ended', { lock: id, purpose: 'escrow', account: sponsor, returned: escrow, spent });
}

/** Ends a job that has no lease, and refunds what is left of its escrow. */
export function closeJob(books: Books, job: MarketJob, status: EndStatus, reason: string): void {
  const { draft } = books;
  const { id, sponsor, escrow: refund, spent, done, steps, artifact, offer } = job;
  if (offer !== null) books.release(offer.worker, id, offer.stake);
  books.remove(queueKey, id);
  const entry = draft.need(sponsorKey(sponsor));
  draft.set(sponsorKey(sponsor), { ...entry, jobs: entry.jobs.filter((other) => other !== id) });
  books.moveJob({ ...withOldestMarks(books, job, 0), escrow: 0, offer: null, passedOver: [] }, status, books.height);
  books.rules.endEscrow(books, job);
  keepOutcome(books, job, status, reason);
  draft.emit('job-closed', { job: id, sponsor, status, reason, done, steps, artifact, spent, refund });
}

export function moveBaseFee({ draft, parameters }: Books): void {
  const { baseFee: before, used, funded } = draft.need(pricesKey);
  const next = fromBigInt(nextBaseFee(toBigInt(before), used, parameters.unitsTarget)) ?? before;
  const baseFee = isLess(next, parameters.baseFee) ? parameters.baseFee : next;
  const hasMoved = toBigInt(baseFee) !== toBigInt(before);
  if (hasMoved || used > 0) draft.set(pricesKey, { baseFee, used: 0, funded });
  if (hasMoved) draft.emit('base-fee-moved', { before, baseFee, used });
}
