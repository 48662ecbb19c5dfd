/** Spans of a run, read by the published schema of OpenTelemetry: requests to a collector, one a line. */
import { beforeAll, expect, it } from 'vitest';
import { otlpSpan, type OtlpSpan } from '../../../src/live/node/telemetry/otlp-span.ts';
import { beginUnixUs, exported, jsonLinesIn, recordStorm } from './exported.ts';
import { publishedSchema } from './published-schema.ts';

const Request = publishedSchema('opentelemetry-trace').lookupType(
  'opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest',
);

interface Span {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId?: string;
  readonly name: string;
  readonly startTimeUnixNano: string;
  readonly endTimeUnixNano: string;
  readonly links?: readonly { readonly traceId: string; readonly spanId: string }[];
}

interface Requested {
  readonly resourceSpans: readonly { readonly scopeSpans: readonly { readonly spans: readonly Span[] }[] }[];
}

/**
 * OTLP writes ids as hexadecimal digits, where JSON of protocol buffers has base64 for bytes (OTLP, JSON Protobuf
 * Encoding).
 */
function withIdsAsBytes(json: unknown): unknown {
  return JSON.parse(JSON.stringify(json), (key, value: unknown) =>
    /^(?:traceId|spanId|parentSpanId)$/u.test(key) ? Buffer.from(value as string, 'hex').toString('base64') : value,
  );
}

const recorded = await recordStorm();
let spans: readonly Span[];

beforeAll(async () => {
  const requests = jsonLinesIn(await exported(recorded.folder, 'otel')).map((line) => {
    // Unknown fields and values of a wrong type are refused here.
    return Request.toJson(Request.fromJson(withIdsAsBytes(line))) as Requested;
  });
  spans = requests.flatMap(({ resourceSpans }) =>
    resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)),
  );
});

it('has a span a step, and ids of the right length that never come again', () => {
  expect(spans.length).toBe(recorded.result.verdict.events);
  expect(new Set(spans.map(({ spanId }) => spanId)).size).toBe(spans.length);
  for (const { traceId, spanId } of spans) {
    expect([Buffer.from(traceId, 'base64').length, Buffer.from(spanId, 'base64').length]).toEqual([16, 8]);
  }
});

it('writes each span as a live node would', async () => {
  const micros = (nanoseconds: string): number => Number(nanoseconds.slice(0, -3));
  const plain = (attributes: OtlpSpan['attributes']): Record<string, string | number> =>
    Object.fromEntries(attributes.map(({ key, value }) => [key, value.stringValue ?? Number(value.intValue)]));
  const [request] = jsonLinesIn(await exported(recorded.folder, 'otel')) as Requested[];
  const written = request!.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans[0]!.spans) as OtlpSpan[];
  expect(written).toEqual(
    written.map((span) =>
      otlpSpan({
        ...span,
        startUs: micros(span.startTimeUnixNano),
        endUs: micros(span.endTimeUnixNano),
        attributes: plain(span.attributes),
        links: span.links.map(({ traceId, spanId }) => ({ traceId, spanId })),
        events: span.events.map(({ name, timeUnixNano, attributes }) => ({
          name,
          atUs: micros(timeUnixNano),
          attributes: plain(attributes),
        })),
      }),
    ),
  );
});

it('begins each span where its parent ended, in the same trace, and links what a timer parted', () => {
  const byId = new Map(spans.map((span) => [span.spanId, span]));
  const children = spans.filter(({ parentSpanId }) => parentSpanId !== undefined);
  expect(children.length).toBeGreaterThan(spans.length / 2);
  for (const { parentSpanId, traceId, startTimeUnixNano } of children) {
    const parent = byId.get(parentSpanId!)!;
    expect([parent.traceId, parent.endTimeUnixNano]).toEqual([traceId, startTimeUnixNano]);
  }
  const links = spans.flatMap((span) => (span.links ?? []).map((link) => ({ link, span })));
  expect(links.length).toBeGreaterThan(10);
  for (const { link, span } of links) {
    expect(byId.get(link.spanId)!.traceId).toBe(link.traceId);
    expect(link.traceId).not.toBe(span.traceId);
  }
});

it('tells the time from the date that the run begins at', () => {
  const ends = spans.map(({ endTimeUnixNano }) => Number(BigInt(endTimeUnixNano) / 1_000n) - beginUnixUs);
  expect(Math.min(...ends)).toBe(0);
  expect(Math.max(...ends) / 1_000_000).toBeLessThanOrEqual(recorded.result.verdict.virtualSeconds);
  expect(spans.some(({ startTimeUnixNano, endTimeUnixNano }) => startTimeUnixNano < endTimeUnixNano)).toBe(true);
});
