/** Sends spans to a collector by OTLP over HTTP, in a batch every few seconds; spans that cannot be sent are dropped. */
import * as Context from 'effect/Context';
import * as Layer from 'effect/Layer';
import * as ManagedRuntime from 'effect/ManagedRuntime';
import * as Effect from 'effect/Effect';
import * as FetchHttpClient from 'effect/http/FetchHttpClient';
import * as OtlpExporter from 'effect/observability/OtlpExporter';
import * as OtlpResource from 'effect/observability/OtlpResource';
import * as OtlpSerialization from 'effect/observability/OtlpSerialization';
import { otlpSpan, scope } from './otlp-span.ts';
import type { OtlpSpan } from './otlp-span.ts';
import type { Attributes, StepSpan } from './step-spans.ts';

export interface SpanExporterOptions {
  /** The collector's address for traces. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** The attributes of the process itself. */
  readonly resource: Attributes;
}

export interface SpanExporter {
  readonly push: (span: StepSpan) => void;
  /** Sends the waiting spans, for a few seconds at most. */
  readonly close: () => Promise<void>;
}

const sendEveryMs = 5_000;
const spansPerRequestMax = 1_000;
const closeTimeoutMs = 3_000;

class Sender extends Context.Service<Sender, { readonly push: (span: unknown) => void }>()('orrery/SpanSender') {}

export async function openSpanExporter({ url, headers, resource }: SpanExporterOptions): Promise<SpanExporter> {
  const described = OtlpResource.make({ attributes: resource });
  const sender = Layer.effect(Sender, Effect.gen(function* () {
    const serialization = yield* OtlpSerialization.OtlpSerialization;
    return yield* OtlpExporter.make({
      url, headers,
      label: 'orrery-node',
      exportInterval: sendEveryMs,
      maxBatchSize: spansPerRequestMax,
      shutdownTimeout: closeTimeoutMs,
      body: (spans: OtlpSpan[]) => {
        const data = { resourceSpans: [{ resource: described, scopeSpans: [{ scope, spans }] }] };
        return [serialization.traces(data), Effect.void];
      },
    });
  }));
  const parts = Layer.mergeAll(OtlpExporter.layerFlusher, OtlpSerialization.layerJson, FetchHttpClient.layer);
  const runtime = ManagedRuntime.make(sender.pipe(Layer.provide(parts)));
  const { push } = await runtime.runPromise(Sender);
  return { push: (span) => push(otlpSpan(span)), close: () => runtime.dispose() };
}
