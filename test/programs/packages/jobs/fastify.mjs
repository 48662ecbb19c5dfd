// A service with schemas, hooks, a plug-in, a streamed answer and its own log, and a client of it.
import { Readable } from 'node:stream';
import Fastify from 'fastify';

const serializers = { req: ({ method, url }) => ({ method, url }) };
const stream = { write: (line) => console.log('log:', JSON.parse(line).msg.replace(/:\d+$/u, '')) };
const app = Fastify({ logger: { serializers, stream } });
const stock = new Map();

app.addHook('onSend', async (request, reply) => void reply.header('x-request', request.id));
await app.register(
  async (items) => {
    const body = { type: 'object', required: ['count'], properties: { count: { type: 'integer', minimum: 0 } } };
    const response = { 200: { type: 'object', properties: { name: { type: 'string' }, count: { type: 'integer' } } } };
    items.put('/:name', { schema: { body, response } }, async (request) => {
      stock.set(request.params.name, request.body.count);
      return { ...request.params, ...request.body, hidden: true };
    });
    items.get('/', async () => Readable.from([...stock].map((item) => `${item.join('=')};`)));
  },
  { prefix: '/items' },
);
const origin = await app.listen({ port: 0, host: '127.0.0.1' });

const lines = [];
async function ask(method, path, body) {
  const headers = body === undefined ? {} : { 'content-type': 'application/json' };
  const response = await fetch(origin + path, { method, headers, body });
  lines.push([response.status, response.headers.get('x-request'), await response.text()].join(' '));
}

await ask('PUT', '/items/nails', '{"count":"12"}');
await ask('PUT', '/items/screws', '{"count":5}');
await ask('PUT', '/items/bolts', '{"count":-1}');
await ask('PUT', '/items/bolts', '{"count":');
await ask('GET', '/items');
await ask('GET', '/missing');
lines.push((await app.inject({ method: 'GET', url: '/items' })).body);
await app.close();
console.log(lines.join('\n'));
