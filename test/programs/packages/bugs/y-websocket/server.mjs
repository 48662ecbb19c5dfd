// The server of y-websocket, and an editor beside it. When a guest writes, that editor must see the guest as present.
import assert from 'node:assert';
import { once } from 'node:events';
import { WebSocketServer } from 'ws';
import { WebsocketProvider } from 'y-websocket';
import { setupWSConnection } from 'y-websocket-2.1.0/bin/utils';
import { Doc } from 'yjs';
import { report } from '../../report.mjs';

const { ADDRESS = '0.0.0.0', PORT = 1234 } = process.env;
const server = new WebSocketServer({ host: ADDRESS, port: Number(PORT) }).on('connection', setupWSConnection);
await once(server, 'listening');
const { port } = server.address();

const doc = new Doc();
const provider = new WebsocketProvider(`ws://127.0.0.1:${port}`, 'notes', doc, { disableBc: true });
const visits = doc.getArray('visits');
visits.observe(() => {
  const isPresent = provider.awareness.getStates().has(visits.get(0));
  if (isPresent) report(visits.length === 1 ? 'ready' : 'recovered');
  // Yjs would catch an error of its observer.
  else queueMicrotask(() => assert.fail('a guest is connected and writes, but is shown as absent'));
});
provider.once('sync', () => report('listening', { port }));
