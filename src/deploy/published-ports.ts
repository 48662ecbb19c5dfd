/**
 * Lists the ports of containers that must be reachable from outside a deployment: the ports that sites dial to join,
 * and the ports of real routes.
 */
import type { NodeId } from '../kernel/ids.ts';
import { isLoopback } from '../live/node/control/loopback.ts';
import { isOnion } from '../live/node/proxy/proxy.ts';
import { containerPortOf, publicPlacesOf, type NetworkPlan } from './network-plan.ts';

/** An external port, and the container port to which it is mapped. */
export interface PublishedPort {
  readonly node: NodeId;
  readonly protocol: 'TCP' | 'UDP';
  /** The name or address that is dialled from outside. */
  readonly host: string;
  readonly port: number;
  readonly containerPort: number;
  /** For the port of a system: the only role that dials it. */
  readonly diallingRole?: string;
}

/** One port for each node that sites dial. The list is empty for a network without invitations. */
export function portsForSites(plan: NetworkPlan): PublishedPort[] {
  return [...publicPlacesOf(plan)]
    .filter(([node]) => plan.unlinked?.has(node) !== true)
    .map(([node, place]) => ({ node, protocol: 'TCP', ...place, containerPort: containerPortOf(plan, node) }));
}

/**
 * The ports on which systems listen, such as the routes of tunnels. A port stays unpublished if its host is known only
 * inside the deployment, or if it listens on loopback, as the port of an onion name does.
 */
export function portsOfSystems({ added }: NetworkPlan, isInnerHost: (host: string) => boolean): PublishedPort[] {
  return (added?.ports ?? [])
    .flatMap(({ protocol, port, outside }) => (outside ? [{ ...outside, protocol, port, containerPort: port }] : []))
    .filter(({ host }) => !isInnerHost(host) && !isLoopback(host) && !isOnion(host));
}

/** A paragraph of README.txt that lists ports below a heading; empty without ports. */
export function portsParagraph(heading: string, ports: readonly PublishedPort[]): string[] {
  if (ports.length === 0) return [];
  return ['', heading, ...ports.map(({ node, protocol, host, port }) => `  ${protocol} ${host}:${port}  ${node}`)];
}
