/**
 * What an omniscient attacker has overheard, and what it concludes about one receiver.
 *
 * The attacker does not know the topology. It waits until every other node of its role has sent a message in the round,
 * to whomever. The senders to its own receiver are then the n of that merge, and the colluders among them the f.
 */
import type { Value } from '../../../kernel/codec.ts';
import { inIdOrder, parseNodeId, type NodeId } from '../../../kernel/ids.ts';

/** The messages of one kind and round. A protocol without rounds has only the round 0. */
export type MessageRound = { readonly kind: string; readonly round: number };

/** One message, or the announcement of a colluder, whose vector is null. */
export type OverheardMessage = MessageRound & {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly vector: Value;
};

type Vectors = Readonly<Record<NodeId, Value>>;

type HeardExchange = MessageRound & {
  /** The latest vector of each sender. */
  readonly bySender: Vectors;
  /** By receiver and then by sender. */
  readonly byReceiver: Readonly<Record<NodeId, Vectors>>;
};

/** The vectors that one attacker has overheard. */
export type OverheardVectors = {
  /** An exchange holds the messages of one kind and round. The exchanges are sorted by round. */
  readonly exchanges: readonly HeardExchange[];
  /** The nodes for which the attacker has waited in vain. It waits for such a node again once that node has sent. */
  readonly absent: readonly NodeId[];
};

/** What an attacker has heard at its start. */
export const nothingOverheard: OverheardVectors = { exchanges: [], absent: [] };

/** In a decentralised training, distant nodes may be this many rounds ahead of the attacker's neighbours. */
const exchangesMax = 64;

const isSameExchange = (a: MessageRound, b: MessageRound): boolean => a.kind === b.kind && a.round === b.round;

/** Adds a message. Exchanges before `roundMin` are forgotten, so that their vectors can be freed. */
export function addMessage(
  { exchanges, absent }: OverheardVectors,
  message: OverheardMessage,
  roundMin: number,
): OverheardVectors {
  const { kind, round, from, to, vector } = message;
  const { bySender = {}, byReceiver = {} } = exchanges.find((candidate) => isSameExchange(candidate, message)) ?? {};
  const updatedExchange = {
    kind,
    round,
    bySender: { ...bySender, [from]: vector },
    byReceiver: { ...byReceiver, [to]: { ...byReceiver[to], [from]: vector } },
  };
  const otherExchanges = exchanges.filter(
    (candidate) => !isSameExchange(candidate, message) && candidate.round >= roundMin,
  );
  return {
    exchanges: [...otherExchanges, updatedExchange].sort((a, b) => a.round - b.round).slice(-exchangesMax),
    absent: absent.filter((node) => node !== from),
  };
}

/** Lists the `nodes` that have not sent in an exchange, and for which the attacker still waits. */
export function listAwaitedSenders(
  { exchanges, absent }: OverheardVectors,
  exchange: MessageRound,
  nodes: readonly NodeId[],
): NodeId[] {
  const { bySender = {} } = exchanges.find((candidate) => isSameExchange(candidate, exchange)) ?? {};
  const absentNodes = new Set(absent);
  return nodes.filter((node) => !Object.hasOwn(bySender, node) && !absentNodes.has(node));
}

/** What one receiver merges. Both lists are in id order, and `liars` includes the attacker. */
export interface Inputs {
  readonly honest: readonly { readonly from: NodeId; readonly vector: Value }[];
  readonly liars: readonly NodeId[];
}

/** Most attacks compare honest updates, so they need this many. */
const honestMin = 2;

/** What the node `to` gets in an exchange in which the attacker `self` sends to it. */
export function findInputs({ exchanges }: OverheardVectors, exchange: MessageRound, self: NodeId, to: NodeId): Inputs {
  const { bySender = {}, byReceiver = {} } = exchanges.find((candidate) => isSameExchange(candidate, exchange)) ?? {};
  const vectorsBySender = { ...byReceiver[to] };
  // A peer merges its own vector too. It sends no message to itself, so the vector that it sent to other nodes is used.
  const isPeer = parseNodeId(to)?.role === parseNodeId(self)?.role;
  if (isPeer && Object.hasOwn(bySender, to)) vectorsBySender[to] = bySender[to]!;

  const liars = inIdOrder([self, ...Object.keys(vectorsBySender).filter((node) => vectorsBySender[node] === null)]);
  // In an asynchronous protocol, few nodes work on the same round. Their latest vectors of earlier rounds are then
  // used.
  if (Object.values(vectorsBySender).filter((vector) => vector !== null).length < honestMin) {
    const earlierExchanges = exchanges.filter(({ kind, round }) => kind === exchange.kind && round < exchange.round);
    for (const [from, vector] of earlierExchanges
      .toReversed()
      .flatMap((candidate) => Object.entries(candidate.byReceiver[to] ?? {}))) {
      if (vector !== null && !Object.hasOwn(vectorsBySender, from) && !Object.hasOwn(bySender, from)) {
        vectorsBySender[from] = vector;
      }
    }
  }
  const honest = inIdOrder(Object.keys(vectorsBySender)).flatMap((from) =>
    vectorsBySender[from] ? [{ from, vector: vectorsBySender[from] }] : [],
  );
  return { honest, liars };
}
