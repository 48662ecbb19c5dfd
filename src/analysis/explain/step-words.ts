/**
 * Formats inputs, observations and frames as short text, and extracts their key fields.
 *
 * A key field is one that some message of the scenario's protocols declares as its key: round, term, attempt. `round=5`
 * in an observation, a message and a save shows that they belong together. Nothing here decides what matters.
 */
import { calledKind, endedKind, retriedKind } from '../../faults/calls/plan.ts';
import { valueText } from '../../judge/first-difference.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { InputEvent } from '../../kernel/contract.ts';
import { computedTimerOf } from '../../kernel/node/timer-names.ts';
import { abridged, printable } from '../../kernel/text/plain-words.ts';
import { describeProgramInput } from '../../kernel/user-code/program-chart.ts';
import { loggedFieldsIn, logKind, separateLoggerFields, withoutColours } from '../../kernel/user-code/program-lines.ts';
import { programPayloadOf, describePayload } from '../../kernel/user-code/program-payloads.ts';
import type { Traffic } from '../../programs/wire/traffic.ts';
import type { Registry } from '../../scenario/registry.ts';

/** Names of the fields that identify messages of these protocols. */
export function keyFieldsOf({ protocols }: Pick<Registry, 'protocols'>): ReadonlySet<string> {
  return new Set([...protocols.values()].flatMap(({ messages }) => messages.flatMap(({ key }) => key)));
}

/** How deep and how broad a value is searched for key fields. */
const searchDepth = 4;
const searchBreadth = 64;

/** Adds `field=value` for each key field in a value: those of lists and of maps within it, too. */
export function addKeyPairs(
  value: Value | undefined,
  fields: ReadonlySet<string>,
  pairs: Set<string>,
  depth = searchDepth,
): void {
  if (depth === 0 || typeof value !== 'object' || value === null || value instanceof Uint8Array) return;
  if (Array.isArray(value)) {
    for (const part of value.slice(0, searchBreadth)) addKeyPairs(part, fields, pairs, depth - 1);
    return;
  }
  for (const field in value) {
    const part = (value as ValueMap)[field];
    if (isKey(field, part, fields)) pairs.add(`${field}=${part}`);
    else addKeyPairs(part, fields, pairs, depth - 1);
  }
}

const isKey = (field: string, part: Value | undefined, fields: ReadonlySet<string>): part is string | number =>
  (typeof part === 'string' || Number.isInteger(part)) && fields.has(field);

const wordsMax = 90;
/** The room for a program's message where more follows on its line. */
export const payloadLettersMax = 60;

function short(text: string): string {
  const flat = printable(text);
  return abridged(flat, wordsMax);
}

const bareText = (value: Value | undefined): string => valueText(value).replaceAll('"', '');

/** A timer of a chart, `xstate.after.lease.keeper.granted`: its delay and the state that it is armed in. */
const timerPattern = /^xstate\.after\.([\w-]+\/.*(?=\.[\w-]+\.running$)|[^.]+)\.(.+)$/su;

/** A timer's event or id in words: `the timer "lease" of keeper.granted`. */
export function timerWords(event: string): string {
  if (!event.startsWith('xstate.')) return event;
  const match = timerPattern.exec(event);
  return match === null ? event : `timer "${match[1]}" of ${match[2]}`;
}

/** A node's input, as text. With `traffic`, the bytes of a program are decoded and masked. */
export function inputWords(event: InputEvent, fields: ReadonlySet<string>, traffic?: Traffic): string {
  const { type } = event;
  if ('message' in event) {
    const message = event['message'] as ValueMap;
    const bytes = programPayloadOf(message);
    const payload = bytes && (traffic?.describeMessage(message, payloadLettersMax) ?? describePayload(bytes));
    if (payload !== undefined) return short(`${payload} from ${String(event['from'])}`);
    let words = type;
    for (const field in message) {
      if (isKey(field, message[field], fields)) words += ` ${field}=${String(message[field])}`;
    }
    return short(`${words} from ${String(event['from'])}${'session' in event ? ', sealed' : ''}`);
  }
  switch (type) {
    case 'start': {
      const version = 'version' in event ? `, as ${String(event['version'])}` : '';
      return `start of life ${String(event['incarnation'])}${version}`;
    }
    case 'restored': {
      const found = Object.entries((event['records'] ?? {}) as Record<string, Value>).map(([key, value]) => {
        const pairs = new Set<string>();
        addKeyPairs(value, fields, pairs);
        return pairs.size === 0 ? key : `${key} (${[...pairs].join(', ')})`;
      });
      return short(found.length === 0 ? 'restored, from an empty disk' : `restored ${found.join(', ')}`);
    }
    case 'saved':
      return short(`saved ${String(event['key'])}`);
    case 'saveFailed':
      return short(`saving ${String(event['key'])} failed: ${String(event['reason'])}`);
    case 'computed':
      return short(`computed ${String(event['task'])} ${String(event['key'])}`);
    case 'computeFailed':
      return short(`computing ${String(event['task'])} failed: ${String(event['reason'])}`);
    case 'linkUp':
      return `link up to ${String(event['peer'])}`;
    case 'linkDown':
      return short(`link down to ${String(event['peer'])}: ${String(event['reason'])}`);
    case 'sendRefused':
      return short(
        `sending ${String(event['kind'])} to ${String(event['to'])} was refused: ${String(event['reason'])}`,
      );
    case 'deviceRead':
      return short(`read its device: ${bareText(event['device'])}`);
    case 'rosterChanged':
      return `got version ${String(event['version'])} of the roster`;
    case 'vaultDone':
      return short(`the vault answered ${bareText(event['ticket'])}`);
    case 'vaultRefused':
      return short(`the vault refused (${String(event['reason'])}) ${bareText(event['ticket'])}`);
    case 'openFailed':
      return short(`a sealed message from ${String(event['peer'])} was refused: ${String(event['reason'])}`);
    case 'operation':
      return short(`operation ${String(event['name'])} ${String(event['id'])} ${bareText(event['input'])}`);
    default:
      return short(timerWords(computedTimerOf(event) ?? type));
  }
}

/** The input of a program, as a clause in the terms of its author: `an fsync ended`. */
export function programInputWords(event: InputEvent, traffic?: Traffic): string {
  const happening = describeProgramInput(event.type);
  const given = inputWords(event, new Set(), traffic);
  if (event.type === 'operation') return short(`${happening}: ${given}`);
  if (!('message' in event)) return happening;
  const hasPayload = programPayloadOf(event['message'] as ValueMap) !== undefined;
  return hasPayload ? `it received ${given}` : `${happening} (${String(event['from'])})`;
}

/** An observation in words: its kind and its plain fields. */
export function observationWords(kind: string, data: Readonly<Record<string, Value>>): string {
  if (kind === calledKind) {
    return short(`call ${String(data['call'])}: ${String(data['name'])} ${bareText(data['input'])}`);
  }
  if (kind === retriedKind) {
    return short(`${String(data['call'])} is retried: ${bareText(data['reason'] ?? data['outcome'])}`);
  }
  if (kind === logKind) return short(printWords(String(data['line'])));
  if (kind === endedKind) {
    const { call, outcome, reason, result } = data;
    return short(`${String(call)} ${String(outcome)}: ${bareText(reason ?? result)}`);
  }
  return short(withFields(kind, separateLoggerFields(data).own));
}

function printWords(line: string): string {
  const logged = loggedFieldsIn(line);
  if (logged === undefined) return `prints "${withoutColours(line)}"`;
  const { [Object.hasOwn(logged, 'msg') ? 'msg' : 'message']: text, ...rest } = logged;
  return typeof text === 'string' ? withFields(`prints "${text}"`, rest) : withFields('prints', logged);
}

function withFields(start: string, data: ValueMap): string {
  let words = start;
  for (const field in data) {
    const value = data[field];
    words += ` ${field}=${Number.isFinite(value) ? String(value) : valueText(value).replaceAll('"', '')}`;
  }
  return words;
}

/** The input of a kept step as text: from its details or, if it has none, from its event and sender. */
export function givenWords({
  step,
  detail,
  sender,
}: {
  readonly step: { readonly event: string };
  readonly detail: { readonly given: string } | null;
  readonly sender: string | null;
}): string {
  return detail?.given ?? (sender === null ? timerWords(step.event) : `${step.event} from ${sender}`);
}
