/** Properties of a mixnet. A client keeps its messages in memory, so a restart ends what it has promised. */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Fact,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import type { MixnetData } from './observations.ts';

const { property } = observing<MixnetData>();

type Facts = Record<string, { [Field in keyof Fact]: Fact[Field] }>;

/** A packet that leaves a mix twice shows an observer where it goes. This holds across restarts and epochs. */
const forwardedOnce: Property<Facts> = property({
  name: 'no mix forwards a packet twice',
  kind: 'always',
  watches: ['mix-forwarded'],
  start: () => ({}),
  observe(facts, observation) {
    const words = `${observation.node} forwarded the packet ${observation.data.packet}`;
    const earlier = facts[words];
    facts[words] = factOf(observation, words);
    return earlier === undefined ? satisfied : violated(`${words} twice`, earlier, facts[words]);
  },
});

type Written = { from: NodeId; to: NodeId; text: string; hasArrived: boolean; isKnown: boolean; isSettled: boolean };
type Messages = Record<string, Written>;

/** Follows each message of an honest client. `isKnown` says whether the receiver's current incarnation has it. */
function following(
  name: string,
  kind: Property['kind'],
  judge: (messages: Messages, observation: ObservationOfKind<MixnetData>) => PropertyOutcome,
): Property<Messages> {
  return property({
    name,
    kind,
    watches: ['mix-message-written', 'mix-message-received', 'mix-message-answered', 'world-killed', 'world-run-ended'],
    start: () => ({}),
    observe(messages, observation) {
      const outcome = judge(messages, observation);
      const { node, kind: what, data } = observation;
      if (what === 'mix-message-written') {
        messages[data.id] = {
          from: node,
          to: data.to,
          text: data.text,
          hasArrived: false,
          isKnown: false,
          isSettled: false,
        };
      }
      const known = 'id' in data ? messages[data.id] : undefined;
      if (what === 'mix-message-received' && known !== undefined) known.hasArrived = known.isKnown = true;
      if (what === 'mix-message-answered' && known !== undefined) known.isSettled = true;
      if (what === 'world-killed') {
        for (const message of Object.values(messages)) {
          message.isKnown &&= message.to !== node;
          message.isSettled ||= message.from === node;
        }
      }
      return outcome;
    },
  });
}

const arrivesOnce = following(
  'a mixed message arrives at most once, intact, at its receiver',
  'always',
  (messages, observation) => {
    const { node, kind, data } = observation;
    if (kind !== 'mix-message-received') return irrelevant;
    const { id, text } = data;
    const message = messages[id];
    if (message === undefined) return irrelevant;
    const wrong = message.isKnown
      ? 'twice'
      : message.to !== node
        ? `in place of ${message.to}`
        : message.text === text
          ? ''
          : 'changed';
    const words = `${node} received the message ${id} ${wrong}`;
    return wrong === '' ? satisfied : violated(words, factOf(observation, words));
  },
);

/**
 * Receivers echo the text. What a wrapped receiver observes does not count, so the text has to prove that the message
 * arrived.
 */
const answersEcho = following('a reply through the mixnet echoes its message', 'always', (messages, observation) => {
  const { node, kind, data } = observation;
  if (kind !== 'mix-message-answered') return irrelevant;
  const { id, text } = data;
  const words = `${node} took ${text} as the reply to its message ${id}`;
  return messages[id]?.text === text ? satisfied : violated(words, factOf(observation, words));
});

const allAnswered = following('every mixed message is answered', 'eventually', (messages, observation) => {
  if (observation.kind !== 'world-run-ended') return irrelevant;
  const ids = Object.keys(messages).sort();
  const open = ids.filter((id) => !messages[id]!.isSettled);
  if (open.length === 0) return ids.length > 0 ? satisfied : { ...unmet, because: 'no client wrote a message' };
  const { from, to, hasArrived } = messages[open[0]!]!;
  const fact = factOf(
    observation,
    `the message ${open[0]!} from ${from} to ${to} ${hasArrived ? 'had no reply' : 'had not arrived'}`,
  );
  return { ...unmet, because: `${open.length} of ${ids.length} messages were not answered`, facts: [fact] };
});

const sometimesRejected = (name: string, reason: string): Property =>
  sometimesObserved(name, 'world-rejected', (data) => data['reason'] === reason);

export const mixnetInvariants: readonly Property[] = [forwardedOnce, arrivesOnce, answersEcho];

export const mixnetPhrases: readonly Property[] = [
  allAnswered,
  sometimesRejected('a replayed packet was refused', 'replayed'),
  sometimesRejected('a packet with a changed header or an erased key was refused', 'badMac'),
  sometimesRejected('a packet with a changed payload was refused', 'badPayload'),
  sometimesObserved('a mixed message was sent again', 'mix-packet-sent', ({ attempt }) => Number(attempt) > 1),
  sometimesObserved('a mix restored replay tags', 'mix-tags-restored', ({ keys }) => Number(keys) > 0),
];
