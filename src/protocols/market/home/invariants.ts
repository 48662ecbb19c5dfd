/** What an owner promises its persons. Observations name a person by their place among the sealed rows. */
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import type { ChainData } from '../../chain/observations.ts';
import { clockOfEvent, notePausedBlocks, type PausedBlocks } from '../../chain/reported-clocks.ts';
import { epsilonOf, withCharge, type Charge, type Limit } from '../../personal-data/budget.ts';
import { withoutCharge } from '../../personal-data/charges.ts';
import type { DataEvents } from '../data-leases/events.ts';

export type OwnerData = {
  'enrolment-begun': { readonly product: string };
  'persons-enrolled': { readonly persons: number; readonly firstNew: number };
  'persons-revoked': { readonly persons: readonly number[] };
  'lease-rows-opened': {
    readonly lease: string;
    readonly round: number;
    /** The height of the lease's proof. */
    readonly height: number;
    readonly terms: string;
    readonly manifests: string;
    readonly persons: readonly number[];
    readonly charge: Charge;
    readonly epsilon: number;
    readonly limit: Limit;
  };
  'lease-round-trained': { readonly lease: string; readonly round: number };
  'lease-round-dropped': { readonly lease: string; readonly round: number };
  'lease-awaits-approval': { readonly lease: string; readonly warning: string };
  'lease-given-up': { readonly lease: string; readonly reason: string; readonly details: string };
};

export const ownerRecords: Readonly<Record<keyof OwnerData, string>> = {
  'enrolment-begun': 'an owner was given consents for a data product',
  'persons-enrolled': 'an owner stored the consents of so many persons',
  'persons-revoked': 'persons of an owner revoked their consent',
  'lease-rows-opened': 'an owner charged a round and decrypted rows; epsilon is the most that a person has spent',
  'lease-round-trained': 'an owner kept the model of a round, to deliver it',
  'lease-round-dropped': 'a lease ended before this round was trained, so its owner takes back any charge for it',
  'lease-awaits-approval': "an owner's policy requires approval, and this lease waits for it",
  'lease-given-up': 'an owner will refuse or stop a lease, and why',
};

type InBlocks = { [Kind in keyof DataEvents]: DataEvents[Kind] & { readonly height: number } };

const { property } = observing<OwnerData & InBlocks & Pick<ChainData, 'block-finalized'>>();

/** What the ledger has agreed and what the owner has used: the digests, and by round the first reading of the clock. */
type Account = { digests: string | null; readonly heights: Record<string, number> };
type Compared = { readonly agreed: Account; readonly used: Account; hasEnded: boolean };

/** A validator may give a proof before it reports the block, so a use is judged once both are known. */
function faultOf({ agreed, used, hasEnded }: Compared): string | undefined {
  if (agreed.digests === null || used.digests === null) return undefined;
  if (agreed.digests !== used.digests) return 'with other terms or consents than those of the lease';
  const [round] =
    Object.entries(used.heights).find(([one, height]) => height < (agreed.heights[one] ?? (hasEnded ? Infinity : 0))) ??
    [];
  return round && `round ${round} before the ledger allowed it`;
}

const onlyUnderLease: Property<{ leases: Record<string, Compared>; paused: PausedBlocks }> = property({
  name: 'an owner trains only what an accepted lease says',
  kind: 'always',
  watches: [
    'data-lease-requested',
    'data-lease-accepted',
    'data-round-paid',
    'data-lease-ended',
    'lease-rows-opened',
    'block-finalized',
  ],
  start: () => ({ leases: {}, paused: {} }),
  observe({ leases, paused }, observation) {
    const { kind, data } = observation;
    if (kind === 'block-finalized') {
      notePausedBlocks(paused, observation);
      return irrelevant;
    }
    const empty = (): Account => ({ digests: null, heights: {} });
    const lease = (leases[data.lease] ??= { agreed: empty(), used: empty(), hasEnded: false });
    const { agreed, used } = lease;
    if (kind === 'data-lease-requested') agreed.digests = data.terms + data.manifests;
    if (kind === 'data-lease-accepted') agreed.heights[1] = clockOfEvent(paused, observation);
    if (kind === 'data-round-paid') agreed.heights[data.round + 1] = clockOfEvent(paused, observation);
    if (kind === 'data-lease-ended') {
      lease.hasEnded = true;
      // The report of an earlier block may have been lost with its validator.
      const roundMax = data.status === 'refused' ? 0 : Math.min(data.done + 1, data.rounds);
      for (let round = 1; round <= roundMax; round += 1) agreed.heights[round] ??= 0;
    }
    if (kind === 'lease-rows-opened') {
      used.digests = data.terms + data.manifests;
      used.heights[data.round] ??= data.height;
    }
    const fault = faultOf(lease);
    if (fault === undefined) return used.digests === null ? irrelevant : satisfied;
    return violated(`an owner trained ${fault}`, factOf(observation, `${kind} at the height ${data.height}`));
  },
});

/** `opened` has the persons of the round under way, by lease. */
type Used = { revoked: number[]; readonly opened: Record<string, readonly number[]> };

const notAfterRevocation: Property<Record<string, Used>> = property({
  name: 'an owner uses no row after its revocation',
  kind: 'always',
  watches: ['enrolment-begun', 'persons-revoked', 'lease-rows-opened', 'lease-round-trained'],
  start: () => ({}),
  observe(owners, observation) {
    const { kind, node, data } = observation;
    const used = (owners[node] ??= { revoked: [], opened: {} });
    if (kind === 'enrolment-begun' || kind === 'persons-revoked') {
      // An enrolment may bring a new consent of any person.
      used.revoked = kind === 'enrolment-begun' ? [] : [...used.revoked, ...data.persons];
      return irrelevant;
    }
    if (kind === 'lease-rows-opened') used.opened[data.lease] = data.persons;
    const person = used.revoked.find((place) => used.opened[data.lease]?.includes(place));
    if (person === undefined) return satisfied;
    return violated(`${node} used the revoked person ${person}`, factOf(observation, `in round ${data.round}`));
  },
});

type Opened = Pick<OwnerData['lease-rows-opened'], 'round' | 'persons' | 'charge'>;

/** The charges by a person's place, and by lease the last round among them. */
type Charged = { charges: Record<string, readonly Charge[]>; readonly rounds: Record<string, Opened> };

function dropRound({ charges, rounds }: Charged, { lease, round }: OwnerData['lease-round-dropped']): void {
  const last = rounds[lease];
  if (last?.round !== round) return;
  delete rounds[lease];
  for (const place of last.persons) charges[place] = withoutCharge(charges[place] ?? [], last.charge);
}

const roundingError = 1e-9;

/** This property keeps its own accounts, and so notices a charge that the vault skipped or lost. */
const withinBudgets: Property<Record<string, Charged>> = property({
  name: "all leases together stay within each person's budget",
  kind: 'always',
  watches: ['persons-enrolled', 'lease-rows-opened', 'lease-round-dropped'],
  start: () => ({}),
  observe(owners, observation) {
    const { kind, node, data } = observation;
    const owner = (owners[node] ??= { charges: {}, rounds: {} });
    if (kind === 'persons-enrolled') {
      const earlier = Object.entries(owner.charges).filter(([place]) => Number(place) < data.firstNew);
      owner.charges = Object.fromEntries(earlier);
      return irrelevant;
    }
    if (kind === 'lease-round-dropped') {
      dropRound(owner, data);
      return irrelevant;
    }
    if (owner.rounds[data.lease]?.round === data.round) return irrelevant;
    owner.rounds[data.lease] = { round: data.round, persons: data.persons, charge: data.charge };
    for (const place of data.persons) {
      const charges = (owner.charges[place] = withCharge(owner.charges[place] ?? [], data.charge));
      const spent = epsilonOf(charges, data.limit.delta);
      if (spent <= data.limit.epsilon + roundingError) continue;
      const fact = factOf(observation, `person ${place} has spent ${spent} of ${data.limit.epsilon}`);
      return violated(`${node} exceeded a budget`, fact);
    }
    return satisfied;
  },
});

/** By lease, the last round that the ledger took and the one that the owner dropped. */
const releasedStaysCharged: Property<Record<string, { delivered: number; dropped: number | null }>> = property({
  name: 'an owner takes back no charge for a delivered round',
  kind: 'always',
  watches: ['data-round-delivered', 'lease-round-dropped'],
  start: () => ({}),
  observe(leases, observation) {
    const { kind, data } = observation;
    const lease = (leases[data.lease] ??= { delivered: 0, dropped: null });
    if (kind === 'lease-round-dropped') lease.dropped = data.round;
    else lease.delivered = Math.max(lease.delivered, data.round);
    if (lease.dropped === null) return irrelevant;
    if (lease.dropped > lease.delivered) return satisfied;
    return violated(`an owner dropped the delivered round ${lease.dropped}`, factOf(observation, kind));
  },
});

export const ownerInvariants: readonly Property[] = [
  onlyUnderLease,
  notAfterRevocation,
  withinBudgets,
  releasedStaysCharged,
];
