/** What visitors, probers and captive portals meet. */
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer as createPlainServer, type IncomingMessage } from 'node:http';
import { createSecureServer } from 'node:http2';
import { request } from 'node:https';
import { connect, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { dial } from '../../../../src/apps/tunnels/carriers/dial.ts';
import { listen } from '../../../../src/apps/tunnels/carriers/listen.ts';
import { readGreeting, sessionCookie, ticketCookie } from '../../../../src/apps/tunnels/carriers/opening.ts';
import { messageBytesMax } from '../../../../src/apps/tunnels/carriers/pipe.ts';
import { freePort } from '../../../support/ports.ts';
import { addressOf, carries, certificate, closed, forgedTicket, read, serve, validTicket, zone } from './served.ts';

const overTcp = ['http1', 'h2', 'sse', 'websocket'] as const;
const bareUpgrade = { connection: 'Upgrade', upgrade: 'websocket' };

interface Asking {
  readonly path?: string;
  readonly headers?: Record<string, string>;
  readonly body?: Buffer | string;
}

async function ask(port: number, { path = `/${zone}`, headers = {}, body }: Asking): Promise<IncomingMessage> {
  const method = body === undefined ? 'GET' : 'POST';
  const asking = request({ host: '127.0.0.1', port, path, method, headers, ca: certificate.cert, agent: false });
  asking.on('error', () => undefined);
  const [response] = (await once(asking.end(body), 'response')) as [IncomingMessage];
  return response.on('error', () => undefined);
}

/** All that a visitor sees, but the date. */
async function visit(
  port: number,
  asking: Asking,
): Promise<{ status: number | undefined; headers: string[]; text: string }> {
  const response = await ask(port, asking);
  const headers = response.rawHeaders.map((part) => part.replace(/.* GMT$/u, ''));
  return { status: response.statusCode, headers, text: (await response.toArray()).join('') };
}

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

describe.each(overTcp)('%s', (carrier) => {
  test('the ticket can travel in each place', async () => {
    const served = await serve(carrier);
    for (const ticketPlace of ['cookie', 'query', 'header', 'body'] as const) {
      if (carrier === 'websocket' && ticketPlace === 'body') continue;
      expect(await carries(await served.pair({ ticketPlace, ticket: validTicket(120) }))).toBe(true);
    }
  });

  test("a prober gets at the carrier's path exactly what it gets at any missing page", async () => {
    const { port, refusals } = await serve(carrier);
    const forged = forgedTicket().toString('base64url');
    const upgrade = { ...bareUpgrade, 'sec-websocket-version': '13', 'sec-websocket-key': `${'A'.repeat(22)}==` };
    const cookie = `${ticketCookie}=${forged}`;
    const probes: Asking[] = [
      {},
      { headers: { cookie } },
      { path: `/${zone}?bn1=${forged}` },
      { headers: { ...upgrade, cookie } },
    ];
    for (const probe of probes) {
      const missing = await visit(port, { ...probe, path: '/elsewhere' });
      expect(missing.status).toBe(404);
      expect(await visit(port, probe)).toEqual(missing);
    }
    const posted = await visit(port, { path: '/elsewhere', body: 'a=b' });
    expect(await visit(port, { body: `bn1=${forged}` })).toEqual(posted);
    expect(await visit(port, { body: 'x', headers: { cookie: `${sessionCookie}=${'A'.repeat(22)}` } })).toEqual(posted);
    expect(new Set(refusals)).toEqual(new Set(['no-ticket', 'bad-ticket', 'unknown-session']));
  });

  test('a captive portal is named, and its redirect is not followed', async () => {
    const asked: string[] = [];
    let status = 0;
    const port = await portOf(
      createSecureServer({ ...certificate, allowHTTP1: true }, ({ url }, response) => {
        asked.push(url);
        response
          .writeHead(status, { location: '/sign-in', 'content-type': 'text/html' })
          .end(`<html>${'Please sign in. '.repeat(9)}</html>`);
      }),
    );
    const dialPortal = (at: number): Promise<unknown> =>
      dial(addressOf(carrier, at), { ticket: validTicket(), trust: certificate.cert });
    for (status of [302, 200, 511]) await expect(dialPortal(port)).rejects.toMatchObject({ reason: 'captive-portal' });
    expect(asked).toEqual(Array.from({ length: 3 }, () => `/${zone}`));
    await expect(dialPortal(await portOf(createPlainServer()))).rejects.toMatchObject({ reason: 'captive-portal' });
  });

  test('a closed port is unreachable, and a silent one times out', async () => {
    const served = await serve(carrier, { admit: () => new Promise(() => undefined) });
    await expect(served.dial({ limits: { openMs: 20 } })).rejects.toMatchObject({ reason: 'timed-out' });
    const closedAddress = addressOf(carrier, await freePort());
    await expect(served.dial({}, closedAddress)).rejects.toMatchObject({ reason: 'unreachable' });
  });
});

test('a server shows a visitor no text that all servers share', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-decoy-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const askings: Asking[] = [{ path: '/' }, { path: '/elsewhere' }, { path: '/', body: 'a=b' }];
  for (const [options, statuses] of [
    [{}, [404, 404, 404]],
    [{ decoyFolder: folder }, [404, 404, 405]],
  ] as const) {
    const { port } = await serve('http1', options);
    const pages = await Promise.all(askings.map((asking) => visit(port, asking)));
    expect(pages).toMatchObject(statuses.map((status) => ({ status, text: '' })));
  }
});

test('the decoy serves a folder, and nothing hidden, linked or outside', async () => {
  const root = mkdtempSync(join(tmpdir(), 'orrery-decoy-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'site/our cats'), { recursive: true });
  const files = {
    secret: 'secret',
    'site/.env': 'secret',
    'site/404.html': 'gone',
    'site/our cats/index.html': 'cats',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(root, name), text);
  symlinkSync(join(root, 'secret'), join(root, 'site/link'));
  const { port } = await serve('http1', { decoyFolder: join(root, 'site') });
  expect(await visit(port, { path: '/our%20cats/?page=2' })).toMatchObject({ status: 200, text: 'cats' });
  for (const path of ['/../secret', '/%2e%2e/secret', '/.env', '/link', '/%']) {
    expect(await visit(port, { path }), path).toMatchObject({ status: 404, text: 'gone' });
  }
  await expect(serve('http1', { decoyFolder: join(root, 'none') })).rejects.toThrow(
    /The decoy site .* cannot be served/u,
  );
});

test.each([
  ['too-large', Buffer.alloc(messageBytesMax + 1)],
  ['malformed', Buffer.from('no record')],
  ['malformed', Buffer.of(0, 0xff, 0xff, 0xff, 0, 0, 0)],
] as const)("an admitted client's body that is %s ends only its own pipe", async (reason, body) => {
  const served = await serve('http1');
  const honest = await served.pair();
  const ticket = validTicket();
  const download = await ask(served.port, { path: `/${zone}?bn1=${ticket.toString('base64url')}` });
  const [greeting] = (await once(download, 'data')) as [Buffer];
  const cookie = `${sessionCookie}=${readGreeting(greeting, ticket)!.toString('base64url')}`;
  await ask(served.port, { headers: { cookie }, body }).catch(() => undefined);
  expect(await closed(await served.accepted(ticket))).not.toBeNull();
  expect(served.refusals).toEqual([reason]);
  expect(await carries(honest)).toBe(true);
});

test('a valid ticket in a broken WebSocket handshake gives its place back', async () => {
  const served = await serve('websocket', { limits: { sessionsMax: 1 } });
  const ticket = validTicket();
  await visit(served.port, { path: `/${zone}?bn1=${ticket.toString('base64url')}`, headers: bareUpgrade });
  expect(await closed(await served.accepted(ticket))).toMatchObject({ reason: 'lost' });
  const { client, server } = await served.pair();
  client.write('x');
  expect(String(await read(server, 1))).toBe('x');
});

test('connections that are too many or too slow are dropped and counted', async () => {
  const full = await serve('h2', { limits: { connectionsMax: 1 } });
  const honest = await full.pair();
  await expect(full.dial()).rejects.toMatchObject({ reason: 'unreachable' });
  expect(full.refusals).toEqual(['too-many-connections']);
  expect(await carries(honest)).toBe(true);
  const hasty = await serve('h2', { limits: { openMs: 10 } });
  await once(connect(hasty.port, '127.0.0.1').resume(), 'close');
  expect(hasty.refusals).toEqual(['too-slow']);
});

test('mistakes in addresses and options say what to do', async () => {
  const ticket = validTicket();
  const admit = (): Promise<undefined> => Promise.resolve(undefined);
  await expect(dial('https://127.0.0.1:1/a', { ticket })).rejects.toThrow(/begin it with one of http1:/u);
  await expect(dial('dns://127.0.0.1:1/', { ticket })).rejects.toThrow(/end it with a zone/u);
  await expect(dial('h2://127.0.0.1:1/a', { ticket: Buffer.alloc(257) })).rejects.toThrow(/1 to 256 bytes/u);
  await expect(dial('h2://127.0.0.1:1/a', { ticket, ticketPlace: 'header' })).rejects.toThrow(/120 bytes/u);
  await expect(dial('websocket://127.0.0.1:1/a', { ticket, looksLike: 'chrome' })).rejects.toThrow(
    /Use http1, h2 or sse/u,
  );
  await expect(dial('websocket://127.0.0.1:1/a', { ticket, ticketPlace: 'body' })).rejects.toThrow(/has no body/u);
  await expect(listen('h2://127.0.0.1:0/a', { admit })).rejects.toThrow(/needs a certificate/u);
  for (const carrier of ['h2', 'dns'] as const) {
    await expect(listen((await serve(carrier)).address, { admit, certificate })).rejects.toThrow(
      /Cannot listen at .*EADDRINUSE/u,
    );
  }
});
