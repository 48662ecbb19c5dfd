// A service of notes with routers, bodies, cookies, static files and an error handler, and a client of it.
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { gzipSync } from 'node:zlib';
import express from 'express';

await mkdir('public');
await writeFile('public/index.html', '<h1>Notes</h1>');

const notes = [];
const router = express.Router();
router.post('/', (request, response) => response.status(201).json({ id: notes.push(request.body) - 1 }));
router.get('/:id', async (request, response) => {
  const note = notes[request.params.id];
  if (note === undefined) throw Object.assign(new Error('no such note'), { status: 404 });
  response.cookie('last', request.params.id).json({ note, query: request.query });
});

const app = express();
app.use(express.json({ limit: '1kb' }), express.urlencoded(), express.static('public'));
app.use('/notes', router);
app.get('/first', (_, response) => response.redirect('/notes/0?from=first'));
app.use((error, _request, response, _next) => response.status(error.status).send(error.message));
const server = app.listen(0, '127.0.0.1');
await once(server, 'listening');

async function show(path, options) {
  const response = await fetch(`http://127.0.0.1:${server.address().port}${path}`, options);
  const headers = ['content-type', 'set-cookie'].map((name) => response.headers.get(name));
  console.log(path, response.status, headers, await response.text());
  return response;
}

const json = { 'content-type': 'application/json' };
await show('/notes', { method: 'POST', headers: json, body: '{"text":"milk"}' });
await show('/notes', { method: 'POST', body: new URLSearchParams({ text: 'crème' }) });
const zipped = { ...json, 'content-encoding': 'gzip' };
await show('/notes', { method: 'POST', headers: zipped, body: gzipSync('{"text":"tea"}') });
await show('/notes', { method: 'POST', headers: json, body: JSON.stringify({ text: 'x'.repeat(2_000) }) });
await show('/first');
await show('/notes/1');
const etag = (await show('/notes/2')).headers.get('etag');
console.log(etag);
await show('/notes/2', { headers: { 'if-none-match': etag, 'cache-control': 'max-age=0' } });
await show('/notes/7');
await show('/');
await show('/index.html', { headers: { range: 'bytes=4-8' } });
await show('/missing');
server.close();
