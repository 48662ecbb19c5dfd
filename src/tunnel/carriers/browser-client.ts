/** An HTTP client whose TLS and HTTP/2 look like a browser's, through the optional library impit. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';
import { authorityOf, CarrierFailure } from './carrier.ts';
import type { CarrierAddress } from './carrier.ts';
import type { HttpClient } from './http-clients.ts';

/** The newest browsers that impit has; its plain `chrome` and `firefox` are older. */
export const browserVersions = { chrome: 'chrome151', firefox: 'firefox144' } as const;

/** impit limits the time of a whole response, and a pipe is one response. */
const responseMsMax = 0xff_ff_ff_ff;

const proxyVariables = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy', 'ALL_PROXY', 'all_proxy'];

/**
 * impit has no option for a certificate or against proxies: it reads both from the environment when a client is made. So the
 * environment is changed for that moment, in which no other JavaScript of this thread runs.
 */
export function withOwnEnvironment<Made>(trust: string | undefined, make: () => Made): Made {
  if (!isMainThread) throw new CarrierFailure('bad-options', 'A carrier can look like a browser only in the main thread. Dial from there.');
  const names = trust === undefined ? proxyVariables : [...proxyVariables, 'SSL_CERT_FILE', 'SSL_CERT_DIR'];
  const before = names.map((name) => [name, process.env[name]] as const);
  const folder = trust === undefined ? undefined : mkdtempSync(join(tmpdir(), 'orrery-trust-'));
  try {
    for (const name of names) delete process.env[name];
    if (folder !== undefined && trust !== undefined) {
      writeFileSync(join(folder, 'trust.pem'), trust);
      process.env['SSL_CERT_FILE'] = join(folder, 'trust.pem');
    }
    return make();
  } finally {
    for (const [name, value] of before) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    if (folder !== undefined) rmSync(folder, { recursive: true });
  }
}

export async function browserClient(address: CarrierAddress, look: keyof typeof browserVersions, trust?: string): Promise<HttpClient> {
  const { Impit } = await import('impit').catch(() => {
    throw new CarrierFailure('bad-options', `To look like ${look}, a carrier needs the optional package impit. Run: npm install impit`);
  });
  const options = { browser: browserVersions[look], followRedirects: false, vanillaFallback: false, timeout: responseMsMax };
  const impit = withOwnEnvironment(trust, () => new Impit(options));
  const open = new Set<AbortController>();
  return {
    request: async ({ target, ...request }) => {
      const stop = new AbortController();
      open.add(stop);
      const response = await impit.fetch(`https://${authorityOf(address)}${target}`, { ...request, signal: stop.signal });
      async function* body(): AsyncGenerator<Uint8Array> {
        yield* response.body;
        open.delete(stop);
      }
      return { status: response.status, body: body() };
    },
    close: () => {
      for (const stop of open) stop.abort();
    },
  };
}
