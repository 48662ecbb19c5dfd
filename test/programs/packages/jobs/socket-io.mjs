// A chat with rooms, acknowledgements, binary data and a middleware, over polling, WebSocket and the upgrade between them.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { Server } from 'socket.io';
import { io } from 'socket.io-client';

const http = createServer().listen(0, '127.0.0.1');
const server = new Server(http);
server.use((socket, next) => next(socket.handshake.auth.name === undefined ? new Error('no name') : undefined));
server.on('connection', (socket) => {
  socket.join('kitchen');
  socket.on('say', async (text, bytes, answer) => {
    answer(await socket.to('kitchen').timeout(600_000).emitWithAck('said', socket.handshake.auth.name, text, bytes));
  });
});
await once(http, 'listening');
const url = `http://127.0.0.1:${http.address().port}`;
const next = (emitter, event) => new Promise((resolve) => emitter.once(event, resolve));

async function join(name, transports) {
  const socket = io(url, { auth: { name }, transports, forceNew: true });
  socket.on('said', (from, text, bytes, answer) => answer(`${name} hears ${from}: ${text.length} ${bytes.join()}`));
  await Promise.all([next(socket, 'connect'), transports.length > 1 && next(socket.io.engine, 'upgrade')]);
  console.log(name, 'joins by', socket.io.engine.transport.name);
  return socket;
}

const sockets = [await join('ada', ['polling']), await join('bob', ['websocket'])];
sockets.push(await join('eve', ['polling', 'websocket']));
for (const socket of sockets) {
  console.log((await socket.emitWithAck('say', 'long '.repeat(1_000), Buffer.of(1, 2, 3))).sort());
}

const stranger = io(url, { forceNew: true, transports: ['websocket'] });
console.log((await next(stranger, 'connect_error')).message);
const reasons = Promise.all(sockets.map((socket) => next(socket, 'disconnect')));
server.disconnectSockets();
console.log(await reasons);
await server.close();
http.closeAllConnections();
