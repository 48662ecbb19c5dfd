// Two editors share a text through the server of y-websocket. One of them also edits while it is away.
import { once } from 'node:events';
import { WebSocket, WebSocketServer } from 'ws';
import { WebsocketProvider } from 'y-websocket';
import { setupWSConnection } from 'y-websocket-2.1.0/bin/utils';
import { Doc } from 'yjs';

const server = new WebSocketServer({ port: 0, host: '127.0.0.1' }).on('connection', setupWSConnection);
await once(server, 'listening');

function editor(clientID, options) {
  const doc = Object.assign(new Doc(), { clientID });
  const url = `ws://127.0.0.1:${server.address().port}`;
  const provider = new WebsocketProvider(url, 'notes', doc, { disableBc: true, ...options });
  return { doc, provider, text: doc.getText() };
}

async function until(emitter, event, holds) {
  while (!holds()) await new Promise((resolve) => emitter.once(event, resolve));
}

// The first has the WebSocket of ws, and the second that of Node.
const [ada, bob] = [editor(1, { WebSocketPolyfill: WebSocket }), editor(2)];
ada.text.insert(0, 'buy milk');
await until(bob.doc, 'update', () => bob.text.length > 0);
console.log(bob.text.toString());

ada.provider.awareness.setLocalState({ cursor: 3 });
await until(bob.provider.awareness, 'change', () => bob.provider.awareness.getStates().get(1)?.cursor !== undefined);
console.log(bob.provider.awareness.getStates().get(1));

bob.provider.disconnect();
bob.text.insert(4, 'fresh ', { bold: true });
ada.text.insert(8, ' and tea');
ada.text.delete(0, 4);
bob.provider.connect();
for (const { doc, text } of [ada, bob]) {
  await until(doc, 'update', () => text.length === 18);
  console.log(text.toDelta());
}
// The server's documents have timers that it never ends.
process.exit();
