/** One contract for all HTTP servers. Their clock stands still unless a test moves it. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Pressure } from '../../../src/kernel/network/admission.ts';
import { readHttpSettings, type HttpSettings } from '../../../src/platform/http/limits.ts';
import { askOnce, type Asked } from '../../../tools/bench/abuse/loads.ts';
import { serverCases, startServer } from './servers.ts';

async function served(server: (typeof serverCases)[number], limits: string) {
  const machine: { ms: number; pressure?: Pressure } = { ms: 0 };
  const lines: string[] = [];
  const settings = readHttpSettings(limits) as HttpSettings;
  const options = {
    settings,
    now: () => machine.ms,
    pressure: () => machine.pressure,
    log: (line: string) => void lines.push(line),
  };
  const { port, honest } = await startServer(server, options);
  const ask = (asked: Asked) => askOnce(port, asked);
  const statuses = async (asked: Asked, count: number): Promise<number[]> =>
    (await Promise.all(Array.from({ length: count }, () => ask(asked))))
      .map(({ status }) => status)
      .toSorted((a, b) => a - b);
  const send = async (bytes: string) => {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    onTestFinished(() => void socket.destroy());
    await once(socket, 'connect');
    socket.write(bytes);
    return socket;
  };
  const shaped = (code: string): object => server.shape?.(code) ?? { code };
  return { machine, lines, honest, ask, statuses, send, shaped };
}

const times = (count: number, status: number): number[] => Array.from({ length: count }, () => status);

describe.each(serverCases)('the $name', (server) => {
  it('answers past the published burst with RATE_LIMITED, and serves again after Retry-After', async () => {
    const { machine, honest, ask, statuses, shaped } = await served(server, 'published');
    expect(await statuses(honest, 12)).toEqual([...times(10, 200), 429, 429]);
    const { headers, body } = await ask(honest);
    expect(JSON.parse(body)).toMatchObject(shaped('RATE_LIMITED'));
    machine.ms += 1_000 * Number(headers['retry-after']);
    expect([machine.ms, (await ask(honest)).status]).toEqual([1_000, 200]);
  });

  it('serves an honest caller while slow ones hold every connection, and does not with the controls off', async () => {
    for (const [preset, status] of [
      ['standard', 200],
      ['off', 0],
    ] as const) {
      const { honest, ask, send } = await served(server, `${preset}, connections=8, receive=10m`);
      for (let count = 0; count < 12; count += 1) await send('GET / HTTP/1.1\r\nHost: localhost\r\nSlow: ');
      expect((await ask(honest)).status).toBe(status);
    }
  });

  it('ends a request that is slow, malformed or has large headers or a large body', async () => {
    const { honest, ask, send } = await served(server, 'published, body=1 KiB');
    expect(await text(await send('\0\r\n\r\n'))).toMatch(/^HTTP\/1.1 400 /u);
    const padded = async (bytes: number) =>
      (await ask({ ...honest, headers: { ...honest.headers, pad: 'x'.repeat(bytes) } })).status;
    expect([await padded(7_900), await padded(8_192)]).toEqual([200, 431]);
    const large = await ask({ ...honest, method: 'POST', headers: { ...honest.headers, 'content-length': 1_025 } });
    expect(large.status).toBe(413);
    const hasty = await served(server, 'receive=100ms');
    expect(await text(await hasty.send('GET / HTTP/1.1\r\n'))).toMatch(/^(?:HTTP\/1.1 408 |$)/u);
  });

  it('closes a connection that pipelines without end, and logs a reason once a minute', async () => {
    const { machine, lines, send } = await served(server, 'standard');
    const pipeline = async (): Promise<void> => {
      const socket = await send(`GET ${server.open ?? '/'} HTTP/1.1\r\nHost: localhost\r\n\r\n`.repeat(200));
      await new Promise((done) => socket.resume().on('close', done));
    };
    for (const ms of [0, 1, 2, 60_000]) {
      machine.ms = ms;
      await pipeline();
    }
    const line = 'refused an HTTP caller at 127.0.0.1: pipelining';
    expect(lines).toEqual([line, `${line} (and 2 more since the last such line)`]);
  });
});

describe.each(serverCases.filter(({ change }) => change !== undefined))('the $name, with its token,', (server) => {
  const [tokenless, wrong] = [{}, { authorization: 'Bearer wrong' }].map((headers) => ({
    path: server.change!,
    method: 'POST',
    headers,
  }));

  it('sends the challenge of RFC 6750 with every 401', async () => {
    const { ask } = await served(server, 'standard');
    const answers = [await ask(tokenless!), await ask(wrong!)];
    expect(answers.map(({ status, headers }) => [status, headers['www-authenticate']])).toEqual([
      [401, 'Bearer realm="orrery"'],
      [401, 'Bearer realm="orrery", error="invalid_token"'],
    ]);
  });

  it('greylists and bans a storm of wrong tokens, and still serves all others at that address', async () => {
    const { machine, lines, honest, ask, statuses } = await served(server, 'standard');
    expect(await statuses(wrong!, 110)).toEqual([...times(50, 401), ...times(60, 429)]);
    expect(lines.map((line) => line.split(': ')[1]).toSorted()).toEqual(['banned', 'greylisted', 'wrongToken']);
    const guests = server.open === undefined ? [] : [{ path: server.open }];
    const others = [honest, tokenless!, { ...wrong!, localAddress: '127.0.0.2' }, ...guests];
    const answers = await Promise.all(others.map(ask));
    expect(answers.map(({ status }) => status)).toEqual([200, 401, 401, 200].slice(0, others.length));
    machine.ms = 1_800_000;
    expect((await ask(wrong!)).status).toBe(401);
  });
});

describe.each(serverCases.filter(({ open }) => open !== undefined))('the $name, under pressure,', (server) => {
  it('answers guests with BACKPRESSURE and Retry-After 30 under the published limits', async () => {
    const { machine, honest, ask, shaped } = await served(server, 'published');
    machine.pressure = 'processor';
    const { status, headers, body } = await ask({ path: server.open! });
    expect([status, headers['retry-after']]).toEqual([503, '30']);
    expect(JSON.parse(body)).toMatchObject(shaped('BACKPRESSURE'));
    expect((await ask(honest)).status).toBe(server.read === undefined ? 503 : 200);
  });

  it('refuses no guest by default', async () => {
    const { machine, statuses } = await served(server, 'standard');
    machine.pressure = 'memory';
    expect(await statuses({ path: server.open! }, 30)).toEqual(times(30, 200));
  });
});

it("sends the challenge for the explorer's websocket too", async () => {
  const { ask } = await served(
    serverCases.find(({ name }) => name === 'explorer')!,
    'standard',
  );
  expect(
    await ask({ path: '/api/live?token=wrong', headers: { connection: 'upgrade', upgrade: 'websocket' } }),
  ).toMatchObject({ status: 401, headers: { 'www-authenticate': expect.stringContaining('invalid_token') } });
});

it('answers the probes of a node under pressure, from a banned address and past every rate', async () => {
  const { machine, ask, statuses } = await served(serverCases[0]!, 'published');
  await statuses({ path: '/metrics' }, 120);
  machine.pressure = 'memory';
  expect(await ask({ path: '/metrics' })).toMatchObject({ status: 429, headers: { 'retry-after': '1800' } });
  for (const path of ['/healthz', '/readyz']) {
    for (let round = 0; round < 2; round += 1) expect(await statuses({ path }, 110)).toEqual(times(110, 200));
  }
});
