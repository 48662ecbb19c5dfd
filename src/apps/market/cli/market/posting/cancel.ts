/** `orrery market cancel`: ends a job, and waits for its refund. */
import { decimal, type Call } from '../../../../chain/cli/flags.ts';
import type { Shown } from '../../../../chain/cli/outcomes.ts';
import { foreignJobRefusal } from '../../overview/foreign-job.ts';
import { cancelLease, findLease } from '../leasing/reports.ts';
import { jobJson, Requester, standingWords } from './requester.ts';

export async function cancel(call: Call, text: string): Promise<Shown> {
  const requester = new Requester(call);
  const found = await requester.find(text);
  const lease = found === undefined ? await findLease(call, text) : undefined;
  if (lease !== undefined) return cancelLease(call, lease);
  if (found === undefined) throw await foreignJobRefusal(call, text, requester.unknown(text));
  const first = await requester.ask('market.cancel', { job: found.job });
  const job = await requester.follow(
    first,
    ({ isOpen }) => !isOpen,
    'The requester cancels it when its lease has ended',
  );
  const lines = [
    `${standingWords(job)}${job.status === 'cancelled' ? '' : ': it ended before it could be cancelled'}.`,
    ...(job.spent === null
      ? []
      : [`It has spent ${decimal(job.spent)} tokens of its escrow, and the rest has returned.`]),
  ];
  return { json: jobJson(job), lines };
}
