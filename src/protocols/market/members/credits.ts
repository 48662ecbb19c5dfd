/** On a chain with `ledger.turns`, a worker's audited work earns turns as proposer for the validator that it names. */
import { plus } from '../../chain/ledger/amounts.ts';
import type { Draft } from '../../chain/ledger/draft.ts';
import { turnsKey, validatorKey, type Key } from '../../chain/ledger/entries.ts';
import { noWork, type UsefulWork } from '../../chain/ledger/turns.ts';
import { isAudited } from '../audits/unaudited.ts';
import type { Books, Handler } from '../books.ts';
import { memberKey } from '../entries.ts';
import type { Leased } from '../jobs/settlement.ts';

/** The gas of the audited leases since the last election. It names only members of the set, which bounds it. */
export const workKey: Key<UsefulWork> = 'market/work';

const earnsTurns = (draft: Draft): boolean => (draft.get(turnsKey)?.workBps ?? 0) > 0;

export const credit: Handler<'credit'> = (books, from, { validator }) => {
  const { draft } = books;
  if (!earnsTurns(draft)) return 'workEarnsNoTurns';
  if (draft.get(memberKey(from))?.role !== 'worker') return 'notWorker';
  if (draft.get(validatorKey(validator)) === undefined) return 'notRegistered';
  books.changeMember(from, { credits: validator });
  return undefined;
};

/**
 * Counts a paid lease. The measure is gas, for which the base fee was burned; pay could return to a sponsor for free.
 * Only an audit by lot counts, because a new identity or a withheld secret makes one certain.
 */
export function countWork(books: Books, { id, lease, terms }: Leased): void {
  const { draft } = books;
  if (lease.challenge!.cause !== 'rate' || !isAudited(lease) || !earnsTurns(draft)) return;
  const { worker, steps, number } = lease;
  const gas = steps * terms.stepGas;
  const named = books.member(worker).credits ?? worker;
  const validator = draft.parent.set.members.some(({ account }) => account === named) ? named : null;
  const { all, credited } = draft.get(workKey) ?? noWork;
  const added = validator === null ? {} : { [validator]: plus(credited[validator] ?? 0, gas) };
  draft.set(workKey, { all: plus(all, gas), credited: { ...credited, ...added } });
  draft.emit('work-credited', { job: id, lease: number, worker, validator, gas });
}

export function takeWork(draft: Draft): UsefulWork | undefined {
  const work = draft.get(workKey);
  draft.set(workKey, null);
  return work;
}
