/** The carriers as programs of other makers see them. */
import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { QUICClient } from '@matrixai/quic';
import { Impit } from 'impit';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { ClientHello } from '../../../../src/apps/tunnels/capture/hello.ts';
import { knownClientOf } from '../../../../src/apps/tunnels/capture/known-clients.ts';
import { trusting } from '../../../../src/apps/tunnels/carriers/browser-client.ts';
import { defaultCarrierLimits, parseAddress } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../../../src/apps/tunnels/carriers/certificate.ts';
import { dial } from '../../../../src/apps/tunnels/carriers/dial.ts';
import { nameOf, replyOf } from '../../../../src/apps/tunnels/carriers/dns-messages.ts';
import { http3Client } from '../../../../src/apps/tunnels/carriers/h3.ts';
import { greetingBytes, readGreeting } from '../../../../src/apps/tunnels/carriers/opening.ts';
import { messageBytesMax, recordHeaderBytes } from '../../../../src/apps/tunnels/carriers/pipe.ts';
import type { CarrierName, Look } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { chromiumPath, launchChromium, openPage } from '../../../report/chromium.ts';
import { randomBytes } from '../../../support/random.ts';
import { clientHelloOf } from '../capture/client-hello.ts';
import { addressOf, carries, certificate, forgedTicket, read, serve, validTicket, zone } from './served.ts';

const run = promisify(execFile);
const lacks = (program: string): boolean => spawnSync(program, ['-h']).error !== undefined;

function folderWith(name: string, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-carriers-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, name), text);
  return folder;
}

/** A server that keeps the first bytes of each connection and answers nothing. */
async function silentServer(heard: (bytes: Buffer) => void): Promise<number> {
  const server = createServer((socket: Socket) => {
    let bytes = Buffer.alloc(0);
    socket.on('error', () => undefined).on('data', (chunk) => heard((bytes = Buffer.concat([bytes, chunk]))));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function helloOf(carrier: CarrierName, looksLike: Look): Promise<ClientHello> {
  const stop = new AbortController();
  let hello: ClientHello | undefined;
  const port = await silentServer((bytes) => {
    hello = clientHelloOf(bytes);
    if (hello !== undefined) stop.abort();
  });
  const options = { ticket: validTicket(), trust: certificate.cert, looksLike, signal: stop.signal };
  await expect(dial(addressOf(carrier, port), options)).rejects.toMatchObject({ reason: 'aborted' });
  return hello!;
}

test.each(['http1', 'h2', 'sse'] as const)(
  "the JA4 of %s is a real browser's when asked, and only then",
  async (carrier) => {
    expect(knownClientOf(await helloOf(carrier, 'chrome'))?.ja4).toBe('t13d1516h2_8daaf6152771_806a8c22fdea');
    expect(knownClientOf(await helloOf(carrier, 'firefox'))?.ja4).toBe('t13d1717h2_5b57614c22b0_3cbfd9057e0d');
    expect(knownClientOf(await helloOf(carrier, 'node'))).toBeUndefined();
  },
);

test('proxies of the environment are not used, and its certificates are left as they were', async () => {
  const heard = vi.fn<(bytes: Buffer) => void>();
  const proxy = `http://127.0.0.1:${await silentServer(heard)}`;
  for (const name of ['HTTPS_PROXY', 'https_proxy', 'ALL_PROXY']) vi.stubEnv(name, proxy);
  onTestFinished(() => void vi.unstubAllEnvs());
  const trustSettings = (): unknown => [process.env['SSL_CERT_FILE'], process.env['SSL_CERT_DIR']];
  const before = trustSettings();
  const served = await serve('h2');
  for (const looksLike of ['node', 'chrome'] as const) {
    expect(await carries(await served.pair({ looksLike }))).toBe(true);
  }
  expect(heard).not.toHaveBeenCalled();
  expect(trustSettings()).toEqual(before);
});

test('a trusted certificate for another host is refused by every client', async () => {
  const foreign = await makeCertificate(['elsewhere.test']);
  for (const carrier of ['h2', 'websocket', 'h3'] as const) {
    const served = await serve(carrier, { certificate: foreign });
    await expect(served.dial({ trust: foreign.cert })).rejects.toMatchObject({ reason: 'wrong-certificate' });
  }
  const served = await serve('h2', {}, { looksLike: 'chrome' });
  await expect(served.dial({}, served.address.replace('127.0.0.1', 'localhost'))).rejects.toMatchObject({
    reason: 'wrong-certificate',
  });
  await expect(served.dial({ trust: foreign.cert })).rejects.toThrow(/only one set of trusted certificates/u);
});

test('the HTTP/3 client of impit sees the decoy site, with or without a forged ticket', async () => {
  const page = randomBytes(30_000).toString('hex');
  const served = await serve('h3', { decoyFolder: folderWith('index.html', page) });
  const impit = trusting(certificate.cert, () => new Impit({ http3: true, timeout: 600_000 }));
  const get = async (path: string): Promise<unknown> => {
    const response = await impit.fetch(`https://127.0.0.1:${served.port}${path}`, { forceHttp3: true });
    return [response.status, response.headers.get('content-type'), await response.text()];
  };
  expect(await get('/')).toEqual([200, 'text/html; charset=utf-8', page]);
  expect(await get(`/${zone}?bn1=${forgedTicket().toString('base64url')}`)).toEqual(await get('/elsewhere'));
  expect(served.refusals).toContain('bad-ticket');
});

test('over h3, a page in place of a greeting is a portal, and large requests are refused while a pipe goes on', async () => {
  const served = await serve('h3', { decoyFolder: folderWith(zone, '<html>Please sign in to this network.</html>') });
  const honest = await served.pair();
  await expect(served.dial({ ticket: forgedTicket() })).rejects.toMatchObject({ reason: 'captive-portal' });
  const dialing = {
    ticket: validTicket(),
    trust: certificate.cert,
    limits: defaultCarrierLimits,
    signal: new AbortController().signal,
  };
  const client = await http3Client(parseAddress(served.address), dialing);
  await expect(
    client.request({ method: 'POST', target: '/', headers: {}, body: Buffer.alloc(messageBytesMax + 1) }),
  ).rejects.toBeDefined();
  await expect(
    client.request({ method: 'GET', target: '/', headers: { cookie: 'a'.repeat(20_000) } }),
  ).rejects.toBeDefined();
  expect(served.refusals).toEqual(['bad-ticket', 'too-large', 'too-large']);
  expect(await carries(honest)).toBe(true);
});

test('a client of h3 that allows no control stream is refused, and a pipe goes on', async () => {
  const served = await serve('h3');
  const honest = await served.pair();
  const create = QUICClient.createQUICClient.bind(QUICClient);
  const spy = vi
    .spyOn(QUICClient, 'createQUICClient')
    .mockImplementation((options) => create({ ...options, config: { ...options.config, initialMaxStreamsUni: 0 } }));
  onTestFinished(() => spy.mockRestore());
  await expect(served.dial()).rejects.toMatchObject({ reason: 'unreachable' });
  expect(served.refusals).toEqual(['malformed']);
  expect(await carries(honest)).toBe(true);
});

test.skipIf(lacks('curl')).each([
  ['http1', '1.1'],
  ['h2', '2'],
] as const)('curl visits %s (needs curl)', async (carrier, version) => {
  const { port } = await serve(carrier);
  const trust = join(folderWith('trust.pem', certificate.cert), 'trust.pem');
  const { stdout } = await run('curl', ['-si', '--noproxy', '*', '--cacert', trust, `https://127.0.0.1:${port}/`]);
  expect(stdout).toMatch(new RegExp(`^HTTP/${version} 404.*content-length: 0`, 'su'));
});

test.skipIf(lacks('dig'))('dig opens a session (needs dig)', async () => {
  const { port } = await serve('dns');
  const ticket = validTicket(50);
  const name = nameOf({ kind: 'open', session: randomBytes(16), number: 1, data: ticket }, zone);
  const { stdout } = await run('dig', ['@127.0.0.1', '-p', `${port}`, '+short', name.toUpperCase(), 'TXT']);
  expect(readGreeting(replyOf(JSON.parse(stdout) as string)!.data, ticket)).toBeDefined();
});

test.skipIf(chromiumPath === undefined)(
  'EventSource and WebSocket exchange records with the servers (needs Chromium)',
  async () => {
    const browser = await launchChromium(chromiumPath!);
    onTestFinished(() => browser.close());
    const page = await openPage(browser, { ignoreHTTPSErrors: true });
    for (const carrier of ['sse', 'websocket'] as const) {
      const served = await serve(carrier, { decoyFolder: folderWith('index.html', '<html>A site</html>') });
      const ticket = validTicket();
      await page.goto(`https://127.0.0.1:${served.port}/`);
      const heard = page.evaluate(
        ([target, isEvents, sessionAt]) =>
          new Promise<string>((resolve) => {
            const hello = Uint8Array.of(0, 0, 0, 2, 0, 0, 0, 104, 105);
            if (!isEvents) {
              const socket = new WebSocket(target);
              socket.addEventListener('open', () => socket.send(hello));
              return socket.addEventListener('message', ({ data }) => resolve((data as Blob).text()));
            }
            const events = new EventSource(target);
            return events.addEventListener(
              'message',
              ({ data }) => {
                const session = btoa(atob(data as string).slice(sessionAt))
                  .replaceAll('+', '-')
                  .replaceAll('/', '_')
                  .replaceAll('=', '');
                document.cookie = `__Host-sid=${session}; Secure; Path=/`;
                events.addEventListener('message', (next) => resolve(atob(next.data as string)));
                void fetch(target.split('?')[0]!, { method: 'POST', body: hello });
              },
              { once: true },
            );
          }),
        [`/${zone}?bn1=${ticket.toString('base64url')}`, carrier === 'sse', greetingBytes / 2] as const,
      );
      const pipe = await served.accepted(ticket);
      expect(String(await read(pipe, 2))).toBe('hi');
      pipe.write('welcome');
      expect((await heard).slice(recordHeaderBytes)).toBe('welcome');
    }
  },
);
