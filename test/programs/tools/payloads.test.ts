/** Stories and pages show what programs sent and ran, and none of their credentials. */
import { cpSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { answerAboutRuns } from '../../../src/explorer/named-runs.ts';
import { openStoredRun } from '../../../src/explorer/opened-run.ts';
import { Query } from '../../../src/explorer/query.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';

async function outputOf(folder: string, ...words: string[]): Promise<string> {
  const { stdout } = await orreryHere(words, { folder });
  return stdout.replaceAll(/\s+/gu, ' ');
}

/** Every credential has `HUSH` in it. One lies in two segments. */
const login = {
  'server.mjs': `import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
const listen = () => createServer(async (request, response) => {
  const body = await text(request);
  writeFileSync('last', body);
  console.log('got', body, request.headers.authorization);
  console.log(JSON.stringify({ kind: 'asked', secret: 'two HUSH' }));
  response.setHeader('set-cookie', 'id=HUSH').end('refused for good \\u001B[2J');
}).listen(80);
setTimeout(listen, 500);`,
  'client.mjs': `import { connect } from 'node:net';
const head = 'POST /login?token=HUSH HTTP/1.0\\r\\nAuthorization: Bearer HUSH-1\\r\\ncontent-length: 23\\r\\n\\r\\n';
function ask() {
  const socket = connect(80, 'server-00', () => {
    socket.write(head + '{"password":"HUSH');
    setTimeout(() => socket.write('HUSH"}'), 100);
  });
  socket.on('error', () => setTimeout(ask, 600)).resume();
  socket.on('end', () => { throw new Error('no entry with ' + process.env.SHOP_KEY); });
}
ask();`,
  's.yaml': `name: s
roles: { server: { program: ./server.mjs }, client: { program: ./client.mjs, env: { SHOP_KEY: a1HUSH2HUSH } } }
nodes: { server: 1, client: 1 }
expect: [{ sometimes: asked }]
limits: { virtualTime: 3s }`,
};

/** The answers of the explorer about a run and each of its events. */
async function explore(folder: string): Promise<string> {
  const run = openStoredRun(folder, { systems: [], dataFolder: undefined });
  onTestFinished(() => run.close());
  const runs = { open: () => run, branchOf: () => ({ of: null, edits: [] }) };
  const ask = (path: string[], text = '') =>
    answerAboutRuns(runs, 'run', path, new Query(new URLSearchParams({ text })));

  const answers = [await ask([]), await ask(['log']), await ask(['search'], 'hush'), await ask(['search'], 'password')];
  for (let place = 0; place < run.events.length; place += 1) {
    answers.push(await ask(['events', String(run.events.at(place).sequence)]));
  }
  return JSON.stringify(answers);
}

test('no story and no page has a credential or a control character', async () => {
  const folder = folderWith(login);
  await outputOf(folder, 'hunt', 's.yaml', '--seeds', '1..1', '--jobs', '1', '--out', 'hunt');
  const sketch = readFileSync(join(folder, 'hunt/report.html'), 'utf8');
  expect(sketch).toContain('This is a sketch');
  vi.stubEnv('ORRERY_STORY_SECONDS', '600');
  onTestFinished(() => void vi.unstubAllEnvs());
  await outputOf(folder, 'run', 's.yaml', '--out', 'run');
  await outputOf(folder, 'hunt', 's.yaml', '--seeds', '1..1', '--jobs', '1', '--out', 'hunt');
  const story = await outputOf(folder, 'why', 'run', '--out', 'why');
  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const [json, explorer] = [read('why/why.json'), await explore(join(folder, 'run'))];

  expect(story).toContain('sends the start of `POST /login?token=*** {"password":"***"}` to server-00 at client.mjs:5');
  expect(story).toContain('sends `200 OK refused for good ·[2J` to client-00 at server.mjs:9');
  expect(story).toContain('its connection is closed by server-00:80');
  expect(json).toContain('connects to server-00:80 at client.mjs:4');
  expect(json).toContain('its connection is refused by server-00:80');
  expect(explorer).toContain(String.raw`\nAuthorization: ***\ncontent-length: 23`);

  for (const shown of [story, json, explorer, sketch, read('run/report.html'), read('hunt/report.html')]) {
    expect(shown).toContain('no entry with ***');
    // It is also sought in hexadecimal and in Base64.
    expect(shown.match(/.{0,60}(?:hush|48555348|SFVTS|hVU0|IVVNI)/giu)).toBeNull();
  }
  for (const file of ['run/story.json', 'hunt/report.html']) expect(read(file)).toContain('POST /login?token=***');
  expect(read('run/story.json')).not.toContain('HUSH');
  expect(read('why/why.svg')).not.toContain('HUSH');
  expect(read('run/scenario.resolved.yaml')).toContain('HUSH');
});

test('the explorer gives the bytes of a message without credentials as they are', async () => {
  const folder = folderWith({
    'server.mjs': `import { createServer } from 'node:net';\ncreateServer((socket) => socket.end('hello')).listen(80);`,
    'client.mjs': `import { connect } from 'node:net';\nconnect(80, 'server-00').end('token=HUSH').resume();`,
    's.yaml': login['s.yaml'].replace('asked', 'program-exited'),
  });
  await outputOf(folder, 'run', 's.yaml', '--no-report', '--out', 'run');
  const explorer = await explore(join(folder, 'run'));

  expect(explorer).toContain('"bytes":{"$bytes":"68656c6c6f"}');
  expect(explorer).toContain('"bytes":"10 bytes"');
});

test('a retried call shows both statements of SQLite, and the answer that never left', async () => {
  const folder = folderWith({
    'shop.mjs': `import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
const db = new DatabaseSync('shop.db');
db.exec('CREATE TABLE IF NOT EXISTS paid (item, token)');
createServer(({ method, url }, response) => {
  if (method === 'GET') return response.end(JSON.stringify(db.prepare('SELECT * FROM paid').all().map((row) => row.item)));
  db.prepare('INSERT INTO paid (item, token) VALUES (?, ?)').run(url.slice(1), 'HUSH');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
  response.end();
}).listen(80);`,
    's.yaml': `name: s
roles: { shop: { program: ./shop.mjs, http: { port: 80, operations: { add: 'POST /{value}', list: 'GET /' } } } }
nodes: { shop: 1 }
operate:
  - { at: 1s, node: shop-00, name: add, input: { value: v1 }, retries: 5 }
  - { at: 5s, node: shop-00, name: list }
faults: [{ id: death, at: 1150ms, kill: { shop: 1 }, restart: 10ms }]
expect: [{ always: set }]`,
  });
  const story = await outputOf(folder, 'why', 's.yaml', '--seconds', '0');

  const insert = "`INSERT INTO paid (item, token) VALUES (?, ?) ['v1', ***]` at shop.mjs:7: 1 change, committed";
  expect(story).toContain(`runs ${insert} answers \`200 OK\` at shop.mjs:9, which NEVER LEAVES (fault death`);
  expect(story).toContain('call-1 is retried');
  expect(story).toContain(`runs AGAIN ${insert}`);
  expect(story).toContain("at shop.mjs:6: 2 rows (item='v1', token=***) (item='v1', token=***)");
});

test('the frames of real WebSockets are decoded, and a rollback is not called a commit', async () => {
  const folder = folderWith({
    'server.mjs': `import { DatabaseSync } from 'node:sqlite';
import { WebSocketServer } from 'ws';
new WebSocketServer({ port: 80 }).on('connection', (socket) => socket.on('message', () => {
  new DatabaseSync(':memory:').exec('BEGIN; CREATE TABLE t (a); INSERT INTO t VALUES (1); ROLLBACK');
  socket.send('refused');
}));`,
    'client.mjs': `const socket = new WebSocket('ws://server-00');
socket.onopen = () => socket.send('{"password":"HUSH"}');
socket.onmessage = ({ data }) => { throw new Error(data); };`,
    's.yaml': login['s.yaml'].replace('asked', 'program-exited'),
  });
  const ws = dirname(createRequire(import.meta.url).resolve('ws'));
  cpSync(ws, join(folder, 'node_modules/ws'), { recursive: true });
  const story = await outputOf(folder, 'why', 's.yaml', '--seconds', '0');

  expect(story).toContain('sends `ws {"password":"***"}` to server-00 at client.mjs:2');
  expect(story).toContain('sends `ws refused` to client-00 at server.mjs:5');
  expect(story).toContain('ROLLBACK` at server.mjs:4');
  expect(story).not.toContain('committed');
});
