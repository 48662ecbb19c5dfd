// The global fetch against a server of node:http.
import { once } from 'node:events';
import { createServer } from 'node:http';

const server = createServer(async (request, response) => {
  const body = Buffer.concat(await request.toArray());
  if (request.url === '/moved') return response.writeHead(302, { location: '/there' }).end();
  if (request.url === '/cut') return response.writeHead(200).write('half', () => response.destroy());
  if (request.url === '/never') return server.emit('waiting');
  response.setHeader('set-cookie', ['a=1', 'b=2']);
  return response.end(JSON.stringify({ method: request.method, url: request.url, bytes: body.length }));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const base = `http://127.0.0.1:${server.address().port}`;

const plain = await fetch(`${base}/a?b`);
console.log(plain.status, plain.headers.getSetCookie(), await plain.json());
console.log(await (await fetch(base, { method: 'POST', body: 'x'.repeat(300_000) })).json());
const stream = ReadableStream.from([Buffer.from('ab'), Buffer.from('c')]);
console.log(await (await fetch(base, { method: 'PUT', body: stream, duplex: 'half' })).text());
const moved = await fetch(`${base}/moved`);
console.log(moved.redirected, (await moved.arrayBuffer()) instanceof ArrayBuffer);
await fetch(`${base}/cut`)
  .then((response) => response.text())
  .catch((error) => console.log(error instanceof TypeError, error.cause.code));

const controller = new AbortController();
server.once('waiting', () => controller.abort());
await fetch(`${base}/never`, { signal: controller.signal }).catch((error) => console.log(error.name));

server.closeAllConnections();
await once(server.close(), 'close');
await fetch(base.replace('127.0.0.1', '127.0.0.2')).catch((error) => console.log(error.message, error.cause.code));
