// Stores one record in the DHT. After the faults it reads those of all peers.
import { setTimeout as sleep } from 'node:timers/promises';
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht';
import { ping } from '@libp2p/ping';
import { report } from '../../report.mjs';
import { hosts, self, startPeer } from './peer.mjs';

const records = { validators: { notes: async () => undefined }, selectors: { notes: () => 0 } };
const dht = kadDHT({ clientMode: false, peerInfoMapper: passthroughMapper, ...records });
const { contentRouting } = await startPeer({ ping: ping(), dht }, [1]);
const keyOf = (name) => Buffer.from(`/notes/${name}`);

await sleep(5_000);
await contentRouting.put(keyOf(self), Buffer.from(`note of ${self}`));
await sleep(30_000);
let count = 0;
for (const name of hosts) {
  if (String(Buffer.from(await contentRouting.get(keyOf(name)))) === `note of ${name}`) count += 1;
}
report('result', { count });
