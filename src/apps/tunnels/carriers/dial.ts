/** Opens the client's end of any carrier. The native libraries are loaded when a carrier first needs them. */
import type { Duplex } from 'node:stream';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { browserClient } from './browser-client.ts';
import {
  CarrierFailure,
  checkDialOptions,
  defaultCarrierLimits,
  parseAddress,
  portalAdvice,
  type Dialing,
  type DialOptions,
} from './carrier.ts';
import { dialDns } from './dns-dial.ts';
import { http3Client } from './h3.ts';
import { http1Client, http2Client, type HttpClient } from './http-clients.ts';
import { dialOverHttp } from './http-dial.ts';
import { dialWebSocket } from './websocket.ts';

async function httpClientOf(address: CarrierAddress, dialing: Dialing): Promise<HttpClient> {
  const { looksLike = 'node' } = dialing;
  if (looksLike !== 'node') return browserClient(address, looksLike, dialing);
  if (address.carrier === 'h3') return http3Client(address, dialing);
  return address.carrier === 'h2' ? http2Client(address, dialing) : http1Client(address, dialing);
}

async function open(address: CarrierAddress, dialing: Dialing): Promise<Duplex> {
  if (address.carrier === 'dns') return dialDns(address, dialing);
  if (address.carrier === 'websocket') return dialWebSocket(address, dialing);
  return dialOverHttp(address, dialing, await httpClientOf(address, dialing));
}

/** Names an error of Node, OpenSSL or impit. */
function failureOf(address: string, error: unknown): CarrierFailure {
  if (error instanceof CarrierFailure) return error;
  const { name, code = '', message = '' } = error as NodeJS.ErrnoException;
  if (name === 'ProxyFailed') return new CarrierFailure('unreachable', `${address} cannot be reached: ${message}.`);
  if (/CERT|UNABLE_TO_VERIFY|InvalidCertificate/u.test(`${code} ${message}`)) {
    const advice =
      'A captive portal or a censor may be in the way; if the server has a new certificate, trust that one.';
    return new CarrierFailure('wrong-certificate', `${address} showed a certificate that is not trusted. ${advice}`);
  }
  if (/wrong.version.number|packet.length.too.long|InvalidContentType/iu.test(`${code} ${message}`)) {
    return new CarrierFailure('captive-portal', `${address} answered without TLS. ${portalAdvice}`);
  }
  // impit's messages quote the URL, which may hold the ticket.
  const cause =
    message
      .replace(/bn1=[\w-]*/gu, 'bn1=…')
      .replace(/\s+/gu, ' ')
      .slice(0, 200) || code;
  return new CarrierFailure(
    'unreachable',
    `${address} cannot be reached: ${cause}. Check the address and that the server runs.`,
  );
}

/** Resolves when the server has admitted the ticket; rejects with a `CarrierFailure`. */
export async function dial(address: string, options: DialOptions): Promise<Duplex> {
  const parsed = parseAddress(address);
  checkDialOptions(parsed, options);
  const limits = { ...defaultCarrierLimits, ...options.limits };
  const abortError = (): CarrierFailure => new CarrierFailure('aborted', `The dial of ${address} was aborted.`);
  if (options.signal?.aborted === true) throw abortError();
  const failed = new AbortController();
  const { promise, resolve, reject } = Promise.withResolvers<Duplex>();
  const abort = (): void => reject(abortError());
  const timeOut = (): void =>
    reject(new CarrierFailure('timed-out', `${address} did not answer in ${limits.openMs} ms.`));
  const timer = setTimeout(timeOut, limits.openMs);
  options.signal?.addEventListener('abort', abort);
  const opening = open(parsed, { ...options, limits, signal: failed.signal });
  opening.then(resolve, reject);
  try {
    return await promise;
  } catch (error) {
    failed.abort();
    opening.then(
      (pipe) => pipe.destroy(),
      () => undefined,
    );
    throw failureOf(address, error);
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener('abort', abort);
  }
}
