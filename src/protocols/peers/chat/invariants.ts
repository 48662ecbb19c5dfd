/**
 * Properties of chat. They share no code with the protocol, and assume no order between the observations of different
 * nodes.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Observation,
  type Outcome,
  type Property,
} from '../../../kernel/properties.ts';
import { sometimes } from '../../sometimes.ts';

type Data = { chat: string; from: NodeId; by: NodeId; number: number; index: number; digest: string; nonce: string };

const broken = (observation: Observation, words: string): Outcome => violated(words, factOf(observation, words));

/**
 * `unconfirmed` lists the messages from index `confirmed + 1` on, and `shown` is the last index of this incarnation.
 */
type Reader = { confirmed: number; unconfirmed: string[]; shown: number; last: Record<NodeId, number> };

/** A restart may show a message again that its reader has not confirmed, but only under the same index. */
export const readOnceInOrder: Property<Record<string, Reader>> = {
  name: 'a chat message is read once, in order',
  kind: 'always',
  watches: ['chat-read', 'chat-confirmed', 'chat-resumed'],
  start: () => ({}),
  observe(readers, observation) {
    const { node, kind, honest } = observation;
    if (!honest) return irrelevant;
    const { chat, from, number, index } = observation.data as Data;
    const reader = (readers[`${chat} ${node}`] ??= { confirmed: 0, unconfirmed: [], shown: 0, last: {} });
    if (kind === 'chat-resumed') reader.shown = reader.confirmed;
    if (kind === 'chat-confirmed') reader.confirmed += reader.unconfirmed.splice(0, index - reader.confirmed).length;
    if (kind !== 'chat-read') return irrelevant;
    const message = `message ${number} of ${from}`;
    if (index <= reader.shown) return broken(observation, `${node} read index ${index} again, with ${message}`);
    reader.shown = index;
    const earlier = reader.unconfirmed[index - reader.confirmed - 1];
    if (earlier === message) return satisfied;
    if (earlier !== undefined) return broken(observation, `${node} read ${message} in place of ${earlier}`);
    const due = (reader.last[from] ?? 0) + 1;
    reader.last[from] = number;
    reader.unconfirmed.push(message);
    return number === due ? satisfied : broken(observation, `${node} read ${message} where message ${due} was due`);
  },
};

/** All observations of one subject give the same value. */
function consistent(
  name: string,
  watches: string[],
  claim: (observation: Observation) => readonly [string, string],
): Property {
  const property: Property<Record<string, string>> = {
    name,
    kind: 'always',
    watches,
    start: () => ({}),
    observe(known, observation) {
      const [subject, value] = claim(observation);
      const first = (known[subject] ??= value);
      return first === value
        ? satisfied
        : broken(observation, `${subject} is ${value} at ${observation.node}, and was ${first} before`);
    },
  };
  return property;
}

export const readAsWritten = consistent(
  'a chat message is read as it was written',
  ['chat-sent', 'chat-read'],
  ({ node, data }) => {
    const { chat, from, number, digest } = data as Omit<Data, 'from'> & { from?: NodeId };
    return [`message ${number} of ${from ?? node} in chat ${chat}`, digest];
  },
);

export const oneMode = consistent('all members of a chat see one mode', ['chat-joined', 'chat-resumed'], ({ data }) => [
  `the mode of chat ${data['chat'] as string}`,
  data['mode'] as string,
]);

export const freshNonces = consistent('no two chat messages share a nonce', ['chat-stored'], ({ node, data }) => {
  const { chat, from, number, nonce } = data as Data;
  return [`nonce ${nonce}`, `that of message ${number} from ${from} to ${node} in chat ${chat}`];
});

type Seat = { isIn: boolean; sent: number; read: Record<NodeId, number>; acknowledged: Record<NodeId, number> };
type Ledger = { down: Record<NodeId, boolean>; chats: Record<string, Record<NodeId, Seat>> };

function enter({ down, chats }: Ledger, { node, kind, data }: Observation): void {
  if (kind === 'world-killed' || kind === 'chat-started') {
    down[node] = kind === 'world-killed';
    if (data['vaultLost'] === true)
      for (const seats of Object.values(chats)) if (node in seats) seats[node]!.isIn = false;
    return;
  }
  const { chat, from, by, number } = data as Data;
  const seat = ((chats[chat] ??= {})[node] ??= { isIn: true, sent: 0, read: {}, acknowledged: {} });
  if (kind === 'chat-sent') seat.sent = number;
  if (kind === 'chat-read') seat.read[from] = Math.max(seat.read[from] ?? 0, number);
  if (kind === 'chat-acknowledged') seat.acknowledged[by] = number;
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
  const kinds = ['started', 'joined', 'resumed', 'sent', 'read', 'acknowledged', 'erased'].map(
    (kind) => `chat-${kind}`,
  );
  function conclude({ down, chats }: Ledger): Outcome {
    let isAnyRead = false;
    for (const chat of Object.keys(chats).sort()) {
      const seats = chats[chat]!;
      const nodes = Object.keys(seats).sort();
      isAnyRead ||= nodes.some((node) => Object.keys(seats[node]!.read).length > 0);
      for (const reader of nodes.filter((node) => seats[node]!.isIn && down[node] !== true)) {
        for (const author of nodes.filter((node) => node !== reader)) {
          const [read, owed] = [seats[reader]!.read[author] ?? 0, owes(seats[author]!, reader, down[author] !== true)];
          if (read < owed)
            return { ...unmet, because: `${reader} has read ${read} of ${owed} messages of ${author} in chat ${chat}` };
        }
      }
    }
    return isAnyRead ? satisfied : { ...unmet, because: 'no chat message was read' };
  }
  return {
    name,
    kind: 'eventually',
    watches: [...kinds, 'world-killed', 'world-run-ended'],
    start: () => ({ down: {}, chats: {} }),
    observe(ledger, observation) {
      if (observation.kind === 'world-run-ended') return conclude(ledger);
      enter(ledger, observation);
      return irrelevant;
    },
  };
}

export const acknowledgedIsRead = readInTheEnd(
  'every acknowledged chat message is read',
  (author, by) => author.acknowledged[by] ?? 0,
);

export const sentIsRead = readInTheEnd('every chat message reaches every member', ({ isIn, sent }, _, isUp) =>
  isIn && isUp ? sent : 0,
);

/** Restricts a property to what honest nodes observe of honest authors. */
export function amongHonest(property: Property): Property<{ byzantine: NodeId[]; inner: Value }> {
  const seesStarts = property.watches.includes('chat-started');
  return {
    ...property,
    watches: seesStarts ? property.watches : [...property.watches, 'chat-started'],
    start: () => ({ byzantine: [], inner: property.start() }),
    observe({ byzantine, inner }, observation) {
      const { node, honest, kind, data } = observation;
      if (kind === 'chat-started' && !honest && !byzantine.includes(node)) byzantine.push(node);
      const isSkipped =
        byzantine.includes(node) ||
        byzantine.includes(data['from'] as NodeId) ||
        (kind === 'chat-started' && !seesStarts);
      return isSkipped ? irrelevant : property.observe(inner, observation);
    },
  };
}

export const chatOccasions: readonly Property[] = [
  sometimes('a chat message was read', 'chat-read'),
  sometimes('a chat message overtook another', 'chat-stored', (data) => data['early'] === true),
  sometimes('a chat resumed with unacknowledged messages', 'chat-resumed', (data) => data['unsent'] !== 0),
  sometimes('a chat was erased', 'chat-erased'),
];
