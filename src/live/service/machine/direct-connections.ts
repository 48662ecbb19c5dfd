/**
 * Decides with which nodes a node may have a direct connection in a network with `carry`. A transport neither accepts
 * nor dials any other node.
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { upstreamOf } from '../../../authoring/protocols/roster/placing.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import { sharesProtocol } from '../../../scenario/machines/carry.ts';
import { strangeAddresses } from '../../node/strange-addresses.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import type { Guest } from '../../node/transport/roster.ts';
import type { LiveNetwork } from '../network/live-network.ts';

/**
 * Removes from a transport's options the peers with which the node must have no direct connection. A node that is
 * reached through a carrier gets none. In a network with invitations, the carrier on the machine of a site connects
 * only to gateways, which are the nodes that forward for carriers.
 */
export function limitDirectConnections(
  { scenario, registry, membership }: LiveNetwork,
  options: TransportOptions,
): TransportOptions {
  const { id: self, changing, mayTalk, bootstrap = [] } = options;
  const routes = membership?.ways ?? new MachineRoutes(scenario);
  const isCarried = (id: NodeId): boolean => routes.carrierOver(id) !== undefined;
  if (membership === undefined || changing === undefined || scenario.carry === undefined) {
    return { ...options, peers: options.peers.filter(({ id }) => !isCarried(id)) };
  }

  const roleOf = (id: NodeId): RoleDefinition | undefined => registry.roles.get(parseNodeId(id)!.role);
  const carrierRole = roleOf(scenario.carry[0]!.carriers[0]!)!;
  const isCarrier = (id: NodeId): boolean => roleOf(id)?.carrier !== undefined;
  const isGateway = (id: NodeId): boolean =>
    !isCarrier(id) && roleOf(id) !== undefined && sharesProtocol(roleOf(id)!, carrierRole);
  const { registrar } = membership;
  const isCarrierOfSite = (id: NodeId): boolean => isCarrier(id) && upstreamOf(id, registrar, routes) !== registrar;
  const keepAllowed = <Key extends Guest>(keys: readonly Key[]): Key[] => {
    if (isCarrierOfSite(self)) return keys.filter(({ id }) => isGateway(id));
    return keys.filter(({ id }) => !isCarried(id) && (isGateway(self) || !isCarrierOfSite(id)));
  };

  // A gateway forwards for the carriers of guests, so they are among its peers too.
  const guestCarriers = (): Guest[] =>
    isGateway(self) ? membership.matesOfGuests.filter(({ id }) => isCarrier(id)) : [];
  const hasExpired = (peer: NodeId): boolean =>
    guestCarriers().some(({ id, untilMs = Infinity }) => id === peer && untilMs <= Date.now());
  const peers = keepAllowed(changing.peers());
  const addressesOfOthers = strangeAddresses(bootstrap, peers);
  return {
    ...options,
    peers,
    bootstrap: bootstrap.filter((address) => !addressesOfOthers.includes(address)),
    mayTalk: (peer) => mayTalk?.(peer) !== false && !hasExpired(peer),
    changing: {
      ...changing,
      peers: () => [...keepAllowed(changing.peers()), ...guestCarriers().map((guest) => ({ ...guest, addresses: [] }))],
      guests: () => [...keepAllowed(changing.guests()), ...guestCarriers()],
    },
  };
}
