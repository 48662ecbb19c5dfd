/** A gateway that sends sealed messages to two nodes, each of which speaks only one of its protocols. */
import { protocol, role } from 'orrery';
import { counting, lease } from '../../../support/actors/whispers.ts';

const bids = protocol('bids', { messages: { Bid: {} }, sealed: ['Bid'], observations: { bid: {} } });
const asks = protocol('asks', { messages: { Ask: {} }, sealed: ['Ask'], observations: { asked: {} } });
const vault = { acts: [lease], ciphers: [counting] };

export const gateway = role('gateway', {
  ...vault,
  protocol: [bids, asks],
  start(node) {
    node.vault('lease', lease.call({ peer: 'seller-00' }), lease.call({ peer: 'buyer-00' }));
    node.every('100ms', 'send');
  },
  timers: {
    send(node) {
      node.sendSealed('seller-00', 's', 'Bid');
      node.sendSealed('buyer-00', 's', 'Ask');
    },
  },
});

export const seller = role('seller', {
  ...vault,
  protocol: bids,
  concludes: true,
  start: (node) => node.vault('lease', lease.call({ peer: 'gateway-00' })),
  on: {
    Bid(_, node) {
      node.observe('bid');
      node.finish();
    },
  },
});

export const buyer = role('buyer', {
  ...vault,
  protocol: asks,
  concludes: true,
  start: (node) => node.vault('lease', lease.call({ peer: 'gateway-00' })),
  on: {
    Ask(_, node) {
      node.observe('asked');
      node.finish();
    },
  },
});
