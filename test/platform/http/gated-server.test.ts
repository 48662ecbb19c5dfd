/** What needs a service that takes its time: jobs, waiting for a turn, and which connection makes room. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { connect, type AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { GatedServer, bearerOf, callerByToken, type HttpReason } from '../../../src/platform/http/gated-server.ts';
import type { HttpSettings } from '../../../src/platform/http/limits.ts';
import { askOnce } from '../../../tools/bench/abuse/loads.ts';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';

const job = { path: '/job', headers: { authorization: 'Bearer right' } };

async function served(settings: HttpSettings) {
  const [jobs, refusals] = [new Array<ServerResponse>(), new Array<HttpReason>()];
  const { server } = new GatedServer(
    {
      limits: { bodyBytes: 1_000_000 },
      isJob: ({ url }) => url === '/job',
      callerOf: (request) => (callerByToken(bearerOf(request), 'right') === 'owner' ? 'owner' : 'guest'),
      answer: ({ url }, response) => void (url === '/job' ? jobs.push(response) : response.end()),
    },
    {
      settings: { receiveMs: 600_000, ...settings },
      now: () => 0,
      pressure: () => 'processor',
      count: (why) => refusals.push(why),
    },
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const open = async (bytes: string, localAddress = '127.0.0.1') => {
    const socket = connect({ port, host: '127.0.0.1', localAddress })
      .on('error', () => {})
      .resume();
    socket.write(bytes);
    await once(server, bytes === '' ? 'connection' : 'request');
    return socket;
  };
  return { server, port, jobs, refusals, open };
}

const jobOf = (headers = ''): string => `POST /job HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`;

it('answers a third job with QUOTA_EXCEEDED, and frees the jobs of a connection that closes', async () => {
  const { port, jobs, open } = await served({ jobs: 2 });
  const socket = await open(jobOf('Authorization: Bearer right\r\n').repeat(2));
  await expect.poll(() => jobs.length, patiently).toBe(2);
  const { status, body } = await askOnce(port, job);
  expect([status, JSON.parse(body)]).toMatchObject([409, { code: 'QUOTA_EXCEEDED' }]);
  socket.destroy();
  await once(jobs[0]!, 'close');
  const again = [askOnce(port, job), askOnce(port, job)];
  await expect.poll(() => jobs.length, patiently).toBe(4);
  for (const response of jobs.slice(2)) response.end();
  expect(await Promise.all(again)).toMatchObject([{ status: 200 }, { status: 200 }]);
});

it('lets guests wait for their turn under pressure, and refuses only those whose turn is too far', async () => {
  const { port, refusals } = await served({ underPressure: { perSecond: 100, burst: 2 }, waitMs: 35 });
  const answers = await Promise.all(Array.from({ length: 7 }, () => askOnce(port, { path: '/' })));
  expect(answers.map(({ status }) => status).toSorted((a, b) => a - b)).toEqual([200, 200, 200, 200, 200, 503, 503]);
  expect(refusals).toEqual(['processor', 'processor']);
});

it('makes room with a slow body, and not with older requests that are being served', async () => {
  const { port, jobs, refusals, open } = await served({ connections: 3 });
  for (const headers of ['Authorization: Bearer right\r\nContent-Length: 9\r\n', '', 'Content-Length: 9\r\n']) {
    await open(jobOf(headers));
  }
  expect((await askOnce(port, { path: '/' })).status).toBe(200);
  expect(jobs.map(({ req }) => req.socket.destroyed)).toEqual([false, false, true]);
  expect(refusals).toEqual(['connections']);
});

it('takes connections from the address that has too many, before an older one of another', async () => {
  skipWithout('loopbackRange');
  const { port, open } = await served({ connections: 16 });
  const modest = await open('', '127.0.0.2');
  for (let count = 0; count < 40; count += 1) await open('');
  expect((await askOnce(port, { path: '/' })).status).toBe(200);
  modest.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
  expect(String(await once(modest, 'data'))).toMatch(/^HTTP\/1.1 200 /u);
});

it('stops parsing a connection that pipelines too much, and serves the next one', async () => {
  const { server, port, refusals, open } = await served({});
  let parsed = 0;
  server.on('request', () => (parsed += 1));
  const socket = await open(jobOf().repeat(1_000));
  await new Promise((done) => socket.on('close', done));
  expect(refusals).toEqual(['pipelining']);
  expect(parsed).toBeLessThan(40);
  expect((await askOnce(port, { path: '/' })).status).toBe(200);
});

it.each([
  ['no Host', 'GET / HTTP/1.1\r\n\r\n', 400],
  ['an unknown Expect', jobOf('Expect: more\r\n'), 417],
])('counts a request with %s, and parses no flood of them', async (_, bytes, status) => {
  const { refusals, open } = await served({});
  let parsed = 0;
  const count = (): void => void (parsed += 1);
  subscribe('http.server.request.start', count);
  onTestFinished(() => void unsubscribe('http.server.request.start', count));
  const socket = await open('');
  expect(await text(socket.end(bytes.repeat(100)))).toMatch(new RegExp(`^HTTP/1.1 ${status} `, 'u'));
  expect([refusals, parsed]).toEqual([['malformed'], 1]);
});

it.each([
  ['GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n', 200],
  ['GET / HTTP/1.1\r\nHost: localhost\r\n', 408],
  [`${jobOf('Content-Length: 2\r\n')}x`, 408],
])('after a stall of its own, answers %j with %i', async (bytes, status) => {
  const { server, port } = await served({ receiveMs: 100 });
  // The caller writes at once, and the server stalls between accepting and reading.
  const socket = connect(port, '127.0.0.1');
  socket.write(bytes);
  await Promise.all([once(server, 'connection'), once(socket, 'connect')]);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 150);
  expect(await text(socket)).toMatch(new RegExp(`^HTTP/1.1 ${status} `, 'u'));
});

it.each([
  ['answers a request that arrived meanwhile', 'GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n', 2],
  ['closes one that was idle', '', 1],
])('after a stall that outlasts a kept connection, %s', async (_, bytes, answers) => {
  const { server, port } = await served({});
  Object.assign(server, { keepAliveTimeout: 50, keepAliveTimeoutBuffer: 0 });
  const socket = connect(port, '127.0.0.1');
  server.once('request', (_request, response: ServerResponse) =>
    // Timers run between this callback and the next reading of sockets.
    response.once('finish', () =>
      setImmediate(() => {
        socket.write(bytes);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
      }),
    ),
  );
  socket.write('GET / HTTP/1.1\r\nHost: localhost\r\n\r\n');
  expect((await text(socket)).match(/HTTP\/1.1 200/gu)).toHaveLength(answers);
});

it('does not read on in the body of a refused request', async () => {
  const { port } = await served({ underPressure: 'none' });
  const headers = { connection: 'keep-alive', 'transfer-encoding': 'chunked' };
  expect(await askOnce(port, { path: '/', method: 'POST', headers })).toMatchObject({
    status: 503,
    headers: { connection: 'close' },
  });
});

it("serves a new connection's request before the pipelined ones of an older connection", async () => {
  const { server, jobs, open } = await served({});
  const [older, newer] = [await open(''), await open('')];
  older.write(jobOf().repeat(30));
  await once(server, 'request');
  newer.write(jobOf('Newer: yes\r\n'));
  await expect.poll(() => jobs.length, patiently).toBe(31);
  expect(jobs.findIndex(({ req }) => 'newer' in req.headers)).toBeLessThan(30);
});

it('asks for a declared length where the limit of bodies was lowered', async () => {
  const { port } = await served({ bodyBytes: 1_024 });
  const post = async (headers: Record<string, string>) =>
    (await askOnce(port, { path: '/', method: 'POST', headers, body: 'x' })).status;
  expect([await post({}), await post({ 'transfer-encoding': 'chunked' })]).toEqual([200, 413]);
});
