/** What an owner promises its persons. Observations name a person by their place among the sealed rows. */
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import { epsilonOf, withCharge, type Charge, type Limit } from '../../personal-data/budget.ts';
import type { DataEvents } from '../data-leases/events.ts';

export type OwnerData = {
  'enrolment-begun': { readonly product: string };
  'persons-enrolled': { readonly persons: number; readonly firstNew: number };
  'persons-revoked': { readonly persons: readonly number[] };
  'lease-rows-opened': {
    readonly lease: string;
    readonly round: number;
    readonly terms: string;
    readonly manifests: string;
    readonly persons: readonly number[];
    readonly charge: Charge;
    readonly epsilon: number;
    readonly limit: Limit;
  };
  'lease-round-trained': { readonly lease: string; readonly round: number };
  'lease-given-up': { readonly lease: string; readonly reason: string; readonly details: string };
};

export const ownerRecords: Readonly<Record<keyof OwnerData, string>> = {
  'enrolment-begun': 'an owner was given consents for a data product',
  'persons-enrolled': 'an owner stored the consents of so many persons',
  'persons-revoked': 'persons of an owner revoked their consent',
  'lease-rows-opened': 'an owner charged a round and decrypted rows; epsilon is the most that a person has spent',
  'lease-round-trained': 'an owner kept the model of a round, to deliver it',
  'lease-given-up': 'an owner will refuse or stop a lease, and why',
};

const { property } = observing<OwnerData & DataEvents>();

/** `roundMax` is the last round that the ledger has allowed. */
type Agreed = { readonly terms: string; readonly manifests: string; roundMax: number };

const onlyUnderLease: Property<Record<string, Agreed>> = property({
  name: 'an owner trains only what an accepted lease says',
  kind: 'always',
  watches: ['data-lease-requested', 'data-lease-accepted', 'data-round-paid', 'lease-rows-opened'],
  start: () => ({}),
  observe(leases, observation) {
    const { kind, node, data } = observation;
    if (kind === 'data-lease-requested') {
      leases[data.lease] ??= { terms: data.terms, manifests: data.manifests, roundMax: 0 };
      return irrelevant;
    }
    const agreed = leases[data.lease];
    if (kind !== 'lease-rows-opened') {
      if (agreed) agreed.roundMax = Math.max(agreed.roundMax, kind === 'data-round-paid' ? data.round + 1 : 1);
      return irrelevant;
    }
    const isAgreed = agreed?.terms === data.terms && agreed.manifests === data.manifests;
    if (isAgreed && data.round <= agreed.roundMax) return satisfied;
    return violated(`${node} trained without a lease for it`, factOf(observation, `it opened round ${data.round}`));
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

/** The charges by a person's place, and by lease the last round among them. */
type Charged = { charges: Record<string, readonly Charge[]>; readonly rounds: Record<string, number> };

const roundingError = 1e-9;

/** It keeps its own accounts, and so notices a charge that the vault skipped or lost. */
const withinBudgets: Property<Record<string, Charged>> = property({
  name: "all leases together stay within each person's budget",
  kind: 'always',
  watches: ['persons-enrolled', 'lease-rows-opened'],
  start: () => ({}),
  observe(owners, observation) {
    const { kind, node, data } = observation;
    const owner = (owners[node] ??= { charges: {}, rounds: {} });
    if (kind === 'persons-enrolled') {
      const earlier = Object.entries(owner.charges).filter(([place]) => Number(place) < data.firstNew);
      owner.charges = Object.fromEntries(earlier);
      return irrelevant;
    }
    if (owner.rounds[data.lease] === data.round) return irrelevant;
    owner.rounds[data.lease] = data.round;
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

export const ownerInvariants: readonly Property[] = [onlyUnderLease, notAfterRevocation, withinBudgets];
