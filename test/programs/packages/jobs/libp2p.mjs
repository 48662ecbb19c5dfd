// Three peers in a row. The last finds the first in the DHT, reads its record, and hears its gossip.
import { setTimeout as sleep } from 'node:timers/promises';
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import { gossipsub } from '@libp2p/gossipsub';
import { identify } from '@libp2p/identify';
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht';
import { noise } from '@libp2p/noise';
import { ping } from '@libp2p/ping';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';

const records = { validators: { notes: async () => undefined }, selectors: { notes: () => 0 } };

async function start(seed) {
  return createLibp2p({
    privateKey: await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(seed)),
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: {
      identify: identify(),
      ping: ping(),
      pubsub: gossipsub(),
      dht: kadDHT({ clientMode: false, peerInfoMapper: passthroughMapper, ...records }),
    },
  });
}

async function until(holds) {
  while (!holds()) await sleep(20);
}

const peers = [await start(1), await start(2), await start(3)];
const [first, middle, last] = peers;
for (const { services } of peers) services.pubsub.subscribe('news');
for (const peer of [first, last]) {
  const { remotePeer, encryption, multiplexer } = await peer.dial(middle.getMultiaddrs());
  console.log(String(remotePeer), encryption, multiplexer);
}
await until(() => middle.services.pubsub.getMeshPeers('news').length === 2);
await until(() => peers.every(({ services }) => services.pubsub.getMeshPeers('news').length > 0));

const heard = new Promise((resolve) => last.services.pubsub.addEventListener('message', resolve));
await first.services.pubsub.publish('news', Buffer.from('good morning'));
const { type, from, data } = (await heard).detail;
console.log(type, String(from), Buffer.from(data).toString());

await until(() => middle.services.dht.routingTable.size === 2);
const found = await last.peerRouting.findPeer(first.peerId);
console.log(String(found.id), found.multiaddrs.length);
await first.contentRouting.put(Buffer.from('/notes/today'), Buffer.from('buy milk'));
console.log(Buffer.from(await last.contentRouting.get(Buffer.from('/notes/today'))).toString());
for (const peer of peers) await peer.stop();
