/**
 * The gossip protocol: a node pushes rumours to a few neighbours, and nodes compare counts to find those they missed.
 */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { everybodyHears, heardByComparing, heardFromAnother, heardOnceInOrder } from './invariants.ts';
import { gossipMessages } from './messages.ts';
import { gossipSection } from './options.ts';

export const gossipProtocol = defineProtocol({
  name: 'gossip',
  about: 'Rumours spread from neighbour to neighbour, by push and pull, over datagrams that may be lost.',
  version: 1,
  transport: 'datagram',
  tolerates: {
    crash:
      'any nodes, as long as the living ones stay connected; a rumour that no living node has heard is lost with its teller',
    byzantine: 'none: a node believes every rumour that it is sent',
  },
  messages: gossipMessages,
  records: {
    'gossiper-started': 'a gossiper started or restarted, knowing no rumours',
    'rumour-heard': 'a node heard a rumour, or told it itself: whose it is, its number there, and by what it came',
  },
  section: gossipSection,
  invariants: [heardOnceInOrder],
  phrases: [everybodyHears, heardFromAnother, heardByComparing],
  measures: [],
});
