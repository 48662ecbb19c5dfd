import { expect, it, onTestFinished, vi } from 'vitest';
import { openSpanExporter } from '../../../../src/live/node/telemetry/span-exporter.ts';
import { serve, status } from '../../../platform/download/file-server.ts';
import { patienceMs, patiently } from '../../../support/patience.ts';

it('repeats a request to a busy collector, and names each kind of failure once', async () => {
  const busy = status(503, { 'retry-after': '0' });
  const { url, asked } = await serve(busy, busy, status(401));
  const told: string[] = [];
  const exporter = await openSpanExporter({
    url,
    headers: {},
    resource: { 'service.name': 'test' },
    protocol: 'http/json',
    compression: 'none',
    timeoutMs: patienceMs,
    sendEveryMs: patienceMs,
    spansPerRequestMax: 1,
    sampledShare: 1,
    warn: (line) => told.push(line),
  });
  onTestFinished(exporter.close);
  const ids = { traceId: '1'.repeat(32), spanId: '2'.repeat(16), parentSpanId: undefined };
  exporter.push({ ...ids, name: 'step', links: [], startUs: 1, endUs: 2, attributes: {}, events: [] });
  await vi.waitUntil(() => told.length >= 2, patiently);
  expect(told).toEqual([expect.stringContaining('status 503'), expect.stringContaining('status 401')]);
  expect(asked).toHaveLength(3);
});
