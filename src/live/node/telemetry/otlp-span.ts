/** Spans in the JSON format of OTLP, for live nodes and for exports of stored runs. */
import * as OtlpResource from 'effect/observability/OtlpResource';
import type { ScopeSpan } from 'effect/observability/OtlpTracer';
import type { Attributes, StepSpan } from './step-spans.ts';

export type OtlpSpan = ScopeSpan['spans'][number];

/** The instrumentation scope of the spans. */
export const scope = { name: 'orrery' };

/** SPAN_KIND_INTERNAL, and STATUS_CODE_UNSET for a span without an error (opentelemetry-proto, trace.proto). */
const internalKind = 1;
const unsetStatus = 0;

const nanoseconds = (us: number): string => String(BigInt(Math.round(us)) * 1_000n);

export const attributesOf = (attributes: Attributes): OtlpSpan['attributes'] =>
  OtlpResource.entriesToAttributes(Object.entries(attributes));

export function otlpSpan({
  traceId,
  spanId,
  parentSpanId,
  name,
  links,
  startUs,
  endUs,
  attributes,
  events,
}: StepSpan): OtlpSpan {
  return {
    traceId,
    spanId,
    parentSpanId,
    name,
    kind: internalKind,
    startTimeUnixNano: nanoseconds(startUs),
    endTimeUnixNano: nanoseconds(endUs),
    attributes: attributesOf(attributes),
    droppedAttributesCount: 0,
    events: events.map((event) => ({
      name: event.name,
      timeUnixNano: nanoseconds(event.atUs),
      attributes: attributesOf(event.attributes),
      droppedAttributesCount: 0,
    })),
    droppedEventsCount: 0,
    status: { code: unsetStatus },
    links: links.map((link) => ({ ...link, attributes: [], droppedAttributesCount: 0 })),
    droppedLinksCount: 0,
  };
}
