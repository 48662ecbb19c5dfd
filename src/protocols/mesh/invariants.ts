/** Properties of the mesh. */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { toSecondsText } from '../../kernel/time.ts';
import { bounds } from './bounds.ts';
import type { MeshData } from './observations.ts';
import { emptyHistory, fatesOf, historyKinds, note, type Fate, type History } from './reach.ts';
import { skewMsMax } from './rules.ts';

const { property } = observing<MeshData>();

const violationAt = (observation: Observation, words: string): PropertyOutcome =>
  violated(words, factOf(observation, words));

const deliveredOnce: Property<Record<string, true>> = property({
  name: 'a phone shows a message at most once',
  kind: 'always',
  watches: ['mesh-delivered'],
  start: () => ({}),
  observe(shown, observation) {
    const key = `${observation.node} showed the message ${observation.data.message}`;
    if (key in shown) return violationAt(observation, `${key} again`);
    shown[key] = true;
    return satisfied;
  },
});

/** Adversaries may write what they like under their own ids. */
const deliveredAsSent: Property<{ honest: Record<string, NodeId>; recipients: Record<string, NodeId | null> }> =
  property({
    name: 'a phone shows only what its author sent to it',
    kind: 'always',
    watches: ['phone-started', 'mesh-sent', 'mesh-delivered'],
    start: () => ({ honest: {}, recipients: {} }),
    observe({ honest, recipients }, observation) {
      const { kind, node, data } = observation;
      if (kind === 'phone-started') honest[data.id] = node;
      if (kind === 'mesh-sent') recipients[data.message] = data.to;
      if (kind !== 'mesh-delivered' || !(data.author in honest)) return irrelevant;
      const { author, message } = data;
      const recipient = recipients[message];
      if (recipient === undefined) {
        return violationAt(observation, `${node} showed a message that ${honest[author]!} never sent`);
      }
      return (recipient ?? node) === node
        ? satisfied
        : violationAt(observation, `${node} showed a message for ${recipient!}`);
    },
  });

/**
 * It counts the links itself, and does not read the packets' TTL. A post that came by sync sets out again from there.
 */
const ttlRespected: Property<{ ttl: number; hops: Record<string, Record<NodeId, number>> }> = property({
  name: 'a flood crosses no more links than its TTL',
  kind: 'always',
  watches: ['phone-started', 'mesh-flood-taken'],
  start: () => ({ ttl: 0, hops: {} }),
  observe(state, observation) {
    if (observation.kind === 'phone-started') {
      state.ttl = observation.data.ttl;
      return irrelevant;
    }
    const { packet, from } = observation.data;
    const known = (state.hops[packet] ??= {});
    const hops = from === null ? 0 : (known[from] ?? 0) + 1;
    known[observation.node] = Math.min(hops, known[observation.node] ?? hops);
    if (hops <= state.ttl) return satisfied;
    return violationAt(
      observation,
      `a packet with the TTL ${state.ttl} reached ${observation.node} over ${hops} links`,
    );
  },
});

const storesBounded: Property<{ carries: number }> = property({
  name: 'the stores of a phone stay within their limits',
  kind: 'always',
  watches: ['phone-started', 'phone-stores-counted'],
  start: () => ({ carries: 0 }),
  observe(state, observation) {
    if (observation.kind === 'phone-started') {
      state.carries = observation.data.carries;
      return irrelevant;
    }
    const counts: Readonly<Record<string, number>> = observation.data;
    const [store, most] =
      Object.entries({ ...bounds, carried: state.carries }).find(([name, limit]) => counts[name]! > limit) ?? [];
    if (store === undefined) return satisfied;
    return violationAt(observation, `${observation.node} holds ${counts[store]!} in "${store}", above ${most!}`);
  },
});

export const meshInvariants = [deliveredOnce, deliveredAsSent, ttlRespected, storesBounded];

/** A property that is decided at the end of a complete run, from the fates of all messages. */
function atTheEnd(
  name: string,
  kind: Property['kind'],
  decide: (fates: readonly Fate[], end: Observation) => PropertyOutcome,
): Property<History> {
  return {
    name,
    kind,
    watches: [...historyKinds, 'world-run-ended'],
    start: emptyHistory,
    observe(history, observation) {
      note(history, observation);
      return observation.data.complete === true ? decide(fatesOf(history, observation.at), observation) : irrelevant;
    },
  };
}

function mostly(
  name: string,
  percent: number,
  counts: (fate: Fate) => boolean,
  withinUs = Infinity,
): Property<History> {
  return atTheEnd(name, 'always', (fates, end) => {
    const counted = fates.filter(counts);
    const missed = counted.filter(({ delayUs }) => delayUs === null || delayUs > withinUs);
    if (counted.length === 0) return irrelevant;
    if (100 * missed.length <= (100 - percent) * counted.length) return satisfied;
    const facts = missed
      .slice(0, 5)
      .map(({ from, to, sentAt }) => factOf(end, `${to} missed what ${from} sent at ${toSecondsText(sentAt)} s`));
    return violated(
      `${counted.length - missed.length} of ${counted.length} did, which is less than ${percent}%`,
      ...facts,
    );
  });
}

/** `awaited` has, for each message, its sender and the running phones that have yet to show it. */
type Deliveries = {
  running: NodeId[];
  /** A phone with a damaged record refuses what is dated before its restart, and a sender's clock may be behind. */
  mayRefuseUntilUs: Record<NodeId, number>;
  hasSettled: boolean;
  awaited: Record<string, { from: NodeId; recipients: NodeId[]; dueAtUs: number }>;
};

/** A run ends right after its final calls, so a message that they send may be on its way for this long. */
const finalFlightUs = 2_000_000;

/** For a mesh that is connected in the end. It counts the pairs of phones that both run from the sending on. */
export const allArrive: Property<Deliveries> = property({
  name: 'every message arrives unless its sender or recipient stops',
  kind: 'eventually',
  watches: [
    'phone-started',
    'mesh-sent',
    'mesh-delivered',
    'world-killed',
    'world-left',
    'world-restored',
    'world-settled',
    'world-run-ended',
  ],
  start: () => ({ running: [], mayRefuseUntilUs: {}, hasSettled: false, awaited: {} }),
  observe(state, observation) {
    const { kind, node, data } = observation;
    const isOther = (phone: NodeId): boolean => phone !== node;
    if (kind === 'world-run-ended') return judgeDeliveries(state, observation);
    if (kind === 'phone-started') {
      state.running.push(node);
    } else if (kind === 'world-restored') {
      if (data.damaged.length > 0) state.mayRefuseUntilUs[node] = observation.at + skewMsMax * 1_000;
    } else if (kind === 'world-settled') {
      state.hasSettled = true;
    } else if (kind === 'mesh-sent') {
      const accepting = state.running.filter((phone) => observation.at >= (state.mayRefuseUntilUs[phone] ?? 0));
      const recipients = accepting.filter((phone) => isOther(phone) && (data.to ?? phone) === phone);
      const dueAtUs = state.hasSettled ? observation.at + finalFlightUs : 0;
      state.awaited[data.message] = { from: node, recipients, dueAtUs };
    } else if (kind === 'mesh-delivered') {
      const sent = state.awaited[data.message];
      if (sent !== undefined) sent.recipients = sent.recipients.filter(isOther);
    } else {
      state.running = state.running.filter(isOther);
      for (const sent of Object.values(state.awaited)) {
        sent.recipients = sent.from === node ? [] : sent.recipients.filter(isOther);
      }
    }
    return irrelevant;
  },
});

function judgeDeliveries({ awaited }: Deliveries, end: Observation): PropertyOutcome {
  for (const message of Object.keys(awaited).sort()) {
    const { from, recipients, dueAtUs } = awaited[message]!;
    if (recipients.length === 0 || end.at < dueAtUs) continue;
    const because = `${recipients[0]!} has not shown the message ${message} of ${from}`;
    return { ...unmet, because, facts: [factOf(end, because)] };
  }
  return satisfied;
}

export const meshPhrases = [
  mostly(
    '99% of the reachable recipients get their private messages',
    99,
    ({ kind, reach }) => kind === 'private' && reach !== 'none',
  ),
  mostly('99% of the reachable phones get the posts', 99, ({ kind, reach }) => kind === 'public' && reach !== 'none'),
  mostly(
    '90% of the recipients within the TTL get a private message in 2s',
    90,
    ({ kind, reach }) => kind === 'private' && reach === 'path',
    2_000_000,
  ),
  atTheEnd('a recipient was unreachable', 'sometimes', (fates) =>
    fates.some(({ reach }) => reach === 'none') ? satisfied : irrelevant,
  ),
  sometimesObserved(
    'a private message crossed three links',
    'mesh-delivered',
    ({ by, hops }) => by === 'direct' && Number(hops) >= 3,
  ),
  sometimesObserved('a courier delivered a message', 'mesh-delivered', ({ by }) => by === 'courier'),
  sometimesObserved('a post came by sync', 'mesh-delivered', ({ by }) => by === 'sync'),
  sometimesObserved('a message came in fragments', 'mesh-delivered', ({ isFragmented }) => isFragmented === true),
  sometimesObserved('a courier brought a receipt back', 'mesh-acknowledged', ({ by }) => by === 'courier'),
  sometimesObserved('the battery of a phone ran out', 'world-battery-emptied'),
];
