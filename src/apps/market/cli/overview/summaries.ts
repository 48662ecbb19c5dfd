/** The market's entries as the jobs that commands and pages show. */
import type { JobSummary } from '../../../../actors/chain/explorer/job-summary.ts';
import { dataAwaited, disputeAwaited } from '../../../../actors/market/explorer/overview.ts';
import { toBigInt } from '../../../../kernel/numbers/integers.ts';
import { dataLeaseKey, isDisputed, isOpen, type DataLease } from '../../../../protocols/market/data-leases/entries.ts';
import { hasEnded, marketJobKey, type MarketJob } from '../../../../protocols/market/entries.ts';
import { outcomeKey, type Outcome } from '../../../../protocols/market/jobs/outcomes.ts';
import type { State } from '../../../chain/cli/state.ts';
import { awaitedBy, supplyIn } from './waits.ts';

function workOf(job: string, entry: MarketJob | Outcome): Omit<JobSummary, 'endedAt' | 'reason'> {
  const { sponsor, status, done, steps: total, artifact: model } = entry;
  const tokens = { totalReward: toBigInt(entry.reward), escrow: 0n, spent: toBigInt(entry.spent) };
  return {
    job,
    kind: 'work',
    sponsor,
    status,
    unit: 'steps',
    done,
    total,
    model,
    ...tokens,
    dueAt: null,
    waitsFor: null,
  };
}

/** Summarises a job of which the ledger has kept only the outcome. */
export const summaryOfOutcome = (job: string, outcome: Outcome): JobSummary => ({
  ...workOf(job, outcome),
  endedAt: outcome.endedAt,
  reason: outcome.reason,
});

export type SummaryOfWork = (job: MarketJob) => JobSummary;

/** Without `state`, the summaries cannot say why a job has no provider, or why it ended. */
export function summariesOfWork(height: number, state: State | undefined): SummaryOfWork {
  const supply = state && supplyIn(state);
  return (job) => {
    const { id, status, deadline } = job;
    const work = workOf(id, job);
    if (hasEnded(status)) return { ...work, endedAt: deadline, reason: state?.entry(outcomeKey(id))?.reason ?? null };
    const waitsFor = awaitedBy(job, height, supply);
    return { ...work, escrow: toBigInt(job.escrow), dueAt: deadline, waitsFor, endedAt: null, reason: null };
  };
}

/** Summarises a data lease as a job. */
export function summaryOfData(lease: DataLease): JobSummary {
  const { status, done, deadline, reason } = lease;
  return {
    job: lease.id,
    kind: 'data',
    sponsor: lease.requester,
    status,
    unit: 'rounds',
    done,
    total: lease.rounds,
    dueAt: isOpen(status) ? deadline : null,
    endedAt: isOpen(status) ? null : deadline,
    waitsFor: isOpen(status) ? dataAwaited(status, done) : null,
    ...(isDisputed(lease) && { waitsFor: disputeAwaited(done) }),
    reason,
    model: lease.confirmed?.model ?? null,
    totalReward: toBigInt(lease.price) * BigInt(lease.rounds),
    escrow: toBigInt(lease.escrow),
    spent: toBigInt(lease.spent),
  };
}

export function marketJobsIn(state: State): JobSummary[] {
  const summaryOf = summariesOfWork(state.clock, state);
  const deleted = state.under(outcomeKey('')).filter(([id]) => state.entry(marketJobKey(id)) === null);
  return [
    ...state.under(marketJobKey('')).map(([, job]) => summaryOf(job)),
    ...deleted.map(([id, outcome]) => summaryOfOutcome(id, outcome)),
    ...state.under(dataLeaseKey('')).map(([, lease]) => summaryOfData(lease)),
  ];
}
