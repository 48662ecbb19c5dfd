/**
 * The fines that auditors pay, and the bounties that they earn, for their findings in a trial (trials.ts) when the
 * lease ends.
 */
import { checkedScale, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { least, shareOf, wholeBps } from '../../chain/ledger/amounts.ts';
import type { Books } from '../books.ts';
import type { Lease } from '../entries.ts';
import type { LeaseOutcome } from '../events.ts';
import type { MarketParameters } from '../parameters.ts';

type OfLease = { readonly id: string; readonly lease: Lease };

/** The fine that goes with this pay; undefined beyond the largest amount. */
export const fineFor = (pay: Unsigned, { fineBps = 0 }: MarketParameters): Unsigned | undefined =>
  checkedScale(pay, fineBps, wholeBps);

/** The treasury gets all of a fine, so no party gains by misleading an auditor. */
function fineAuditor(books: Books, { id, lease }: OfLease, account: string): void {
  const { parameters } = books;
  const most = shareOf(books.member(account).stake, parameters.auditorSlashBps);
  books.slash(account, 'falseAttestation', least(most, fineFor(lease.pay, parameters) ?? most), id);
  books.setStanding(account, 'paused');
}

/** An auditor with the true root wins its dispute. So a dissent was wrong if the worker is not convicted. */
export function fineDissenters(books: Books, job: OfLease, outcome: LeaseOutcome): void {
  if (outcome !== 'paid' && outcome !== 'void') return;
  for (const { account, dissents } of job.lease.seats) {
    if (dissents === true) fineAuditor(books, job, account);
  }
}

/**
 * The auditors that denied the shown checkpoints, and have not had their dispute. They share the bounty of a
 * conviction, so it goes neither to the fastest nor to waste when a cheater gives up.
 */
export const accusersOf = ({ seats, trial }: Lease): string[] =>
  seats
    .filter(({ finding, root }) => finding === null && root !== undefined && root !== trial?.shown)
    .map(({ account }) => account);
