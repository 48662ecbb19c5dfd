/**
 * Seeded bugs in a job's life cycle, which `--set plant=NAME` selects (docs/guides/known-faults.md). Each replaces a part
 * of the real rules.
 */
import { isLess, least } from '../../../../protocols/chain/ledger/amounts.ts';
import type { Books, MarketRules } from '../../../../protocols/market/books.ts';
import { soundRules as sound } from '../../../../protocols/market/rules.ts';

/** The real rules, with the handlers of some calls replaced. */
export const withCalls = (calls: Partial<MarketRules['calls']>): MarketRules => ({
  ...sound,
  calls: { ...sound.calls, ...calls },
});

/** The same books with some parts replaced. */
export const altered = (books: Books, changes: Partial<Books>): Books =>
  Object.assign(Object.create(books) as Books, changes);

export const withParameters = (books: Books, changes: Partial<Books['parameters']>): Books =>
  altered(books, { parameters: { ...books.parameters, ...changes } });

/** All rules, on books with some parts replaced. */
export function onBooks(changesOf: (books: Books) => Partial<Books>): MarketRules {
  const wrapped = <Parts extends object>(parts: Parts): Parts =>
    Object.fromEntries(
      Object.entries(parts).map(([name, part]) => [
        name,
        (books: Books, ...others: unknown[]) => part(altered(books, changesOf(books)), ...others),
      ]),
    ) as Parts;
  return { ...sound, calls: wrapped(sound.calls), endOfBlock: wrapped(sound.endOfBlock) };
}

const stuckAfterDispute = onBooks((books) => ({
  jobIn: (id, ...states) => books.jobIn(id, ...states.filter((status) => status !== 'resolved')),
}));

export const lifeCycleBugs = {
  // An escrow stays in its job.
  P1: { ...sound, endEscrow: (books, { id, escrow }) => void books.putJob({ ...books.job(id)!, escrow }) },

  // Only a sponsor pays its deposit. An auditor's deposit is merely booked.
  P2: withCalls({
    dispute(books, from, call) {
      const refusal = sound.calls.dispute(books, from, call);
      const job = books.job(call.job);
      if (refusal === undefined && from !== job!.sponsor) books.draft.credit(from, job!.dispute!.deposit);
      return refusal;
    },
  }),

  // A resolved dispute still blocks its lease.
  P3: {
    ...stuckAfterDispute,
    timeOut: (books, job) => (job.status === 'resolved' ? undefined : sound.timeOut(books, job)),
  },

  // Only the sponsor's approval ends a review.
  P4: {
    ...sound,
    timeOut: (books, job) =>
      job.status === 'revealed' && !job.lease!.review.includes('approved') ? undefined : sound.timeOut(books, job),
  },

  // A commitment starts the clock of the audit, and its sender is not checked.
  P5: withCalls({
    commit: (books, from, call) => sound.calls.commit(books, books.job(call.job)?.lease?.worker ?? from, call),
  }),

  // The window of disputes has no end.
  P6: withCalls({
    dispute: (books, from, call) =>
      sound.calls.dispute(
        altered(books, { jobIn: (id, ...states) => altered(books, { height: 0 }).jobIn(id, ...states) }),
        from,
        call,
      ),
  }),

  // Any account disputes like the sponsor, and without a deposit.
  P7: withCalls({
    dispute(books, from, call) {
      const refusal = sound.calls.dispute(books, from, call);
      const job = books.job(call.job);
      if (refusal !== 'noSeat') return refusal;
      books.putJob({ ...job!, sponsor: from });
      const second = sound.calls.dispute(withParameters(books, { depositBps: 0, depositMin: 0 }), from, call);
      books.putJob({ ...books.job(call.job)!, sponsor: job!.sponsor });
      return second;
    },
  }),

  // The lease and the reputation each punish a lost dispute.
  P8: onBooks((books) => ({
    slash(account, charge, amount, job, winner = null) {
      books.slash(account, charge, amount, job, winner);
      const { stake, locked } = books.member(account);
      if (charge === 'fraud' && winner !== null && isLess(locked, stake)) {
        books.slash(account, charge, least(amount, stake), job);
      }
    },
  })),
} satisfies Record<string, MarketRules>;
