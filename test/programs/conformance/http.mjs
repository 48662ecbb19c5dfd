// A server and a client of node:http.
import { once } from 'node:events';
import http from 'node:http';
import { text } from 'node:stream/consumers';

const server = http.createServer(async (request, response) => {
  response.setHeader('x-length', (await text(request)).length);
  response.write(`${request.method} `);
  response.end(request.url);
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const { port } = server.address();

async function ask(method, path, body) {
  const request = http.request({ host: '127.0.0.1', port, method, path, agent: false }).end(body);
  const [response] = await once(request, 'response');
  return [response.statusCode, response.headers['x-length'], await text(response)];
}

console.log(await ask('GET', '/a'));
console.log(await ask('PUT', '/b', 'x'.repeat(300_000)));
await once(server.close(), 'close');
console.log(await ask('GET', '/c').catch((error) => [error.code, error.syscall]));
