/** Properties of a job's life cycle: its moves, who makes them and when, and its escrow. */
import { toBigInt as big } from '../../../kernel/numbers/integers.ts';
import type { JobStatus } from '../entries.ts';
import { alwaysOfHistory, forgetJob, short, take, type ById, type Observed } from './history.ts';

/** Where a job goes when its lease ends unpaid. */
const unleased = ['funded', 'expired', 'failed'] as const;

const successors: Readonly<Record<JobStatus, readonly JobStatus[]>> = {
  draft: ['funded', 'cancelled', 'expired'],
  funded: ['assigned', 'cancelled', ...unleased],
  assigned: ['committed', ...unleased],
  committed: ['committed', 'revealed', ...unleased],
  revealed: ['revealed', 'accepted', 'disputed', ...unleased],
  disputed: ['disputed', 'resolved'],
  resolved: ['resolved', 'accepted', 'disputed', ...unleased],
  accepted: ['funded', 'settled', 'expired'],
  settled: [],
  expired: [],
  cancelled: [],
  failed: [],
};

const isEnd = (status: JobStatus): boolean => successors[status].length === 0;
const moveWords = ({ job, from, to }: Observed<'job-moved'>): string =>
  `job ${short(job)} went from ${from ?? 'nothing'} to ${to}`;

export const lifeCycle = alwaysOfHistory(
  'a job moves only along its life cycle, and never from an end',
  (): ById<JobStatus> => ({}),
  {
    'job-moved'(move, states, { isWhole }) {
      const { job, from, to } = move;
      const was = isEnd(to) ? take(states, job) : states[job];
      if (!isEnd(to)) states[job] = to;
      const isAllowedMove = from === null ? to === 'draft' : successors[from].includes(to);
      if (!isAllowedMove) return moveWords(move);
      if (was === undefined) {
        return from === null || !isWhole || `${moveWords(move)}, but it had ended or was never drafted`;
      }
      return was === from || `${moveWords(move)}, but it was ${was}`;
    },
  },
);

/** The party that alone can choose a move. Undefined for a move that a deadline or the ledger may cause. */
function chooserOf({ from, to }: Observed<'job-moved'>): 'sponsor' | 'worker' | 'challenger' | undefined {
  if (from === to) return undefined;
  if (to === 'draft' || to === 'cancelled' || (from === 'draft' && to === 'funded')) return 'sponsor';
  if (to === 'assigned' || to === 'committed' || to === 'revealed') return 'worker';
  return to === 'disputed' ? 'challenger' : undefined;
}

/** `claimant` has claimed a deadline at height `claimedAt`, which may cause several moves. */
type Parties = {
  sponsor: string;
  worker: string | null;
  auditors: string[];
  deadline: number;
  claimant: string | null;
  claimedAt: number;
};

export const rightParty = alwaysOfHistory('only the right party moves a job', (): ById<Parties> => ({}), {
  'job-drafted'({ job, sponsor, height }, jobs) {
    jobs[job] = { sponsor, worker: null, auditors: [], deadline: height, claimant: null, claimedAt: 0 };
  },
  'lease-offered': ({ job, worker }, jobs) => void Object.assign(jobs[job] ?? {}, { worker, auditors: [] }),
  'challenge-drawn': ({ job, auditors }, jobs) => void Object.assign(jobs[job] ?? {}, { auditors }),
  'job-moved'(move, jobs) {
    const { height, by, deadline } = move;
    const parties = jobs[move.job];
    const chooser = chooserOf(move);
    if (parties === undefined) return undefined;
    if (height > parties.deadline) [parties.claimant, parties.claimedAt] = [by, height];
    parties.deadline = deadline;
    // Who may open a dispute is a property of disputes.
    if (chooser === 'challenger') return undefined;
    if (chooser !== undefined) {
      return by === parties[chooser] || `${moveWords(move)} by ${short(by ?? 'a block')}, not by its ${chooser}`;
    }
    const isParty = by === null || by === parties.sponsor || by === parties.worker || parties.auditors.includes(by);
    return (
      isParty ||
      (by === parties.claimant && height === parties.claimedAt) ||
      `${moveWords(move)} by the stranger ${short(by)}`
    );
  },
  'job-closed': forgetJob,
});

export const deadlinesHold = alwaysOfHistory(
  'no move comes after its deadline, and no claim before it',
  (): ById<number> => ({}),
  {
    'job-moved'(move, deadlines) {
      const { job, from, to, height, deadline } = move;
      const due = deadlines[move.job];
      deadlines[job] = deadline;
      if (!Number.isSafeInteger(deadline) || deadline < height) {
        return `${moveWords(move)} at height ${height} with the deadline ${deadline}`;
      }
      if (due === undefined) return undefined;
      const isLapse = (from === 'assigned' || from === 'committed') && unleased.some((status) => status === to);
      if (chooserOf(move) === undefined && !isLapse) return undefined;
      return height > due === isLapse || `${moveWords(move)} at height ${height}, and its deadline was ${due}`;
    },
    'job-closed': forgetJob,
  },
);

/** No job in `jobs` has a deadline before `earliest`. */
type Waiting = { jobs: ById<{ status: JobStatus; deadline: number }>; earliest: number };

/**
 * The ledger visits each job once in `sweepBlocks`. The property applies when a job has passed a deadline in one of
 * these states.
 */
const movesOn = (name: string, ...states: readonly JobStatus[]) =>
  alwaysOfHistory(name, (): Waiting => ({ jobs: {}, earliest: 0 }), {
    'job-moved'({ job, to, height, deadline }, waiting) {
      const before = take(waiting.jobs, job);
      if (states.includes(to)) {
        [waiting.jobs[job], waiting.earliest] = [{ status: to, deadline }, Math.min(waiting.earliest, deadline)];
      }
      return before !== undefined && height > before.deadline ? true : undefined;
    },
    // This observation gives the height in runs where no node reports `block-finalized`.
    'block-settled': () => undefined,
    atNewBlock(waiting, { height, parameters }) {
      if (parameters === null || height <= waiting.earliest + parameters.sweepBlocks) return undefined;
      waiting.earliest = height;
      for (const [job, { status, deadline }] of Object.entries(waiting.jobs)) {
        if (height > deadline + parameters.sweepBlocks) {
          return `job ${short(job)} is still ${status} at height ${height}, and its deadline was ${deadline}`;
        }
        waiting.earliest = Math.min(waiting.earliest, deadline);
      }
      return undefined;
    },
  });

export const noJobStandsStill = movesOn(
  'no job stands still past its deadline',
  'draft',
  'funded',
  'assigned',
  'committed',
  'accepted',
);
export const reviewsEnd = movesOn('a review ends even if its sponsor is silent', 'revealed');
export const disputesEnd = movesOn('a dispute ends, and its lease after it', 'disputed', 'resolved');

/** Amounts are decimal digits. `returned` is null while the lock lasts. */
type Escrow = { locked: string; paid: string; returned: string | null };

export const escrowEnds = alwaysOfHistory(
  'an escrow ends with its job, and what it did not pay is refunded',
  (): ById<Escrow> => ({}),
  {
    'job-drafted'({ job }, escrows) {
      escrows[job] = { locked: '0', paid: '0', returned: null };
    },
    'lock-opened': ({ lock, amount }, escrows) => void Object.assign(escrows[lock] ?? {}, { locked: `${big(amount)}` }),
    'lock-ended': ({ lock, returned }, escrows) =>
      void Object.assign(escrows[lock] ?? {}, { returned: `${big(returned)}` }),
    'market-paid'({ job, amount, for: earning }, escrows) {
      const escrow = job === null ? undefined : escrows[job];
      if (escrow !== undefined && (earning === 'work' || earning === 'audit')) {
        escrow.paid = `${BigInt(escrow.paid) + big(amount)}`;
      }
    },
    'job-rewound'({ job, repaid }, escrows) {
      const escrow = escrows[job];
      if (escrow !== undefined) escrow.paid = `${BigInt(escrow.paid) - big(repaid)}`;
    },
    'job-closed'({ job, status }, escrows) {
      const escrow = take(escrows, job);
      if (escrow === undefined || escrow.locked === '0') return undefined;
      const { locked, paid, returned } = escrow;
      if (returned === null) return `job ${short(job)} is ${status}, and its escrow of ${locked} has not ended`;
      return (
        BigInt(paid) + BigInt(returned) === BigInt(locked) ||
        `job ${short(job)} locked ${locked}, paid ${paid}, refunded ${returned}`
      );
    },
  },
);
