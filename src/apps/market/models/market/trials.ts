/** What rules 2 add to the model: the calls of a trial, what must hold of them, and two faults. */
import { isLess, shareOf } from '../../../../protocols/chain/ledger/amounts.ts';
import type { Digest } from '../../../../protocols/chain/simplex/votes.ts';
import { sealOf } from '../../../../protocols/market/audits/seals.ts';
import type { MarketRules } from '../../../../protocols/market/books.ts';
import type { Call } from '../../../../protocols/market/calls.ts';
import { marketKey, memberKey, type MarketJob } from '../../../../protocols/market/entries.ts';
import { auditorsLoseShares } from '../../../../protocols/market/invariants/audits.ts';
import {
  findingsAreBlind,
  onlyCheckingIsPaid,
  plantsAreDrawn,
} from '../../../../protocols/market/invariants/trials.ts';
import { soundRules } from '../../../../protocols/market/rules.ts';
import type { Plausible } from './calls.ts';
import { withCalls, withParameters } from './plants.ts';
import { eventsOf, jobIn, type MarketTransition } from './properties.ts';
import { entryOf } from './steps.ts';
import { committedIn, leaseSecret, trainingsOf } from './work.ts';

/** A call of rules 1 as rules 2 take it. */
export function withHiddenRoot(call: Call, { lease }: MarketJob, segments: number): Call {
  if (call.type === 'commit') {
    return { ...call, root: trainingsOf(lease!, segments).find(({ root }) => root === call.root)!.hidden };
  }
  if (call.type !== 'reveal') return call;
  return { ...call, hidden: { root: committedIn(lease!, segments)!.root, secret: leaseSecret } };
}

/** A worker may show any training, and an auditor may find the true root, the shown one, or no data. */
export function trialCallsOf({ id: job, lease }: MarketJob, account: string, segments: number): Plausible[] {
  if (lease?.trial === undefined) return [];
  const of = { job, lease: lease.number };
  const trainings = trainingsOf(lease, segments);
  const calls = trainings.map(({ checkpoints, skipped }): [Call, string] => [
    { type: 'show', ...of, checkpoints },
    skipped === null ? 'the truth' : `an error in step ${skipped}`,
  ]);
  const findings = new Map<Digest | null, string>([
    [lease.trial.shown, 'the shown root'],
    [trainings[0]!.root, 'the true root'],
    [null, 'no root'],
  ]);
  for (const [root, words] of lease.result === null ? findings : []) {
    calls.push([{ type: 'seal', ...of, seal: sealOf(account, { ...of, root }, leaseSecret) }, words]);
    calls.push([{ type: 'unseal', ...of, root, secret: leaseSecret }, words]);
  }
  return calls.map(([call, words]) => ({ call, words: `${call.type} ${words}`, isFalse: false }));
}

function isSealedBlindly({ before, call }: MarketTransition): boolean {
  if (call?.type !== 'seal') return true;
  return jobIn(before).lease!.seats.every(({ root, finding }) => root === undefined && finding === null);
}

/** The model plants always or never. */
function hasDuePlant({ before, call }: MarketTransition): boolean {
  const trial = jobIn(before).lease?.trial;
  if (call?.type !== 'reveal' || trial === undefined) return true;
  return (trial.shown === call.hidden!.root) === (entryOf(before, marketKey)!.plantRateBps === 0);
}

function paysOnlyCheckers(step: MarketTransition): boolean {
  const { lease } = jobIn(step.before);
  const paid = eventsOf(step, 'market-paid').filter((payment) => payment.for === 'audit');
  return paid.every(({ account }) => {
    const seat = lease!.seats.find((other) => other.account === account)!;
    return seat.root === committedIn(lease!, step.segments)!.root;
  });
}

function takesOnlyShares(step: MarketTransition): boolean {
  const { auditorSilenceBps, auditorSlashBps } = entryOf(step.before, marketKey)!;
  return eventsOf(step, 'market-charged').every(({ account, amount, for: charge }) => {
    const member = entryOf(step.before, memberKey(account));
    if (member?.role !== 'auditor' || charge === 'deposit') return true;
    return !isLess(shareOf(member.stake, charge === 'silence' ? auditorSilenceBps : auditorSlashBps), amount);
  });
}

function keepsPlantsOut({ before, entries, segments }: MarketTransition): boolean {
  const { artifact } = jobIn(entries);
  const earlier = jobIn(before);
  return artifact === earlier.artifact || artifact === committedIn(earlier.lease!, segments)!.checkpoints.at(-1);
}

export const trialProperties: readonly (readonly [name: string, holds: (step: MarketTransition) => boolean])[] = [
  [findingsAreBlind.name, isSealedBlindly],
  [plantsAreDrawn.name, hasDuePlant],
  [onlyCheckingIsPaid.name, paysOnlyCheckers],
  [auditorsLoseShares.name, takesOnlyShares],
  ['a job takes the committed result, and never a plant', keepsPlantsOut],
];

export const trialPlants = {
  // A worker may leave its plant out.
  'optional-plant': withCalls({
    reveal: (books, from, call) => soundRules.calls.reveal(withParameters(books, { plantRateBps: 0 }), from, call),
  }),

  // An auditor that concedes counts as if it had sealed the right root.
  'paid-concession': withCalls({
    attest(books, from, call) {
      const job = books.job(call.job)!;
      const seats = job.lease?.seats.map(({ dissents: _dissents, ...seat }) => seat) ?? [];
      books.putJob({ ...job, lease: job.lease && { ...job.lease, seats } });
      return soundRules.calls.attest(books, from, call);
    },
  }),
} satisfies Record<string, MarketRules>;
