/** Reporters ask built-in gossipers for a rumour. The first reporter then leads, and tells the readers. */
import { Count, NodeId, protocol, role, Schema, sometimes } from 'orrery';
import { gossip } from 'orrery/protocols';

const news = protocol('news', {
  messages: { Report: { text: Schema.String } },
  signed: ['Report'],
  observations: { elected: { incarnation: Count }, read: { text: Schema.String, isSigned: Schema.Boolean } },
});

const isRead = sometimes('a rumour is read, signed', {
  protocol: [gossip, news],
  memory: { teller: 'none' },
  on: {
    'rumour-heard'({ teller }, { memory }) {
      memory.teller = teller;
      return false;
    },
    read: ({ text, isSigned }, { memory }) => isSigned && text === `${memory.teller} tells of 1`,
  },
});

export const reporter = role('reporter', {
  protocol: [news, gossip],
  knows: ['gossiper', 'reporter', 'reader'],
  state: { hasHeard: false },
  labels: { leader: ({ hasHeard }, { self, known }) => hasHeard && self === known.reporter[0] },
  payloads: { poll: NodeId, report: { text: Schema.String } },
  start(node) {
    for (const peer of node.known.gossiper) node.every(node.options.gossip.tellEvery!, `poll/${peer}`, peer);
  },
  timers: {
    poll: (node, peer) => node.send(peer, 'HeardCompared', { heard: [], back: true }),
    report: (node, report) => node.send(node.known.reader, 'Report', report),
  },
  on: {
    RumoursRepeated({ texts }, node) {
      node.cancel(`poll/${node.from}`);
      if (node.state.hasHeard) return;
      node.set({ hasHeard: true });
      if (node.self !== node.known.reporter[0]) return;
      const text = texts[0]!.replaceAll('.', '');
      node.observe('elected', { incarnation: node.incarnation });
      node.send(node.known.reader, 'Report', { text });
      node.every('100ms', 'report/v1.0', { text });
    },
  },
});

export const reader = role('reader', {
  protocol: news,
  properties: [isRead],
  concludes: true,
  on: {
    Report({ text }, node) {
      node.observe('read', { text, isSigned: node.signed?.from === node.from });
      node.finish();
    },
  },
});
