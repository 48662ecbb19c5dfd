// An echo over WebSocket with compression, fragments, pings, a refused client and a limit on size.
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { WebSocket, WebSocketServer } from 'ws';

const server = new WebSocketServer({
  port: 0,
  host: '127.0.0.1',
  perMessageDeflate: { threshold: 0 },
  maxPayload: 1_000_000,
  verifyClient: ({ req }) => req.url !== '/closed',
});
server.on('connection', (socket) => {
  socket.on('message', (data, binary) => socket.send(data, { binary }));
  socket.on('error', ({ code }) => console.log('the server refuses:', code));
});
await once(server, 'listening');
const url = `ws://127.0.0.1:${server.address().port}`;

const client = new WebSocket(url, ['echo']);
await once(client, 'open');
console.log(client.protocol, client.extensions);

client.send('in ', { fin: false });
client.send('two pièces');
console.log(String((await once(client, 'message'))[0]));

const large = Buffer.concat(Array.from({ length: 4_000 }, (_, index) => hash('sha512', String(index), 'buffer')));
client.send(large);
const [echo, isBinary] = await once(client, 'message');
console.log(echo.length, isBinary, echo.equals(large));

client.ping('there?');
console.log(String((await once(client, 'pong'))[0]));

client.send(Buffer.alloc(1_000_001));
console.log('closed with', (await once(client, 'close'))[0]);
console.log((await once(new WebSocket(`${url}/closed`), 'error'))[0].message);
server.close();
