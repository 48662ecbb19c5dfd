// Checks orders with fastify, passes them to the store through a pool of undici, and logs with pino.
import Fastify from 'fastify';
import pino from 'pino';
import { Pool } from 'undici';

const store = new Pool('http://store-00:8080', { connections: 2, headersTimeout: 1_000, connectTimeout: 1_000 });
const app = Fastify({ loggerInstance: pino() });
const body = { type: 'object', required: ['order'], properties: { order: { type: 'string' } } };

async function forward(request, reply) {
  const headers = { 'content-type': 'application/json' };
  const { method } = request;
  const answer = await store.request({ method, path: '/orders', headers, body: JSON.stringify(request.body) });
  return reply.code(answer.statusCode).send(await answer.body.json());
}

app.post('/orders', { schema: { body } }, forward).get('/orders', forward);
await app.listen({ host: '0.0.0.0', port: 80 });
