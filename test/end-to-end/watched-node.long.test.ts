/** Live nodes as their operators see them: a training started and stopped over HTTP, metrics, health and traces. */
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { outputOf, programOrSkip } from '../support/outside-programs.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { NodeProcess } from './node-process.ts';

const token = 'a-token-that-nobody-guesses';

/** Where the control server of a node is, by its own word. */
async function addressOf(node: NodeProcess): Promise<string> {
  const { message } = await node.says((line) => line.message.startsWith('status, health and metrics at '));
  return message.split(' ').at(-1)!;
}

interface ReceivedSpan {
  readonly traceId: string;
  readonly spanId: string;
  readonly name: string;
  readonly links: readonly { readonly traceId: string; readonly spanId: string }[];
  readonly attributes: readonly { readonly key: string; readonly value: { readonly stringValue?: string } }[];
}

/** A collector that keeps the spans it is sent. */
async function collector(): Promise<{ readonly url: string; readonly spans: ReceivedSpan[] }> {
  const spans: ReceivedSpan[] = [];
  const server = createServer((request, response) => {
    const pieces: Buffer[] = [];
    request.on('data', (piece: Buffer) => pieces.push(piece));
    request.on('end', () => {
      const data = JSON.parse(Buffer.concat(pieces).toString()) as {
        resourceSpans: { scopeSpans: { spans: ReceivedSpan[] }[] }[];
      };
      const scopes = data.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans);
      if (request.url === '/v1/traces') spans.push(...scopes.flatMap((scope) => scope.spans));
      response.end('{}');
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, spans };
}

it('a client starts a training and stops it when it is asked, and every node can be watched meanwhile', async () => {
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), {
    rounds: 100_000,
    settings: { control: '127.0.0.1:0' },
  });
  writeFileSync(join(folder, 'token'), `${token}\n`, { mode: 0o600 });
  const { url, spans } = await collector();
  const flags = (id: string): string[] => (id === 'client-00' ? ['--start', 'demand', '--token-file', 'token'] : []);
  const running = new Map(
    nodes.map((id) => [id, new NodeProcess(folder, id, flags(id), { OTEL_EXPORTER_OTLP_ENDPOINT: url })]),
  );
  const client = running.get('client-00')!;
  const address = await addressOf(client);
  await client.says(({ message }) => message === 'is idle until it is asked to start');
  expect(await (await fetch(`${address}/v1/status`)).json()).toMatchObject({
    node: 'client-00',
    phase: 'resting',
    life: null,
  });

  const asked = { headers: { authorization: `Bearer ${token}` } };
  expect((await fetch(`${address}/v1/training`, { method: 'POST', ...asked })).status).toBe(202);
  const aggregator = running.get('aggregator-00')!;
  await aggregator.says(({ message, data }) => message === 'round-closed' && data?.['round'] === 3);
  const ofAggregator = await addressOf(aggregator);
  expect((await fetch(`${ofAggregator}/healthz`)).status).toBe(200);
  expect((await fetch(`${ofAggregator}/readyz`)).status).toBe(200);
  expect(await (await fetch(`${ofAggregator}/v1/training`)).json()).toMatchObject({
    phase: 'running',
    accuracy: expect.any(Number),
  });
  const metrics = await (await fetch(`${ofAggregator}/metrics`)).text();
  expect(metrics).toMatch(/^orrery_inputs_total\{kind="UpdateSubmitted"\} [1-9]/mu);
  expect(metrics).toMatch(/^orrery_save_duration_seconds_count [1-9]/mu);
  expect(metrics).toMatch(/^orrery_peers_connected [1-9]/mu);

  expect((await fetch(`${address}/v1/training`, { method: 'DELETE', ...asked })).status).toBe(202);
  const stopped = await client.says(({ message }) => message === 'client-finished');
  expect(stopped.data).toMatchObject({ stopped: true });
  expect(await Promise.all([...running.values()].map((node) => node.signal('SIGTERM')))).toEqual([0, 0, 0, 0, 0]);
  expect(JSON.stringify([...running.values()].map(({ lines, rest }) => [lines, rest]))).not.toContain(token);

  const byId = new Map(spans.map((span) => [`${span.traceId} ${span.spanId}`, span]));
  const update = spans.find(({ name, links }) => name === 'UpdateSubmitted' && links.length > 0)!;
  const sender = byId.get(`${update.links[0]!.traceId} ${update.links[0]!.spanId}`);
  const frame = update.attributes.find(({ key }) => key === 'orrery.frame')!.value.stringValue;
  expect(JSON.stringify(sender)).toContain(frame);
});

it('promtool finds nothing wrong with the metrics of any role', async (context) => {
  const promtool = programOrSkip(context, 'promtool');
  const { folder, nodes } = await writeLiveNetwork(temporaryFolder(), {
    rounds: 100_000,
    settings: { control: '127.0.0.1:0' },
  });
  const running = new Map(nodes.map((id) => [id, new NodeProcess(folder, id)]));
  await running.get('aggregator-00')!.says(({ message }) => message === 'round-closed');
  for (const node of running.values()) {
    const input = await (await fetch(`${await addressOf(node)}/metrics`)).text();
    expect(input).toContain('orrery_step_duration_seconds_bucket');
    expect(outputOf(promtool, ['check', 'metrics'], { input })).toBe('');
  }
});
