/** The checks of the HTTP API, before an operation runs. Its clock stands still unless a test moves it. */
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { text } from 'node:stream/consumers';
import * as Schema from 'effect/Schema';
import { expect, it, onTestFinished, vi } from 'vitest';
import { apiLimits, serveApi } from '../../../src/apps/peers/api-server.ts';
import { bodyBytesMax, type Call } from '../../../src/apps/peers/routes.ts';
import { patiently } from '../../support/patience.ts';

type Asked = { path?: string; method?: string; headers?: OutgoingHttpHeaders; body?: string | Buffer };

async function served(answer = async (_: string, input: unknown): Promise<unknown> => input) {
  const [call, failed, clock] = [vi.fn<typeof answer>(answer), vi.fn<() => void>(), { ms: 0 }];
  const shape = { about: '', input: Schema.Struct({}), result: Schema.Struct({}) };
  const server = await serveApi({
    port: 0,
    token: 'right',
    call: call as Call,
    failed,
    gating: { now: () => clock.ms, pressure: () => undefined },
    operations: [
      { name: 'someThing.set', ...shape },
      { name: 'someThing.get', ...shape, readOnly: true },
    ],
    pageFiles: async () => new Map([['/index.html', { type: 'text/html', bytes: 'page' }]]),
  });
  onTestFinished(server.close);
  const ask = async ({ path = '/v1/some-thing/set', method = 'POST', headers, body }: Asked = {}) => {
    const options = {
      host: '127.0.0.1',
      port: server.port,
      path,
      method,
      headers: { authorization: 'Bearer right', ...headers },
    };
    const response = await new Promise<IncomingMessage>((done, fail) =>
      request(options, done).on('error', fail).end(body),
    );
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  };
  return { ask, call, failed, clock, origin: `http://127.0.0.1:${server.port}` };
}

it('runs an operation for the owner, and serves only the page without the token', async () => {
  const { ask, origin } = await served();
  expect(await ask({ body: '\uFEFF{"a":"é"}', headers: { origin } })).toMatchObject({ status: 200, body: '{"a":"é"}' });
  expect(await ask({ method: 'GET', path: '/v1/some-thing/get' })).toMatchObject({ status: 200, body: '{}' });
  const page = await ask({ method: 'GET', path: '/', headers: { authorization: '' } });
  expect(page.body).toBe('page');
  expect(page.headers['content-security-policy']).toMatch(/^default-src 'none'; script-src 'self';(?!.*unsafe)/u);
});

it.each<[string, number, Asked]>([
  ['a read without a token', 401, { method: 'GET', path: '/v1/some-thing/get', headers: { authorization: '' } }],
  ['a wrong token', 401, { headers: { authorization: 'Bearer hunter2' } }],
  ['another host', 421, { headers: { host: 'rebound.invalid' } }],
  ['another origin', 403, { headers: { origin: 'http://other.invalid' } }],
  ['an opaque origin', 403, { headers: { origin: 'null' } }],
  ['a change by GET', 405, { method: 'GET' }],
  ['an unknown path', 404, { method: 'GET', path: '/assets/../control.json' }],
  ['a query', 400, { path: '/v1/some-thing/set?a=hunter2' }],
  ['broken JSON', 400, { body: '{"password": hunter2' }],
  ['a declared oversize', 413, { headers: { 'content-length': bodyBytesMax + 1 } }],
  ['an undeclared oversize', 413, { headers: { 'transfer-encoding': 'chunked' }, body: ' '.repeat(bodyBytesMax + 1) }],
])('refuses %s with %i', async (_, status, asked) => {
  const { ask, call } = await served();
  const answer = await ask(asked);
  expect(answer.status).toBe(status);
  expect(answer.body).not.toContain('hunter2');
  expect(call).not.toHaveBeenCalled();
});

it("limits the rate, and requests without the token do not use up the owner's", async () => {
  const { ask, clock } = await served();
  for (const [authorization, status] of [
    ['', 401],
    ['Bearer right', 200],
  ] as const) {
    for (let count = 0; count < apiLimits.rate.burst; count += 1) {
      expect((await ask({ headers: { authorization } })).status).toBe(status);
    }
    expect(await ask({ headers: { authorization } })).toMatchObject({ status: 429, headers: { 'retry-after': '1' } });
  }
  clock.ms += 1_000;
  expect((await ask()).status).toBe(200);
});

it('limits the operations under way', async () => {
  const { promise, resolve } = Promise.withResolvers<object>();
  const { ask, call } = await served(() => promise);
  const waiting = Array.from({ length: apiLimits.operationsAtOnce }, () => ask());
  await expect.poll(() => call.mock.calls.length, patiently).toBe(waiting.length);
  expect((await ask()).status).toBe(429);
  resolve({});
  await Promise.all(waiting);
  expect((await ask()).status).toBe(200);
});

it('reports a bug to the log and not to the client', async () => {
  const { ask, failed } = await served(() => Promise.reject(new Error('details')));
  expect(await ask()).toMatchObject({ status: 500, body: expect.not.stringContaining('details') });
  expect(failed).toHaveBeenCalledOnce();
});
