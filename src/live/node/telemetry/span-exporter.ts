/**
 * Sends spans to a collector by OTLP over HTTP, in a batch every few seconds; spans that cannot be sent are dropped.
 */
import * as Context from 'effect/Context';
import * as Effect from 'effect/Effect';
import * as FetchHttpClient from 'effect/http/FetchHttpClient';
import * as Layer from 'effect/Layer';
import * as ManagedRuntime from 'effect/ManagedRuntime';
import * as OtlpExporter from 'effect/observability/OtlpExporter';
import * as OtlpResource from 'effect/observability/OtlpResource';
import * as OtlpSerialization from 'effect/observability/OtlpSerialization';
import { fetchOutside, type OutsideRequest } from '../../../platform/outgoing-http.ts';
import { otlpSpan, scope, type OtlpSpan } from './otlp-span.ts';
import type { Attributes, StepSpan } from './step-spans.ts';

export interface SpanExporterOptions {
  /** The collector's address for traces. */
  readonly url: string;
  /** Headers may hold a secret. */
  readonly headers: Readonly<Record<string, string>>;
  /** The attributes of the process itself. */
  readonly resource: Attributes;
  readonly protocol: 'http/json' | 'http/protobuf';
  readonly compression: 'none' | 'gzip';
  /** Time limit of one request. */
  readonly timeoutMs: number;
  readonly sendEveryMs: number;
  readonly spansPerRequestMax: number;
  /** The share of traces that are sent, from 0 to 1. */
  readonly sampledShare: number;
  readonly warn?: (line: string) => void;
}

export interface SpanExporter {
  readonly push: (span: StepSpan) => void;
  /** Sends the waiting spans, for a few seconds at most. */
  readonly close: () => Promise<void>;
}

const closeTimeoutMs = 3_000;

class Sender extends Context.Service<Sender, { readonly push: (span: unknown) => void }>()('orrery/SpanSender') {}

/**
 * Decides by the lower 64 bits of the id, as OpenTelemetry's SDK for Python does, so that a trace is sent whole or not
 * at all.
 */
const isSampled = (traceId: string, share: number): boolean =>
  share === 1 || Number.parseInt(traceId.slice(16), 16) < share * 2 ** 64;

/** The library drops spans silently, so each new kind of failure is told here. */
function collectorFetch({ timeoutMs, warn }: SpanExporterOptions): typeof fetch {
  const told = new Set<string>();
  const tell = (problem: string): void => {
    if (!told.has(problem)) {
      warn?.(`the collector of traces ${problem}, so spans may be lost: check it, and OTEL_EXPORTER_OTLP_*`);
    }
    told.add(problem);
  };
  return async (url, request) => {
    const { signal, ...rest } = request as OutsideRequest;
    const ended = AbortSignal.any([signal!, AbortSignal.timeout(timeoutMs)]);
    const answer = await fetchOutside(String(url), { ...rest, signal: ended }).catch((error: unknown) => {
      if (!signal!.aborted) tell('does not answer');
      throw error;
    });
    const { ok, status, headers } = answer;
    if (!ok) tell(`answers with the status ${status}`);
    // OTLP throttles with 429 or 503, and the library reads Retry-After only with 429.
    return status === 503 && headers.has('retry-after') ? new Response(answer.body, { status: 429, headers }) : answer;
  };
}

export async function openSpanExporter(options: SpanExporterOptions): Promise<SpanExporter> {
  const { url, headers, resource, protocol, compression, sendEveryMs, spansPerRequestMax, sampledShare } = options;
  const described = OtlpResource.make({ attributes: resource });
  const sender = Layer.effect(
    Sender,
    Effect.gen(function* () {
      const serialization = yield* OtlpSerialization.OtlpSerialization;
      return yield* OtlpExporter.make({
        url,
        headers,
        compression,
        label: 'orrery-node',
        exportInterval: sendEveryMs,
        maxBatchSize: spansPerRequestMax,
        shutdownTimeout: closeTimeoutMs,
        body: (spans: OtlpSpan[]) => {
          const data = { resourceSpans: [{ resource: described, scopeSpans: [{ scope, spans }] }] };
          return [serialization.traces(data), Effect.void];
        },
      });
    }),
  );
  const format = protocol === 'http/json' ? OtlpSerialization.layerJson : OtlpSerialization.layerProtobuf;
  const client = FetchHttpClient.layer.pipe(
    Layer.provide(Layer.succeed(FetchHttpClient.Fetch, collectorFetch(options))),
  );
  const parts = Layer.mergeAll(OtlpExporter.layerFlusher, format, client);
  const runtime = ManagedRuntime.make(sender.pipe(Layer.provide(parts)));
  const { push } = await runtime.runPromise(Sender);
  return {
    push: (span) => {
      if (isSampled(span.traceId, sampledShare)) push(otlpSpan(span));
    },
    close: () => runtime.dispose(),
  };
}
