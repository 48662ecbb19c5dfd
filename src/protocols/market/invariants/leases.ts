/** Properties of leases: their consent, their end, their pay and their stake. */
import { toBigInt as big, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { alwaysOfHistory, forgetJob, leaseWords, short, take, type ById } from './history.ts';

type Use = { sponsor: string; data: string; purpose: string };
type Consents = { granted: ById<Use & { until: number }>; revoked: ById<true>; jobs: ById<Use> };

export const consentIsValid = alwaysOfHistory(
  'no lease begins without a valid consent',
  (): Consents => ({ granted: {}, revoked: {}, jobs: {} }),
  {
    'consent-registered'({ consent, sponsor, data, purpose, until }, { granted }) {
      granted[consent] = { sponsor, data, purpose, until };
    },
    'consent-cancelled'({ consent }, { revoked }) {
      revoked[consent] = true;
    },
    'job-drafted'({ job, sponsor, data, purpose }, { jobs }) {
      jobs[job] = { sponsor, data, purpose };
    },
    'lease-begun'(lease, { granted, revoked, jobs }, { isWhole }) {
      const grant = granted[lease.consent];
      const use = jobs[lease.job];
      const began = (words: string): string =>
        `${leaseWords(lease)} began under consent ${short(lease.consent)}, which ${words}`;
      if (revoked[lease.consent] === true) return began('was revoked');
      if (grant === undefined) return isWhole ? began('was never granted') : undefined;
      if (lease.height > grant.until) return began(`ended at height ${grant.until}`);
      const other = (['sponsor', 'data', 'purpose'] as const).find(
        (field) => use !== undefined && use[field] !== grant[field],
      );
      return other === undefined || began(`differs in its ${other}`);
    },
    'job-closed': (data, { jobs }) => forgetJob(data, jobs),
  },
);

export const leasesEndOnce = alwaysOfHistory(
  'a lease ends once, and before the next one or its job',
  (): ById<number> => ({}),
  {
    'lease-begun'({ job, lease }, open) {
      const before = open[job];
      open[job] = lease;
      return before === undefined || `${leaseWords({ job, lease })} began while lease ${before} lasted`;
    },
    'lease-ended'(lease, open, { isWhole }) {
      const number = take(open, lease.job);
      return (
        number === lease.lease ||
        (number === undefined && !isWhole) ||
        `${leaseWords(lease)} ended, but it was not open`
      );
    },
    'job-closed'({ job }, open) {
      const lease = take(open, job);
      return lease === undefined || `${leaseWords({ job, lease })} outlived its job`;
    },
  },
);

/** `model` is the hash after `done` steps. */
type Progress = {
  reward: Unsigned;
  steps: number;
  done: number;
  model: string;
  lease: { worker: string; steps: number; pay: Unsigned; result: string; isPaid: boolean } | null;
};

export const paidBySteps = alwaysOfHistory(
  'a lease is paid once, and exactly by its steps',
  (): ById<Progress> => ({}),
  {
    'job-drafted'({ job, reward, steps, artifact }, jobs) {
      jobs[job] = { reward, steps, done: 0, model: artifact, lease: null };
    },
    'lease-begun'(lease, jobs) {
      const { worker, first, steps, pay, artifact } = lease;
      const job = jobs[lease.job];
      if (job === undefined) return undefined;
      job.lease = { worker, steps, pay, result: '', isPaid: false };
      if (first !== job.done || artifact !== job.model) {
        return `${leaseWords(lease)} does not continue from the model after step ${job.done}`;
      }
      const rewardUpTo = (step: number): bigint => (big(job.reward) * BigInt(step)) / BigInt(job.steps);
      const due = rewardUpTo(first + steps) - rewardUpTo(first);
      return (
        big(pay) === due ||
        `${leaseWords(lease)} pays ${big(pay)} for ${steps} of ${job.steps} steps, which are worth ${due}`
      );
    },
    'lease-revealed': ({ job, result }, jobs) => void Object.assign(jobs[job]?.lease ?? {}, { result }),
    'market-paid'({ job, account, amount, for: earning }, jobs) {
      const lease = job === null ? undefined : jobs[job]?.lease;
      if (earning !== 'work' || lease === undefined) return undefined;
      const isDue = lease !== null && !lease.isPaid && account === lease.worker && big(amount) === big(lease.pay);
      if (isDue) lease.isPaid = true;
      return isDue || `job ${short(job!)} paid ${big(amount)} to ${short(account)}, to which it did not owe that`;
    },
    'lease-ended'(ended, jobs) {
      const job = jobs[ended.job];
      if (job === undefined || job.lease === null) return undefined;
      const { isPaid, steps, result } = job.lease;
      Object.assign(job, { lease: null }, isPaid ? { done: job.done + steps, model: result } : {});
      return (
        isPaid === (ended.outcome === 'paid') ||
        `${leaseWords(ended)} ended as ${ended.outcome}, ${isPaid ? 'with' : 'without'} pay`
      );
    },
    'job-rewound': ({ job, done, artifact }, jobs) => void Object.assign(jobs[job] ?? {}, { done, model: artifact }),
    'job-closed'({ job: id, status }, jobs) {
      const job = take(jobs, id);
      if (job === undefined) return undefined;
      const isSettled = status === 'settled';
      const isComplete = job.done === job.steps;
      return isSettled === isComplete || `job ${short(id)} is ${status} after ${job.done} of ${job.steps} steps`;
    },
  },
);

/** `last` is the lease that ended last, with what its worker still owes. A charge follows the end at once. */
type Stakes = { stakes: ById<Unsigned>; last: { job: string; lease: number; worker: string; owed: Unsigned } | null };

export const slashedOnce = alwaysOfHistory(
  'a lease is slashed once at most, and within its stake',
  (): Stakes => ({ stakes: {}, last: null }),
  {
    'lease-begun'(lease, { stakes }, { parameters }) {
      stakes[lease.job] = lease.stake;
      const isCovered =
        parameters === null || big(lease.stake) * 10_000n >= big(lease.pay) * BigInt(parameters.stakeBps);
      return isCovered ? undefined : `${leaseWords(lease)} pays ${big(lease.pay)}, and locks only ${big(lease.stake)}`;
    },
    'lease-ended'(ended, memory) {
      const { job, lease, worker, outcome, slashed } = ended;
      const stake = take(memory.stakes, job) ?? slashed;
      memory.last = { job, lease, worker, owed: slashed };
      const [least, most] =
        outcome === 'paid' || outcome === 'void' ? [0n, 0n] : [outcome === 'silent' ? 0n : big(stake), big(stake)];
      if (big(slashed) >= least && big(slashed) <= most) return undefined;
      return `${leaseWords(ended)} ended as ${outcome}, and lost ${big(slashed)} of a stake of ${big(stake)}`;
    },
    'data-dispute-resolved'({ lease, round, owner, slashed }, memory) {
      memory.last = { job: lease, lease: round, worker: owner, owed: slashed };
    },
    'market-charged'({ job, account, amount, for: charge }, { last }) {
      const isOfLast = last !== null && last.job === job && last.worker === account;
      if (charge !== 'fraud' && !(charge === 'silence' && isOfLast)) return undefined;
      if (!isOfLast) return `${short(account)} lost ${big(amount)} for fraud, but no lease of it had ended`;
      const owed = big(last.owed);
      last.owed = 0;
      return big(amount) === owed || `the worker of ${leaseWords(last)} owed ${owed}, and lost ${big(amount)}`;
    },
    'job-moved'(_, memory) {
      const { last } = memory;
      memory.last = null;
      return last === null || last.owed === 0
        ? undefined
        : `the worker of ${leaseWords(last)} kept the ${big(last.owed)} that it owed`;
    },
  },
);
