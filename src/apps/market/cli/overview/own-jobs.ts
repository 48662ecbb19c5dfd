/** What the requesters of the user's folder record of their jobs. No proof stands behind it. */
import { existsSync } from 'node:fs';
import { requesterOperations, type JobSummary as Recorded } from '../../../../protocols/market/posting/operations.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import { decimal, folderOf, type Call } from '../../../chain/cli/flags.ts';
import { isUndeployed } from '../../../chain/cli/nodes.ts';
import { ChainFailed } from '../../../chain/cli/outcomes.ts';
import { PartyNode, partyPlaceOf, partyPlacesOf, type PartyPlace } from '../market/party.ts';

export type OwnJob = Recorded & { readonly node: string };

function requestersOf(call: Call): PartyPlace[] {
  if (call.flags.party !== undefined) return [partyPlaceOf(call, ['requester'])];
  // With --node, a command needs no deployed folder.
  const folder = folderOf(call);
  return existsSync(folder) && !isUndeployed(folder) ? partyPlacesOf(call, ['requester']) : [];
}

async function recordsAt(call: Call, place: PartyPlace): Promise<OwnJob[]> {
  try {
    const { jobs } = await new PartyNode(call, place, requesterOperations).ask('market.jobs', {});
    return jobs.map((job) => ({ ...job, node: place.node }));
  } catch (error) {
    if (!(error instanceof ChainFailed || error instanceof CommandRefused)) throw error;
    call.terminal.words(`The names of your jobs, and those that the ledger has deleted, are missing. ${error.message}`);
    return [];
  }
}

export async function ownJobsOf(call: Call): Promise<OwnJob[]> {
  return (await Promise.all(requestersOf(call).map((place) => recordsAt(call, place)))).flat();
}

/** The fields of a proved job. Those that the record lacks are null. */
export function recordJson({ job, name, status, done, steps, endedAt, reason, model, reward, spent }: OwnJob) {
  return {
    job,
    name,
    isProved: false,
    kind: 'work',
    sponsor: null,
    status,
    unit: 'steps',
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
  };
}

/** A row below the columns of `jobsTable`, with `id` as its first cell. */
export function recordRow(record: OwnJob, id: string): string[] {
  const { status, done, total, endedAt, kind, spent, reason } = recordJson(record);
  const progress = done === null || total === null ? '' : `${done} of ${total}`;
  const deadline = endedAt === null ? '' : `ended in block ${endedAt}`;
  const note = `not verified: only your node has it${reason === null ? '' : ` (${reason})`}`;
  return [id, status, progress, deadline, kind, record.node, '', spent ?? '', note];
}
