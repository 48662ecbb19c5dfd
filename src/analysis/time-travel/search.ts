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
  /** Only events after the event with this number are searched. */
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
  /** The number of the last event that was searched; null if the search reached the end of the run. */
  readonly until: number | null;
}

/** How long one search may take, in ms, before it returns the matches so far. */
const searchMs = 200;

export function searchRun(events: EventReader, records: TraceRecords, wanted: Wanted): FoundEvents {
  const { after, limit } = wanted;
  const text = normalize(wanted.text);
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

const normalize = (text: string): string => text.toLowerCase().replaceAll(/["\s]/gu, '').replaceAll('=', ':');

/** The characters of context on each side of a match. */
const contextLength = 60;

/** The payload of a program's message, as text. */
function payloadsIn(value: Value, traffic: Traffic): string {
  if (isList(value)) return value.map((part) => (isRecord(part) ? payloadsIn(part, traffic) : '')).join('');
  if (!isRecord(value)) return '';
  return traffic.describeInFull(isRecord(value['message']) ? value['message'] : value) ?? '';
}

/** The text around the first match in a record; undefined without a match. */
function excerptOf({ kind, value }: TraceRecord, text: string, traffic: Traffic | undefined): string | undefined {
  // Skip the clocks and dice at the start of an input, whose digits would match everywhere.
  const searchedValue = kind === 'input' && Array.isArray(value) ? (value as readonly Value[]).slice(3) : value;
  const payloads = traffic === undefined ? '' : payloadsIn(searchedValue, traffic);
  const recordText = normalize(payloads + valueToJson(traffic?.masker.maskValue(searchedValue) ?? searchedValue));
  const at = recordText.indexOf(text);
  if (at < 0) return undefined;
  const from = Math.max(0, at - contextLength);
  const to = Math.min(recordText.length, at + text.length + contextLength);
  return `${from === 0 ? '' : '…'}${recordText.slice(from, to)}${to === recordText.length ? '' : '…'}`;
}
