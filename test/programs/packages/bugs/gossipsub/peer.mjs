import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import { identify } from '@libp2p/identify';
import { noise } from '@libp2p/noise';
import { ping } from '@libp2p/ping';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { createLibp2p } from 'libp2p';

// libp2p's monitor of connections pings too.
const pings = { maxInboundStreams: 32, maxOutboundStreams: 32 };

/** A subscriber of `news`, with the same identity after each start. */
export async function startPeer(gossipsub, seed, listen) {
  const node = await createLibp2p({
    privateKey: await generateKeyPairFromSeed('Ed25519', new Uint8Array(32).fill(seed)),
    addresses: { listen },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    services: { identify: identify(), ping: ping(pings), pubsub: gossipsub({ allowPublishToZeroTopicPeers: true }) },
  });
  node.services.pubsub.subscribe('news');
  return node;
}
