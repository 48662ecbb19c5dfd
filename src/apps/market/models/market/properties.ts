/** What must hold of each step. Those properties that runs also judge have the same names here. */
import { observing, type ObservationOfKind } from '../../../../kernel/properties.ts';
import type { Events } from '../../../../protocols/chain/ledger/events.ts';
import { tokensAddUp } from '../../../../protocols/chain/ledger/invariants.ts';
import type { Call } from '../../../../protocols/market/calls.ts';
import {
  consentKey,
  hasEnded,
  marketJobKey,
  memberKey,
  type JobStatus,
  type MarketJob,
} from '../../../../protocols/market/entries.ts';
import { challengersHaveStanding, depositsAreLocked } from '../../../../protocols/market/invariants/disputes.ts';
import {
  deadlinesHold,
  disputesEnd,
  escrowEnds,
  noJobStandsStill,
  reviewsEnd,
  rightParty,
} from '../../../../protocols/market/invariants/jobs.ts';
import { consentIsValid, slashedOnce } from '../../../../protocols/market/invariants/leases.ts';
import { accounts, entryOf, grant, jobId, now, parties, type Entries, type Stepped } from './steps.ts';
import { committedIn } from './work.ts';

const { isKind } = observing<Events>();

/** `call` and `sender` are undefined where a deadline passed. */
export type MarketTransition = Stepped & {
  readonly before: Entries;
  readonly call: Call | undefined;
  readonly sender: string | undefined;
  readonly segments: number;
};

export const jobIn = (entries: Entries): MarketJob => entryOf(entries, marketJobKey(jobId))!;

export const eventsOf = <Kind extends keyof Events>(
  { events }: MarketTransition,
  kind: Kind,
): ObservationOfKind<Events, Kind>['data'][] => events.filter((event) => isKind(event, kind)).map(({ data }) => data);

/** With the end of every path, this shows that the job ends even if all parties but a stranger are silent. */
const claimMoves =
  (...states: readonly JobStatus[]) =>
  (step: MarketTransition): boolean =>
    step.call?.type !== 'claim' ||
    !states.includes(jobIn(step.before).status) ||
    eventsOf(step, 'job-moved').length > 0;

function isOfRightParty({ before, call, sender }: MarketTransition): boolean {
  const { sponsor, offer, lease, dispute } = jobIn(before);
  switch (call?.type) {
    case 'fund':
    case 'cancel':
    case 'approve':
      return sender === sponsor;
    case 'accept':
    case 'decline':
      return sender === offer?.worker;
    case 'commit':
    case 'show':
    case 'reveal':
      return sender === lease?.worker;
    case 'seal':
    case 'unseal':
    case 'attest':
      return lease!.seats.some(({ account }) => account === sender);
    case 'choose':
      return sender === dispute?.challenger;
    case 'split':
    case 'witness':
      return sender === dispute?.defenders[dispute.lost];
    default:
      return true;
  }
}

function isRefereeRight(step: MarketTransition): boolean {
  const { lease } = jobIn(step.before);
  return eventsOf(step, 'step-refereed').every(({ claimed, found, step: disputed }) => {
    const { digests, skipped } = committedIn(lease!, step.segments)!;
    const { before } = jobIn(step.before).dispute!.range;
    const isCommitted = before === digests[disputed - lease!.first] && claimed === digests[disputed - lease!.first + 1];
    if (!isCommitted || found === null) return true;
    const wasStepTaken = disputed !== skipped;
    const confirmsClaim = found === claimed;
    return confirmsClaim === wasStepTaken;
  });
}

function locksNothing(entries: Entries): boolean {
  const members = parties.flatMap((party) => entryOf(entries, memberKey(accounts[party])) ?? []);
  return jobIn(entries).dispute === null && members.every(({ locked, jobs }) => locked === 0 && jobs.length === 0);
}

/** In the order in which they are tried: the first that fails names the fault. */
export const stepProperties: readonly (readonly [name: string, holds: (step: MarketTransition) => boolean])[] = [
  [rightParty.name, isOfRightParty],
  [
    challengersHaveStanding.name,
    ({ before, call, sender }) =>
      call?.type !== 'dispute' ||
      sender === accounts.sponsor ||
      jobIn(before).lease!.seats.some(({ account, finding }) => account === sender && finding === null),
  ],
  [
    deadlinesHold.name,
    ({ before, call }) => {
      if (call === undefined || !('job' in call)) return true;
      const isOverdue = jobIn(before).deadline < now;
      return call.type === 'claim' ? isOverdue : !isOverdue;
    },
  ],
  [noJobStandsStill.name, claimMoves('draft', 'funded', 'assigned', 'committed')],
  [reviewsEnd.name, claimMoves('revealed')],
  [disputesEnd.name, claimMoves('disputed', 'resolved')],
  [
    consentIsValid.name,
    (step) =>
      eventsOf(step, 'lease-begun').length === 0 || !entryOf(step.before, consentKey(grant.manifest.hash))!.isRevoked,
  ],
  [escrowEnds.name, ({ entries }) => !hasEnded(jobIn(entries).status) || jobIn(entries).escrow === 0],
  [depositsAreLocked.name, ({ call, gained }) => call?.type !== 'dispute' || gained === 0],
  [tokensAddUp.name, ({ gained }) => gained === 0],
  [
    slashedOnce.name,
    (step) => {
      const { lease } = jobIn(step.before);
      const charges = eventsOf(step, 'market-charged').filter(
        (charge) => charge.account === lease?.worker && charge.for !== 'deposit',
      );
      return charges.length <= 1 && charges.every(({ amount }) => Number(amount) <= Number(lease!.stake));
    },
  ],
  ['the referee upholds each true step, and refutes each skipped one', isRefereeRight],
  [
    'a job that has ended locks no stake and no deposit',
    ({ entries }) => !hasEnded(jobIn(entries).status) || locksNothing(entries),
  ],
];
