/**
 * What an omniscient attacker has overheard, and what it concludes about one receiver.
 *
 * The attacker does not know the topology. It waits until every other node of its role has sent a message in the round,
 * to whomever. The senders to its own receiver are then the n of that merge, and the colluders among them the f.
 */
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Sent } from './attacked-messages.ts';

/** The messages of one kind and round. A protocol without rounds has only the round 0. */
export type MessageRound = { readonly kind: string; readonly round: number };

/** One message, or the announcement of a colluder, which has no vector yet. */
export type OverheardMessage = MessageRound & {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly vector: Sent | null;
};

type Vectors = Readonly<Record<NodeId, Sent | null>>;

type HeardExchange = MessageRound & {
  /** By sender, its latest vector. */
  readonly bySender: Vectors;
  /** By receiver and then by sender. */
  readonly byReceiver: Readonly<Record<NodeId, Vectors>>;
};

/** The vectors that one attacker has overheard. */
export type OverheardVectors = {
  /** In the order of their rounds. */
  readonly exchanges: readonly HeardExchange[];
  /** The nodes for which the attacker has waited in vain. It waits for such a node again once that node has sent. */
  readonly absent: readonly NodeId[];
};

/** What an attacker has heard at its start. */
export const nothingOverheard: OverheardVectors = { exchanges: [], absent: [] };

/** In a decentralised training, distant nodes may be this many rounds ahead of the attacker's neighbours. */
const exchangesMax = 64;

const isSame = (a: MessageRound, b: MessageRound): boolean => a.kind === b.kind && a.round === b.round;

/** Adds a message. Exchanges before `roundMin` are forgotten, so that their vectors can be freed. */
export function addMessage(
  { exchanges, absent }: OverheardVectors,
  heard: OverheardMessage,
  roundMin: number,
): OverheardVectors {
  const { kind, round, from, to, vector } = heard;
  const { bySender = {}, byReceiver = {} } = exchanges.find((one) => isSame(one, heard)) ?? {};
  const changed = {
    kind,
    round,
    bySender: { ...bySender, [from]: vector },
    byReceiver: { ...byReceiver, [to]: { ...byReceiver[to], [from]: vector } },
  };
  const others = exchanges.filter((one) => !isSame(one, heard) && one.round >= roundMin);
  return {
    exchanges: [...others, changed].sort((a, b) => a.round - b.round).slice(-exchangesMax),
    absent: absent.filter((node) => node !== from),
  };
}

/** Those of `nodes` that have not sent in an exchange, and for which the attacker still waits. */
export function listAwaitedSenders(
  { exchanges, absent }: OverheardVectors,
  exchange: MessageRound,
  nodes: readonly NodeId[],
): NodeId[] {
  const { bySender = {} } = exchanges.find((one) => isSame(one, exchange)) ?? {};
  const isAbsent = new Set(absent);
  return nodes.filter((node) => !Object.hasOwn(bySender, node) && !isAbsent.has(node));
}

/** What one receiver merges. Both lists are in id order, and `liars` includes the attacker. */
export interface Inputs {
  readonly honest: readonly { readonly from: NodeId; readonly vector: Sent }[];
  readonly liars: readonly NodeId[];
}

/** Most attacks compare honest updates, so they need this many. */
const honestMin = 2;

/** What the node `to` gets in an exchange in which the attacker `self` sends to it. */
export function findInputs({ exchanges }: OverheardVectors, exchange: MessageRound, self: NodeId, to: NodeId): Inputs {
  const { bySender = {}, byReceiver = {} } = exchanges.find((one) => isSame(one, exchange)) ?? {};
  const sent = { ...byReceiver[to] };
  // A peer merges its own vector too. It does not send that to itself, but it sends it to others.
  const isPeer = parseNodeId(to)?.role === parseNodeId(self)?.role;
  if (isPeer && Object.hasOwn(bySender, to)) sent[to] = bySender[to]!;

  const liars = inIdOrder([self, ...Object.keys(sent).filter((node) => sent[node] === null)]);
  // In an asynchronous protocol, few others work on the same round. Their latest earlier vectors then stand in.
  if (Object.values(sent).filter((vector) => vector !== null).length < honestMin) {
    const earlier = exchanges.filter(({ kind, round }) => kind === exchange.kind && round < exchange.round);
    for (const [from, vector] of earlier.toReversed().flatMap((one) => Object.entries(one.byReceiver[to] ?? {}))) {
      if (vector !== null && !Object.hasOwn(sent, from) && !Object.hasOwn(bySender, from)) sent[from] = vector;
    }
  }
  const honest = inIdOrder(Object.keys(sent)).flatMap((from) => (sent[from] ? [{ from, vector: sent[from] }] : []));
  return { honest, liars };
}
