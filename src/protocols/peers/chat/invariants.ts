/**
 * Properties of chat. They share no code with the protocol, and assume no order between the observations of different
 * nodes.
 */
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../../kernel/properties.ts';
import type { ChatData } from './observations.ts';

const { property } = observing<ChatData>();

const violationAt = (observation: Observation, words: string): PropertyOutcome =>
  violated(words, factOf(observation, words));

/**
 * `unconfirmed` lists the messages from index `confirmed + 1` on, and `shown` is the last index of this incarnation.
 */
type Reader = { confirmed: number; unconfirmed: string[]; shown: number; last: Record<NodeId, number> };

/** A restart may show a message again that its reader has not confirmed, but only under the same index. */
export const readOnceInOrder: Property<Record<string, Reader>> = property({
  name: 'a chat message is read once, in order',
  kind: 'always',
  watches: ['chat-read', 'chat-confirmed', 'chat-resumed'],
  start: () => ({}),
  observe(readers, observation) {
    const { node, kind, honest, data } = observation;
    if (!honest) return irrelevant;
    const reader = (readers[`${data.chat} ${node}`] ??= { confirmed: 0, unconfirmed: [], shown: 0, last: {} });
    if (kind === 'chat-resumed') reader.shown = reader.confirmed;
    if (kind === 'chat-confirmed') {
      reader.confirmed += reader.unconfirmed.splice(0, data.index - reader.confirmed).length;
    }
    if (kind !== 'chat-read') return irrelevant;
    const { from, number, index } = data;
    const message = `message ${number} of ${from}`;
    if (index <= reader.shown) return violationAt(observation, `${node} read index ${index} again, with ${message}`);
    reader.shown = index;
    const earlier = reader.unconfirmed[index - reader.confirmed - 1];
    if (earlier === message) return satisfied;
    if (earlier !== undefined) return violationAt(observation, `${node} read ${message} in place of ${earlier}`);
    const due = (reader.last[from] ?? 0) + 1;
    reader.last[from] = number;
    reader.unconfirmed.push(message);
    return number === due
      ? satisfied
      : violationAt(observation, `${node} read ${message} where message ${due} was due`);
  },
});

/** All observations of one subject give the same value. */
function consistencyProperty<Kind extends keyof ChatData>(
  name: string,
  watches: readonly Kind[],
  claim: (observation: ObservationOfKind<ChatData, Kind>) => readonly [string, string],
): Property {
  return property<Record<string, string>, Kind>({
    name,
    kind: 'always',
    watches,
    start: () => ({}),
    observe(known, observation) {
      const [subject, value] = claim(observation);
      const first = (known[subject] ??= value);
      return first === value
        ? satisfied
        : violationAt(observation, `${subject} is ${value} at ${observation.node}, and was ${first} before`);
    },
  });
}

export const readAsWritten = consistencyProperty(
  'a chat message is read as it was written',
  ['chat-sent', 'chat-read'],
  ({ node, kind, data }) => {
    const { chat, number, digest } = data;
    const author = kind === 'chat-read' ? data.from : node;
    return [`message ${number} of ${author} in chat ${chat}`, digest];
  },
);

export const oneMode = consistencyProperty(
  'all members of a chat see one mode',
  ['chat-joined', 'chat-resumed'],
  ({ data }) => [`the mode of chat ${data.chat}`, data.mode],
);

export const freshNonces = consistencyProperty(
  'no two chat messages share a nonce',
  ['chat-stored'],
  ({ node, data }) => {
    const { chat, from, number, nonce } = data;
    return [`nonce ${nonce}`, `that of message ${number} from ${from} to ${node} in chat ${chat}`];
  },
);

type Seat = { isIn: boolean; sent: number; read: Record<NodeId, number>; acknowledged: Record<NodeId, number> };
type Ledger = { down: Record<NodeId, boolean>; chats: Record<string, Record<NodeId, Seat>> };

function enter(
  { down, chats }: Ledger,
  { node, kind, data }: ObservationOfKind<ChatData, keyof ChatData | 'world-killed'>,
): void {
  if (kind === 'world-killed' || kind === 'chat-started') {
    down[node] = kind === 'world-killed';
    if (kind === 'chat-started' && data.vaultLost) {
      for (const seats of Object.values(chats)) if (node in seats) seats[node]!.isIn = false;
    }
    return;
  }
  const seat = ((chats[data.chat] ??= {})[node] ??= { isIn: true, sent: 0, read: {}, acknowledged: {} });
  if (kind === 'chat-sent') seat.sent = data.number;
  if (kind === 'chat-read') seat.read[data.from] = Math.max(seat.read[data.from] ?? 0, data.number);
  if (kind === 'chat-acknowledged') seat.acknowledged[data.by] = data.number;
  if (kind === 'chat-erased') seat.isIn = false;
}

/**
 * At the end, each living member has read what an author `owes` it. A member that has erased the chat or lost its vault
 * is exempt.
 */
function readInTheEnd(
  name: string,
  owes: (author: Seat, reader: NodeId, isAuthorUp: boolean) => number,
): Property<Ledger> {
  function conclude({ down, chats }: Ledger): PropertyOutcome {
    let isAnyRead = false;
    for (const chat of Object.keys(chats).sort()) {
      const seats = chats[chat]!;
      const nodes = Object.keys(seats).sort();
      isAnyRead ||= nodes.some((node) => Object.keys(seats[node]!.read).length > 0);
      for (const reader of nodes.filter((node) => seats[node]!.isIn && down[node] !== true)) {
        for (const author of nodes.filter((node) => node !== reader)) {
          const read = seats[reader]!.read[author] ?? 0;
          const owed = owes(seats[author]!, reader, down[author] !== true);
          if (read < owed) {
            return { ...unmet, because: `${reader} has read ${read} of ${owed} messages of ${author} in chat ${chat}` };
          }
        }
      }
    }
    return isAnyRead ? satisfied : { ...unmet, because: 'no chat message was read' };
  }
  return property({
    name,
    kind: 'eventually',
    watches: [
      'chat-started',
      'chat-joined',
      'chat-resumed',
      'chat-sent',
      'chat-read',
      'chat-acknowledged',
      'chat-erased',
      'world-killed',
      'world-run-ended',
    ],
    start: () => ({ down: {}, chats: {} }),
    observe(ledger, observation) {
      if (observation.kind === 'world-run-ended') return conclude(ledger);
      enter(ledger, observation);
      return irrelevant;
    },
  });
}

export const acknowledgedIsRead = readInTheEnd(
  'every acknowledged chat message is read',
  (author, by) => author.acknowledged[by] ?? 0,
);

export const sentIsRead = readInTheEnd('every chat message reaches every member', ({ isIn, sent }, _, isUp) =>
  isIn && isUp ? sent : 0,
);

/** Restricts a property to what honest nodes observe of honest authors. */
export function amongHonest(wrapped: Property): Property<{ byzantine: NodeId[]; inner: Value }> {
  const seesStarts = wrapped.watches.includes('chat-started');
  return {
    ...wrapped,
    watches: seesStarts ? wrapped.watches : [...wrapped.watches, 'chat-started'],
    start: () => ({ byzantine: [], inner: wrapped.start() }),
    observe({ byzantine, inner }, observation) {
      const { node, honest, kind, data } = observation;
      if (kind === 'chat-started' && !honest && !byzantine.includes(node)) byzantine.push(node);
      const isSkipped =
        byzantine.includes(node) ||
        byzantine.some((liar) => liar === data['from']) ||
        (kind === 'chat-started' && !seesStarts);
      return isSkipped ? irrelevant : wrapped.observe(inner, observation);
    },
  };
}

export const chatOccasions: readonly Property[] = [
  sometimesObserved('a chat message was read', 'chat-read'),
  sometimesObserved('a chat message overtook another', 'chat-stored', (data) => data['early'] === true),
  sometimesObserved('a chat resumed with unacknowledged messages', 'chat-resumed', (data) => data['unsent'] !== 0),
  sometimesObserved('a chat was erased', 'chat-erased'),
];
