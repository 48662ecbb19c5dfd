/** What src/live/node/transport/transport.ts promises, as properties of what peer.ts prints. */
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Fact,
  type Observation,
  type Property,
} from '../../../src/kernel/properties.ts';
import type { Micros } from '../../../src/kernel/time.ts';

export type Printed = {
  started: Record<string, never>;
  sent: { peer: string; first: number; last: number };
  /** `life` grows with each start of the sender, whose numbers then begin again. */
  received: { peer: string; life: number; number: number };
  'blob-fetched': { peer: string; bytes: number };
  'link-up': { peer: string };
  'link-down': { peer: string; reason: string };
  trouble: { what: string };
};

const { property } = observing<Printed>();

/** The longest `lasting` of day.yaml. A world says when a fault hits, but not when it ends. */
const faultUsMax = 60_000_000;
/** A check of a silent link takes 15 s, a dial 10 s, and the next burst comes within 30 s. */
const recoveryUs = 60_000_000;

/** An interface is no plain value to the type checker. */
type Seen = Pick<Fact, keyof Fact>;
type Frames = { life: number; number: number; fact: Seen; isOfThisLink: boolean };
type Links = Record<string, Record<string, { isUp: boolean; last: Frames | null }>>;

export const inOrder: Property<Links> = property({
  name: 'frames arrive once and in order, and none is missing while a link is up',
  kind: 'always',
  watches: ['received', 'link-up', 'link-down', 'started'],
  start: () => ({}),
  observe(links, observation) {
    const { kind, node, data } = observation;
    if (kind === 'started') {
      links[node] = {};
      return irrelevant;
    }
    const link = (links[node]![data.peer] ??= { isUp: false, last: null });
    const { isUp, last } = link;
    if (kind !== 'received') {
      Object.assign(link, { isUp: kind === 'link-up', last: last && { ...last, isOfThisLink: false } });
      const isTwice = isUp && link.isUp;
      return isTwice ? violated('the link came up twice', factOf(observation, `linked to ${data.peer}`)) : irrelevant;
    }
    const { peer, life, number } = data;
    const fact = factOf(observation, `got frame ${number} of ${peer}`);
    link.last = { life, number, fact, isOfThisLink: true };
    if (!isUp) return violated(`a frame of ${peer} arrived without a link`, fact);
    if (last === null) return satisfied;
    const isNext = life === last.life && number === last.number + 1;
    const isLater = life > last.life || (life === last.life && number > last.number);
    if (last.isOfThisLink ? isNext : isLater) return satisfied;
    return violated(`frame ${number} of ${peer} came after frame ${last.number}`, last.fact, fact);
  },
});

/** `struck` has the faults that have hit: only a fault's first hit says how long it may last. */
type Weather = { struck: Record<string, true>; healedAt: Micros };

const calm = (): Weather => ({ struck: {}, healedAt: 0 });

function noteHit(weather: Weather, { at, data }: Observation<string, { fault: string }>): typeof irrelevant {
  if (weather.struck[data.fault] === undefined) weather.healedAt = at + faultUsMax;
  weather.struck[data.fault] = true;
  return irrelevant;
}

/** By running node: its start under its own id, and the last frame from each peer. */
type Talk = Weather & { heard: Record<string, Record<string, Seen>> };

export const talkAgain: Property<Talk> = property({
  name: 'every pair talks again within a minute after faults have healed',
  kind: 'always',
  watches: ['sent', 'received', 'world-fault-hit', 'started', 'world-killed'],
  start: () => ({ ...calm(), heard: {} }),
  observe(talk, observation) {
    const { kind, node, at, data } = observation;
    const { heard } = talk;
    if (kind === 'world-fault-hit') return noteHit(talk, observation);
    if (kind === 'started') heard[node] = { [node]: factOf(observation, 'started') };
    if (kind === 'world-killed') Reflect.deleteProperty(heard, node);
    if (kind === 'received') heard[node]![data.peer] = factOf(observation, `got frame ${data.number} of ${data.peer}`);
    if (kind !== 'sent') return irrelevant;
    const receiver = heard[data.peer];
    if (receiver === undefined || at < talk.healedAt + recoveryUs) return irrelevant;
    const last = receiver[node] ?? receiver[data.peer]!;
    if (at < Math.max(last.at, heard[node]![node]!.at) + recoveryUs) return satisfied;
    const because = `${data.peer} has heard nothing from ${node} for ${Math.floor((at - last.at) / 1e6)} s`;
    return violated(because, last, factOf(observation, `still sends to ${data.peer}, now frame ${data.first}`));
  },
});

/** It waits twice as long as `talkAgain`, so that a stall is reported as one. */
export const quietWhenCalm: Property<Weather> = property({
  name: 'no link, frame or blob fails without a fault',
  kind: 'always',
  watches: ['received', 'link-down', 'trouble', 'world-fault-hit'],
  start: calm,
  observe(weather, observation) {
    const { kind, at, data } = observation;
    if (kind === 'world-fault-hit') return noteHit(weather, observation);
    if (at < weather.healedAt + 2 * recoveryUs) return irrelevant;
    if (kind === 'received') return satisfied;
    const what = kind === 'trouble' ? data.what : `the link to ${data.peer} went down: ${data.reason}`;
    return violated(`${what}, although all faults had healed`, factOf(observation, what));
  },
});
