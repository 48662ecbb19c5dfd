/**
 * The role `proxy`: a node that faults can strike. Forwarding is the network's job, as it is the transport's on live
 * nodes.
 */
import { defineRole, roleSetup, type RoleDefinition } from '../../authoring/actors/define.ts';
import { proxyProtocol, type ProxyOptions } from '../../protocols/peers/proxy/protocol.ts';

export const proxy: RoleDefinition = defineRole({
  name: 'proxy',
  about: 'Carries all connections of its clients, in the simulator.',
  machine: roleSetup().createMachine({ id: 'proxy', context: {}, initial: 'forwarding', states: { forwarding: {} } }),
  protocols: [proxyProtocol],
  knows: [],
  tasks: [],
  proxies: (config) => config['proxy'] as ProxyOptions,
});
