/**
 * Replaces a relayed connection by a direct one: where the peer can be dialed, this node dials it. This is
 * the unilateral connection upgrade of DCUtR (https://github.com/libp2p/specs/blob/master/relay/DCUtR.md),
 * which needs no message between the two.
 */
import type { Connection, Libp2p, PeerId } from '@libp2p/interface';
import { CODE_P2P, multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import type { DialParts } from './dial.ts';
import type { KnownPeer } from './roster.ts';

/**
 * The addresses of a node that others can dial without a relay. A node that listens on all interfaces also
 * lists its loopback address, at which other machines would reach themselves; it is kept only where there is
 * no other address, as among the nodes of one machine.
 */
export function directOnes(addresses: readonly Multiaddr[]): readonly Multiaddr[] {
  const direct = addresses.filter((address) => !address.toString().includes('/p2p-circuit'));
  const outside = direct.filter((address) => !/^\/ip4\/127\.|^\/ip6\/::1\//u.test(address.toString()));
  return outside.length > 0 ? outside : direct;
}

/** Adds the expected peer id to all addresses: libp2p would otherwise accept the peer that an address names. */
export const namedAs = (peer: PeerId, addresses: readonly Multiaddr[]): Multiaddr[] =>
  addresses.map((address) => address.decapsulateCode(CODE_P2P).encapsulate(`/p2p/${peer.toString()}`));

/**
 * Dials one more connection to a peer, at the given addresses, although there may be one already. Rejects
 * where that peer does not answer.
 */
export function dialAgain(
  node: Libp2p,
  peer: PeerId,
  addresses: readonly Multiaddr[],
  signal: AbortSignal,
): Promise<Connection> {
  return node.dial(namedAs(peer, addresses), { signal, force: true });
}

/** Whether the peer could be dialed. libp2p announces the new connection. */
export async function dialBack(parts: DialParts, { peerId, addresses, rank }: KnownPeer): Promise<boolean> {
  const { node, directory, limits, turns, over, hasProxy } = parts;
  if (hasProxy) return false;
  const known = (): readonly Multiaddr[] =>
    directOnes([...directory.addressesOf(peerId), ...addresses.map((address) => multiaddr(address))]);
  if (known().length === 0) await directory.ask(peerId);
  if (known().length === 0) return false;
  await turns.begin(rank);
  try {
    const direct = (await parts.resolve?.(known())) ?? known();
    await dialAgain(node, peerId, direct, AbortSignal.any([over, AbortSignal.timeout(limits.dialTimeoutMs)]));
    return true;
  } catch {
    return false;
  } finally {
    turns.end();
  }
}
