/**
 * Decides which of the addresses that a stranger announces may be dialed: public addresses, and addresses in a range
 * from which the stranger has been connected. A stranger thus cannot direct a node into a network that the stranger is
 * not in.
 */
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Value } from '../../../kernel/codec.ts';
import { addressRanges, rangeOf, type AddressRange } from '../../../kernel/network/address-ranges.ts';
import { isOnionAddress } from '../address-form.ts';
import { hostOf } from '../transport/connection-gater.ts';

/** Resolves a host name to its IP addresses. */
export type LookUp = (name: string) => Promise<readonly { readonly address: string; readonly family: number }[]>;

/** The most names that are looked up for one stranger, and the most addresses that are tried for each name. */
const namesMax = 4;

const isRelayed = (address: string): boolean => address.includes('/p2p-circuit');

/** The host and port to which a dial of the address opens a socket. */
export const socketOf = (address: string): string => address.split('/').slice(0, 5).join('/');

/**
 * The address ranges in which a connection's peer is. `ownHosts` are the addresses of this machine. The list is empty
 * for a relayed connection, because the relay hides the peer.
 */
export function rangesMetAt(remote: string, ownHosts: readonly string[]): AddressRange[] {
  const host = hostOf(remote);
  if (host === undefined || isRelayed(remote)) return [];
  return ownHosts.includes(host) ? ['loopback', rangeOf(host)] : [rangeOf(host)];
}

/**
 * The address ranges of a stranger who is known only through another node, the holder. `holderRanges` are the holder's
 * own ranges, and `reportedRanges` are the ranges in which it claims to have seen the stranger. A holder on another
 * machine can claim only its own ranges.
 */
export function rangesThrough(
  holderRanges: readonly AddressRange[],
  reportedRanges: Value | undefined,
): AddressRange[] {
  const claimed = addressRanges.filter((range) => Array.isArray(reportedRanges) && reportedRanges.includes(range));
  if (holderRanges.includes('loopback')) return claimed;
  return holderRanges.filter((range) => claimed.includes(range) || claimed.includes('loopback'));
}

/**
 * Whether an announced address may be dialed, given the ranges `metIn` in which the stranger was seen. A host name
 * could resolve to any address, so it is allowed only if a proxy resolves it.
 */
export function mayDialAnnounced(address: string, metIn: ReadonlySet<AddressRange>, hasProxy: boolean): boolean {
  const [, kind, host = ''] = address.split('/');
  if (hostOf(address) === undefined && !(hasProxy && ['dns', 'dns4', 'dns6'].includes(kind!))) return false;
  const range = rangeOf(host);
  return range === 'public' || metIn.has(range);
}

/**
 * Replaces host names by their IP addresses, so that the address that is checked is also the address that is dialed.
 */
export async function withoutNames(addresses: readonly Multiaddr[], lookUp: LookUp): Promise<Multiaddr[]> {
  const hasHostName = (address: Multiaddr): boolean => {
    const text = address.toString();
    return /^\/dns[46]?\//u.test(text) && !isRelayed(text) && !isOnionAddress(text);
  };
  const resolving = addresses
    .filter(hasHostName)
    .slice(0, namesMax)
    .map(async (namedAddress) => {
      const [, kind, name, ...rest] = namedAddress.toString().split('/');
      const ipAddresses = await lookUp(name!).catch(() => []); // The dial reports that the stranger is unreachable.
      return ipAddresses
        .filter(({ address, family }) => (kind === 'dns' || kind === `dns${family}`) && !address.includes('%'))
        .slice(0, namesMax)
        .map(({ address, family }) => multiaddr(['', `ip${family}`, address, ...rest].join('/')));
    });
  return [...addresses.filter((address) => !hasHostName(address)), ...(await Promise.all(resolving)).flat()];
}
