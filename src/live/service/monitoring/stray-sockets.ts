/** Finds the sockets of a process in a run that none of its nodes may have, so that they lead around a carrier. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { OpenSocket } from '../../../platform/open-sockets.ts';
import type { LiveNetwork } from '../network/live-network.ts';
import { directPeersOf, usesLinks } from '../network/member-links.ts';

/** The data of `world-link-used`. */
export type LinkUse = { readonly to: string; readonly kind: string };

/** `hosted` are all nodes of the process. Only the ports of the run's nodes count. */
export function straySockets(
  network: Pick<LiveNetwork, 'scenario' | 'registry' | 'peers'>,
  hosted: readonly NodeId[],
  sockets: readonly OpenSocket[],
): LinkUse[] {
  const owners = new Map(network.peers.map(({ id, addresses }) => [Number(addresses[0]?.split('/')[4]), id]));
  const linked = hosted.filter((node) => usesLinks(network, node));
  const reached = new Set(linked.flatMap((node) => directPeersOf(network, node)));
  return sockets.flatMap(({ protocol, localPort, remotePort }) => {
    const own = owners.get(localPort);
    const peer = owners.get(remotePort);
    const kind = `${protocol} packet`;
    if (own !== undefined && hosted.includes(own)) {
      return linked.includes(own) ? [] : [{ to: `a caller of port ${localPort}`, kind }];
    }
    return peer === undefined || reached.has(peer) ? [] : [{ to: peer, kind }];
  });
}
