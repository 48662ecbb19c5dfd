/**
 * Scores a run: builds the adversary's view from what adversaries observed, runs the attacks on it, and compares with
 * the ground truth.
 */
import type { Measure } from '../../../authoring/protocols/define.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { observing, type Scorer, type SeenObservation } from '../../../kernel/properties.ts';
import { microsPerSecond } from '../../../kernel/time.ts';
import type { MixnetData } from '../observations.ts';
import { correlateFlows, discloseStatistically, type Scores } from './contacts.ts';
import { bitsOf, entropyOf, traceSenders } from './senders.ts';
import type { Crossing, View } from './view.ts';

const { isKind } = observing<MixnetData>();

type Figures = Record<string, number>;
type Named = ReadonlyMap<string, number>;
type Sighting = MixnetData['mix-link-seen'];

const filterByKind = <Kind extends keyof MixnetData>(observations: readonly SeenObservation[], kind: Kind) =>
  observations.filter((observation) => isKind(observation, kind));
const meanOf = (values: readonly number[]): number => values.reduce((sum, value) => sum + value, 0) / values.length;
const hasRole =
  (role: string) =>
  (node: NodeId): boolean =>
    parseNodeId(node)?.role === role;

/** The sightings of one observer: a second one sees the same. */
function sightingsIn(observations: readonly SeenObservation[]): Sighting[] {
  const seen = filterByKind(observations, 'mix-link-seen');
  const isMember = (node: NodeId): boolean => hasRole('mix')(node) || hasRole('mix-client')(node);
  return seen
    .filter(({ node }) => node === seen[0]!.node)
    .map(({ data }) => data)
    .filter(({ from, to }) => isMember(from) && isMember(to))
    .sort((a, b) => a.arrivedAt - b.arrivedAt);
}

/**
 * The crossing of each packet, by its name. Links keep their order, so from the end of the run backwards, each crossing
 * belongs to the latest packet that had been sent on its link by then. This skips packets that were lost.
 */
function crossingsByName(crossings: readonly Crossing[], observations: readonly SeenObservation[]): Named {
  const sends = observations.filter(({ kind }) => kind === 'mix-packet-sent' || kind === 'mix-forwarded');
  const links = Map.groupBy(sends, ({ node, data }) => `${node} ${data.to}`);
  const found = new Map<string, number>();
  for (let index = crossings.length - 1; index >= 0; index -= 1) {
    const { from, to, sentAt } = crossings[index]!;
    const link = links.get(`${from} ${to}`) ?? [];
    let sent = link.pop();
    while (sent !== undefined && sent.at > sentAt) sent = link.pop();
    if (sent !== undefined) found.set(String(sent.data.as ?? sent.data.packet), index);
  }
  return found;
}

/**
 * The view is made of sightings, public parameters and disclosures. `named` only finds the crossings that a corrupt mix
 * speaks of.
 */
function viewOf(
  observations: readonly SeenObservation[],
  sightings: readonly Sighting[],
  named: Named,
): View | undefined {
  const parameters = observations.find((observation) => isKind(observation, 'mix-epoch-began'))?.data;
  const nodes = inIdOrder(new Set(sightings.flatMap(({ from, to }) => [from, to])));
  const disclosures = filterByKind(observations, 'mix-disclosed');
  const crossingOf = (name: string): number => named.get(name) ?? -1;
  return (
    parameters && {
      clients: nodes.filter(hasRole('mix-client')),
      mixes: nodes.filter(hasRole('mix')),
      layers: parameters.layers,
      meanDelay: parameters.delay,
      mixLoopEvery: parameters.mixLoopEvery,
      crossings: sightings,
      disclosed: new Map(disclosures.map(({ data }) => [crossingOf(data.as), crossingOf(data.packet)])),
      corrupt: new Set(disclosures.map(({ node }) => node)),
    }
  );
}

/** The ground truth of a message that arrived. */
type Delivery = { readonly from: NodeId; readonly to: NodeId; readonly latency: number };

function deliveriesIn(observations: readonly SeenObservation[]): Delivery[] {
  const written = new Map(filterByKind(observations, 'mix-message-written').map((one) => [one.data.id, one]));
  return filterByKind(observations, 'mix-message-received').flatMap(({ node, at, data }) => {
    const source = written.get(data.id);
    return source === undefined ? [] : [{ from: source.node, to: node, latency: at - source.at }];
  });
}

/** A sender that the model rules out costs 20 bits, not infinitely many. */
const leastChance = 1 / 1_048_576;

/** The chance to be right with the highest score; a tie is broken at random. */
function hitOf(scores: Float64Array, isRight: (index: number) => boolean): number {
  const highest = scores.reduce((most, score) => Math.max(most, score));
  return meanOf([...scores.keys()].filter((index) => scores[index] === highest).map((index) => Number(isRight(index))));
}

/** The ground truth of a packet: the node that made it, and whether it is a piece of a carriage. */
type Origin = { readonly node: NodeId; readonly isPiece: boolean };
type Origins = ReadonlyMap<number | undefined, Origin | undefined>;

/** By crossing. */
function originsOf(observations: readonly SeenObservation[], named: Named): Origins {
  const origins = new Map<string, Origin | undefined>();
  for (const seen of observations) {
    if (isKind(seen, 'mix-packet-sent')) {
      origins.set(seen.data.packet, { node: seen.node, isPiece: seen.data.carries === 'piece' });
    }
    if (isKind(seen, 'mix-forwarded')) origins.set(seen.data.as, origins.get(seen.data.packet));
  }
  return new Map(Array.from(origins, ([name, origin]) => [named.get(name), origin]));
}

type Pair = Pick<Delivery, 'from' | 'to'>;

/** The pieces that reached a client. */
function piecesIn({ crossings, clients }: View, origins: Origins): Pair[] {
  return crossings.flatMap(({ to }, index) => {
    const origin = origins.get(index);
    return origin?.isPiece === true && clients.includes(to) ? [{ from: origin.node, to }] : [];
  });
}

/** Over all packets that reach clients, since the observer cannot pick out the messages; and over the pieces alone. */
function senderFigures(view: View, origins: Origins): Figures {
  const traced: { entropy: number; surprisal: number; hit: number; isPiece: boolean }[] = [];
  traceSenders(view, (crossing, chances) => {
    const origin = origins.get(crossing);
    const sender = view.clients.indexOf(origin?.node ?? '');
    if (sender < 0) return;
    traced.push({
      entropy: entropyOf(chances),
      surprisal: bitsOf(Math.max(chances[sender]!, leastChance)),
      hit: hitOf(chances, (index) => index === sender),
      isPiece: origin!.isPiece,
    });
  });
  const pieces = traced.filter(({ isPiece }) => isPiece);
  const entropy = meanOf(traced.map((packet) => packet.entropy));
  const entropyMax = bitsOf(1 / view.clients.length);
  return {
    'sender-entropy': entropy,
    'sender-anonymity': entropy / entropyMax,
    'sender-surprisal': meanOf(traced.map(({ surprisal }) => surprisal)),
    'sender-identified': meanOf(traced.map(({ hit }) => hit)),
    'piece-anonymity': meanOf(pieces.map((piece) => piece.entropy)) / entropyMax,
    'piece-sender-identified': meanOf(pieces.map(({ hit }) => hit)),
  };
}

/** Cover hides what a client sends, but not how much it receives. The attacker is told how many clients to name. */
function passengersFound({ clients, crossings }: View, pieces: readonly Pair[]): number {
  const carrying = new Set(pieces.map(({ to }) => to));
  const arrivals = Map.groupBy(crossings, ({ to }) => to);
  const countOf = (client: NodeId): number => arrivals.get(client)?.length ?? 0;
  // Clients with equal counts share the places that are left.
  const chanceToBeNamed = (client: NodeId): number => {
    const above = clients.filter((other) => countOf(other) > countOf(client)).length;
    const equal = clients.filter((other) => countOf(other) === countOf(client)).length;
    return Math.min(1, Math.max(0, carrying.size - above) / equal);
  };
  return meanOf([...carrying].map(chanceToBeNamed));
}

/** Replies flow backwards, so a client's contacts are those that it wrote to and those that wrote to it. */
function contactFigures(view: View, deliveries: readonly Pair[]): Figures {
  const { clients } = view;
  const pairs = new Set(deliveries.flatMap(({ from, to }) => [`${from} ${to}`, `${to} ${from}`]));
  const targets = [...clients.keys()].filter((target) =>
    clients.some((other) => pairs.has(`${clients[target]!} ${other}`)),
  );
  const success = (scores: Scores): number =>
    meanOf(
      targets.map((target) =>
        hitOf(scores[target]!.with(target, -Infinity), (guess) => pairs.has(`${clients[target]!} ${clients[guess]!}`)),
      ),
    );
  return {
    'flow-correlation': success(correlateFlows(view)),
    'statistical-disclosure': success(discloseStatistically(view)),
    'contact-chance': success(clients.map(() => new Float64Array(clients.length))),
  };
}

function attackFigures(view: View, origins: Origins, deliveries: readonly Delivery[]): Figures {
  const pieces = piecesIn(view, origins);
  return {
    ...senderFigures(view, origins),
    ...contactFigures(view, [...deliveries, ...pieces]),
    'passengers-found': passengersFound(view, pieces),
  };
}

function clientBandwidth({ clients }: View, sightings: readonly Sighting[]): number {
  const sent = sightings.filter(({ from }) => hasRole('mix-client')(from));
  const seconds = (sightings.at(-1)!.arrivedAt - sightings[0]!.sentAt) / microsPerSecond;
  return sent.reduce((sum, { bytes }) => sum + bytes, 0) / 1_000 / seconds / clients.length;
}

export const mixnetScorer: Scorer = {
  watches: [
    'mix-link-seen',
    'mix-disclosed',
    'mix-epoch-began',
    'mix-packet-sent',
    'mix-forwarded',
    'mix-message-written',
    'mix-message-received',
  ],
  score(observations) {
    const deliveries = deliveriesIn(observations);
    const sightings = sightingsIn(observations);
    const named = crossingsByName(sightings, observations);
    const view = sightings.length === 0 ? undefined : viewOf(observations, sightings, named);
    const figures: Figures = {
      'mix-latency': meanOf(deliveries.map(({ latency }) => latency)) / microsPerSecond,
      ...(view && { 'mix-bandwidth': clientBandwidth(view, sightings) }),
      ...(view && attackFigures(view, originsOf(observations, named), deliveries)),
    };
    return Object.fromEntries(Object.entries(figures).filter(([, value]) => Number.isFinite(value)));
  },
};

const measure = (name: string, unit: string | undefined, about: string): Measure => ({
  name,
  about,
  kind: 'world-run-ended',
  field: name,
  scorer: mixnetScorer,
  ...(unit === undefined ? { bounds: { min: 0, max: 1 } } : { unit, bounds: { min: 0 } }),
});

export const mixnetMeasures: readonly Measure[] = [
  measure('mix-latency', 's', 'The mean time from writing a message to its arrival through a mixnet.'),
  measure('mix-bandwidth', 'kB/s', 'What a client of a mixnet sends, cover included, as the observer sees it.'),
  measure('sender-entropy', 'bit', "The observer's mean entropy over the senders of a packet that reaches a client."),
  measure(
    'sender-anonymity',
    undefined,
    'sender-entropy as a share of its maximum, at which all clients are equally likely.',
  ),
  measure(
    'sender-surprisal',
    'bit',
    'The mean of −log2 of the probability given to the true sender. If calibrated, it is sender-entropy.',
  ),
  measure('sender-identified', undefined, 'The share of those packets whose likeliest sender is the true one.'),
  measure('piece-anonymity', undefined, 'sender-anonymity of the packets that carry pieces for passengers.'),
  measure('piece-sender-identified', undefined, 'sender-identified of those packets.'),
  measure('passengers-found', undefined, 'Of the n clients that get pieces, the share among the n that receive most.'),
  measure('flow-correlation', undefined, 'The share of clients for which flow correlation names a true contact.'),
  measure(
    'statistical-disclosure',
    undefined,
    'The share of clients for which statistical disclosure names a true contact.',
  ),
  measure('contact-chance', undefined, 'The share of clients for which a blind guess names a true contact.'),
];
