/**
 * Downloads and spans behind Tinyproxy. The servers listen on 127.0.0.2, because 127.0.0.1 is never reached through a
 * proxy.
 */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setDefaultCACertificates } from 'node:tls';
import { promisify } from 'node:util';
import { afterEach, expect, it, onTestFinished, vi, type TestContext } from 'vitest';
import { hubFiles } from '../../src/apps/inference/language-models/hub.ts';
import { openSpanExporter } from '../../src/live/node/telemetry/span-exporter.ts';
import { readTraceSettings } from '../../src/live/service/configuration/trace-settings.ts';
import { download } from '../../src/platform/download/download.ts';
import { fetchOutside } from '../../src/platform/outgoing-http.ts';
import { isOpen, makeCertificate, programOrSkip, startServer } from '../support/outside-programs.ts';
import { patiently } from '../support/patience.ts';
import { freePort } from '../support/ports.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The proxy's connections come from this address, and direct ones do not. */
const ofProxy = '127.0.0.9';
const routeOf = ({ socket }: IncomingMessage): string => (socket.remoteAddress === ofProxy ? 'proxy' : 'direct');

const tellRoute: RequestListener = (request, response) => {
  const location = new URL(request.url!, 'http://any').searchParams.get('to');
  response.writeHead(location === null ? 200 : 302, location === null ? {} : { location }).end(routeOf(request));
};

async function listening(server: Server, host = '127.0.0.2'): Promise<string> {
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  return `${host}:${(server.address() as AddressInfo).port}`;
}

afterEach(() => void vi.unstubAllEnvs());

function setProxies(variables: Readonly<Record<string, string>>): void {
  for (const name of Object.keys(process.env)) if (/_proxy$/iu.test(name)) vi.stubEnv(name, undefined);
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

async function setUp(context: TestContext, answer = tellRoute) {
  const tinyproxy = programOrSkip(context, 'tinyproxy');
  programOrSkip(context, 'openssl');
  const [folder, port] = [temporaryFolder(), await freePort()];
  writeFileSync(
    join(folder, 'proxy.conf'),
    `Listen 127.0.0.1\nPort ${port}\nBind ${ofProxy}\nBasicAuth ann open-sesame\n`,
  );
  await startServer(tinyproxy, ['-d', '-c', join(folder, 'proxy.conf')], () => isOpen(port));
  makeCertificate(folder, 'server', { subject: 'server', names: 'IP:127.0.0.2' });
  const [cert, key] = ['server.crt', 'server.key'].map((name) => readFileSync(join(folder, name), 'utf8'));
  setDefaultCACertificates([cert!]);
  return {
    folder,
    proxy: `http://ann:open%2Dsesame@127.0.0.1:${port}`,
    plain: `http://${await listening(createServer(answer))}`,
    secure: `https://${await listening(createTlsServer({ cert, key }, answer))}`,
  };
}

async function downloaded(url: string): Promise<string> {
  const part = join(temporaryFolder(), 'file.part');
  const patience = { attemptsMax: 1, retryMs: 0, silenceMsMax: 120_000 };
  await download({
    url,
    part,
    bytesMax: 100,
    ...patience,
    signal: new AbortController().signal,
    onProgress() {},
    onRetry() {},
  });
  return readFileSync(part, 'utf8');
}

it('a download takes the route that curl takes', async (context) => {
  const curl = programOrSkip(context, 'curl');
  const { folder, proxy, plain, secure } = await setUp(context);
  const both = { http_proxy: proxy, HTTPS_PROXY: proxy };
  const cases: readonly (readonly [Record<string, string>, string])[] = [
    [{}, 'direct direct'],
    [both, 'proxy proxy'],
    [{ https_proxy: proxy.replace('http://', '') }, 'direct proxy'],
    [{ https_proxy: proxy, HTTPS_PROXY: 'http://127.0.0.1:1' }, 'direct proxy'],
    [{ ...both, NO_PROXY: '*' }, 'direct direct'],
    [{ ...both, no_proxy: 'example.org, 127.0.0.2' }, 'direct direct'],
    [{ ...both, NO_PROXY: '127.0.0.0/30' }, 'direct direct'],
    [{ ...both, NO_PROXY: '127.0.0.4/30,127.0.0.22,::/200' }, 'proxy proxy'],
  ];
  for (const [env, routes] of cases) {
    setProxies(env);
    const words = ['-q', '-sS', '--cacert', join(folder, 'server.crt'), '-w', ' ', plain, secure];
    const ofCurl = await promisify(execFile)(curl, words, { env });
    expect(
      [`${await downloaded(plain)} ${await downloaded(secure)}`, ofCurl.stdout.trim()],
      JSON.stringify(env),
    ).toEqual([routes, routes]);
  }
});

it('HTTP_PROXY alone serves both schemes, but not this machine, and each redirect has its own route', async (context) => {
  const { proxy, plain, secure } = await setUp(context);
  const own = `http://${await listening(createServer(tellRoute), '127.0.0.1')}`;
  setProxies({ HTTP_PROXY: proxy });
  const urls = [plain, secure, own, `${own}/?to=${secure}`, `${secure}/?to=${own}`];
  expect(await Promise.all(urls.map(downloaded))).toEqual(['proxy', 'proxy', 'direct', 'proxy', 'direct']);
});

it('a failure names the proxy, and never its password', async (context) => {
  const { proxy, secure } = await setUp(context);
  const failureWith = (address: string): Promise<string> => {
    setProxies({ HTTPS_PROXY: address });
    return downloaded(secure).catch((error: Error) => error.message);
  };
  const failures = [
    await failureWith(proxy.replace('open', 'shut')),
    await failureWith(`http://ann:sesame@127.0.0.1:${await freePort()}`),
    await failureWith('ftp://ann:sesame@127.0.0.1'),
  ];
  expect(failures).toEqual([
    expect.stringMatching(/40[17].*\(HTTPS_PROXY names the proxy 127\.0\.0\.1:\d+\)$/u),
    expect.stringMatching(/ECONNREFUSED.*\(HTTPS_PROXY names the proxy/u),
    expect.stringContaining('HTTPS_PROXY is not the address of an HTTP proxy'),
  ]);
  expect(failures.join()).not.toContain('sesame');
  setDefaultCACertificates([]);
  expect(await failureWith(proxy)).toContain('self-signed certificate');
  await expect(fetchOutside(secure, { signal: AbortSignal.abort() })).rejects.toMatchObject({ name: 'AbortError' });
});

it('the files of a language model and the spans of a node go through the proxy', async (context) => {
  const asked = new Set<string>();
  // Git's digest of the text `{}`.
  const headers = {
    'x-repo-commit': 'c'.repeat(40),
    etag: '"9e26dfeeb6e641a33dae4961196235bdb965b21b"',
    'content-length': 2,
  };
  const { folder, proxy, secure } = await setUp(context, (request, response) => {
    asked.add(`${request.method} ${routeOf(request)}`);
    response.writeHead(200, headers).end('{}');
  });
  setProxies({ HTTPS_PROXY: proxy });
  const files = await hubFiles(
    { repository: 'a/b', revision: 'main' },
    { environment: { HF_ENDPOINT: secure, XDG_CACHE_HOME: folder } },
  );
  expect(readFileSync((await files('config.json', 100))!, 'utf8')).toBe('{}');

  const read = readTraceSettings({ OTEL_EXPORTER_OTLP_ENDPOINT: secure, OTEL_BSP_SCHEDULE_DELAY: '10' });
  const exporter = await openSpanExporter((read.kind === 'read' ? read.settings : undefined)!);
  onTestFinished(exporter.close);
  const ids = { traceId: '1'.repeat(32), spanId: '2'.repeat(16), parentSpanId: undefined };
  exporter.push({ ...ids, name: 'step', links: [], startUs: 1, endUs: 2, attributes: {}, events: [] });
  await vi.waitUntil(() => asked.size === 3, patiently);
  expect([...asked]).toEqual(['HEAD proxy', 'GET proxy', 'POST proxy']);
});
