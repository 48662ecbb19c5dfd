/** Hubs that follow the roster, and sites that greet them with signed messages. */
import { Count, protocol, role, Schema } from 'orrery';
import { asItWas } from '../../../../src/kernel/storage/recovery.ts';

export const greetings = protocol('greetings', {
  messages: { Hello: {} },
  signed: ['Hello'],
  observations: { greeted: {} },
});
const Ids = Schema.Array(Schema.String);

export const hub = role('hub', {
  protocol: greetings,
  knows: ['hub'],
  recovery: asItWas,
  state: { version: 0, nodes: [] as readonly string[], removed: [] as readonly string[], heard: [] as string[] },
  operations: { view: { changes: false, result: { version: Count, nodes: Ids, removed: Ids, heard: Ids } } },
  serve: { view: (_, node) => node.answer(node.call, node.state) },
  on: {
    rosterChanged: ({ version, nodes, removed }, node) => node.set({ version, nodes, removed }),
    Hello(_, node) {
      if (node.state.heard.includes(node.from)) return;
      node.set({ heard: [...node.state.heard, node.from].sort() });
      node.observe('greeted');
    },
  },
});

export const site = role('site', {
  protocol: greetings,
  knows: ['hub'],
  start: (node) => node.every('100ms', 'greet'),
  timers: { greet: (node) => node.send(node.known.hub, 'Hello') },
});
