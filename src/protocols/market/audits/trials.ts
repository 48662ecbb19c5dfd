/**
 * The trial that precedes the reveal of an audited lease under version 2 of the rules. The worker shows checkpoints,
 * which may hold a planted error. Each auditor seals the root of the checkpoints that it holds to be true, and unseals
 * it when no more can be sealed. Only then does the worker reveal what it had committed to, and whether it had to
 * plant.
 *
 * Plants are the forced errors of Truebit (Teutsch and Reitwießner, 2017), with two changes. A miss is fined and a
 * find wins no jackpot, so a tip from the worker saves a friend only its check. And a finding names the true
 * checkpoints, so it cannot be guessed, and every audit can have a plant.
 *
 * The worker gives no openings. The ledger could not make it give them, and with the states between the segments an
 * auditor could find the plant from the end, and skip all steps before it.
 */
import type { Books, Handler } from '../books.ts';
import type { Calls } from '../calls.ts';
import type { Seat, TrialTurn } from '../entries.ts';
import { repetitionBlocks, trialDutyOf } from '../jobs/duties.ts';
import {
  advanceReview,
  beginReview,
  leasedIn,
  openedLease,
  reveal,
  reviewDeadline,
  withFinding,
  withLease,
  withNextPanel,
} from '../jobs/leases.ts';
import { dropLease, type Leased } from '../jobs/settlement.ts';
import { hasRules2 } from '../parameters.ts';
import { rootOfCheckpoints } from '../work-proof/commitments.ts';
import { firstDifference, hiddenRoot, plantOf, publishedCheckpoints, sealOf } from './seals.ts';

const seatsOnTurn = ({ lease }: Leased): Seat[] =>
  lease.seats.filter(({ account }) => trialDutyOf(lease, account) !== undefined);

const withSeat = (job: Leased, account: string, changes: Partial<Seat>): Leased =>
  withLease(job, { seats: job.lease.seats.map((seat) => (seat.account === account ? { ...seat, ...changes } : seat)) });

function findTrialAtTurn(books: Books, from: string, call: Calls['approve'], turn: TrialTurn): Leased | string {
  const job = leasedIn(books, call, 'committed');
  if (typeof job === 'string') return job;
  if (job.lease.trial?.turn !== turn) return 'wrongMove';
  return trialDutyOf(job.lease, from) === turn ? job : 'notOnTurn';
}

/** Begins the next turn once no seat owes a call. A party that has lost its disk has the time to repeat the lease. */
function advanceTrial(books: Books, job: Leased): void {
  const { parameters, height } = books;
  const trial = job.lease.trial!;
  if (trial.turn === 'reveal' || seatsOnTurn(job).length > 0) return void books.putJob(job);
  const advancedJob = withLease(job, { trial: { ...trial, turn: trial.turn === 'seal' ? 'unseal' : 'reveal' } });
  const deadline = height + parameters.moveBlocks + repetitionBlocks(job.lease, job.terms.stepGas, parameters);
  advanceTrial(books, { ...books.moveJob(advancedJob, 'committed', deadline), lease: advancedJob.lease });
}

export const show: Handler<'show'> = (books, from, call) => {
  const job = findTrialAtTurn(books, from, call, 'show');
  if (typeof job === 'string') return job;
  const { checkpoints } = call;
  const { segments } = job.lease.challenge!;
  if (checkpoints.length !== segments.length + 1 || checkpoints[0] !== job.lease.artifact) return 'wrongCheckpoints';
  const ends = segments.map((index) => ({ before: checkpoints[index]!, after: checkpoints[index + 1]! }));
  const root = rootOfCheckpoints(checkpoints);
  const jobWithPanel = withNextPanel(books, withLease(job, { ends, trial: { turn: 'seal', shown: root } }));
  books.draft.emit('checkpoints-shown', { job: job.id, lease: call.lease, worker: from, root });
  advanceTrial(books, {
    ...books.moveJob(jobWithPanel, 'committed', reviewDeadline(books, job)),
    lease: jobWithPanel.lease,
  });
  return undefined;
};

export const seal: Handler<'seal'> = (books, from, call) => {
  const job = findTrialAtTurn(books, from, call, 'seal');
  if (typeof job === 'string') return job;
  books.draft.emit('finding-sealed', { job: job.id, lease: call.lease, auditor: from });
  advanceTrial(books, withSeat(job, from, { seal: call.seal }));
  return undefined;
};

export const unseal: Handler<'unseal'> = (books, from, call) => {
  const job = findTrialAtTurn(books, from, call, 'unseal');
  if (typeof job === 'string') return job;
  const { root, secret } = call;
  const seat = job.lease.seats.find(({ account }) => account === from)!;
  if (sealOf(from, call, secret) !== seat.seal) return 'notCommitted';
  books.draft.emit('finding-unsealed', { job: job.id, lease: call.lease, auditor: from, root });
  advanceTrial(books, root === null ? withFinding(books, job, from, 'unavailable') : withSeat(job, from, { root }));
  return undefined;
};

/**
 * Handles a trial whose deadline has passed. A seal that stays closed costs no more than a missed audit, since its
 * auditor may only be down. It also earns nothing, which deters an auditor that opens its seal only if the other
 * auditors confirm it: see shirking.ts.
 */
export function timeOutTrial(books: Books, overdueJob: Leased): void {
  const { turn } = overdueJob.lease.trial!;
  if (turn === 'show' || turn === 'reveal') return dropLease(books, overdueJob, 'unrevealed');
  let job = overdueJob;
  for (const { account } of seatsOnTurn(overdueJob)) {
    books.pauseAuditor(account, job.id);
    job = withFinding(books, job, account, 'silent');
  }
  advanceTrial(books, job);
}

/**
 * A seat with the worker's root has confirmed the lease. A seat with another root stays open, to dispute or concede.
 */
function withRootsCompared(books: Books, revealedJob: Leased, committedRoot: string): Leased {
  let job = revealedJob;
  for (const { account, root } of revealedJob.lease.seats) {
    if (root === committedRoot) job = withFinding(books, job, account, 'sound');
    else if (root !== undefined) job = withSeat(job, account, { dissents: true });
  }
  return job;
}

/**
 * The reveal under any version of the rules. A worker that left out its plant, or showed another plant, cannot reveal.
 */
export const revealHidden: Handler<'reveal'> = (books, from, call) => {
  const { parameters } = books;
  const { hidden } = call;
  if (!hasRules2(parameters)) return hidden === undefined ? reveal(books, from, call) : 'notCommitted';
  if (hidden === undefined) return 'notCommitted';
  const job = openedLease(books, from, call, hidden.root);
  if (typeof job === 'string') return job;
  const { commitment, challenge, trial } = job.lease;
  if (hiddenRoot(hidden.root, hidden.secret) !== commitment!.root) return 'notCommitted';
  if (trial === undefined) return void beginReview(books, job);
  if (trial.turn !== 'reveal') return 'wrongMove';
  const plant = plantOf(challenge!, hidden.secret, parameters.plantRateBps);
  const shownCheckpoints = publishedCheckpoints(books.job(job.id)!.lease!);
  if (firstDifference(shownCheckpoints, publishedCheckpoints(job.lease)) !== plant) return 'wrongPlant';
  books.draft.emit('trial-ended', { job: job.id, lease: call.lease, root: hidden.root, plant });
  advanceReview(books, withRootsCompared(books, beginReview(books, job), hidden.root), { isOverdue: false });
  return undefined;
};
