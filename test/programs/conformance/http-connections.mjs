// The time-outs and the connections of an HTTP server, what its parser gives, and WebSocket.
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';

async function serving(options, handler) {
  const server = http.createServer({ connectionsCheckingInterval: 10, ...options }, handler);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

function sending(server, text) {
  const socket = net.connect(server.address().port, '127.0.0.1');
  socket.write(text);
  return socket;
}

const statusOf = async (socket) => String(Buffer.concat(await socket.toArray())).split('\r\n')[0];
const get = 'GET / HTTP/1.1\r\nHost: a\r\n\r\n';

{
  const server = await serving({ headersTimeout: 30, requestTimeout: 60 }, (request) => request.resume());
  console.log('silent:', await statusOf(sending(server, '')));
  console.log('slow headers:', await statusOf(sending(server, 'GET / HTTP/1.1\r\n')));
  console.log('slow body:', await statusOf(sending(server, 'PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n1')));
  server.close();
}
{
  const server = await serving({});
  const socket = sending(server, '').on('error', () => {});
  const [accepted] = await once(server, 'connection');
  server.close();
  console.log('idle before its first byte:', accepted.destroyed);
  socket.destroy();
}
{
  const server = await serving({ keepAliveTimeout: 1, keepAliveTimeoutBuffer: 1 }, (_, response) => response.end());
  console.log('closed when idle:', await statusOf(sending(server, get)));
  server.once('clientError', (error, socket) => {
    console.log(error instanceof Error, error.code, error.rawPacket instanceof Buffer);
    socket.destroy();
  });
  await statusOf(sending(server, 'no http\r\n\r\n'));
  server.close();
}
{
  const server = await serving({ keepAliveTimeout: 0 });
  const idle = sending(server, get);
  (await once(server, 'request'))[1].end();
  await once(idle, 'data');
  const busy = sending(server, 'PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n');
  const [request] = await once(server, 'request');
  const [chunk] = await once(request, 'data');
  console.log(request.rawHeaders.constructor === Array, chunk instanceof Buffer, chunk.buffer instanceof ArrayBuffer);
  server.close();
  await once(idle, 'close');
  console.log('close() leaves a busy connection:', !request.socket.destroyed);
  server.closeAllConnections();
  await Promise.all([once(busy.resume(), 'close'), once(server, 'close')]);
}
{
  const server = await serving({}, () => {
    throw new Error('from a handler');
  });
  const socket = sending(server, get).on('error', () => {});
  console.log((await once(process, 'uncaughtException'))[0].message);
  socket.destroy();
  server.close().closeAllConnections();
}
{
  const server = await serving({});
  const client = new WebSocket(`ws://127.0.0.1:${server.address().port}`);
  const [{ headers }, socket] = await once(server, 'upgrade');
  const proof = createHash('sha1').update(`${headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`);
  socket.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\n');
  socket.write(`Sec-WebSocket-Accept: ${proof.digest('base64')}\r\n\r\n\u0081\u0002hi`, 'latin1');
  console.log((await once(client, 'message'))[0].data);
  client.send('ho');
  const [frame] = await once(socket, 'data');
  console.log(String(frame.subarray(6).map((byte, index) => byte ^ frame[2 + index])));
  socket.destroy();
  console.log((await once(client, 'close'))[0].code);
  server.close();
}
