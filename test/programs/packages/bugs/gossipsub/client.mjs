// Dials the publisher, and must hear it while their connection answers twenty pings.
import assert from 'node:assert';
import { lookup } from 'node:dns/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { gossipsub } from '@libp2p/gossipsub';
import { multiaddr } from '@multiformats/multiaddr';
import { report } from '../../report.mjs';
import { startPeer } from './peer.mjs';

const { BUG, SERVER = 'server-00', PORT = 4001 } = process.env;
const node = await startPeer(gossipsub, 2, []);
let hasHeard = false;
node.services.pubsub.addEventListener('message', ({ detail }) => {
  if (!hasHeard) report(detail.data[0] === 1 ? 'ready' : 'recovered');
  hasHeard = true;
});

const address = multiaddr(`/ip4/${(await lookup(SERVER, 4)).address}/tcp/${PORT}`);
let connection;
while (connection === undefined) connection = await node.dial(address).catch(() => sleep(200));
for (let pings = 1; pings <= 20; pings += 1) {
  await sleep(400);
  if (hasHeard) break;
  await node.services.ping.ping(connection.remotePeer);
  report('pinged', { pings });
  if (BUG === 'closed-stream' && pings % 7 === 0) await node.dial(address, { force: true });
}
assert(hasHeard, 'the publisher answers pings, but none of its messages arrives');
