/**
 * Keeps a peer from directing this node into a network where the peer is not. An address that a peer has announced is
 * dialled only if it is public, or lies in the range in which the peer was met.
 */
import ipaddr from 'ipaddr.js';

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
  if (/^(?:\[.*\]|[\d.]+)$/u.test(host)) return rangeOfIp(ipaddr.parse(host.replaceAll(/[[\]]/gu, '')));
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

type Ip = ipaddr.IPv4 | ipaddr.IPv6;

/** RFC 6890. A connection to 0.0.0.0 reaches this machine. */
const localRanges: readonly (readonly [AddressRange, readonly string[]])[] = [
  ['loopback', ['0.0.0.0/8', '127.0.0.0/8']],
  ['link-local', ['169.254.0.0/16', 'fe80::/10']],
  ['private', ['10.0.0.0/8', '100.64.0.0/10', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/6', '64:ff9b:1::/48']],
];

/** The prefixes before an embedded IPv4 address: compatible (with `::` and `::1`), mapped, translated, NAT64 and 6to4. */
const embeddings = ['::/96', '::ffff:0:0/96', '::ffff:0:0:0/96', '64:ff9b::/96', '2002::/16'];

function isWithin(ip: Ip, subnet: string): boolean {
  const [network, bits] = ipaddr.parseCIDR(subnet);
  return ip.kind() === network.kind() && ip.match(network, bits);
}

function rangeOfIp(ip: Ip): AddressRange {
  const embedding = embeddings.find((subnet) => isWithin(ip, subnet));
  if (embedding !== undefined) {
    const prefixBytes = ipaddr.parseCIDR(embedding)[1] / 8;
    return rangeOfIp(ipaddr.fromByteArray(ip.toByteArray().slice(prefixBytes, prefixBytes + 4)));
  }
  return localRanges.find(([, subnets]) => subnets.some((subnet) => isWithin(ip, subnet)))?.[0] ?? 'public';
}
