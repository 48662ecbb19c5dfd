/** What the requesters of the user's folder record of their jobs. No proof stands behind it. */
import { existsSync } from 'node:fs';
import { checkedScale } from '../../../../kernel/numbers/integers.ts';
import { leaseOperations, type LeaseReport } from '../../../../protocols/market/data-leases/operations.ts';
import { requesterOperations, type JobSummary as Recorded } from '../../../../protocols/market/posting/operations.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { decimal, folderOf, type Call } from '../../../chain/cli/flags.ts';
import { isUndeployed } from '../../../chain/cli/nodes.ts';
import { ChainFailed } from '../../../chain/cli/outcomes.ts';
import { PartyNode, partyPlaceOf, partyPlacesOf, type PartyPlace } from '../market/party.ts';

/** `steps` counts the rounds of a lease of data. */
export type OwnJob = Omit<Recorded, 'number' | 'isOpen' | 'isCancelling' | 'accuracy'> & {
  readonly kind: 'work' | 'data';
  readonly node: string;
};

function ownLease(
  { lease: job, status, reason, done, rounds: steps, price, spent }: LeaseReport,
  node: string,
): OwnJob {
  const reward = checkedScale(price, steps) ?? null;
  return {
    job,
    kind: 'data',
    node,
    status,
    reason,
    done,
    steps,
    reward,
    spent,
    name: null,
    model: null,
    endedAt: null,
  };
}

function requestersOf(call: Call): PartyPlace[] {
  if (call.flags.party !== undefined) return [partyPlaceOf(call, ['requester'])];
  // With --node, a command needs no deployed folder.
  const folder = folderOf(call);
  return existsSync(folder) && !isUndeployed(folder) ? partyPlacesOf(call, ['requester']) : [];
}

/** Treats a market that has no leases, as under version 1 of the rules, as an empty list. Rethrows other errors. */
function noLeases(error: unknown): { readonly leases: readonly LeaseReport[] } {
  if (error instanceof ChainFailed && error.reason === 'notOnThisChain') return { leases: [] };
  throw error;
}

async function recordsAt(call: Call, place: PartyPlace): Promise<OwnJob[]> {
  try {
    const { jobs } = await new PartyNode(call, place, requesterOperations).ask('market.jobs', {});
    const { leases } = await new PartyNode(call, place, leaseOperations).ask('market.leases', {}).catch(noLeases);
    const { node } = place;
    return [
      ...leases.map((lease) => ownLease(lease, node)),
      ...jobs.map((job): OwnJob => ({ ...job, kind: 'work', node })),
    ];
  } catch (error) {
    if (!(error instanceof ChainFailed || error instanceof CommandRefused)) throw error;
    call.terminal.words(`The names of your jobs, and those that the ledger has deleted, are missing. ${error.message}`);
    return [];
  }
}

/** Asks all requesters of the user's folder for the jobs that they have recorded. */
export async function ownJobsOf(call: Call): Promise<OwnJob[]> {
  return (await Promise.all(requestersOf(call).map((place) => recordsAt(call, place)))).flat();
}

/** A job's record with the fields of a proved job. Fields that the record lacks are null. */
export function recordJson(record: OwnJob) {
  const { job, name, kind, status, done, steps, endedAt, reason, model, reward, spent, sharding } = record;
  return {
    job,
    name,
    isProved: false,
    kind,
    sponsor: null,
    status,
    unit: kind === 'work' ? 'steps' : 'rounds',
    done,
    total: steps,
    dueAt: null,
    endedAt,
    waitsFor: null,
    reason,
    model,
    totalReward: reward === null ? null : decimal(reward),
    escrow: null,
    spent: spent === null ? null : decimal(spent),
    ...(sharding && { sharding }),
  };
}

function describeSource({ sharding }: OwnJob): string {
  if (sharding === undefined) return 'not verified: only your node has it';
  const round = (sharding.pieces.at(-1)?.round ?? 0) + 1;
  return `${sharding.shards} shards, round ${round} of ${sharding.rounds}, as your node says`;
}

/** A row below the columns of `jobsTable`, with `id` as its first cell. */
export function recordRow(record: OwnJob, id: string): string[] {
  const { status, done, total, endedAt, kind, spent, reason } = recordJson(record);
  const progress = done === null || total === null ? '' : `${done} of ${total}`;
  const deadline = endedAt === null ? '' : `ended in block ${endedAt}`;
  const note = `${describeSource(record)}${reason === null ? '' : ` (${reason})`}`;
  return [id, status, progress, deadline, kind, record.node, '', spent ?? '', note];
}
