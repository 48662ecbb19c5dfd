/**
 * Searches a stored run by node, role, kind and text, incrementally.
 *
 * Nodes and kinds are looked up in the file of events; only where a text is sought is the trace read. An input's text
 * is its value as `{kind:RoundOpened,round:5}`, in lower case and without spaces and quotes; the query is normalized in
 * the same way.
 */
import type { TraceRecord } from '../../judge/trace-reader.ts';
import type { Value } from '../../kernel/codec.ts';
import { isList } from '../../kernel/collections/sparse-tree.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { valueToJson } from '../../platform/json-value.ts';
import type { Traffic } from '../../programs/wire/traffic.ts';
import type { EventReader, StoredEvent } from '../../run/folder/event-reader.ts';
import type { TraceRecords } from './trace-records.ts';

export interface Wanted {
  readonly text: string;
  readonly role?: string;
  readonly node?: string;
  readonly kind?: string;
  /** Only events after this one. */
  readonly after: number;
  readonly limit: number;
  /** For a run with programs: their messages are searched as they are shown, decoded and masked. */
  readonly traffic?: Traffic | undefined;
}

export interface FoundEvent {
  readonly event: StoredEvent;
  /** The match with its context; empty if the query has no text. */
  readonly excerpt: string;
}

export interface FoundEvents {
  readonly found: readonly FoundEvent[];
  /** The last event that was looked at; null when there are no more. */
  readonly until: number | null;
}

/** How long one search may take before it answers with what it has, in ms. */
const searchMs = 200;

export function searchRun(events: EventReader, records: TraceRecords, wanted: Wanted): FoundEvents {
  const { after, limit } = wanted;
  const text = plain(wanted.text);
  const isWanted = filterOf(events, wanted);
  const found: FoundEvent[] = [];
  const began = performance.now();
  for (let place = events.firstFrom('sequence', after + 1); place < events.length; place += 1) {
    const event = events.at(place);
    if (isWanted(event)) {
      const excerpt = text === '' ? '' : excerptOf(records.record(event.sequence), text, wanted.traffic);
      if (excerpt !== undefined) found.push({ event, excerpt });
    }
    const isLast = place === events.length - 1;
    if (!isLast && (found.length === limit || performance.now() - began > searchMs)) {
      return { found, until: event.sequence };
    }
  }
  return { found, until: null };
}

function filterOf(events: EventReader, { role, node, kind }: Wanted): (event: StoredEvent) => boolean {
  const nodes = new Set(
    events.tail.nodes.filter((id) => (node ?? id) === id && (role ?? parseNodeId(id)?.role) === parseNodeId(id)?.role),
  );
  return (event) => nodes.has(event.node) && (kind ?? event.kind) === event.kind;
}

const plain = (text: string): string => text.toLowerCase().replaceAll(/["\s]/gu, '').replaceAll('=', ':');

/** Characters around what was found. */
const aroundMax = 60;

/** What the message of a program carries, as text. */
function payloadsIn(value: Value, traffic: Traffic): string {
  if (isList(value)) return value.map((part) => (isRecord(part) ? payloadsIn(part, traffic) : '')).join('');
  if (!isRecord(value)) return '';
  return traffic.describeInFull(isRecord(value['message']) ? value['message'] : value) ?? '';
}

/** The text around the first place where it is found; undefined where it is not. */
function excerptOf({ kind, value }: TraceRecord, text: string, traffic: Traffic | undefined): string | undefined {
  // An input begins with clocks and dice, whose digits would be found everywhere.
  const told = kind === 'input' && Array.isArray(value) ? (value as readonly Value[]).slice(3) : value;
  const payloads = traffic === undefined ? '' : payloadsIn(told, traffic);
  const whole = plain(payloads + valueToJson(traffic?.masker.maskValue(told) ?? told));
  const at = whole.indexOf(text);
  if (at < 0) return undefined;
  const from = Math.max(0, at - aroundMax);
  const to = Math.min(whole.length, at + text.length + aroundMax);
  return `${from === 0 ? '' : '…'}${whole.slice(from, to)}${to === whole.length ? '' : '…'}`;
}
