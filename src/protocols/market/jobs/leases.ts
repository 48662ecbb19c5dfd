/** A lease from its commitment to the end of its review. */
import type { Digest } from '../../chain/simplex/votes.ts';
import { auditorsWith, drawDeadline, isWithheld, leadOf, seatNextPanel } from '../audits/panels.ts';
import type { Books, Handler } from '../books.ts';
import type { Calls, Opened } from '../calls.ts';
import { beaconKey, undrawnKey, type Finding, type JobStatus, type Lease } from '../entries.ts';
import { isCheckpoint } from '../work-proof/commitments.ts';
import { segmentCount } from '../work-proof/terms.ts';
import { repetitionBlocks } from './duties.ts';
import { dropLease, payLease, type Leased } from './settlement.ts';

export const withLease = (job: Leased, changes: Partial<Lease>): Leased => ({
  ...job,
  lease: { ...job.lease, ...changes },
});

export function leasedIn(
  books: Books,
  call: { readonly job: Digest; readonly lease: number },
  ...states: JobStatus[]
): Leased | string {
  const job = books.jobIn(call.job, ...states);
  if (typeof job === 'string') return job;
  return job.lease?.number === call.lease ? { ...job, lease: job.lease } : 'wrongLease';
}

export const commit: Handler<'commit'> = (books, from, call) => {
  const { draft, height } = books;
  const job = leasedIn(books, call, 'assigned');
  if (typeof job === 'string') return job;
  if (from !== job.lease.worker) return 'notWorker';
  const commitment = { root: call.root, blocks: height - job.lease.beganAt, round: draft.need(beaconKey).round + 1 };
  books.moveJob(withLease(job, { commitment }), 'committed', drawDeadline(books));
  books.append(undrawnKey, job.id);
  draft.emit('lease-committed', { job: job.id, lease: call.lease, worker: from, root: call.root });
  return undefined;
};

export const reviewDeadline = ({ parameters, height }: Books, { lease, terms }: Leased): number =>
  height + parameters.reviewBlocks + repetitionBlocks(lease, terms.stepGas, parameters);

export function withNextPanel(books: Books, job: Leased): Leased {
  const { seats, challenge } = job.lease;
  const added = seatNextPanel(books, job.id, challenge!.auditors, seats);
  return withLease(job, { seats: [...seats, ...added] });
}

/** The job with the result and the ends of a reveal, if they lie under `root`, by default the commitment. */
export function openedLease(books: Books, from: string, call: Calls['reveal'], root?: Digest): Leased | string {
  const job = leasedIn(books, call, 'committed');
  if (typeof job === 'string') return job;
  const { lease } = job;
  if (from !== lease.worker) return 'notWorker';
  if (lease.challenge === null) return 'noChallengeYet';
  const last = segmentCount(lease, books.parameters.segments);
  const holds = (index: number, { digest, proof }: Opened): boolean =>
    (index > 0 || digest === lease.artifact) &&
    isCheckpoint(root ?? lease.commitment!.root, last + 1, index, digest, proof);
  const { segments } = lease.challenge;
  const isOpened =
    call.ends.length === segments.length &&
    holds(last, call.result) &&
    call.ends.every(
      ({ before, after }, place) => holds(segments[place]!, before) && holds(segments[place]! + 1, after),
    );
  if (!isOpened) return 'notCommitted';
  const ends = call.ends.map(({ before, after }) => ({ before: before.digest, after: after.digest }));
  return withLease(job, { result: call.result.digest, ends });
}

export function beginReview(books: Books, job: Leased): Leased {
  const { id, lease } = job;
  const moved = books.moveJob(job, 'revealed', reviewDeadline(books, job));
  books.draft.emit('lease-revealed', { job: id, lease: lease.number, worker: lease.worker, result: lease.result! });
  return { ...moved, lease };
}

export const reveal: Handler<'reveal'> = (books, from, call) => {
  const job = openedLease(books, from, call);
  if (typeof job === 'string') return job;
  beginReview(books, withNextPanel(books, job));
  return undefined;
};

export function withFinding(books: Books, job: Leased, auditor: string, finding: Finding): Leased {
  books.draft.emit('lease-attested', { job: job.id, lease: job.lease.number, auditor, finding });
  return withLease(job, {
    seats: job.lease.seats.map((seat) => (seat.account === auditor ? { ...seat, finding } : seat)),
  });
}

export const hasOpenSeat = ({ seats }: Lease, account: string): boolean =>
  seats.some((seat) => seat.account === account && seat.finding === null);

/**
 * Ends the review if all seats have a finding, and the sponsor has approved or `isOverdue`. An auditor that has lost
 * its dispute counts for the worker. A panel without a majority for the worker is followed by the next one.
 */
export function advanceReview(books: Books, job: Leased, { isOverdue }: { readonly isOverdue: boolean }): void {
  const { seats, challenge, review } = job.lease;
  if (auditorsWith(seats, null).length > 0) return void books.putJob(job);
  const mayEnd = isOverdue || review.includes('approved');
  if (challenge!.cause === null || leadOf(seats) > 0) return mayEnd ? payLease(books, job) : void books.putJob(job);
  const next = withNextPanel(books, job);
  if (next.lease.seats.length > seats.length) return void books.moveJob(next, job.status, reviewDeadline(books, job));
  // A sponsor that has the result must not get it for nothing, and could have given its auditors the data.
  if (review.includes('approved')) return payLease(books, job);
  // The findings of a trial come before the sponsor could approve.
  if (job.lease.trial !== undefined && !isOverdue) return void books.putJob(job);
  dropLease(books, job, isWithheld(seats, books.parameters) ? 'withheld' : 'void');
}

export const attest: Handler<'attest'> = (books, from, call) => {
  const job = leasedIn(books, call, 'revealed', 'resolved');
  if (typeof job === 'string') return job;
  if (!hasOpenSeat(job.lease, from)) return 'noSeat';
  // An auditor that has sealed a root had the data. Its `sound` concedes that the root was wrong.
  const dissents = job.lease.seats.some((seat) => seat.account === from && seat.dissents === true);
  if (dissents && call.finding === 'unavailable') return 'notCommitted';
  advanceReview(books, withFinding(books, job, from, call.finding), { isOverdue: false });
  return undefined;
};

/** The sponsor has the result and will not dispute it, so the worker need not wait for the deadline. */
export const approve: Handler<'approve'> = (books, from, call) => {
  const job = leasedIn(books, call, 'revealed', 'resolved');
  if (typeof job === 'string') return job;
  if (from !== job.sponsor) return 'notSponsor';
  if (job.lease.review.includes('approved')) return 'alreadyReviewed';
  advanceReview(books, withLease(job, { review: [...job.lease.review, 'approved'] }), { isOverdue: false });
  return undefined;
};
