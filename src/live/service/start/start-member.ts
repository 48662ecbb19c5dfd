/** Starts the transport of a node whose scenario has `machines` or `carry`. No other node loads this module. */
import { placingUnder } from '../../../authoring/protocols/roster/placing.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { MachineRoutes, type Placing } from '../../../kernel/network/machines.ts';
import { openSocketsOf } from '../../../platform/open-sockets.ts';
import { figuresOf } from '../../../scenario/machines/carry.ts';
import { LiveMachine } from '../../node/machine/machine.ts';
import { startMemberTransport } from '../../node/machine/member-transport.ts';
import type { TransportOptions } from '../../node/transport/options.ts';
import type { Transport, TransportHost } from '../../node/transport/transport.ts';
import { straySockets } from '../monitoring/stray-sockets.ts';
import type { LiveNetwork } from '../network/live-network.ts';
import { usesLinks, type MemberLinks } from '../network/member-links.ts';
import { NodeRefused } from '../node-refused.ts';

export interface MemberParts {
  readonly links: MemberLinks | undefined;
  readonly host: TransportHost;
  readonly isDeployed: boolean;
  /** Starts the node's own links to peers, as opposed to routes within a machine or over a carrier. */
  readonly startDirect: (options: TransportOptions) => Promise<Transport>;
}

/** A run kills a process that takes 8 s to stop, and service managers wait 30 s or longer. */
const drainMsMax = { inRun: 4_000, deployed: 20_000 };

export function startMember(network: LiveNetwork, options: TransportOptions, parts: MemberParts): Promise<Transport> {
  const { links, host, isDeployed, startDirect } = parts;
  const { scenario, membership } = network;
  const placing = (): Placing => (membership === undefined ? scenario : placingUnder(membership.roster, scenario));
  const machine = machineOf(network, new MachineRoutes(placing()), options.id, links);
  const routes = machine.ways;
  const hasLinks =
    routes.carrierOver(options.id) === undefined && (membership !== undefined || usesLinks(network, options.id));
  const startLinks = async (events: TransportOptions['events']): Promise<Transport> => {
    // That module loads a part of libp2p, which a passenger does not need.
    const { limitDirectConnections } = await import('../machine/direct-connections.ts');
    return startDirect({ ...limitDirectConnections(network, options), events });
  };
  const observeSockets = (): void => {
    const hosted = [...(links?.machines.keys() ?? [])].flatMap((first) => routes.machineOf(first));
    for (const use of straySockets(network, hosted, openSocketsOf(process.pid))) host.observed('world-link-used', use);
  };
  const isWatched = !isDeployed && network.medium === 'tcp' && routes.carrierOver(options.id) !== undefined;
  return startMemberTransport({
    ...options,
    ways: routes,
    host,
    machine,
    followRoster: () => routes.extend(placing()),
    drainMsMax: isDeployed ? drainMsMax.deployed : drainMsMax.inRun,
    observesLinks: network.scenario.carry !== undefined,
    closing: isWatched ? observeSockets : undefined,
    startDirect: hasLinks ? startLinks : undefined,
  });
}

function machineOf(
  network: LiveNetwork,
  routes: MachineRoutes,
  id: NodeId,
  links: MemberLinks | undefined,
): LiveMachine {
  const { scenario, registry } = network;
  const members = routes.machineOf(id);
  if (links === undefined && members.length > 1) {
    const others = members.filter((member) => member !== id).join(', ');
    throw new NodeRefused(`${id} shares a machine with ${others}: start them together, in one \`orrery node\``);
  }
  const carriers = (scenario.carry ?? []).flatMap((rule) => {
    const carrier = routes.carrierBeside(id, rule.over);
    return carrier === undefined ? [] : [[carrier, figuresOf(rule, scenario, registry)] as const];
  });
  const machine = links?.machines.get(members[0]!) ?? new LiveMachine(routes, new Map(carriers));
  links?.machines.set(members[0]!, machine);
  return machine;
}
