/**
 * Turns the steps of a live node into spans of OpenTelemetry, each linked with the step that caused it.
 *
 * Nodes exchange no trace context. A frame names the step of its sender, and the ids of spans and traces
 * follow from the names of steps, so that both ends compute the same ones. A trace has a fixed number of
 * consecutive steps of one life: whole lives are too long to view, and single steps too short.
 */
import { hash } from 'node:crypto';
import { frameIdentityText } from '../../../host/frames.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { JournalEntry, StepName } from '../host/journal-entry.ts';
import type { NodeWatcher } from '../host/watcher.ts';

export type Attributes = Readonly<Record<string, string | number>>;

/** The ids of one span, as 32 and 16 hexadecimal digits. */
export interface SpanIds {
  readonly traceId: string;
  readonly spanId: string;
}

export interface StepSpan extends SpanIds {
  readonly name: string;
  /** The span that caused it, in the same trace. */
  readonly parentSpanId: string | undefined;
  /** The causing spans in other traces. */
  readonly links: readonly SpanIds[];
  /** µs since 1970. */
  readonly startUs: number;
  readonly endUs: number;
  readonly attributes: Attributes;
  readonly events: readonly { readonly name: string; readonly atUs: number; readonly attributes: Attributes }[];
}

/** Steps of one life in one trace. */
const stepsPerTrace = 64;

/** Maximum number of events in one span, to keep it readable. */
const eventsPerSpanMax = 100;

/** The ids of a step's span; `run` is an id that all nodes of one network share. */
export function spanIdsOf(run: string, { node, incarnation, number }: StepName): SpanIds {
  const stretch = Math.floor(number / stepsPerTrace);
  return {
    traceId: hash('sha256', `trace ${run} ${node} ${incarnation} ${stretch}`).slice(0, 32),
    spanId: hash('sha256', `span ${run} ${node} ${incarnation} ${number}`).slice(0, 16),
  };
}

interface OpenSpan {
  readonly input: Extract<JournalEntry, { entry: 'input' }>;
  readonly beganMs: number;
  readonly events: StepSpan['events'][number][];
}

export class StepSpans implements NodeWatcher {
  readonly #run: string;
  readonly #node: NodeId;
  readonly #push: (span: StepSpan) => void;
  #incarnation = 0;
  #open: OpenSpan | undefined;

  constructor(run: string, node: NodeId, push: (span: StepSpan) => void) {
    this.#run = run;
    this.#node = node;
    this.#push = push;
  }

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry === 'life') this.#incarnation = entry.incarnation;
    else if (entry.entry === 'input') this.#open = { input: entry, beganMs: performance.now(), events: [] };
    else if (entry.entry === 'observed') this.#note(entry.at, entry.kind, {});
    else if (entry.entry === 'rejected') this.#note(entry.at, 'rejected', { 'orrery.reason': entry.reason });
    else if (entry.entry === 'sent') {
      const {
        to,
        key,
        occurrence,
        message: { kind },
      } = entry;
      const frame = frameIdentityText({ from: this.#node, incarnation: this.#incarnation, to, kind, key, occurrence });
      this.#note(entry.at, `sent ${kind}`, { 'orrery.frame': frame });
    }
  };

  #note(atUs: number, name: string, attributes: Attributes): void {
    const events = this.#open?.events;
    if (events !== undefined && events.length < eventsPerSpanMax) events.push({ name, atUs, attributes });
  }

  readonly settled = (): void => {
    if (this.#open === undefined) return;
    const {
      input: {
        at,
        number,
        input: { event },
        frame,
        cause,
      },
      beganMs,
      events,
    } = this.#open;
    this.#open = undefined;
    const ids = spanIdsOf(this.#run, { node: this.#node, incarnation: this.#incarnation, number });
    const causing = cause === null ? undefined : spanIdsOf(this.#run, cause);
    const isNear = causing?.traceId === ids.traceId;
    const identity =
      frame === undefined
        ? {}
        : {
            'orrery.frame': frameIdentityText({
              ...frame,
              from: String(event['from']),
              to: this.#node,
              kind: event.type,
            }),
          };
    this.#push({
      ...ids,
      events,
      name: event.type,
      parentSpanId: isNear ? causing.spanId : undefined,
      links: causing === undefined || isNear ? [] : [causing],
      startUs: at,
      endUs: at + Math.ceil((performance.now() - beganMs) * 1_000),
      attributes: { 'orrery.life': this.#incarnation, 'orrery.step': number, ...identity },
    });
  };
}
