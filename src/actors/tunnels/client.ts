/** The role `tunnel-client`: the transport manager, as an actor. */
import { isCarrying } from '../../authoring/actors/carrier.ts';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { role } from '../../authoring/actors/handlers/role.ts';
import { asItWas } from '../../kernel/storage/recovery.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { beginCarrying, scenarioKeys, tunnelActs } from '../../protocols/tunnels/tunnel/acts.ts';
import { ownBatteryOf } from '../../protocols/tunnels/tunnel/options.ts';
import { tunnelCarrier } from './cargo.ts';
import { clientAtStart, Manager, startOf, type ClientState } from './manager.ts';
import { hostedOperations } from './operations.ts';
import { tunnelProtocol } from './protocol.ts';
import type { EndNode, Ticket } from './step.ts';

function stepOf(node: EndNode<ClientState>, work: (manager: Manager) => void): void {
  const manager = new Manager(node, node.state);
  work(manager);
  node.set(manager.commit());
}

const clientRole = role('tunnel-client', {
  immutable: true,
  about:
    'The end of a tunnel that chooses a route, keeps a second one warm, and moves its session when the first falls silent.',
  protocol: tunnelProtocol,
  knows: ['gateway', 'tunnel-server'],
  acts: tunnelActs,
  ticks: true,
  concludes: true,
  state: clientAtStart,
  disk: { joules: 0 },
  start(node, { joules }) {
    node.set(startOf(node.options, node.known['gateway'] ?? [], joules));
    if (node.isCarrying) return node.vault({ what: 'carrying' }, beginCarrying.call({}));
    const [server] = node.known['tunnel-server'] ?? [];
    if (node.options.owner !== 'workload' || server === undefined) return;
    node.vault({ what: 'keys', operation: null }, scenarioKeys.call({ self: node.self, server, clients: [] }));
    node.every(node.options.workload.every, 'tick');
    node.every('1s', 'account');
  },
  timers: {
    wake: (node) => stepOf(node, (manager) => manager.woken()),
    tick: (node) => stepOf(node, (manager) => manager.workload?.tick()),
    account: (node) =>
      stepOf(node, (manager) => {
        manager.observeAccount();
        if (ownBatteryOf(node.options) !== undefined) node.save('joules', manager.state.joules);
      }),
  },
  on: {
    Opened: ({ link }, node) => stepOf(node, (manager) => manager.opened(node.from, link)),
    Refused: ({ link }, node) => stepOf(node, (manager) => manager.closedByRoute(node.from, link, 'refused')),
    Bytes: ({ link, chunks }, node) => stepOf(node, (manager) => manager.received(node.from, link, chunks)),
    Close: ({ link }, node) => stepOf(node, (manager) => manager.closedByRoute(node.from, link, 'closedByRoute')),
    linkDown: ({ peer, reason }, node) => stepOf(node, (manager) => manager.routeDown(peer, reason)),
    sendRefused: ({ to, reason }, node) => stepOf(node, (manager) => manager.routeDown(to, reason)),
    vaultDone: ({ ticket, results }, node) =>
      stepOf(node, (manager) => {
        manager.vaultDone(ticket as Ticket, results[0]!);
        if ((ticket as Ticket).what === 'carrying' && manager.isInRun) node.every('1s', 'account');
      }),
    vaultRefused: ({ ticket, reason }, node) =>
      stepOf(node, (manager) => manager.vaultRefused(ticket as Ticket, reason)),
    deviceRead: ({ device }, node) => stepOf(node, (manager) => manager.deviceRead(device)),
    operation: (event, node) => stepOf(node, (manager) => manager.operate(event)),
  },
});

export const tunnelClient: RoleDefinition = {
  ...clientRole,
  hostedOperations,
  carrier: tunnelCarrier,
  recovery: asItWas,
  sensesDevice(config) {
    const battery = isRecord(config['tunnels']) ? config['tunnels']['battery'] : undefined;
    return battery === 'device' || (battery === undefined && isCarrying(config));
  },
  staysForCalls: ({ tunnels }) => isRecord(tunnels) && tunnels['owner'] !== 'workload',
};
