/**
 * Makes the error of `market model` and `market cancel` for a job that exists on the chain, but that the user's
 * requester has no record of.
 */
import type { JobSummary } from '../../../../actors/chain/explorer/job-summary.ts';
import { shortId } from '../../../../actors/market/explorer/tables.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Call } from '../../../chain/cli/flags.ts';
import { completedId, idPrefixOf, jobsIn, summaryJson } from '../../../chain/cli/job-view.ts';
import { ChainFailed } from '../../../chain/cli/outcomes.ts';
import { readerOf } from '../../../chain/cli/reader.ts';
import { readState } from '../../../chain/cli/state.ts';

function refusalOf(job: JobSummary): ChainFailed {
  const id = shortId(job.job);
  const facts = { job: summaryJson(job) };
  if (job.kind === 'rounds') {
    const sentences = [
      `${id} is a job in rounds, outside the market`,
      'Such a job cannot be cancelled: the rest of its escrow returns at its deadline',
      `Its sponsor has the model, whose hash \`orrery chain model ${id}\` shows`,
    ];
    return new ChainFailed('declined', 'notInMarket', sentences.join('. '), facts);
  }
  const words = `${id} is a job of the account ${job.sponsor}, and this requester has no record of it`;
  return new ChainFailed('declined', 'notOwnJob', `${words}: name the one that posted it with --net or --party`, facts);
}

/** Returns `unknown`, which speaks only of the requester, unless the chain shows such a job. */
export async function foreignJobRefusal(call: Call, text: string, unknown: ChainFailed): Promise<ChainFailed> {
  try {
    const prefix = idPrefixOf(text);
    const jobs = new Map(jobsIn(await readState(await readerOf(call)), call.views).map((job) => [job.job, job]));
    return refusalOf(jobs.get(completedId(prefix, [...jobs.keys()]))!);
  } catch (error) {
    if (error instanceof ChainFailed || error instanceof CommandRefused) return unknown;
    throw error;
  }
}
