/** IP addresses as text. Between nodes there is only IPv4; `::1` and `::` exist on each machine. */
import { SocketAddress } from 'node:net';

/** A Unix socket has its abstract name or the number of its file as the address, and the port 0. */
export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export const loopbackAddress = '127.0.0.1';
const mappedPrefix = '::ffff:';

export const isIpv6 = (address: string): boolean => address.includes(':');
export const isWildcard = (address: string): boolean => address === '0.0.0.0' || address === '::';
export const isLoopback = (address: string): boolean => address.startsWith('127.') || address === '::1';
export const isBroadcast = (address: string): boolean => ['255.255.255.255', '10.255.255.255'].includes(address);
export const isMulticast = (address: string): boolean => /^(?:22[4-9]\.|23\d\.|ff[\da-f]{2}:)/u.test(address);

/** The shortest form of an address, or undefined if it is none of that family. */
export function canonicalAddress(text: string, family: 4 | 6): string | undefined {
  try {
    return new SocketAddress({ address: text, family: `ipv${family}` }).address;
  } catch {
    return undefined;
  }
}

/** The IPv4 address in one that is mapped to IPv6. Others stay. */
export const unmapped = (address: string): string =>
  address.startsWith(mappedPrefix) && address.includes('.') ? address.slice(mappedPrefix.length) : address;

/** An address as a socket of a family shows it. */
export const shownAddress = (address: string, family: 4 | 6): string =>
  family === 6 && !isIpv6(address) ? mappedPrefix + address : address;

/** Linux sends to its loopback what is addressed to a wildcard. */
export function destinationOf(address: string): string {
  if (!isWildcard(address)) return address;
  return isIpv6(address) ? '::1' : loopbackAddress;
}

export const endpointText = ({ address, port }: Endpoint): string =>
  isIpv6(address) ? `[${address}]:${port}` : `${address}:${port}`;
