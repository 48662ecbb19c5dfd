/** The address of a SOCKS5 proxy (RFC 1928), with an optional user name and password (RFC 1929). */

export interface Endpoint {
  /** A name or an IP address, without brackets. */
  readonly host: string;
  readonly port: number;
}

export interface Proxy extends Endpoint {
  /** Without credentials, so it may be shown. */
  readonly url: string;
  /** A function, so that printing or serialising a proxy cannot reveal them. */
  readonly credentials?: () => { readonly userId: string; readonly password: string };
}

/** The text of a proxy is invalid. The message never quotes that text, which may hold a password. */
export class InvalidProxy extends Error {
  override readonly name = 'InvalidProxy';

  constructor(problem: string) {
    super(`the address of the proxy ${problem}: write socks5://HOST:PORT, such as socks5://127.0.0.1:9050 for Tor`);
  }
}

/** SOCKS5 gives a name, a user or a password one byte for its length. */
const fieldBytesMax = 255;

/** The host of a URL, without the brackets of an IPv6 address. */
export const hostOf = (url: URL): string => url.hostname.replaceAll(/[[\]]/gu, '');

export const endpointText = ({ host, port }: Endpoint): string => `${host.includes(':') ? `[${host}]` : host}:${port}`;

export const isOnion = (host: string): boolean => /\.onion\.*$/iu.test(host);

export const isEndpoint = ({ host, port }: Endpoint): boolean =>
  host.length <= fieldBytesMax && /^[\w.:-]+$/u.test(host) && port > 0;

/** Parses `socks5://[USER:PASSWORD@]HOST:PORT`. `socks5h` means the same, because the proxy always resolves names. */
export function parseProxy(text: string): Proxy {
  const url = URL.parse(text);
  if (url === null) throw new InvalidProxy('is not a URL');
  if (url.protocol !== 'socks5:' && url.protocol !== 'socks5h:') {
    throw new InvalidProxy('does not begin with socks5://');
  }
  if (url.pathname.length > 1 || url.search !== '' || url.hash !== '') throw new InvalidProxy('goes on after the port');
  const endpoint = { host: hostOf(url), port: Number(url.port) };
  if (!isEndpoint(endpoint)) throw new InvalidProxy('lacks a valid host or port');
  const proxy = { ...endpoint, url: `socks5://${endpointText(endpoint)}` };
  if (url.username === '' && url.password === '') return proxy;
  const credentials = { userId: credentialOf(url.username), password: credentialOf(url.password) };
  return { ...proxy, credentials: () => credentials };
}

function credentialOf(encoded: string): string {
  let text: string;
  try {
    text = decodeURIComponent(encoded);
  } catch {
    throw new InvalidProxy('has a % in its credentials that is not written as %25');
  }
  if (Buffer.byteLength(text) > fieldBytesMax) {
    throw new InvalidProxy(`has a user name or password of more than ${fieldBytesMax} bytes`);
  }
  return text;
}
