/** The view of one job of the market: of work, of work that the ledger has deleted, or a lease of data. */
import type { ValueMap } from '../../../../kernel/codec.ts';
import { alignRows } from '../../../../kernel/text/aligned-lines.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { dataLeaseKey, type DataLease } from '../../../../protocols/market/data-leases/entries.ts';
import { marketJobKey, type MarketJob } from '../../../../protocols/market/entries.ts';
import { outcomeKey, type Outcome } from '../../../../protocols/market/jobs/outcomes.ts';
import { decimal } from '../../../chain/cli/flags.ts';
import { summaryJson, summaryRows } from '../../../chain/cli/job-view.ts';
import { type Shown } from '../../../chain/cli/outcomes.ts';
import type { Reader } from '../../../chain/cli/reader.ts';
import { readStateIfListed } from '../../../chain/cli/state.ts';
import { leaseOfData } from './from-state.ts';
import { summariesOfWork, summaryOfData, summaryOfOutcome, type SummaryOfWork } from './summaries.ts';

export const readSummariesOfWork = async (reader: Reader): Promise<SummaryOfWork> =>
  summariesOfWork(reader.clock, await readStateIfListed(reader));

export function workJson(job: MarketJob, summaryOf: SummaryOfWork): ValueMap {
  const { steps, deadline, holder, leases, failures, offer, lease, dispute, redone = 0 } = job;
  const held = lease ?? offer;
  return {
    ...summaryJson(summaryOf(job)),
    steps,
    deadline,
    holder,
    leases,
    failures,
    redone,
    reward: decimal(job.reward),
    work: held && {
      worker: held.worker,
      isAccepted: lease !== null,
      first: held.first,
      steps: held.steps,
      pay: decimal(held.pay),
    },
    seats: (lease?.seats ?? []).map(({ account, node, finding }) => ({ account, node, finding })),
    dispute: dispute && { challenger: dispute.challenger, subject: dispute.subject },
  };
}

function shownWork(reader: Reader, job: MarketJob, summaryOf: SummaryOfWork): Shown {
  const { offer, lease, dispute, redone } = job;
  const held = lease ?? offer;
  const rows = summaryRows({ ...summaryOf(job), model: `${job.artifact}, made by ${job.holder}` });
  rows.push(['leases', `${job.leases}, ${job.failures} of them unpaid`]);
  if (redone !== undefined) rows.push(['undone', `${counted(redone, 'step')}, because a provider was convicted`]);
  if (held !== null) {
    const terms = `${held.worker}: ${counted(held.steps, 'step')} for ${decimal(held.pay)}`;
    rows.push([lease === null ? 'offered to' : 'leased to', terms]);
  }
  for (const { node, finding } of lease?.seats ?? []) rows.push(['auditor', `${node}: ${finding ?? 'no finding yet'}`]);
  if (dispute !== null) rows.push(['dispute', `about the ${dispute.subject}, by ${dispute.challenger}`]);
  return reader.shown(workJson(job, summaryOf), alignRows(rows));
}

function shownOutcome(reader: Reader, id: string, outcome: Outcome): Shown {
  const summary = summaryOfOutcome(id, outcome);
  const workFields = { steps: outcome.steps, deadline: outcome.endedAt, reward: decimal(outcome.reward) };
  return reader.shown({ ...summaryJson(summary), ...workFields }, alignRows(summaryRows(summary)));
}

function shownData(reader: Reader, lease: DataLease): Shown {
  const summary = summaryOfData(lease);
  const { name, owner, manifests, artifact } = leaseOfData(lease);
  const { product } = lease;
  const rows = [
    ...summaryRows(summary),
    ['product', `${product} (${name})`],
    ['owner', owner],
    ['consents', manifests],
    ['artifact', artifact ?? 'none'],
  ];
  return reader.shown({ ...summaryJson(summary), product, owner, manifests, artifact }, alignRows(rows));
}

/** Describes the job, the ended job or the lease of data that has this id. Returns undefined if the market has none. */
export async function shownMarketJob(reader: Reader, id: string): Promise<Shown | undefined> {
  const job = await reader.entry(marketJobKey(id));
  if (job !== null) return shownWork(reader, job, await readSummariesOfWork(reader));
  const outcome = await reader.entry(outcomeKey(id));
  if (outcome !== null) return shownOutcome(reader, id, outcome);
  const lease = await reader.entry(dataLeaseKey(id));
  return lease === null ? undefined : shownData(reader, lease);
}
