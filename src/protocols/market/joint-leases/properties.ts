/** What a requester and its owners observe of a joint lease, and what must hold of it. */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Property,
} from '../../../kernel/properties.ts';
import type { DataEvents } from '../data-leases/events.ts';
import { short, type ById } from '../invariants/history.ts';

/** A requester observes what is on its disk, and does so again after a restart. */
export type JointData = {
  'joint-lease-begun': { readonly joint: string };
  'joint-round-begun': {
    readonly joint: string;
    readonly lease: string;
    readonly round: number;
    readonly from: string;
  };
  'joint-round-merged': {
    readonly joint: string;
    readonly round: number;
    readonly model: string;
    readonly parts: readonly { readonly lease: string; readonly model: string }[];
  };
  'joint-product-left': { readonly joint: string; readonly product: string; readonly reason: string };
  'joint-training-ended': { readonly joint: string; readonly isComplete: boolean };
};

export const jointRecords: Readonly<Record<keyof JointData, string>> = {
  'joint-lease-begun': 'a requester stored a request for one model from several data products',
  'joint-round-begun': 'an owner began a round of a joint lease from this model',
  'joint-round-merged': "a requester stored the mean of these owners' models",
  'joint-product-left': 'a joint lease goes on without this product, and why',
  'joint-training-ended': 'a joint lease merges no further round; it is complete if it has merged all',
};

const { property } = observing<JointData & DataEvents>();

const oneModelPerRound: Property<ById<string>> = property({
  name: 'all owners of a joint lease continue from the one merged model',
  kind: 'always',
  watches: ['joint-round-merged', 'joint-round-begun'],
  start: () => ({}),
  observe(models, observation) {
    const { kind, node, data } = observation;
    const [round, model] = kind === 'joint-round-merged' ? [data.round, data.model] : [data.round - 1, data.from];
    if (round === 0) return irrelevant;

    const key = `${data.joint} ${round}`;
    if (kind === 'joint-round-merged') models[key] ??= model;
    if (models[key] === model) return satisfied;
    return violated(`${node} has another model of round ${round} than was merged`, factOf(observation, short(model)));
  },
});

/** A validator may report a delivery after the requester has merged it, so each is compared with the other. */
const mergesDeliveries: Property<ById<string>> = property({
  name: 'a joint lease merges the models that the ledger has for that round',
  kind: 'always',
  watches: ['joint-round-merged', 'data-round-delivered'],
  start: () => ({}),
  observe(models, observation) {
    const { kind, data } = observation;
    for (const { lease, model } of kind === 'joint-round-merged' ? data.parts : [data]) {
      if ((models[`${lease} ${data.round}`] ??= model) === model) continue;
      const fact = factOf(observation, short(model));
      return violated(`round ${data.round} of lease ${short(lease)} was merged with another model`, fact);
    }
    return kind === 'joint-round-merged' ? satisfied : irrelevant;
  },
});

/** The product of each lease, and the lease of each joint lease and product. */
const leasesOnce: Property<{ readonly products: ById<string>; readonly leases: ById<string> }> = property({
  name: 'a joint lease leases each product once',
  kind: 'always',
  watches: ['data-lease-requested', 'joint-round-begun'],
  start: () => ({ products: {}, leases: {} }),
  observe({ products, leases }, observation) {
    const { kind, node, data } = observation;
    if (kind === 'data-lease-requested') products[data.lease] = data.product;
    if (kind !== 'joint-round-begun' || !(data.lease in products)) return irrelevant;

    const first = (leases[`${data.joint} ${products[data.lease]}`] ??= data.lease);
    if (first === data.lease) return satisfied;
    return violated(`${node} trains twice for one joint lease`, factOf(observation, short(data.lease)));
  },
});

export const jointInvariants: readonly Property[] = [oneModelPerRound, mergesDeliveries, leasesOnce];

type Standing = { readonly joint: string; state: 'open' | 'ended' | 'complete' };

/** `holds` gets the joint leases of a run, oldest first. */
const atEnd = (name: string, holds: (all: readonly Standing[]) => boolean): Property<Standing[]> =>
  property({
    name,
    kind: 'eventually',
    watches: ['joint-lease-begun', 'joint-training-ended', 'world-run-ended'],
    start: (): Standing[] => [],
    observe(all, { kind, data }) {
      if (kind === 'world-run-ended') return all.length > 0 && holds(all) ? satisfied : unmet;

      const known = all.find(({ joint }) => joint === data.joint);
      if (known === undefined) all.push({ joint: data.joint, state: 'open' });
      else if (kind === 'joint-training-ended') known.state = data.isComplete ? 'complete' : 'ended';
      return unmet;
    },
  });

export const jointPhrases: readonly Property[] = [
  atEnd('every joint lease has ended', (all) => all.every(({ state }) => state !== 'open')),
  atEnd('the last joint lease has merged all rounds', (all) => all.at(-1)!.state === 'complete'),
  sometimesObserved('a product left a joint lease', 'joint-product-left'),
];
