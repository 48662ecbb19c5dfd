/** One event in full: its input, the commands of its step, and the node's state before and after. */
import { keyFieldsOf, inputWords } from '../analysis/explain/step-words.ts';
import { sentBy, type SentMessage } from '../analysis/time-travel/frame-of-event.ts';
import { activeStates, shownState } from '../analysis/time-travel/node-states.ts';
import { snapshotsOfActor, type ActorState } from '../host/actor.ts';
import { readFrameIdentity } from '../host/frames.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { InputEvent } from '../kernel/contract.ts';
import { parseNodeId } from '../kernel/ids.ts';
import { chartLabelsOf } from '../kernel/node/labels.ts';
import { abridgedValue } from '../kernel/text/abridged-values.ts';
import { abridged, counted } from '../kernel/text/plain-words.ts';
import { roleTitleOf } from '../kernel/user-code/modules.ts';
import { programPayloadOf } from '../kernel/user-code/program-payloads.ts';
import { isRecord, withoutTrees } from '../kernel/values/rich-values.ts';
import { jsonOf } from '../platform/json-value.ts';
import { FolderRefused } from '../platform/refused.ts';
import type { Traffic } from '../programs/wire/traffic.ts';
import type { EventReader, StoredEvent } from '../run/folder/event-reader.ts';
import type { EventDetail, NodeState } from './api.ts';
import { maskForRun, maskStepValue, trafficOfRun } from './program-masking.ts';
import type { ShownRun } from './shown-run.ts';

type Json = NodeState['snapshot'];

/** `traffic` is present for a run with programs. */
function toJson(value: Value, traffic: Traffic | undefined): Json {
  const flat = withoutTrees(value);
  return jsonOf(abridgedValue(traffic === undefined ? flat : maskStepValue(flat, traffic))) as Json;
}

function describeInput(event: InputEvent, keyFields: ReadonlySet<string>, traffic: Traffic | undefined): string {
  const isMasked = traffic !== undefined && event.type === 'operation';
  return inputWords(isMasked ? traffic.masker.maskValue(event) : event, keyFields, traffic);
}

export async function detailOf(opened: ShownRun, event: StoredEvent): Promise<EventDetail> {
  const { sequence, at, node, kind, origin, cause } = event;
  const place = cause === null ? undefined : opened.events.placeOf(cause);
  const common = {
    event: sequence,
    atUs: at,
    node,
    kind,
    role: parseNodeId(node)?.role ?? '',
    source: origin,
    cause: place === undefined ? null : cause,
    from: (origin === 'message' || origin === 'lost') && place !== undefined ? opened.events.at(place).node : null,
  };
  return origin === 'lost' ? lostDetail(opened, event, common) : inputDetail(opened, event, common);
}

type Common = Pick<EventDetail, 'event' | 'atUs' | 'node' | 'role' | 'kind' | 'source' | 'from' | 'cause'>;

async function inputDetail(opened: ShownRun, event: StoredEvent, common: Common): Promise<EventDetail> {
  const input = opened.records.input(event.sequence);
  const traffic = await trafficOfRun(opened);
  const base = { ...common, wallUs: input.at, input: toJson(input.event, traffic), fate: null };
  try {
    const { registry } = await opened.scenario();
    const states = await opened.states();
    const step = await states.at(event);
    const upgraded = states.upgradedRoleOf(step);
    return {
      ...base,
      ...payloadsOf([input.event, ...step.commands], traffic),
      ...(upgraded && { role: roleTitleOf(upgraded) }),
      words: describeInput(input.event, keyFieldsOf(registry), traffic),
      commands: step.commands.map((command) => toJson(command as unknown as Value, traffic)),
      arrivals: arrivalsOf(opened.events, event, step.commands as unknown as readonly Value[]),
      before: stateOf(step.before, traffic),
      after: stateOf(step.after, traffic),
      stateRefusal: step.thrown === '' ? null : `The step threw: ${maskForRun(opened, step.thrown)}`,
    };
  } catch (error) {
    if (!(error instanceof FolderRefused)) throw error;
    return { ...base, ...withoutRoles(opened, event, input.event, traffic), stateRefusal: error.message };
  }
}

/** The parts that the trace alone contains, for runs whose roles or data are not available. */
function withoutRoles(
  { records, events }: ShownRun,
  event: StoredEvent,
  given: InputEvent,
  traffic: Traffic | undefined,
) {
  const commands = [...records.afterInput(event.sequence)]
    .filter(({ kind, node }) => kind === 'commands' && node === event.node)
    .map(({ value }) => commandOf(value));
  return {
    ...payloadsOf([given, ...commands.filter((command) => isRecord(command))], traffic),
    words: describeInput(given, new Set(), traffic),
    commands: commands.map((command) => toJson(command, traffic)),
    arrivals: arrivalsOf(events, event, commands),
    before: null,
    after: null,
  };
}

/** A command in the form that roles use, from its record (simulator/watching/recorder). */
function commandOf(value: Value): Value {
  if (!Array.isArray(value)) return value;
  const [type = null, first = null, second = null, third = null, fourth = null] = value as readonly Value[];
  if (type === 'send') return { type, to: first, message: second, ...(third === null ? {} : { session: third }) };
  return { type, id: first, generation: second, delayUs: third, event: fourth };
}

const payloadsMax = 8;
const payloadLettersMax = 8_192;

/** The texts in the messages of an input and its commands. */
function payloadsOf(holders: readonly object[], traffic: Traffic | undefined): Pick<EventDetail, 'payloads'> {
  const payloads = holders.flatMap((holder) => {
    const { message, from, to } = holder as ValueMap;
    const bytes = isRecord(message) ? programPayloadOf(message) : undefined;
    const text = bytes && traffic?.describeInFull(message as ValueMap);
    if (bytes === undefined || !text) return [];
    const way = to === undefined ? (from === undefined ? 'Lost' : `From ${String(from)}`) : `To ${String(to)}`;
    return {
      words: `${way}, ${counted(bytes.length, 'byte')}`,
      text: abridged(text, payloadLettersMax),
    };
  });
  return payloads.length === 0 ? {} : { payloads: payloads.slice(0, payloadsMax) };
}

function stateOf(state: ActorState | undefined, traffic: Traffic | undefined): NodeState | null {
  if (state === undefined) return null;
  const labels = [...new Set(snapshotsOfActor(state).flatMap(chartLabelsOf))];
  return {
    active: activeStates(state),
    ...(labels.length > 0 && { labels }),
    snapshot: toJson(shownState(state), traffic),
  };
}

/** Number of events that are searched for the arrivals of a step's messages. */
const arrivalsWithin = 100_000;

/** For each command the event at which its message arrived or was lost; equal messages are matched in order. */
function arrivalsOf(
  events: EventReader,
  { place, sequence }: StoredEvent,
  commands: readonly Value[],
): (number | null)[] {
  const arrivals: (number | null)[] = commands.map(() => null);
  const open = new Map<string, number[]>();
  for (const [index, command] of commands.entries()) {
    const { type, to, message } = command as ValueMap;
    if (type !== 'send') continue;
    const way = `${String(to)} ${String((message as ValueMap)['kind'])}`;
    open.set(way, [...(open.get(way) ?? []), index]);
  }
  const end = Math.min(events.length, place + arrivalsWithin);
  for (let next = place + 1; next < end && open.size > 0; next += 1) {
    const event = events.at(next);
    if (event.cause !== sequence || (event.origin !== 'message' && event.origin !== 'lost')) continue;
    const way = `${event.node} ${event.kind}`;
    const index = open.get(way)?.shift();
    if (index !== undefined) arrivals[index] = event.sequence;
    if (open.get(way)?.length === 0) open.delete(way);
  }
  return arrivals;
}

async function lostDetail(opened: ShownRun, event: StoredEvent, common: Common): Promise<EventDetail> {
  const traffic = await trafficOfRun(opened);
  const { value } = opened.records.record(event.sequence);
  const [fate, identity] = (value as readonly string[]).map(String) as [string, string];
  const place = common.cause === null ? undefined : opened.events.placeOf(common.cause);
  const sent = place === undefined ? [] : sentBy(opened.records, opened.events.at(place));
  const message = sent.find((one) => isNamed(one, identity))?.message;
  return {
    ...common,
    ...payloadsOf([{ message }], traffic),
    fate,
    words: `${(message && traffic?.describeMessage(message)) ?? event.kind} that never arrived: ${fate}`,
    wallUs: null,
    input: message === undefined ? null : toJson(message, traffic),
    commands: [],
    arrivals: [],
    before: null,
    after: null,
    stateRefusal: null,
  };
}

/** Whether a frame's identity matches a message in receiver, kind and key. */
function isNamed({ to, message }: SentMessage, identity: string): boolean {
  const named = readFrameIdentity(identity);
  if (named === undefined || named.to !== to || named.kind !== message['kind']) return false;
  const pairs = named.keys
    .trim()
    .split(' ')
    .filter((pair) => pair !== '');
  return pairs.every(
    (pair) => `${pair.slice(0, pair.indexOf('='))}=${String(message[pair.slice(0, pair.indexOf('='))])}` === pair,
  );
}
