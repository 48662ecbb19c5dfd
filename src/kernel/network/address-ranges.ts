/**
 * Keeps a peer from directing this node into a network where the peer is not. An address that a peer has announced is
 * dialled only if it is public, or lies in the range in which the peer was met.
 */

export const addressRanges = ['public', 'private', 'link-local', 'loopback'] as const;
export type AddressRange = (typeof addressRanges)[number];

/** Whether a peer's address may be dialed: it is public, or in the range in which the peer was met. */
export const mayDial = (range: AddressRange, metIn: AddressRange): boolean => range === 'public' || range === metIn;

/** The link by which a role tells its transport, which resolves names, that an address was announced. */
export const announcedLink = (address: string, metIn: AddressRange): string => `${address}?met=${metIn}`;

/** `metIn` is undefined for an address of the owner's choice. */
export function readLink(link: string): { readonly address: string; readonly metIn: AddressRange | undefined } {
  const metIn = addressRanges.find((range) => link.endsWith(announcedLink('', range)));
  return { address: metIn === undefined ? link : link.slice(0, link.lastIndexOf('?')), metIn };
}

/**
 * The range of a host, a `HOST:PORT` or a WebSocket URL. A name counts as public unless only a local resolver can know
 * it.
 */
export function rangeOf(address: string): AddressRange {
  const host = canonicalHost(address);
  if (host.startsWith('[')) return rangeOfIpv6(groupsOf(host.slice(1, -1)));
  if (/^[\d.]+$/u.test(host)) return rangeOfIpv4(host.split('.').map(Number));
  if (/(?:^|\.)localhost$/u.test(host)) return 'loopback';
  return /^[^.]+$|\.(?:local|lan|internal|home\.arpa)$/u.test(host) ? 'private' : 'public';
}

/** The URL standard gives one spelling to `0x7f.1`, `2130706433` and `127.0.0.1`. */
function canonicalHost(address: string): string {
  const url =
    URL.parse(`ws://[${address.replace(/%.*/u, '')}]`) ??
    URL.parse(/^ws:(?!\d+$)/iu.test(address) ? address : `ws://${address}`);
  return url?.hostname.replace(/\.$/u, '') ?? '';
}

/** RFC 6890. A connection to 0.0.0.0 reaches this machine. */
function rangeOfIpv4([first = 0, second = 0]: readonly number[]): AddressRange {
  if (first === 127 || first === 0) return 'loopback';
  if (first === 169 && second === 254) return 'link-local';
  const isPrivate = first === 10 || (first === 172 && second >> 4 === 1) || (first === 192 && second === 168);
  const isOfCarrier = first === 100 && second >> 6 === 1;
  return isPrivate || isOfCarrier ? 'private' : 'public';
}

function groupsOf(address: string): number[] {
  const [head = [], tail = []] = address.split('::').map((half) =>
    half
      .split(':')
      .filter((group) => group !== '')
      .map((group) => Number.parseInt(group, 16)),
  );
  return [...head, ...Array.from({ length: 8 - head.length - tail.length }, () => 0), ...tail];
}

/** The groups before an embedded IPv4 address: compatible (with `::` and `::1`), mapped, translated, NAT64 and 6to4. */
const embeddings = [
  [0, 0, 0, 0, 0, 0],
  [0, 0, 0, 0, 0, 0xffff],
  [0, 0, 0, 0, 0xffff, 0],
  [0x64, 0xff9b, 0, 0, 0, 0],
  [0x2002],
];

function rangeOfIpv6(groups: readonly number[]): AddressRange {
  const startsWith = (prefix: readonly number[]): boolean => prefix.every((group, index) => groups[index] === group);
  const embedding = embeddings.find(startsWith);
  const group = groups[embedding?.length ?? 0]!;
  if (embedding !== undefined) return rangeOfIpv4([group >> 8, group & 0xff]);
  if ((group & 0xffc0) === 0xfe80) return 'link-local';
  // Unique local and site-local addresses, and NAT64 for local use.
  return group >= 0xfc00 || startsWith([0x64, 0xff9b, 1]) ? 'private' : 'public';
}
