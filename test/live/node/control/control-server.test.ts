/** The control server: who is answered, who has to show the token, and a description that fits what it says. */
import { request } from 'node:http';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { describe, expect, it, onTestFinished } from 'vitest';
import { trainingWork } from '../../../../src/actors/learning/training-work.ts';
import type { ControlledNode, Health } from '../../../../src/live/node/control/answers.ts';
import { serveControl, type ControlServer } from '../../../../src/live/node/control/control-server.ts';

const token = 'open sesame';

class StillNode implements ControlledNode {
  checks: Health['checks'] = [{ name: 'mailbox', passes: true, words: 'nothing waits' }];
  readonly asked: string[] = [];
  refusal: string | undefined;
  readonly health = () => ({ checks: this.checks });
  readonly readiness = this.health;
  readonly status = () => ({
    node: 'client-00',
    role: 'client',
    scenario: 'calm',
    run: '0123456789ab',
    phase: 'living' as const,
    life: 0,
    states: ['following'],
    round: 3,
    peersConnected: 1,
    mailbox: 0,
    lastStep: '2026-12-17T00:00:00.000Z',
    addresses: [],
    reachable: true,
  });
  readonly peers = () => ({ peers: [{ id: 'aggregator-00', connected: true, relayed: false }] });
  readonly work = () => ({ phase: 'running' as const, round: 3, quality: null });
  readonly metrics = () => '# TYPE orrery_round gauge\norrery_round 3\n';
  readonly startWork = () => {
    this.asked.push('start');
    return this.refusal;
  };
  readonly stopWork = () => {
    this.asked.push('stop');
    return this.refusal;
  };
}

async function served(node: ControlledNode, options: { host?: string; token?: string } = {}): Promise<ControlServer> {
  const server = await serveControl(node, {
    host: options.host ?? '127.0.0.1',
    port: 0,
    token: options.token,
    work: trainingWork,
  });
  onTestFinished(() => server.close());
  return server;
}

const shown = { headers: { authorization: `Bearer ${token}` } };

describe('on loopback', () => {
  it('whoever is on the machine may read, and only the token starts and stops', async () => {
    const node = new StillNode();
    const { address } = await served(node, { token });
    expect(await (await fetch(`${address}/v1/status`)).json()).toEqual(node.status());
    expect(await (await fetch(`${address}/v1/peers`)).json()).toEqual(node.peers());
    const metrics = await fetch(`${address}/metrics`);
    expect(metrics.headers.get('content-type')).toMatch(/^text\/plain/u);
    expect(await metrics.text()).toBe(node.metrics());

    for (const method of ['POST', 'DELETE']) {
      expect((await fetch(`${address}/v1/training`, { method })).status).toBe(401);
      const wrong = { method, headers: { authorization: 'Bearer open barley' } };
      expect((await fetch(`${address}/v1/training`, wrong)).status).toBe(401);
    }
    expect(node.asked).toEqual([]);
    const started = await fetch(`${address}/v1/training`, { method: 'POST', ...shown });
    expect([started.status, await started.json()]).toEqual([202, { phase: 'running', round: 3, accuracy: null }]);
    node.refusal = 'only a client does this';
    const refused = await fetch(`${address}/v1/training`, { method: 'DELETE', ...shown });
    expect([refused.status, await refused.json()]).toEqual([409, { _tag: 'NotPossible', message: node.refusal }]);
    expect(node.asked).toEqual(['start', 'stop']);
  });

  it('without a token nobody changes anything', async () => {
    const { address } = await served(new StillNode());
    const refused = await fetch(`${address}/v1/training`, { method: 'POST', headers: { authorization: 'Bearer ' } });
    expect([refused.status, await refused.text()]).toEqual([401, expect.stringContaining('--token-file')]);
  });

  it.each(['evil.example.org', '127.evil.example.org:7070'])(
    'a page that the name %s brought here is turned away',
    async (host) => {
      const { address } = await served(new StillNode());
      const status = await new Promise((resolve) => {
        request(`${address}/v1/status`, { headers: { host } }, ({ statusCode }) => resolve(statusCode)).end();
      });
      expect(status).toBe(421);
    },
  );

  it('a request with a body is turned away', async () => {
    const { address } = await served(new StillNode());
    expect((await fetch(`${address}/v1/training`, { method: 'POST', body: 'much'.repeat(1_000) })).status).toBe(413);
    expect((await fetch(`${address}/nothing`)).status).toBe(404);
  });
});

it('open to other machines, only probes are answered without the token', async () => {
  const { address } = await served(new StillNode(), { host: '0.0.0.0', token });
  const local = address.replace('0.0.0.0', '127.0.0.1');
  const statusOf = async (path: string, init = {}): Promise<number> => (await fetch(local + path, init)).status;
  expect(await Promise.all(['/healthz', '/readyz'].map((path) => statusOf(path)))).toEqual([200, 200]);
  const guarded = ['/metrics', '/v1/status', '/v1/peers', '/v1/training', '/openapi.json'];
  expect(await Promise.all(guarded.map((path) => statusOf(path)))).toEqual(guarded.map(() => 401));
  expect(await Promise.all(guarded.map((path) => statusOf(path, shown)))).toEqual(guarded.map(() => 200));
});

it('a node that does not pass its checks says which', async () => {
  const node = new StillNode();
  node.checks = [{ name: 'mailbox', passes: false, words: '17 inputs wait' }];
  const { address } = await served(node);
  const answer = await fetch(`${address}/healthz`);
  expect([answer.status, await answer.json()]).toEqual([503, { _tag: 'Unwell', checks: node.checks }]);
});

it('the description is OpenAPI 3.1, and its schemas fit the answers', async () => {
  const node = new StillNode();
  const { address } = await served(node);
  const description = (await (await fetch(`${address}/openapi.json`)).json()) as {
    openapi: string;
    paths: Record<string, Record<string, unknown>>;
    components: { schemas: Record<string, object> };
  };
  expect(description.openapi).toMatch(/^3\.1\./u);
  const paths = Object.entries(description.paths);
  const operations = paths.flatMap(([path, methods]) => Object.keys(methods).map((method) => `${method} ${path}`));
  expect(operations.sort()).toEqual([
    'delete /v1/training',
    'get /healthz',
    'get /metrics',
    'get /openapi.json',
    'get /readyz',
    'get /v1/peers',
    'get /v1/status',
    'get /v1/training',
    'post /v1/training',
  ]);
  const ajv = new Ajv2020({ strict: false });
  expect(ajv.validate(description.components.schemas['Status']!, node.status()), ajv.errorsText()).toBe(true);
});
