/** Asks built-in gossipers for rumours, until it has heard them all. */
import { Count, protocol, role } from 'orrery';
import { gossip } from 'orrery/protocols';

export const listener = role('listener', {
  protocol: [gossip, protocol('listening', { messages: {}, observations: { overheard: { count: Count } } })],
  knows: ['gossiper'],
  concludes: true,
  start: (node) => node.every('200ms', 'ask'),
  timers: { ask: (node) => node.send(node.known.gossiper, 'HeardCompared', { heard: [], back: true }) },
  on: {
    RumoursRepeated({ texts }, node) {
      node.observe('overheard', { count: texts.length });
      if (texts.length === node.options.gossip.rumours) node.finish();
    },
  },
});
