/** The roles of roles.ts, but with hubs that also greet each other, and so dial each other. */
import { role } from 'orrery';
import { asItWas } from '../../../../src/kernel/storage/recovery.ts';
import { greetings } from './roles.ts';

export { site } from './roles.ts';

export const hub = role('hub', {
  protocol: greetings,
  knows: ['hub'],
  recovery: asItWas,
  start: (node) => node.every('1s', 'greet'),
  timers: { greet: (node) => node.send(node.known.hub, 'Hello') },
  on: { Hello: (_, node) => node.observe('greeted') },
});
