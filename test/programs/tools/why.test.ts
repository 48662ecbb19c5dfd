/** `why` follows a failure through promises, timers and callbacks, and leaves out what only ran beside it. */
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';

const checks = ', properties: ./checks.mts';
const checksText = `import { always } from '${new URL('../../../src/index.ts', import.meta.url).href}';
export const never = always('nothing is seen', { on: { seen: () => false } });`;

/** The story on one line for each moment. It is told only if the followed run has the trace of the stored one. */
async function storyOf(files: Readonly<Record<string, string>>): Promise<string[]> {
  const names = Object.keys(files).map((file) => file.replace('.ts', ''));
  const roles = names
    .map((name) => `${name}: { program: ./${name}.ts${files[`${name}.ts`]!.includes("'seen'") ? checks : ''} }`)
    .join(', ');
  const nodes = names.map((name) => `${name}: 1`).join(', ');
  const text = `name: s\nroles: { ${roles} }\nnodes: { ${nodes} }\nlimits: { virtualTime: 3s }\nexpect: [{ sometimes: program-log }]`;
  const folder = folderWith({ ...files, 's.yaml': text, 'checks.mts': checksText });
  await orreryHere(['run', 's.yaml', '--no-report', '--out', 'run'], { folder });
  const { exitCode, stdout, stderr } = await orreryHere(['why', 'run', '--json'], { folder });
  expect(exitCode, stderr).toBe(0);
  type Moment = { node: string; mark: string; words: string; effects: string[] };
  const { moments } = (JSON.parse(stdout) as { story: { moments: Moment[] } }).story;
  return moments.map((one) => `${one.mark} ${one.node} ${one.words} → ${one.effects.join('; ')}`.trim());
}

const client = `const later = (ms, path) => setTimeout(() => fetch('http://server-00' + path, { method: 'PUT' }), ms);
for (let index = 0; index < 12; index += 1) later(100 + 60 * index, '/noise/' + index);
later(200, '/wait');
later(600, '/open');
`;

const gate = (failure: string): string => `import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
const gate = Promise.withResolvers();
createServer(async (request, response) => {
  console.log('begins ' + request.url);
  if (request.url === '/wait') {
    const key = await gate.promise;
    ${failure};
  } else if (request.url === '/open') setTimeout(() => gate.resolve('wrong'), 150);
  else await sleep(300).then(() => console.log('ends ' + request.url));
  response.end();
}).listen(80);
`;

test.each([
  ['a crash', "throw new Error('the key is ' + key)", ''],
  [
    'a crash beside hooks',
    'throw new Error(key)',
    '',
    "import { createHook } from 'node:async_hooks'; createHook({ init() {} }).enable();",
  ],
  ['an observation', "console.log(JSON.stringify({ kind: 'seen', key }))", 'seen key=wrong'],
])(
  '%s is traced to the request that waited, and to the one that settled its promise',
  async (_, code, effect, more = '') => {
    const story = await storyOf({ 'server.ts': gate(code) + more, 'client.ts': client });
    const ofServer = story.filter((one) => one.includes('server-00 ') && !one.startsWith('client'));
    expect(ofServer.filter((one) => one.includes('receives'))).toEqual([
      expect.stringContaining('server-00 receives `PUT /wait` from client-00'),
      expect.stringContaining('server-00 receives `PUT /open` from client-00'),
    ]);
    expect(ofServer.join('\n')).toContain('prints "begins /wait"');
    expect(story.at(-1)).toMatch(/^\* server-00 timer set at server\.ts:9 fires, step \d+ resumes at server\.ts:7 →/u);
    expect(story.at(-1)).toContain(effect);
    expect(story.join('\n')).toContain('client-00 timer set at client.ts:1 fires');
    expect(story.join('\n')).not.toContain('noise');
  },
);

test('requests that end in one step are told apart', async () => {
  const server = gate("throw new Error('late')").replace('await sleep(300)', 'await gate.promise');
  const story = await storyOf({ 'server.ts': server, 'client.ts': client });
  expect(story.join('\n')).toContain('`PUT /wait`');
  expect(story.join('\n')).not.toContain('noise');
});

test('a value that an earlier step left in a promise leads to that step, and stores and timers print as ever', async () => {
  const main = `import { AsyncLocalStorage } from 'node:async_hooks';
const storage = new AsyncLocalStorage();
let cached;
setTimeout(() => { console.log('caches'); cached = Promise.resolve('stale'); }, 100);
setTimeout(() => console.log('noise', setTimeout(() => {}, 1)), 200);
storage.run('kept', () => setTimeout(async () => {
  console.log(JSON.stringify({ kind: 'seen', value: await cached, store: storage.getStore() }));
}, 300));
`;
  expect(await storyOf({ 'main.ts': main })).toEqual([
    'main-00 timer set at main.ts:4 fires → prints "caches"',
    expect.stringMatching(/^\* main-00 timer set at main\.ts:6 fires → seen (?=.*value=stale)(?=.*store=kept)/u),
  ]);
});

test('a lost write shows the fsync that was still pending', async () => {
  const store = `import { open, readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
const file = await open('data', 'a');
createServer(async (request, response) => {
  if (request.method === 'GET') return void response.end(await readFile('data', 'utf8'));
  response.end();
  await file.sync();
  await file.write(request.url.split('/').pop());
}).listen(80);
`;
  const folder = folderWith({
    'store.ts': store,
    's.yaml': `name: s
roles:
  store:
    program: ./store.ts
    http: { port: 80, operations: { put: 'PUT /{key}/{value}', get: 'GET /{key}' } }
nodes: { store: 1 }
disk: { save: 200ms }
operate:
  - { at: 1s, node: store-00, name: put, input: { key: a, value: v1 } }
  - { at: 2s, node: store-00, name: get, input: { key: a } }
faults: [{ id: death, at: 1100ms, kill: { store: 1 }, restart: 100ms }]
expect: [{ always: linearizable }]
limits: { virtualTime: 3s }
`,
  });
  const { stdout, stderr } = await orreryHere(['why', 's.yaml'], { folder });
  const text = stdout.replaceAll(/\s+/gu, ' ');
  expect(text, stderr).toContain(
    'receives `PUT /a/v1` → answers `200 OK` at store.ts:6; calls fsync at store.ts:7 (still pending)',
  );
  expect(text).toContain('does not follow what one step leaves in a variable or a file for another');
});

test('a call that waited for a blocked program is in the story', async () => {
  const folder = folderWith({
    'store.ts': `import { createServer } from 'node:http';
createServer(({ method }, response) => response.writeHead(method === 'GET' ? 404 : 200).end()).listen(80);
setTimeout(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400), 800);`,
    's.yaml': `name: s
roles:
  store: { program: ./store.ts, http: { port: 80, operations: { put: 'PUT /{key}/{value}', get: 'GET /{key}' } } }
nodes: { store: 1 }
operate:
  - { at: 1s, node: store-00, name: put, input: { key: a, value: v1 } }
  - { at: 2s, node: store-00, name: get, input: { key: a } }
expect: [{ always: linearizable }]`,
  });
  const { stdout, stderr } = await orreryHere(['why', 's.yaml'], { folder });
  expect(stdout, stderr).toMatch(/ 1\.2\d+ .*receives `PUT \/a\/v1`/u);
});

test.each([
  ['a rename', "fs.writeFileSync('new', 'v12'); fs.renameSync('new', 'data')", 'renameSync'],
  ['a truncation', "fs.writeFileSync('data', 'v12')", 'writeFileSync'],
  ['an asynchronous removal', "await fs.promises.unlink('data')", 'unlink'],
  ['a cut through the value', "fs.truncateSync('data', 1)", 'truncateSync'],
  ['a rewrite with a longer word', "fs.writeFileSync('data', 'v1-2')", 'writeFileSync'],
  ['the removal of both names', "fs.linkSync('data', 'b'); fs.rmSync('b'); fs.unlinkSync('data')", 'unlinkSync'],
  ['a cut of its repetition', "fs.appendFileSync('data', ' v1'); fs.truncateSync('data', 3)", undefined],
  ['a rewrite across two pages', "fs.writeFileSync('data', ' '.repeat(65_535) + 'v1')", undefined],
  [
    'a rename of a copy too large to search',
    "fs.writeFileSync('new', 'v1'); fs.truncateSync('new', 17e6); fs.renameSync('new', 'data')",
    undefined,
  ],
  [
    'a rename over one of two names',
    "fs.linkSync('data', 'b'); fs.writeFileSync('new', ''); fs.renameSync('new', 'data')",
    undefined,
  ],
  [
    'a rename of a symbolic link to an older copy',
    "fs.cpSync('data', 'b'); fs.writeFileSync('data', 'v1'); fs.symlinkSync('b', 'c'); fs.renameSync('c', 'data')",
    undefined,
  ],
  ['a rewrite that keeps it', "await fs.promises.writeFile('data', 'v1 v2')", undefined],
  ['a rename that keeps it', "fs.writeFileSync('new', 'v1 v2'); fs.renameSync('new', 'data')", undefined],
  ['a compaction', "fs.writeFileSync('snapshot', 'v1'); fs.truncateSync('data')", undefined],
  ['the removal of a second name', "fs.linkSync('data', 'new'); fs.unlinkSync('data')", undefined],
])('the story says whether %s erased the value of the failure', async (_, code, call) => {
  const main = `import fs from 'node:fs';
setTimeout(() => fs.writeFileSync('data', 'v1'), 100);
setTimeout(async () => { ${code}; }, 200);
setTimeout(() => { throw new Error('"v1" is lost'); }, 300);
`;
  const erasures = (await storyOf({ 'main.ts': main })).filter((line) => line.includes('ERASES'));
  const told = expect.stringContaining(`calls ${call} at main.ts:3; ERASES "v1" from /app/data`);
  expect(erasures).toEqual(call === undefined ? [] : [told]);
});

test.each([
  ['two names', "fs.linkSync('data', 'b')", '/app/data and /app/b'],
  ['a former name', "fs.linkSync('data', 'b'); fs.unlinkSync('b')", '/app/data'],
  ['a new name', "fs.renameSync('data', 'b')", '/app/b'],
  ['no name', "fs.unlinkSync('data')", undefined],
])('the truncation of a file with %s is told with its present paths', async (_, code, paths) => {
  const main = `import fs from 'node:fs';
const file = fs.openSync('data', 'w');
setTimeout(() => { fs.writeSync(file, 'v1'); ${code}; }, 100);
setTimeout(() => fs.ftruncateSync(file), 200);
setTimeout(() => { throw new Error('"v1" is lost'); }, 300);
`;
  const story = (await storyOf({ 'main.ts': main })).join('\n');
  expect(story).toContain('ERASES');
  expect(/main\.ts:4; ERASES "v1" from (\S+( and \S+)*)/u.exec(story)?.[1]).toBe(paths);
});

test('the removal of a scratch copy does not hide the erasure before it', async () => {
  const main = `import fs from 'node:fs';
setTimeout(() => { fs.writeFileSync('scratch', 'v1'); fs.writeFileSync('data', 'v1'); }, 100);
setTimeout(() => fs.truncateSync('data'), 200);
setTimeout(() => fs.unlinkSync('scratch'), 250);
setTimeout(() => { throw new Error('"v1" is lost'); }, 300);
`;
  expect((await storyOf({ 'main.ts': main })).join('\n')).toMatch(/ERASES "v1" from \/app\/data.*\/app\/scratch/su);
});
