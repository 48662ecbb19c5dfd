/** An HTTP client whose TLS and HTTP/2 look like a browser's, through the optional library impit. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { authorityOf, CarrierFailure, type DialOptions } from './carrier.ts';
import type { HttpClient } from './http-clients.ts';

/** The newest browsers that impit has; its plain `chrome` and `firefox` are older. */
const browserVersions = { chrome: 'chrome151', firefox: 'firefox144' } as const;

/** impit limits the time of a whole response, and a pipe is one response. */
const responseMsMax = 0xff_ff_ff_ff;
const connectionsMax = 8;

/** impit keeps what each look first trusted until the process ends, and would verify later servers against that. */
const firstTrusts = new Map<string, string | undefined>();

/**
 * impit has no option for a certificate: it reads the machine's from the environment when a look's first client is
 * made. So the environment is changed for that moment, in which no other JavaScript of this thread runs.
 */
export function trusting<Made>(trust: string | undefined, make: () => Made): Made {
  if (trust === undefined) return make();
  if (!isMainThread) {
    throw new CarrierFailure('bad-options', "With a browser's look, only the main thread can trust a certificate.");
  }
  const before = ['SSL_CERT_FILE', 'SSL_CERT_DIR'].map((name) => [name, process.env[name]] as const);
  const folder = mkdtempSync(join(tmpdir(), 'orrery-trust-'));
  try {
    writeFileSync(join(folder, 'trust.pem'), trust);
    process.env['SSL_CERT_FILE'] = join(folder, 'trust.pem');
    delete process.env['SSL_CERT_DIR'];
    return make();
  } finally {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    rmSync(folder, { recursive: true });
  }
}

/**
 * A proxy on loopback that leads only to the server. impit cannot close its connections or cancel a request, so this
 * side owns the sockets. Naming a proxy also keeps impit from using those of the environment.
 */
async function startProxy(
  { host, port }: CarrierAddress,
  onward: DialOptions['proxy'],
  failed: (error: Error) => void,
): Promise<{ url: string; close(): void }> {
  const sockets = new Set<Socket>();
  const keep = (socket: Socket): Socket => {
    sockets.add(socket);
    return socket.once('close', () => sockets.delete(socket));
  };
  const closed = new AbortController();
  const reachServer = async (): Promise<Socket> => {
    if (onward !== undefined) return keep(await onward.connect({ host, port }, closed.signal));
    const socket = keep(connect({ host, port, noDelay: true }));
    await once(socket, 'connect');
    return socket;
  };

  const proxy = createServer((_, response) => response.destroy())
    .on('connection', keep)
    .on('connect', (_, inner: Socket) => {
      const fail = (error: Error): void => {
        failed(error);
        inner.destroy();
      };
      const relay = (outer: Socket): void => {
        if (inner.destroyed) return void outer.destroy();
        inner.on('error', () => outer.destroy()).write('HTTP/1.1 200 OK\r\n\r\n');
        inner.pipe(outer.on('error', fail)).pipe(inner);
      };
      inner.on('error', () => {}); // `relay` finds it destroyed.
      reachServer().then(relay, fail);
    });
  proxy.maxConnections = connectionsMax;
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  proxy.on('error', failed);
  const close = (): void => {
    closed.abort();
    proxy.close();
    for (const socket of sockets) socket.destroy();
  };
  return { url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`, close };
}

export async function browserClient(
  address: CarrierAddress,
  look: keyof typeof browserVersions,
  { trust, proxy }: Pick<DialOptions, 'trust' | 'proxy'>,
): Promise<HttpClient> {
  const { Impit } = await import('impit').catch(() => {
    throw new CarrierFailure(
      'bad-options',
      `To look like ${look}, a carrier needs the optional package impit. Run: npm install impit`,
    );
  });
  let failure: Error | undefined;
  const { url: proxyUrl, close } = await startProxy(address, proxy, (error) => {
    failure = error;
  });
  try {
    if (firstTrusts.has(look) && firstTrusts.get(look) !== trust) {
      const advice = 'Give every dial the same certificates, joined in one text, or start the process again.';
      throw new CarrierFailure(
        'bad-options',
        `A process can look like ${look} with only one set of trusted certificates. ${advice}`,
      );
    }
    const options = {
      browser: browserVersions[look],
      proxyUrl,
      followRedirects: false,
      vanillaFallback: false,
      timeout: responseMsMax,
    };
    const impit = trusting(trust, () => new Impit(options));
    firstTrusts.set(look, trust);
    const request: HttpClient['request'] = async ({ target, ...rest }) => {
      const { status, body } = await impit
        .fetch(`https://${authorityOf(address)}${target}`, rest)
        .catch((error: Error) => {
          throw failure ?? error;
        });
      return { status, body };
    };
    return { request, close };
  } catch (error) {
    close();
    throw error;
  }
}
