/** The addresses and disguises of real routes, in a scenario and in the file of a tunnel's end. */

export const carrierNames = ['http1', 'h2', 'websocket', 'sse', 'dns', 'h3'] as const;
export type CarrierName = (typeof carrierNames)[number];

/** Whose TLS and HTTP a client imitates. */
export const looks = ['node', 'chrome', 'firefox'] as const;
export type Look = (typeof looks)[number];

/** What decides the sizes and times of messages. */
export const shapings = ['none', 'cover', 'mimic'] as const;
export type Shaping = (typeof shapings)[number];

export interface CarrierAddress {
  readonly carrier: CarrierName;
  /** Without the brackets of IPv6. */
  readonly host: string;
  readonly port: number;
  /** The path with its first slash. For `dns`, it names the zone. */
  readonly path: string;
}

const zonePath = /^\/(?=.{1,100}$)[a-z\d-]{1,63}(?:\.[a-z\d-]{1,63})*$/u;

export type AddressRead =
  | { readonly kind: 'read'; readonly address: CarrierAddress }
  | { readonly kind: 'refused'; readonly message: string };

/** Reads `h2://host:port/path` or `dns://resolver:port/zone`. */
export function readAddress(text: string): AddressRead {
  const wrong = (advice: string): AddressRead => ({
    kind: 'refused',
    message: `"${text}" is not a carrier's address: ${advice}`,
  });
  if (!URL.canParse(text)) return wrong('write it like h2://example.org:443/feed');
  const url = new URL(text);
  const carrier = carrierNames.find((name) => `${name}:` === url.protocol);
  if (carrier === undefined) {
    return wrong(`begin it with one of ${carrierNames.map((name) => `${name}://`).join(', ')}`);
  }
  if (url.hostname === '' || url.username + url.password + url.search + url.hash !== '') {
    return wrong('give only a host, a port and a path');
  }
  const path = carrier === 'dns' ? url.pathname.toLowerCase() : url.pathname || '/';
  if (carrier === 'dns' && !zonePath.test(path)) {
    return wrong('end it with a zone of at most 100 characters, like /t.example.org');
  }
  const usualPort = carrier === 'dns' ? 53 : 443;
  const port = url.port === '' ? usualPort : Number(url.port);
  return { kind: 'read', address: { carrier, host: url.hostname.replace(/^\[|\]$/gu, ''), port, path } };
}

export const socketKindOf = (carrier: CarrierName): 'TCP' | 'UDP' =>
  carrier === 'dns' || carrier === 'h3' ? 'UDP' : 'TCP';

/** Why a carrier cannot have this look. */
export function whyNoLook(carrier: CarrierName, look: Look): string | undefined {
  if (look === 'node' || ['http1', 'h2', 'sse'].includes(carrier)) return undefined;
  return `The carrier ${carrier} cannot look like ${look}. Use http1, h2 or sse for that`;
}

export interface RouteProblem {
  /** The route's place in its list. */
  readonly index: number;
  readonly key: 'address' | 'looksLike';
  readonly message: string;
}

type Dialled = { readonly address: string; readonly looksLike?: Look };

/** Why one client cannot dial these routes. An undefined entry is no real route. */
export function findDialProblems(routes: readonly (Dialled | undefined)[]): RouteProblem[] {
  // impit keeps the order of HTTP/2's pseudo-headers once for a process, so a second browser would have the wrong one.
  const browser = routes.map((route) => route?.looksLike ?? 'node').find((look) => look !== 'node');

  return routes.flatMap((route, index): RouteProblem[] => {
    if (route === undefined) return [];
    const read = readAddress(route.address);
    if (read.kind === 'refused') return [{ index, key: 'address', message: read.message }];
    if (read.address.port === 0) return [{ index, key: 'address', message: 'port 0 cannot be dialled: name another' }];

    const { looksLike = 'node' } = route;
    const message = whyNoLook(read.address.carrier, looksLike);
    if (message !== undefined) return [{ index, key: 'looksLike', message }];
    if (looksLike === 'node' || looksLike === browser) return [];
    return [{ index, key: 'looksLike', message: `a client can look like only one browser: write ${browser}` }];
  });
}
