/** The smallest protocol: one role sends pings, and another one answers them. */
import { Count, protocol, role } from 'orrery';

export const ping = protocol('ping', {
  messages: { Ping: { n: Count }, Pong: { n: Count } },
  observations: { answered: { n: Count } },
});

export const ponger = role('ponger', {
  protocol: ping,
  on: { Ping: ({ n }, node) => node.send(node.from, 'Pong', { n }) },
});

export const pinger = role('pinger', {
  protocol: ping,
  knows: ['ponger'],
  state: { sent: 0 },
  start: (node) => node.every('100ms', 'ping'),
  timers: {
    ping(node) {
      node.set({ sent: node.state.sent + 1 });
      node.send(node.known.ponger, 'Ping', { n: node.state.sent });
    },
  },
  on: { Pong: ({ n }, node) => node.observe('answered', { n }) },
});
