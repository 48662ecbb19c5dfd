/**
 * Finds which providers' steps are in a job's model. The ledger forgets ended leases, so the requester saves each lease
 * that it sees.
 */
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Lease, MarketJob } from '../../../protocols/market/entries.ts';
import type { LeaseShare } from '../../../protocols/market/result/job-result.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import { putItem, saveItems } from '../party/folders.ts';
import type { Folder } from '../party/state.ts';
import type { RequesterState } from './state.ts';

const leasePrefix = 'seen lease ';
/** The providers of a job's later leases stay unknown. */
const notedLeasesMax = 128;

/** `holder` made the state with which the lease began. */
type SeenLease = Pick<Lease, 'number' | 'node' | 'first' | 'steps'> & Pick<MarketJob, 'holder'>;

/** Saves the running lease of a job. */
export function saveSeenLease(step: ChainStep, own: Own<RequesterState>, id: Digest): void {
  const { job } = own.state.folders[id]!;
  if (!job?.lease || job.lease.number > notedLeasesMax) return;
  const { number, node, first, steps } = job.lease;
  putItem(own, id, `${leasePrefix}${number}`, 0, {
    number,
    node,
    first,
    steps,
    holder: job.holder,
  } satisfies SeenLease);
  saveItems(step, own, id, `${leasePrefix}${number}`);
}

/**
 * The leases of a job that has ended with `done` steps, the last one first. A lease counts if the job went on from the
 * state that it made. It has 0 steps if these were trained again, and is left out if the requester missed what
 * followed.
 */
export function listShares({ items, job }: Folder, done: number): LeaseShare[] {
  const seen = Object.entries(items)
    .flatMap(([label, { value }]) => (label.startsWith(leasePrefix) ? [value as SeenLease] : []))
    .sort((a, b) => b.number - a.number);

  const shares: LeaseShare[] = [];
  let next = { first: done, holder: job?.done === done ? job.holder : null };
  for (const lease of seen) {
    const end = lease.first + lease.steps;
    if (end > next.first) shares.push({ provider: lease.node, steps: 0 });
    else if (end === next.first && next.holder !== null) {
      shares.push({ provider: lease.node, steps: next.holder === lease.node ? lease.steps : 0 });
    }
    if (lease.first <= next.first) next = lease;
  }
  return shares;
}
