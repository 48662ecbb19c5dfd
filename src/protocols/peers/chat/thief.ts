/**
 * The thief of chats. What it reads is decided by decrypting; what it must not read, by observations alone, without a
 * look at keys.
 *
 * After a theft, four legs follow each other: the victim writes, its peer answers, the victim answers, the peer
 * answers. An answer is written after a message of the leg before has arrived. From the third leg on, a round trip lies
 * behind each message.
 */
import type { TheftAttempt, Loot, TheftPeriod, Thief } from '../../../authoring/protocols/thief.ts';
import type { Primitives } from '../../../crypto/primitives.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { irrelevant, satisfied, type Property } from '../../../kernel/properties.ts';
import { leftoversOf } from './leftovers.ts';
import type { ChatPlainText, ChatText } from './messages.ts';
import { skipMax } from './ratchet.ts';
import { readWithStolen } from './theft.ts';

type Heard = { readonly from: NodeId; readonly to: NodeId; readonly message: ChatText | ChatPlainText };
type Data = {
  chat: string;
  from: NodeId;
  by: NodeId;
  number: number;
  index: number;
  digest: string;
  members: number;
  key: string;
};

/** One member of one chat. */
type Seat = {
  members: number;
  /** Of its own texts, by number. */
  digests: Record<number, string>;
  acknowledged: Record<NodeId, number>;
  /** The index under which it read `AUTHOR NUMBER`. */
  read: Record<string, number>;
  confirmed: number;
};

type Exchange = {
  /** The first message of each leg that has begun. */
  firsts: number[];
  /** Whether the next leg may begin. */
  arrived: boolean;
  /** Enough of the messages that the thief has read to bring the stolen ratchet up to date. */
  path: Heard[];
};

type Theft = Pick<Loot, 'victim' | 'entries'> & { readonly exchanges: Record<string, Exchange> };

type State = {
  readonly keys: Record<NodeId, string>;
  readonly seats: Record<string, Seat>;
  readonly heard: Heard[];
  /** Tells retransmissions from new messages. */
  readonly known: Record<string, true>;
  readonly thefts: Theft[];
};

const seatOf = ({ seats }: State, chat: string, node: NodeId): Seat =>
  (seats[`${chat} ${node}`] ??= { members: 0, digests: {}, acknowledged: {}, read: {}, confirmed: 0 });

const exchangeOf = ({ exchanges }: Theft, chat: string, peer: NodeId): Exchange =>
  (exchanges[`${chat} ${peer}`] ??= { firsts: [], arrived: true, path: [] });

function peerOf(victim: NodeId, from: NodeId, to: NodeId): NodeId | undefined {
  if (from === victim) return to;
  return to === victim ? from : undefined;
}

function followLegs(
  theft: Theft,
  event: 'written' | 'arrived',
  from: NodeId,
  to: NodeId,
  { chat, number }: Data,
): void {
  const peer = peerOf(theft.victim, from, to);
  if (peer === undefined || from === to) return;
  const exchange = exchangeOf(theft, chat, peer);
  const { firsts } = exchange;
  const isVictimsTurn = firsts.length % 2 === 0;
  const writesNextLeg = isVictimsTurn ? from === theft.victim : from !== theft.victim;
  if (event === 'arrived') {
    exchange.arrived ||= !writesNextLeg && number >= firsts.at(-1)!;
  } else if (writesNextLeg && exchange.arrived && firsts.length < 4) {
    firsts.push(number);
    exchange.arrived = false;
  }
}

function recordObservation(state: State, node: NodeId, kind: string, values: ValueMap): void {
  const data = values as Data;
  const seat = (): Seat => seatOf(state, data.chat, node);
  if (kind === 'key-owned') state.keys[node] = data.key;
  if (kind === 'chat-joined' || kind === 'chat-resumed') seat().members = data.members;
  if (kind === 'chat-acknowledged') seat().acknowledged[data.by] = data.number;
  if (kind === 'chat-read') seat().read[`${data.from} ${data.number}`] = data.index;
  if (kind === 'chat-confirmed') seat().confirmed = data.index;
  if (kind === 'chat-stored') for (const theft of state.thefts) followLegs(theft, 'arrived', data.from, node, data);
  if (kind !== 'chat-sent') return;
  seat().digests[data.number] = data.digest;
  for (const theft of state.thefts) {
    for (const to of Object.keys(state.keys)) followLegs(theft, 'written', node, to, data);
  }
}

/**
 * A node is done with its own message once all members have acknowledged it, and with another once its reader has
 * confirmed it.
 */
function isDoneWith(state: State, node: NodeId, { from, message: { chat, number } }: Heard): boolean {
  const { members, acknowledged, read, confirmed } = seatOf(state, chat, node);
  if (from === node) return Object.values(acknowledged).filter((upTo) => upTo >= number).length === members - 1;
  return (read[`${from} ${number}`] ?? Infinity) <= confirmed;
}

function reads(primitives: Primitives, theft: Theft, { path }: Exchange, heard: Heard): boolean {
  const { from, message } = heard;
  if (message.kind === 'ChatPlainText') return true;
  const texts = readWithStolen(primitives, theft.victim, new Map(Object.entries(theft.entries)), [...path, heard]);
  const isRead = texts.some((text) => text.from === from && text.number === message.number);
  if (isRead && 'index' in message.envelope && message.envelope.index % skipMax === 0) path.push(heard);
  return isRead;
}

function attemptOf(
  state: State,
  victim: NodeId,
  { from, to, message }: Heard,
  period: TheftPeriod,
  read: boolean,
): TheftAttempt {
  return {
    victim,
    from,
    toKey: state.keys[to] ?? '',
    what: `message ${message.number} to ${to} in chat ${message.chat}`,
    period,
    read,
  };
}

export const chatThief: Thief<State> = {
  start: () => ({ keys: {}, seats: {}, heard: [], known: {}, thefts: [] }),
  observed: recordObservation,
  heard(state, primitives, from, to, message) {
    if (message.kind !== 'ChatText' && message.kind !== 'ChatPlainText') return [];
    const heard = { from, to, message } as Heard;
    const { chat, number } = heard.message;
    const name = `${chat} ${from} ${to} ${number}`;
    if (name in state.known) return [];
    state.known[name] = true;
    state.heard.push(heard);
    return state.thefts.flatMap((theft) => {
      const peer = peerOf(theft.victim, from, to);
      if (peer === undefined) return [];
      const exchange = exchangeOf(theft, chat, peer);
      const period = number >= (exchange.firsts[from === theft.victim ? 2 : 3] ?? Infinity) ? 'healed' : 'later';
      return attemptOf(state, theft.victim, heard, period, reads(primitives, theft, exchange, heard));
    });
  },
  steal(state, primitives, loot) {
    const { victim, entries } = loot;
    const theft = { victim, entries, exchanges: {} };
    const leftovers = leftoversOf(primitives, loot);
    state.thefts.push(theft);
    return state.heard.flatMap((heard) => {
      const { from, to, message } = heard;
      const peer = peerOf(victim, from, to);
      if (peer === undefined) return [];
      const read =
        reads(primitives, theft, exchangeOf(theft, message.chat, peer), heard) ||
        leftovers.hasText(seatOf(state, message.chat, from).digests[message.number] ?? '') ||
        leftovers.open(message as ChatText, state.keys[peer] ?? '');
      return attemptOf(state, victim, heard, isDoneWith(state, victim, heard) ? 'earlier' : 'underWay', read);
    });
  },
};

function occasion(name: string, period: TheftPeriod, { read }: { readonly read: boolean }): Property<null> {
  return {
    name,
    kind: 'sometimes',
    watches: ['world-thief-tried'],
    start: () => null,
    observe: (_, { data }) => (data['period'] === period && data['read'] === read ? satisfied : irrelevant),
  };
}

/**
 * These properties keep `secret` from passing only because the thief had nothing to try, or could read nothing at all.
 */
export const theftOccasions: readonly Property[] = [
  occasion('the thief failed to read an earlier message', 'earlier', { read: false }),
  occasion('the thief read a later message', 'later', { read: true }),
  occasion('the thief was locked out after a round trip', 'healed', { read: false }),
];
