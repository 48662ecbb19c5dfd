/** Which keys the sockets of a node admit in a network with `carry`. A transport dials no other node either. */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { upstreamOf } from '../../../authoring/protocols/roster/placing.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes } from '../../../kernel/network/machines.ts';
import { sharesProtocol } from '../../../scenario/machines/carry.ts';
import { strangeAddresses } from '../../node/strange-addresses.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import type { Guest } from '../../node/transport/roster.ts';
import type { LiveNetwork } from '../network/live-network.ts';

/** No node admits a passenger. Under a signed roster, the carrier beside one talks only to gateways. */
export function directOptionsOf(
  { scenario, registry, membership }: LiveNetwork,
  options: TransportOptions,
): TransportOptions {
  const { id: self, changing, mayTalk, bootstrap = [] } = options;
  const ways = membership?.ways ?? new MachineRoutes(scenario);
  if (membership === undefined || changing === undefined || scenario.carry === undefined) {
    return { ...options, peers: options.peers.filter(({ id }) => ways.carrierOver(id) === undefined) };
  }

  const roleOf = (id: NodeId): RoleDefinition | undefined => registry.roles.get(parseNodeId(id)!.role);
  const carrier = roleOf(scenario.carry[0]!.carriers[0]!)!;
  const isCarrier = (id: NodeId): boolean => roleOf(id)?.carrier !== undefined;
  const isGateway = (id: NodeId): boolean =>
    !isCarrier(id) && roleOf(id) !== undefined && sharesProtocol(roleOf(id)!, carrier);
  const { registrar } = membership;
  const isOfSite = (id: NodeId): boolean => isCarrier(id) && upstreamOf(id, registrar, ways) !== registrar;
  const admitted = <Key extends Guest>(keys: readonly Key[]): Key[] => {
    if (isOfSite(self)) return keys.filter(({ id }) => isGateway(id));
    return keys.filter(({ id }) => ways.carrierOver(id) === undefined && (isGateway(self) || !isOfSite(id)));
  };

  // A gateway forwards for the carriers of guests, so they are among its peers too.
  const guestCarriers = (): Guest[] =>
    isGateway(self) ? membership.matesOfGuests.filter(({ id }) => isCarrier(id)) : [];
  const hasExpired = (peer: NodeId): boolean =>
    guestCarriers().some(({ id, untilMs = Infinity }) => id === peer && untilMs <= Date.now());
  const peers = admitted(changing.peers());
  const unwanted = strangeAddresses(bootstrap, peers);
  return {
    ...options,
    peers,
    bootstrap: bootstrap.filter((address) => !unwanted.includes(address)),
    mayTalk: (peer) => mayTalk?.(peer) !== false && !hasExpired(peer),
    changing: {
      ...changing,
      peers: () => [...admitted(changing.peers()), ...guestCarriers().map((guest) => ({ ...guest, addresses: [] }))],
      guests: () => [...admitted(changing.guests()), ...guestCarriers()],
    },
  };
}
