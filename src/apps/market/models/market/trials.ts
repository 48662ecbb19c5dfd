/**
 * The model of a trial, which is the form that an audit has from version 2 of the market's rules on. The worker shows
 * checkpoints, into which it must sometimes put a deliberate error as a decoy. Each auditor seals the root that it
 * computes, and unseals it later. The worker then reveals its real checkpoints, and only auditors that sealed their root
 * are paid. The market's rules and the names of its properties call the decoy a "plant".
 *
 * This file has the calls of a trial, the properties that they must keep, and two seeded bugs that break them.
 */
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
import type { CandidateCall } from './calls.ts';
import { withCalls, withParameters } from './plants.ts';
import { eventsOf, jobIn, type MarketTransition } from './properties.ts';
import { entryOf } from './steps.ts';
import { committedIn, leaseSecret, trainingsOf } from './work.ts';

/** Converts a `commit` or `reveal` to version 2 of the rules, in which a commitment hides its root with a secret. */
export function withHiddenRoot(call: Call, { lease }: MarketJob, segments: number): Call {
  if (call.type === 'commit') {
    return { ...call, root: trainingsOf(lease!, segments).find(({ root }) => root === call.root)!.hidden };
  }
  if (call.type !== 'reveal') return call;
  return { ...call, hidden: { root: committedIn(lease!, segments)!.root, secret: leaseSecret } };
}

/**
 * Lists the calls that `account` may try during a trial. A worker may show the checkpoints of any training. An auditor
 * may seal and unseal the true root, the shown root, or no root, which means that it got no data.
 */
export function trialCallsOf({ id: job, lease }: MarketJob, account: string, segments: number): CandidateCall[] {
  if (lease?.trial === undefined) return [];
  const leaseFields = { job, lease: lease.number };
  const trainings = trainingsOf(lease, segments);
  const calls = trainings.map(({ checkpoints, skipped }): [Call, string] => [
    { type: 'show', ...leaseFields, checkpoints },
    skipped === null ? 'the truth' : `an error in step ${skipped}`,
  ]);
  const findings = new Map<Digest | null, string>([
    [lease.trial.shown, 'the shown root'],
    [trainings[0]!.root, 'the true root'],
    [null, 'no root'],
  ]);
  if (lease.result === null) {
    for (const [root, words] of findings) {
      calls.push([
        { type: 'seal', ...leaseFields, seal: sealOf(account, { ...leaseFields, root }, leaseSecret) },
        words,
      ]);
      calls.push([{ type: 'unseal', ...leaseFields, root, secret: leaseSecret }, words]);
    }
  }
  return calls.map(([call, words]) => ({ call, words: `${call.type} ${words}`, isDishonest: false }));
}

/** An auditor may seal its finding only while no auditor's finding is public. */
function isSealedBlindly({ before, call }: MarketTransition): boolean {
  if (call?.type !== 'seal') return true;
  return jobIn(before).lease!.seats.every(({ root, finding }) => root === undefined && finding === null);
}

/** A worker shows a decoy exactly if one is due. In this model, either every trial has a decoy or none has. */
function showsDecoyIfDue({ before, call }: MarketTransition): boolean {
  const trial = jobIn(before).lease?.trial;
  if (call?.type !== 'reveal' || trial === undefined) return true;
  const showedDecoy = trial.shown !== call.hidden!.root;
  const isDecoyDue = entryOf(before, marketKey)!.plantRateBps !== 0;
  return showedDecoy === isDecoyDue;
}

/** An auditor is paid only if it sealed the root of the training that the worker committed to. */
function paysOnlyCheckers(step: MarketTransition): boolean {
  const { lease } = jobIn(step.before);
  const paid = eventsOf(step, 'market-paid').filter((payment) => payment.for === 'audit');
  return paid.every(({ account }) => {
    const seat = lease!.seats.find((other) => other.account === account)!;
    return seat.root === committedIn(lease!, step.segments)!.root;
  });
}

/** A penalty takes at most the share of an auditor's stake that the parameters set for silence or for a slash. */
function limitsAuditorPenalties(step: MarketTransition): boolean {
  const { auditorSilenceBps, auditorSlashBps } = entryOf(step.before, marketKey)!;
  return eventsOf(step, 'market-charged').every(({ account, amount, for: charge }) => {
    const member = entryOf(step.before, memberKey(account));
    if (member?.role !== 'auditor' || charge === 'deposit') return true;
    const shareBps = charge === 'silence' ? auditorSilenceBps : auditorSlashBps;
    const penaltyMax = shareOf(member.stake, shareBps);
    return !isLess(penaltyMax, amount);
  });
}

/** A job's model changes only to the last checkpoint that the worker committed to, so it never becomes a decoy. */
function adoptsNoDecoy({ before, entries, segments }: MarketTransition): boolean {
  const { artifact } = jobIn(entries);
  const earlier = jobIn(before);
  return artifact === earlier.artifact || artifact === committedIn(earlier.lease!, segments)!.checkpoints.at(-1);
}

export const trialProperties: readonly (readonly [name: string, holds: (step: MarketTransition) => boolean])[] = [
  [findingsAreBlind.name, isSealedBlindly],
  [plantsAreDrawn.name, showsDecoyIfDue],
  [onlyCheckingIsPaid.name, paysOnlyCheckers],
  [auditorsLoseShares.name, limitsAuditorPenalties],
  ['a job takes the committed result, and never a plant', adoptsNoDecoy],
];

/** Versions of the rules with one seeded bug each, by the name that `--set plant=NAME` selects. */
export const trialBugs = {
  // The rules accept a worker that leaves out a decoy which was due.
  'optional-plant': withCalls({
    reveal: (books, from, call) => soundRules.calls.reveal(withParameters(books, { plantRateBps: 0 }), from, call),
  }),

  // A seat is marked with `dissents` if its auditor sealed another root than the worker revealed. This bug drops the
  // marks when an auditor attests, so an auditor that concedes is paid as if it had sealed the right root.
  'paid-concession': withCalls({
    attest(books, from, call) {
      const job = books.job(call.job)!;
      const seats = job.lease?.seats.map(({ dissents: _dissents, ...seat }) => seat) ?? [];
      books.putJob({ ...job, lease: job.lease && { ...job.lease, seats } });
      return soundRules.calls.attest(books, from, call);
    },
  }),
} satisfies Record<string, MarketRules>;
