/**
 * `fetch` for requests that leave the machine, through the proxy that HTTP_PROXY, HTTPS_PROXY and NO_PROXY name.
 *
 * The variables have no standard. As in curl and Go, a proxy may be written without `http://`, and NO_PROXY may hold
 * ranges of addresses. As in npm, HTTP_PROXY serves for https too where HTTPS_PROXY is not set.
 */
import { BlockList, isIP } from 'node:net';
import type { Dispatcher } from 'undici';

export interface OutsideRequest {
  readonly method?: string;
  readonly headers?: Record<string, string>;
  readonly body?: Uint8Array<ArrayBuffer> | string;
  readonly redirect?: 'follow' | 'manual';
  readonly signal?: AbortSignal;
}

interface Variable {
  readonly name: string;
  readonly value: string;
}

/** A proxy cannot reach this machine under these names. */
const ownNames = 'localhost,127.0.0.1,::1';

/** The connections of the last settings, for the next request. */
let kept: { readonly settings: string; readonly dispatcher: Dispatcher } | undefined;

/** Like `fetch`, but through the proxy that `https_proxy` or `http_proxy` names, except for the hosts of `no_proxy`. */
export async function fetchOutside(url: string | URL, request: OutsideRequest): Promise<Response> {
  const http = variable('http_proxy');
  const https = variable('https_proxy') ?? http;
  if (https === undefined) return fetch(url, request);
  const undici = await import('undici');
  const exempt = variable('no_proxy')?.value ?? '';
  const noProxy = exempt === '*' ? exempt : `${ownNames},${exempt}`;
  // Many proxies allow CONNECT only to port 443, so plain requests are forwarded instead.
  const proxies = { httpProxy: addressOf(http), httpsProxy: addressOf(https), noProxy, proxyTunnel: false };
  const settings = JSON.stringify(proxies);
  if (kept?.settings !== settings) {
    const direct = new undici.Agent();
    const isExempt = inRangesOf(noProxy);
    const dispatcher = new undici.EnvHttpProxyAgent(proxies).compose(
      (dispatch) => (options, handler) =>
        isExempt(new URL(options.origin!).hostname) ? direct.dispatch(options, handler) : dispatch(options, handler),
    );
    kept = { settings, dispatcher };
  }
  const answer = await undici.fetch(url, { ...request, dispatcher: kept.dispatcher }).catch((error: unknown) => {
    const used = new URL(url).protocol === 'https:' ? https : http;
    if (used === undefined || request.signal?.aborted === true) throw error;
    throw new Error(`${innermostWords(error)} (${used.name} names the proxy ${new URL(addressOf(used)).host})`);
  });
  // The types of the web's streams and of Node's differ, although they are one class.
  const body = answer.body as ReadableStream<Uint8Array> | null;
  return new Response(body, { status: answer.status, statusText: answer.statusText, headers: [...answer.headers] });
}

/** The name in lower case comes first, and an empty value counts as none. */
function variable(lowerName: string): Variable | undefined {
  return [lowerName, lowerName.toUpperCase()]
    .map((name) => ({ name, value: process.env[name]?.trim() ?? '' }))
    .find(({ value }) => value);
}

/** Empty for no proxy. The refusal does not repeat the value, which may hold a password. */
function addressOf(proxy: Variable | undefined): string {
  if (proxy === undefined) return '';
  const address = proxy.value.includes('://') ? proxy.value : `http://${proxy.value}`;
  if (/^https?:$/u.test(URL.parse(address)?.protocol ?? '')) return address;
  throw new Error(`${proxy.name} is not the address of an HTTP proxy, such as http://proxy.example.org:3128`);
}

/**
 * Tells whether a host is an address in one of the ranges of a list, such as `10.0.0.0/8`. undici matches the other
 * entries.
 */
function inRangesOf(list: string): (host: string) => boolean {
  const ranges = new BlockList();
  const familyOf = (address: string) => (isIP(address) === 4 ? 'ipv4' : 'ipv6');
  for (const entry of list.split(/[\s,]/u)) {
    const [, address = '', bits] = /^(.+)\/(\d+)$/u.exec(entry) ?? [];
    if (isIP(address) !== 0 && Number(bits) <= (isIP(address) === 4 ? 32 : 128)) {
      ranges.addSubnet(address, Number(bits), familyOf(address));
    }
  }
  return (host) => {
    const address = host.replace(/^\[(.*)\]$/u, '$1');
    return isIP(address) !== 0 && ranges.check(address, familyOf(address));
  };
}

/** `fetch` hides what a proxy answered two causes deep. */
function innermostWords(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? innermostWords(error.cause) : error.message;
}
