/**
 * The beacon, by commit and reveal, and the challenges that it draws. No block's digest enters it, since a proposer
 * could choose that.
 *
 * Each member has committed to its secret before the round opens, and a round draws only for leases that were committed
 * before. The last member to reveal knows the value, and may withhold its secret to get another. So a withheld secret
 * makes every audit of the round certain. What remains of that bias is a second draw of segments and auditors, which
 * deterrence.ts counts.
 */
import { compareText } from '../../../kernel/ids.ts';
import { compareUnsigned, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, least, minus, plus, shareOf, sumOf, wholeBps } from '../../chain/ledger/amounts.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import { supplyKey } from '../../chain/ledger/entries.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Books, Handler } from '../books.ts';
import { undrawnDisputesKey } from '../data-leases/entries.ts';
import { drawDisputePanels } from '../data-leases/turns.ts';
import {
  beaconKey,
  candidatesKey,
  undrawnKey,
  type AuditCause,
  type Beacon,
  type Candidate,
  type MarketJob,
} from '../entries.ts';
import { repetitionBlocks } from '../jobs/duties.ts';
import { hasRules2 } from '../parameters.ts';
import { segmentCount } from '../work-proof/terms.ts';
import { drawBelow, drawDistinct } from './draws.ts';
import { lacksRoomFor } from './unaudited.ts';

/** Panels that one audit tries. */
export const panelsMax = 3;

export const commitmentTo = (account: string, secret: Digest): Digest => digestOf('market-secret', [account, secret]);

export const giveSecret: Handler<'beacon'> = (books, from, { round, secret, next }) => {
  const { draft, parameters } = books;
  const beacon = draft.need(beaconKey);
  if (beacon.open === null || beacon.round !== round) return 'wrongRound';
  const place = beacon.open.members.indexOf(from);
  if (beacon.open.secrets[place] !== null) return 'noSeat';
  const { commitment, commitments } = books.member(from);
  if (commitmentTo(from, secret) !== commitment) return 'notCommitted';
  if (next === commitment) return 'secretRepeated';
  books.changeMember(from, { commitment: next, commitments: commitments + 1 });
  draft.set(beaconKey, { ...beacon, open: { ...beacon.open, secrets: beacon.open.secrets.with(place, secret) } });
  const supply = draft.need(supplyKey);
  const pay = least(parameters.beaconPay, supply.treasury);
  draft.set(supplyKey, { ...supply, treasury: minus(supply.treasury, pay) });
  books.pay(from, 'beacon', pay, null);
  return undefined;
};

function causeOf(books: Books, worker: string, seed: Digest, isBiased: boolean): AuditCause | null {
  const { probationLeases, auditRateBps } = books.parameters;
  if (books.member(worker).paid < probationLeases) return 'probation';
  if (drawBelow(seed, 'audit', BigInt(wholeBps)) < auditRateBps) return 'rate';
  return isBiased ? 'withheldSecret' : null;
}

export function drawChallenge(books: Books, job: MarketJob, round: number, value: Digest, isBiased: boolean): void {
  const { draft, parameters, height } = books;
  const lease = job.lease!;
  const seed = digestOf('market-challenge', [value, job.id, lease.number, lease.commitment!.root]);
  const cause = lacksRoomFor(job, lease.worker) ? 'probation' : causeOf(books, lease.worker, seed, isBiased);
  const candidates = books.list(candidatesKey).filter(({ account }) => account !== job.sponsor);
  const evenly = Array.from({ length: segmentCount(lease, parameters.segments) }, () => 1n);
  const segments = cause === null ? [] : drawDistinct(seed, 'segment', evenly, parameters.samples);
  const auditors = cause === null ? [] : books.rules.drawAuditors(seed, candidates, panelsMax * parameters.panel);
  const challenge = { cause, seed, segments, auditors };
  const deadline = height + parameters.moveBlocks;
  if (cause !== null && hasRules2(parameters)) {
    // A worker that has lost its disk trains again.
    const blocks = repetitionBlocks(lease, job.terms.stepGas, parameters);
    const trial = { turn: 'show', shown: null } as const;
    books.moveJob({ ...job, lease: { ...lease, challenge, trial } }, 'committed', deadline + blocks);
  } else {
    books.moveJob({ ...job, lease: { ...lease, challenge } }, 'committed', deadline);
  }
  draft.emit('challenge-drawn', {
    job: job.id,
    lease: lease.number,
    round,
    cause,
    segments,
    auditors,
    candidates: candidates.length,
  });
}

function closeRound(
  books: Books,
  { round, value: before }: Beacon,
  { members, secrets }: NonNullable<Beacon['open']>,
): void {
  const { draft } = books;
  const withheld = members.filter((_, place) => secrets[place] === null);
  const value = withheld.length === members.length ? null : digestOf('market-beacon', [before, round, secrets]);
  for (const account of withheld) books.pauseAuditor(account, null);
  draft.set(beaconKey, { round, value: value ?? before, open: null });
  draft.emit('beacon-closed', { round, value, withheld });
  if (value !== null) {
    const jobs = books.list(undrawnKey).map((id) => books.job(id)!);
    const isDue = ({ lease }: MarketJob): boolean => lease!.commitment!.round <= round;
    for (const job of jobs.filter(isDue)) drawChallenge(books, job, round, value, withheld.length > 0);
    draft.setList(
      undrawnKey,
      jobs.filter((job) => !isDue(job)).map(({ id }) => id),
    );
    drawDisputePanels(books, round, value, panelsMax);
  }
  draft.set(candidatesKey, null);
}

/**
 * The richest auditors, until they hold more stake than may collude: members that all collude know the value before a
 * worker commits. If they were drawn, a worker could wait for a round that has only its friends.
 */
function membersOf({ parameters }: Books, byStake: readonly Candidate[]): string[] {
  const colluding = shareOf(sumOf(byStake.map(({ stake }) => stake)), parameters.assumedColludingBps);
  let count: number = 0;
  let held: Unsigned = 0;
  for (; count < byStake.length && (count < parameters.beaconMembers || !isLess(colluding, held)); count += 1) {
    held = plus(held, byStake[count]!.stake);
  }
  return byStake.slice(0, count).map(({ account }) => account);
}

function openRound(books: Books, beacon: Beacon): void {
  const { draft, parameters, height } = books;
  const candidates = books
    .active('auditor')
    .sort((a, b) => compareUnsigned(b.stake, a.stake) || compareText(a.account, b.account));
  if (candidates.length <= parameters.assumedWithholders) return;
  const round = beacon.round + 1;
  const members = membersOf(books, candidates);
  draft.set(candidatesKey, candidates);
  const open = { members, secrets: members.map(() => null), deadline: height + parameters.beaconBlocks };
  draft.set(beaconKey, { ...beacon, round, open });
  draft.emit('beacon-opened', { round, members });
}

/** A round opens only when a lease waits for one. */
export function advanceBeacon(books: Books): void {
  const beacon = books.draft.need(beaconKey);
  const { open } = beacon;
  if (open !== null && open.secrets.includes(null) && books.height < open.deadline) return;
  if (open !== null) closeRound(books, beacon, open);
  const isAwaited = books.list(undrawnKey).length > 0 || books.list(undrawnDisputesKey).length > 0;
  if (isAwaited) openRound(books, books.draft.need(beaconKey));
}
