/** The users of a Raft cluster: clients with commands, and an operator who changes its members. */
import { Count, role, withDefault, type NodeId } from 'orrery';
import { progress, raft } from './protocol.ts';

/** Sends one command at a time to the server that answered last, and after a time-out to all servers. */
export const client = role('client', {
  protocol: raft,
  knows: ['server'],
  options: { commands: withDefault(Count, 24) },
  properties: [progress],
  concludes: true,
  state: { answered: 0, leader: null as NodeId | null },
  start: (node) => node.after(Math.floor(500_000 * (1 + node.random())), 'request'),
  timers: {
    request(node) {
      const { answered, leader } = node.state;
      node.send(leader ?? node.known.server, 'Request', { command: `${node.self} #${answered + 1}` });
      node.set({ leader: null });
      node.after('500ms', 'request');
    },
  },
  on: {
    Reply({ command }, node) {
      const answered = node.state.answered + 1;
      if (command !== `${node.self} #${answered}`) return;
      node.set({ answered, leader: node.from });
      if (answered < node.options.commands) return node.after(Math.ceil(500_000 * node.random()), 'request');
      node.observe('finished', {});
      node.finish();
    },
  },
});

/** Keeps asking for a cluster without one of the servers, as rolling maintenance does. */
export const operator = role('operator', {
  protocol: raft,
  knows: ['server'],
  start: (node) => node.every('500ms', 'maintain'),
  timers: {
    maintain(node) {
      const servers = node.known.server;
      const resting = node.pick(servers);
      node.send(servers, 'Configure', { members: servers.filter((id) => id !== resting) });
    },
  },
});
