/**
 * A node and OpenTelemetry's SDK for Python get the same variables; the protocol library of that project reads what
 * both send. Its Collector takes the traces of a node.
 */
import { execFile, spawnSync } from 'node:child_process';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { gunzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi, type TestContext } from 'vitest';
import { openSpanExporter } from '../../src/live/node/telemetry/span-exporter.ts';
import { readTraceSettings } from '../../src/live/service/configuration/trace-settings.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { isOpen, outputOf, programOrSkip, startServer } from '../support/outside-programs.ts';
import { patiently } from '../support/patience.ts';
import { freePort } from '../support/ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { NodeProcess } from './node-process.ts';

const python = process.env['ORRERY_PYTHON'] ?? 'python3';

/** Sends one span for each trace id among its arguments. */
const sender = `import sys
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.sdk.trace.id_generator import RandomIdGenerator
ids = RandomIdGenerator()
provider = TracerProvider(id_generator=ids)
provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
for trace in sys.argv[1:]:
    ids.generate_trace_id = lambda: int(trace, 16)
    provider.get_tracer('test').start_span('step').end()
provider.shutdown()`;

/**
 * OTLP's JSON differs from that of Protocol Buffers in its ids, which are hexadecimal. Unknown fields are errors here.
 */
const reader = `import base64, json, sys
from google.protobuf.json_format import ParseDict
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest as Request
ids = lambda fields: {k: base64.b64encode(bytes.fromhex(v)).decode() if k.endswith('Id') else v for k, v in fields.items()}
body = sys.stdin.buffer.read()
request = ParseDict(json.loads(body, object_hook=ids), Request()) if 'json' in sys.argv[1] else Request.FromString(body)
[sent] = request.resource_spans
resource = {one.key: one.value.string_value for one in sent.resource.attributes if not one.key.startswith('telemetry.')}
print(json.dumps({'resource': resource, 'traces': [span.trace_id.hex() for span in sent.scope_spans[0].spans]}))`;

interface Received {
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

function read({ path, headers, body }: Received) {
  const { 'content-type': type, 'content-encoding': encoding, 'api-key': key } = headers;
  const text = outputOf(python, ['-c', reader, type!], { input: encoding === 'gzip' ? gunzipSync(body) : body });
  return { path, type, encoding, key, ...(JSON.parse(text) as { resource: Record<string, string>; traces: string[] }) };
}

/** A server for OTLP; `first` reads the first request that it gets, and forgets all. */
async function collector({ skip }: TestContext) {
  const isThere = spawnSync(python, ['-c', 'import opentelemetry.exporter.otlp.proto.http']).status === 0;
  skip(!isThere, `${python} has no opentelemetry-exporter-otlp-proto-http: ORRERY_PYTHON names another Python`);
  const received: Received[] = [];
  const server = createServer(
    (request, response) =>
      void buffer(request).then(
        (body) => {
          received.push({ path: request.url!, headers: request.headers, body });
          response.end();
        },
        () => {},
      ),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  const first = async () => {
    await vi.waitUntil(() => received.length > 0, patiently);
    return read(received.splice(0)[0]!);
  };
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, first };
}

const sendByPython = (env: Record<string, string>, traces: readonly string[]) =>
  promisify(execFile)(python, ['-c', sender, ...traces], { env: { PATH: process.env['PATH'], ...env } });

it('a node names itself, and sends, as the variables say', async (context) => {
  const { url, first } = await collector(context);
  const variables = {
    OTEL_EXPORTER_OTLP_ENDPOINT: `${url}/base/`,
    OTEL_EXPORTER_OTLP_HEADERS: 'api-key=common',
    OTEL_EXPORTER_OTLP_TRACES_HEADERS: 'api-key=a%20b=',
    OTEL_EXPORTER_OTLP_PROTOCOL: 'http/protobuf',
    OTEL_EXPORTER_OTLP_COMPRESSION: 'gzip',
    OTEL_BSP_SCHEDULE_DELAY: '100',
    OTEL_SERVICE_NAME: 'learning',
    // A request below 1 kB is not compressed.
    OTEL_RESOURCE_ATTRIBUTES: `service.name=other, service.instance.id = rack%2C7,city=Z%C3%BCrich,long=${'x'.repeat(1_024)}`,
  };
  await sendByPython(variables, ['1']);
  const { traces: _, ...ofPython } = await first();
  expect(ofPython).toMatchObject({
    path: '/base/v1/traces',
    encoding: 'gzip',
    resource: { 'service.name': 'learning', city: 'Zürich' },
  });

  const { folder } = await writeLiveNetwork(temporaryFolder(), { rounds: 1 });
  const node = new NodeProcess(folder, 'worker-00', [], { ...variables, OTEL_TRACES_SAMPLER: 'xray' });
  await node.says(({ level, message }) => level === 'warn' && message.startsWith('OTEL_TRACES_SAMPLER is ignored'));
  const ofNode = await first();
  expect(ofNode).toMatchObject(ofPython);
  expect([ofNode.resource['orrery.role'], ofNode.traces[0]]).toEqual([
    'worker',
    expect.stringMatching(/^[0-9a-f]{32}$/u),
  ]);
});

it('the sampler keeps the same traces, and they are valid as JSON', async (context) => {
  const { url, first } = await collector(context);
  const variables = {
    OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: `${url}/in`,
    OTEL_TRACES_SAMPLER: 'parentbased_traceidratio',
    OTEL_TRACES_SAMPLER_ARG: '0.25',
    OTEL_BSP_MAX_EXPORT_BATCH_SIZE: '4',
    OTEL_BSP_SCHEDULE_DELAY: '3600000',
  };
  const traces = [...'f0e1d2c3b4a59687'].map((digit) => `${'7'.repeat(16)}${digit.repeat(16)}`).toReversed();
  await sendByPython(variables, traces);
  const ofPython = await first();

  const settings = readTraceSettings(variables);
  const exporter = await openSpanExporter((settings.kind === 'read' ? settings.settings : undefined)!);
  onTestFinished(exporter.close);
  const span = {
    spanId: '2'.repeat(16),
    parentSpanId: '3'.repeat(16),
    name: 'step',
    startUs: 1,
    endUs: 2,
    attributes: { a: 1 },
  };
  const events = [{ name: 'seen', atUs: 1, attributes: { b: 0.5 } }];
  for (const traceId of traces) exporter.push({ ...span, traceId, events, links: [{ traceId, spanId: span.spanId }] });
  expect(ofPython.traces).toHaveLength(4);
  expect(await first()).toMatchObject({ path: '/in', type: 'application/json', traces: ofPython.traces });
});

const encodings = [
  ['http/json', 'none'],
  ['http/protobuf', 'gzip'],
] as const;

it.for(encodings)('the Collector reads %s with compression %s', async ([protocol, compression], context) => {
  const [program, port] = [programOrSkip(context, 'otelcol'), await freePort()];
  const configuration = {
    receivers: { otlp: { protocols: { http: { endpoint: `127.0.0.1:${port}` } } } },
    exporters: { debug: { verbosity: 'detailed' } },
    service: {
      pipelines: { traces: { receivers: ['otlp'], exporters: ['debug'] } },
      telemetry: { metrics: { level: 'none' } },
    },
  };
  const log = await startServer(program, ['--config', `yaml:${JSON.stringify(configuration)}`], () => isOpen(port));
  const { folder } = await writeLiveNetwork(temporaryFolder(), { rounds: 1 });
  const node = new NodeProcess(folder, 'worker-00', [], {
    OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}`,
    OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    OTEL_BSP_SCHEDULE_DELAY: '100',
    OTEL_EXPORTER_OTLP_COMPRESSION: compression,
    OTEL_SERVICE_NAME: 'learning',
    OTEL_RESOURCE_ATTRIBUTES: `city=Z%C3%BCrich,long=${'x'.repeat(1_024)}`,
  });
  await Promise.race([node.exited, vi.waitUntil(() => log().includes('Status code'), patiently)]);
  expect(
    log()
      .split('\n')
      .map((line) => line.trim()),
  ).toEqual(
    expect.arrayContaining([
      '-> service.name: Str(learning)',
      '-> city: Str(Zürich)',
      '-> orrery.role: Str(worker)',
      expect.stringMatching(/^Trace ID +: [0-9a-f]{32}$/u),
      expect.stringMatching(/^Name +: start$/u),
    ]),
  );
});
