/**
 * From a frame of a link to its TCP segment or UDP datagram. Checksums are not verified: senders leave them to the
 * hardware.
 */
import type { CapturedFrame } from './capture-file.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export const tcpFlags = { fin: 1, syn: 2, reset: 4, ack: 16 } as const;

export interface Packet {
  readonly number: number;
  readonly timeMs: number;
  readonly protocol: 'tcp' | 'udp';
  readonly source: Endpoint;
  readonly destination: Endpoint;
  /** Both are 0 for UDP. */
  readonly sequence: number;
  readonly flags: number;
  /** As much of the payload as was captured. */
  readonly payload: Buffer;
  /** The size of the payload on the wire. */
  readonly payloadBytes: number;
}

/** Why a packet that may be TCP or UDP was not read. */
export type Skipped = 'an IP fragment' | 'cut or malformed headers' | `the unknown link type ${number}`;

export const endpointText = ({ address, port }: Endpoint): string =>
  `${address.includes(':') ? `[${address}]` : address}:${port}`;

export const linkTypes = {
  null: 0,
  ethernet: 1,
  raw: 101,
  loop: 108,
  cooked: 113,
  ipv4: 228,
  ipv6: 229,
  cooked2: 276,
} as const;

/**
 * Of each link type (tcpdump.org/linktypes.html): the size of its header, and the place of the EtherType if it has one.
 */
const links: ReadonlyMap<number, readonly [headerBytes: number, typeAt?: number]> = new Map<
  number,
  readonly [number, number?]
>([
  [linkTypes.ethernet, [14, 12]],
  [linkTypes.cooked, [16, 14]],
  [linkTypes.cooked2, [20, 0]],
  [linkTypes.null, [4]],
  [linkTypes.loop, [4]],
  // 12 and 14 are raw IP in files of older systems.
  [linkTypes.raw, [0]],
  [linkTypes.ipv4, [0]],
  [linkTypes.ipv6, [0]],
  [12, [0]],
  [14, [0]],
]);

const etherTypes = { ipv4: 0x0800, ipv6: 0x86dd, pppoe: 0x8864 };
const vlanTypes: ReadonlySet<number> = new Set([0x8100, 0x88a8, 0x9100]);
const malformed = 'cut or malformed headers';

/** Decodes a captured frame down to its transport. Returns undefined for another protocol, such as ARP or ICMP. */
export function decodePacket(frame: CapturedFrame): Packet | Skipped | undefined {
  const { bytes, linkType } = frame;
  const link = links.get(linkType);
  if (link === undefined) return `the unknown link type ${linkType}`;
  let [at] = link;
  if (bytes.length <= at) return malformed;
  if (link[1] !== undefined) {
    let type = bytes.readUInt16BE(link[1]);
    for (; vlanTypes.has(type) && at + 4 <= bytes.length; at += 4) type = bytes.readUInt16BE(at + 2);
    if (type === etherTypes.pppoe && (bytes[at + 7] === 0x21 || bytes[at + 7] === 0x57)) at += 8;
    else if (type !== etherTypes.ipv4 && type !== etherTypes.ipv6) return undefined;
  }
  const ip = bytes.subarray(at);
  const version = (ip[0] ?? 0) >> 4;
  const carried = version === 4 ? fromIpv4(ip) : version === 6 ? fromIpv6(ip) : malformed;
  return typeof carried === 'string' ? carried : fromTransport(frame, ip, carried);
}

/** What an IP packet carries, and where in the packet that is. */
interface Carried {
  readonly from: string;
  readonly to: string;
  readonly protocol: number;
  readonly start: number;
  readonly end: number;
}

function fromIpv4(ip: Buffer): Carried | Skipped {
  const start = (ip[0]! & 15) * 4;
  if (start < 20 || ip.length < start) return malformed;
  if ((ip.readUInt16BE(6) & 0x3fff) !== 0) return 'an IP fragment';
  const address = (at: number): string => `${ip[at]}.${ip[at + 1]}.${ip[at + 2]}.${ip[at + 3]}`;
  // With segmentation offload the length is 0.
  return { from: address(12), to: address(16), protocol: ip[9]!, start, end: ip.readUInt16BE(2) || ip.length };
}

/** RFC 5952 §4. */
function ipv6Text(ip: Buffer, at: number): string {
  const text = [0, 2, 4, 6, 8, 10, 12, 14].map((offset) => ip.readUInt16BE(at + offset).toString(16)).join(':');
  const zeros = (text.match(/\b0(?::0)+\b/gu) ?? []).reduce(
    (longest, run) => (run.length > longest.length ? run : longest),
    '',
  );
  return zeros === '' ? text : `:${text}:`.replace(`:${zeros}:`, '~').replaceAll(/^:|:$/gu, '').replace('~', '::');
}

/** Hop-by-hop options, routing and destination options (RFC 8200 §4). */
const ipv6Options: ReadonlySet<number> = new Set([0, 43, 60]);

function fromIpv6(ip: Buffer): Carried | Skipped {
  if (ip.length < 40) return malformed;
  let protocol = ip[6]!;
  let start = 40;
  while (ipv6Options.has(protocol)) {
    if (start + 8 > ip.length) return malformed;
    [protocol, start] = [ip[start]!, start + 8 + ip[start + 1]! * 8];
  }
  if (protocol === 44) return 'an IP fragment';
  const length = ip.readUInt16BE(4);
  return { from: ipv6Text(ip, 8), to: ipv6Text(ip, 24), protocol, start, end: length === 0 ? ip.length : 40 + length };
}

function fromTransport(
  { number, timeMs }: CapturedFrame,
  ip: Buffer,
  { from, to, protocol, start, end }: Carried,
): Packet | Skipped | undefined {
  if (protocol !== 6 && protocol !== 17) return undefined;
  const isTcp = protocol === 6;
  const bytes = ip.subarray(start, end);
  const headerBytes = isTcp ? ((bytes[12] ?? 0) >> 4) * 4 : 8;
  if (bytes.length < (isTcp ? 20 : 8) || (isTcp && headerBytes < 20) || end - start < headerBytes) return malformed;
  return {
    number,
    timeMs,
    protocol: isTcp ? 'tcp' : 'udp',
    source: { address: from, port: bytes.readUInt16BE(0) },
    destination: { address: to, port: bytes.readUInt16BE(2) },
    sequence: isTcp ? bytes.readUInt32BE(4) : 0,
    flags: isTcp ? bytes[13]! : 0,
    payload: bytes.subarray(headerBytes),
    payloadBytes: end - start - headerBytes,
  };
}
