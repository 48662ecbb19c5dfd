/**
 * Decides which of the addresses that a stranger announces may be dialed: public ones, and those of a range in which the
 * stranger was met. So a stranger cannot direct a node into a network that it is not in.
 */
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { Value } from '../../../kernel/codec.ts';
import { addressRanges, rangeOf, type AddressRange } from '../../../kernel/network/address-ranges.ts';
import { isOnionAddress } from '../address-form.ts';
import { hostOf } from '../transport/connection-gater.ts';

/** The IP addresses of a name. */
export type LookUp = (name: string) => Promise<readonly { readonly address: string; readonly family: number }[]>;

/** The most names that are looked up for one stranger, and the most addresses that are tried for each name. */
const namesMax = 4;

const isRelayed = (address: string): boolean => address.includes('/p2p-circuit');

/** The host and port to which a dial of the address opens a socket. */
export const socketOf = (address: string): string => address.split('/').slice(0, 5).join('/');

/** Where the peer of a connection is. `ownHosts` are the addresses of this machine. A relay hides the peer. */
export function rangesMetAt(remote: string, ownHosts: readonly string[]): AddressRange[] {
  const host = hostOf(remote);
  if (host === undefined || isRelayed(remote)) return [];
  return ownHosts.includes(host) ? ['loopback', rangeOf(host)] : [rangeOf(host)];
}

/**
 * Where a stranger is, given the ranges in which a `holder` was met and has `told` that it met the stranger. A holder on
 * another machine can claim no range but its own.
 */
export function rangesThrough(holder: readonly AddressRange[], told: Value | undefined): AddressRange[] {
  const claimed = addressRanges.filter((range) => Array.isArray(told) && told.includes(range));
  if (holder.includes('loopback')) return claimed;
  return holder.filter((range) => claimed.includes(range) || claimed.includes('loopback'));
}

/** A name could resolve to any address, so it passes only where a proxy resolves it. */
export function mayDialAnnounced(address: string, metIn: ReadonlySet<AddressRange>, hasProxy: boolean): boolean {
  const [, kind, host = ''] = address.split('/');
  if (hostOf(address) === undefined && !(hasProxy && ['dns', 'dns4', 'dns6'].includes(kind!))) return false;
  const range = rangeOf(host);
  return range === 'public' || metIn.has(range);
}

/** Replaces names by their IP addresses, so that the address that is judged is the one that is dialed. */
export async function withoutNames(addresses: readonly Multiaddr[], lookUp: LookUp): Promise<Multiaddr[]> {
  const isNamed = (address: Multiaddr): boolean => {
    const text = address.toString();
    return /^\/dns[46]?\//u.test(text) && !isRelayed(text) && !isOnionAddress(text);
  };
  const resolving = addresses
    .filter(isNamed)
    .slice(0, namesMax)
    .map(async (named) => {
      const [, kind, name, ...rest] = named.toString().split('/');
      const found = await lookUp(name!).catch(() => []); // The dial reports that the stranger is unreachable.
      return found
        .filter(({ address, family }) => (kind === 'dns' || kind === `dns${family}`) && !address.includes('%'))
        .slice(0, namesMax)
        .map(({ address, family }) => multiaddr(['', `ip${family}`, address, ...rest].join('/')));
    });
  return [...addresses.filter((address) => !isNamed(address)), ...(await Promise.all(resolving)).flat()];
}
