// Publishes every five seconds, and reports the peers that it has not heard for fifteen.
import { setTimeout as sleep } from 'node:timers/promises';
import { gossipsub } from '@libp2p/gossipsub';
import { report } from '../../report.mjs';
import { hosts, self, startPeer } from './peer.mjs';

const node = await startPeer({ pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }) }, [1, 2, 5]);
const { pubsub } = node.services;
const heardAtMs = new Map();
pubsub.addEventListener('message', ({ detail }) => heardAtMs.set(String(Buffer.from(detail.data)), performance.now()));
pubsub.subscribe('news');

await sleep(Math.random() * 5_000);
setInterval(async () => {
  await pubsub.publish('news', Buffer.from(self));
  const silent = hosts.filter((name) => name !== self && !(performance.now() - heardAtMs.get(name) < 15_000));
  report('status', { silent, connections: node.getConnections().length });
}, 5_000);
