/** Tells an attack: what the intruder does, what nodes say and believe, and what it learns. */
import type { Term } from '../../crypto/symbolic/terms.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { hashOfText } from '../../kernel/hashing/short-hash.ts';
import { textOfChoices, textOfMove } from '../actors/action-text.ts';
import type { CheckedState } from '../actors/state-layout.ts';
import { keyOf, type HeardFrame } from './hearsay.ts';
import type { IntrudedStates, IntruderAction } from './states.ts';

/** Tells apart things whose full text would be too long. */
const tagOf = (number: number): string => `#${(number >>> 0).toString(16).padStart(4, '0').slice(-4)}`;
const nameOf = ({ message, key }: HeardFrame): string => `${message.kind}${tagOf(hashOfText(key))}`;

function textOfTerm(states: IntrudedStates, term: Term): string {
  const { is, name, parts, number, bytes } = term;
  const text = (part: Term): string => textOfTerm(states, part);
  const owner = states.staticKeys.indexOf(term);
  if (owner >= 0) return `key(${states.ids[owner]})`;
  if (is === 'random') return name;
  if (is === 'own') return `intruder#${name}`;
  if (is === 'bytes') return bytes.length === 0 ? '' : `${bytes.length} bytes`;
  if (is === 'concat') return parts.map(text).join(', ');
  if (is === 'publicKey' || is === 'verifyingKey') return `key(${text(parts[0]!)})`;
  return `${is === 'seal' ? `{${text(parts[4]!)}}` : is}${tagOf(number)}`;
}

function textOfValue(states: IntrudedStates, value: Value): string {
  if (value instanceof Uint8Array) return textOfTerm(states, states.terms.read(value));
  if (Array.isArray(value)) return `[${value.map((item) => textOfValue(states, item)).join(', ')}]`;
  if (typeof value === 'object' && value !== null) {
    return `(${Object.entries(value)
      .map(([name, part]) => `${name}=${textOfValue(states, part)}`)
      .join(' ')})`;
  }
  const term = typeof value === 'string' ? states.terms.readHex(value) : undefined;
  return term === undefined ? String(value) : textOfTerm(states, term);
}

const textOfFields = (states: IntrudedStates, { kind: _kind, ...fields }: Message): string =>
  textOfValue(states, fields);

/** The heard frame that is closest to a message and differs only in plain fields, with those fields. */
function originalOf(
  message: Message,
  heard: readonly HeardFrame[],
): { frame: HeardFrame; changed: ValueMap } | undefined {
  const alike = heard.filter(
    (frame) => frame.message.kind === message.kind && Object.keys(frame.message).every((name) => name in message),
  );
  const changesOf = ({ message: old }: HeardFrame): [string, Value][] =>
    Object.entries(message).filter(([name, value]) => !(name in old) || keyOf(old[name]!) !== keyOf(value));
  const [frame] = alike
    .filter((one) => changesOf(one).every(([, value]) => typeof value !== 'object'))
    .sort((a, b) => changesOf(a).length - changesOf(b).length);
  return frame && { frame, changed: Object.fromEntries(changesOf(frame)) };
}

/** Describes one step of an attack: a leak, an ordinary move, or a frame that the intruder forges or passes on. */
export function textOfAction(states: IntrudedStates, action: IntruderAction): string {
  const { ids, actors } = states;
  if (action.kind === 'leak') return `the static key of ${ids[action.node]} leaks`;
  if (action.kind !== 'inject') return textOfMove(actors, action);
  const {
    delivery: { node, from, message, observations, choices, isRefusal },
    heard,
  } = action;
  const { frame: original, changed = {} } = originalOf(message, heard) ?? {};
  const changes = Object.keys(changed).length === 0 ? '' : ` with ${textOfValue(states, changed)}`;
  const what =
    original === undefined
      ? `forges ${message.kind} ${textOfFields(states, message)} for`
      : `passes ${nameOf(original)}${changes} to`;
  const claim = observations
    .map((number) => actors.promises.observationOf(number))
    .find(({ kind }) => kind === 'agreement-claimed');
  const belief =
    claim === undefined ? '' : `, which believes that it comes from ${textOfValue(states, claim.data['peer']!)}`;
  const who = original?.from === from ? 'the intruder' : `as ${ids[from]}, the intruder`;
  return `${who} ${what} ${ids[node]}${isRefusal ? ', which rejects it' : belief}${textOfChoices(choices)}`;
}

/** Parts only ever appear, so the changes of a step are what was said and learned in it. */
export function describeAttack(states: IntrudedStates, state: CheckedState): Readonly<Record<string, string>> {
  const { ids } = states;
  const said = states
    .hearsay(state)
    .frames.map((frame) => [
      `${ids[frame.from]} sends ${nameOf(frame)} to ${ids[frame.to]}`,
      textOfFields(states, frame.message),
    ]);
  const leaked = ids
    .filter((_, place) => states.hasLeaked(state, place))
    .map((id) => [`the static key of ${id}`, 'known to the intruder']);
  const learned = states.learned(state).map(({ node, name }) => [`"${name}" of ${ids[node]}`, 'known to the intruder']);
  return Object.fromEntries([...said, ...leaked, ...learned, ['messages left', String(states.messagesLeft(state))]]);
}
