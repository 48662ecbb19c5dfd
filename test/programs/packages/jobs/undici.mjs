// Requests through a pool, with pipelining, retries, redirects, compression, a form, a time-out and a broken answer.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { brotliCompressSync } from 'node:zlib';
import { Agent, Client, fetch, FormData, interceptors, request } from 'undici';

let failures = 0;
const routes = {
  '/echo': async (incoming, response) => response.end(`${incoming.url} ${await text(incoming)}`),
  '/flaky': (_, response) => response.writeHead((failures += 1) < 3 ? 503 : 200).end(`attempt ${failures}`),
  '/moved': (_, response) => response.writeHead(302, { location: '/echo?moved' }).end(),
  '/packed': (_, response) => response.setHeader('content-encoding', 'br').end(brotliCompressSync('ab'.repeat(9_000))),
  '/form': async (incoming, response) => response.end((await text(incoming)).match(/name="\w+"/gu).join()),
  '/cut': (_, response) => response.writeHead(200, { 'content-length': 9 }).write('half', () => response.socket.end()),
  '/silent': () => undefined,
};
const server = createServer((incoming, response) => routes[incoming.url.split('?')[0]](incoming, response));
await once(server.listen(0, '127.0.0.1'), 'listening');
const origin = `http://127.0.0.1:${server.address().port}`;

const client = new Client(origin, { pipelining: 4 });
const answers = [1, 2, 3, 4].map((n) => client.request({ method: 'PUT', path: `/echo?${n}`, body: 'x'.repeat(n) }));
for (const answer of answers) console.log(await (await answer).body.text());
await client.close();

const agent = new Agent();
const dispatcher = agent.compose(interceptors.retry({ minTimeout: 5 }), interceptors.redirect({ maxRedirections: 1 }));
for (const path of ['/flaky', '/moved']) console.log(await (await request(origin + path, { dispatcher })).body.text());
console.log((await (await fetch(`${origin}/packed`, { dispatcher: agent })).text()).length);

const body = new FormData();
body.set('title', 'notes');
body.set('content', new Blob(['milk']), 'notes.txt');
console.log(await (await fetch(`${origin}/form`, { method: 'POST', body, dispatcher: agent })).text());

const codeOf = (path, options) =>
  request(origin + path, { dispatcher: agent, ...options })
    .then((response) => response.body.text())
    .catch(({ code }) => code);
console.log(await codeOf('/cut'), await codeOf('/silent', { headersTimeout: 50 }));
await agent.close();
server.close().closeAllConnections();
console.log(await codeOf('/echo', { dispatcher: new Agent() }));
