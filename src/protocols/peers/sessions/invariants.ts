/** Properties of sessions. The properties of the handshakes' cryptography are in authoring/protocols/security. */
import type { ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Property,
} from '../../../kernel/properties.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { SessionData } from './observations.ts';

const { property } = observing<SessionData>();

const loads = ['connections', 'handshakes', 'requests'] as const;

const withinCaps: Property<null> = property({
  name: 'a peer stays within its caps',
  kind: 'always',
  watches: ['peer-load'],
  start: () => null,
  observe(_, observation) {
    const { node, honest, data } = observation;
    if (!honest) return irrelevant;
    const exceeded = loads.find((load) => data[load] > data.caps[load]);
    if (exceeded === undefined) return satisfied;
    const words = `${node} has ${data[exceeded]} ${exceeded}`;
    return violated(`${words}, and its cap is ${data.caps[exceeded]}`, factOf(observation, words));
  },
});

/** The state maps the keys and addresses of honest peers to their nodes. An outsider's address is not protected. */
const noHonestBan: Property<Record<string, NodeId>> = property({
  name: 'no honest peer is banned',
  kind: 'always',
  watches: ['peer-started', 'ban-imposed'],
  start: () => ({}),
  observe(owners, observation) {
    const { kind, node, honest, data } = observation;
    if (!honest) return irrelevant;
    if (kind === 'peer-started') {
      owners[`key ${data.key}`] = node;
      if (data.outsider === false) owners[`address ${node}`] = node;
      return irrelevant;
    }
    const { what, name, reason } = data;
    const victim = owners[`${what} ${name}`];
    if (victim === undefined) return satisfied;
    return violated(
      `${node} has banned the ${what} of the honest ${victim}`,
      factOf(observation, `bans ${victim} for ${reason}`),
    );
  },
});

/** The state has the last probe of each session. */
const probesInOrder: Property<Record<string, number>> = property({
  name: 'a session delivers each probe once, in order',
  kind: 'always',
  watches: ['probe-received'],
  start: () => ({}),
  observe(last, observation) {
    if (!observation.honest) return irrelevant;
    const { peer, session, number } = observation.data;
    const name = `${observation.node} ${peer} ${session}`;
    const before = last[name] ?? 0;
    last[name] = number;
    if (number > before) return satisfied;
    const words = `${observation.node} got probe ${number} of ${peer}`;
    return violated(`${words} after probe ${before}`, factOf(observation, words));
  },
});

/** The state has, by living node and peer, the time of the last answer. */
const allReached: Property<Record<NodeId, Record<string, Micros>>> = property({
  name: 'all honest peers reach each other',
  kind: 'eventually',
  watches: ['peer-started', 'probe-answered', 'world-killed', 'world-run-ended'],
  start: () => ({}),
  observe(answers, { kind, node, honest, at, data }) {
    if (kind === 'peer-started' && honest && data.outsider === false) answers[node] = {};
    if (kind === 'probe-answered' && node in answers) answers[node]![data.peer] = at;
    if (kind === 'world-killed') delete answers[node];
    if (kind !== 'world-run-ended') return irrelevant;
    const nodes = inIdOrder(Object.keys(answers));
    for (const from of nodes) {
      const silent = nodes.find((to) => to !== from && (answers[from]![to] ?? -1) < at * 0.75);
      if (silent !== undefined) {
        return { ...unmet, because: `${silent} answered no probe of ${from} in the last quarter of the run` };
      }
    }
    return nodes.length > 1 ? satisfied : { ...unmet, because: 'fewer than two honest peers are alive' };
  },
});

function happens(name: string, kind: string, matches: (data: ValueMap) => boolean = () => true): Property<null> {
  const observe: Property['observe'] = (_, { honest, data }) => (honest && matches(data) ? satisfied : irrelevant);
  return { name, kind: 'sometimes', watches: [kind], start: () => null, observe };
}

export const sessionInvariants: readonly Property[] = [withinCaps, noHonestBan, probesInOrder];

export const sessionPhrases: readonly Property[] = [
  allReached,
  happens('a session was opened', 'session-opened'),
  happens('two peers dialled each other at once', 'session-ended', ({ reason }) => reason === 'duplicate'),
  happens('a handshake timed out', 'session-ended', ({ reason }) => reason === 'handshakeTimeout'),
  happens('a stranger was evicted', 'session-ended', ({ reason }) => reason === 'evicted'),
  happens('a stranger waited to be accepted', 'peer-load', ({ requests }) => requests !== 0),
  happens('an address was banned', 'ban-imposed', ({ what }) => what === 'address'),
  happens('a key was banned', 'ban-imposed', ({ what }) => what === 'key'),
];
