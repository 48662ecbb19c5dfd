// Publishes every two seconds how many connections it has had. Each scenario of this folder names its BUG.
import { report } from '../../report.mjs';
import { startPeer } from './peer.mjs';

const { BUG, TWIN, ADDRESS = '0.0.0.0', PORT = 4001 } = process.env;
const isOld = BUG === 'closed-stream' && TWIN === undefined;
const hasWorkaround = BUG === 'reboot' && TWIN !== undefined;
const { gossipsub } = await (isOld ? import('gossipsub-15.0.23') : import('@libp2p/gossipsub'));
const node = await startPeer(gossipsub, 1, [`/ip4/${ADDRESS}/tcp/${PORT}`]);

let connections = 0;
node.addEventListener('connection:open', ({ detail: newest }) => {
  connections += 1;
  if (!hasWorkaround) return;
  const older = node.getConnections(newest.remotePeer).filter(({ id }) => id !== newest.id);
  for (const connection of older) connection.abort(new Error('the peer has connected again'));
});
setInterval(() => node.services.pubsub.publish('news', Uint8Array.of(connections)), 2_000);
report('listening', { port: Number(node.getMultiaddrs()[0].getComponents()[1].value) });
