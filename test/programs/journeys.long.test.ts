/** What a user types: the guide, the template, and a service that does not ship. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test, vi } from 'vitest';
import { readCases } from '../docs/pages.ts';
import { findSection } from '../docs/sections.ts';
import { orrery } from '../end-to-end/orrery-process.ts';
import { followProgramReadme, type Orrery } from '../support/guided-pages.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { folderWith } from '../support/programs/programs.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const orreryIn =
  (folder: string): Orrery =>
  async (words) => {
    const { stdout, stderr } = await orrery([...words], { folder });
    return stdout + stderr;
  };

/** Spares the start of a process. A program's log, which goes straight to standard error, is not among the words. */
const orreryHereIn =
  (folder: string): Orrery =>
  async (words) => {
    const flags = { run: ['--no-report'], hunt: ['--jobs', '1'] }[words[0]!] ?? [];
    const { stdout, stderr } = await orreryHere([...words, ...flags], { folder });
    return stdout + stderr;
  };

test('the commands of the guide print what it says', async () => {
  const guide = readFileSync(join(repositoryRoot, 'docs/guides/programs.md'), 'utf8');
  // services/guide.long.test.ts follows that section.
  const page = guide.replace(findSection(guide, 'A service with its database'), '') + readCases('programs');
  const blocks = page.matchAll(/^```\w+\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu);
  const run = orreryHereIn(folderWith(Object.fromEntries(Array.from(blocks, ([, name, text]) => [name!, text!]))));
  const commands = [...page.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu)];
  expect(commands).toHaveLength(4);
  for (const [, command, says] of commands) expect(await run(command!.split(' '))).toContain(says);
});

test('the README of the template leads to the lost write, and to its fix', async () => {
  const folder = temporaryFolder();
  const run = orreryHereIn(folder);
  expect(await run(['init', '--template', 'program'])).toContain('There is a bug in src/store.ts');
  // These seeds have the lost write, so they also show that the fix ends it.
  await followProgramReadme(folder, (words) => run(words.map((word) => (word === '1..50' ? '5..7' : word))));
});

test('the service of the template keeps a write under plain Node', async () => {
  const cwd = temporaryFolder();
  const answerTo = async (request: RequestInit): Promise<string> => {
    const service = join(repositoryRoot, 'assets/templates/program/src/store.ts');
    const child = spawn(process.execPath, [service], { cwd, env: { PORT: '0' }, stdio: ['ignore', 'pipe', 'inherit'] });
    const ended = once(child, 'exit');
    try {
      const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), ended]);
      const response = await fetch(`http://127.0.0.1:${JSON.parse(line).address.port}/kv/a`, request);
      return `${response.status} ${await response.text()}`;
    } finally {
      child.kill('SIGKILL');
      await ended;
    }
  };
  expect([await answerTo({ method: 'PUT', body: 'é' }), await answerTo({})]).toEqual(['204 ', '200 é']);
});

/** CommonJS, with a file of settings, a token, JSON in both directions, and a check that is not atomic. */
const flags = {
  'package.json': '{ "name": "flags" }',
  'settings/service.json': '{ "token": "sesame", "lookUpMs": 40 }',
  'lib/settings.js': `const { readFileSync } = require('fs');
    module.exports = JSON.parse(readFileSync(__dirname + '/../settings/service.json', 'utf8'));`,
  'server.js': `const { json } = require('stream/consumers');
const settings = require('./lib/settings');
const flags = new Map();
const server = require('http').createServer(async (request, response) => {
  const send = (status, body) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  if (request.headers.authorization !== 'Bearer ' + settings.token) return send(401, {});
  const name = new URL(request.url, 'http://host').searchParams.get('name');
  if (request.method === 'GET') return flags.has(name) ? send(200, { flag: { state: flags.get(name) } }) : send(404, {});
  const { state, ifState } = await json(request);
  const before = flags.get(name);
  await new Promise((done) => setTimeout(done, settings.lookUpMs));
  if (ifState !== undefined && before !== ifState) return send(409, {});
  flags.set(name, state);
  send(200, { ok: true });
});
if (require.main === module) server.listen(process.argv[2], () => console.log(process.env.NAME + ' is up'));`,
  'test/flags.yaml': `name: flags
roles:
  flags:
    program: ../server.js
    args: [3000]
    env: { NAME: 'flags at {node}' }
    files: [settings]
    http:
      port: 3000
      headers: { authorization: Bearer sesame }
      operations:
        get: { request: 'GET /flag?name={key}', result: flag.state }
        set: { request: 'POST /flag?name={key}', body: { state: '{value}' } }
        cas:
          request: POST /flag?name={key}
          body: { state: '{to}', ifState: '{from}' }
          results: { 200: true, 409: false }
nodes: { flags: 1 }
workload: { calls: 16, keys: 1 }
expect: [{ always: linearizable }]`,
};

test('an existing service is run, hunted, shrunk and mended', async () => {
  const folder = folderWith(flags);
  const run = (line: string): ReturnType<Orrery> => orreryHereIn(folder)(line.split(' '));
  const asProcess = (line: string): ReturnType<Orrery> => orreryIn(folder)(line.split(' '));
  const alone = await asProcess('run test/flags.yaml --set workload.clients=1');
  expect(alone).toMatch(/^verdict=pass.*^\[0\.\d+ s flags-00\] flags at flags-00 is up$/msu);
  const hunted = await asProcess('hunt test/flags.yaml --seeds 1..30 --first --jobs 1');
  expect(hunted).toContain('hunt=found');
  expect(hunted).not.toContain('is up');
  const seed = /--seed (\d+)/u.exec(hunted)![1];
  expect(await run(`shrink test/flags.yaml --seed ${seed} --out small.yaml`)).toMatch(/calls=16\.\.[2-6] /u);
  expect(readFileSync(join(folder, 'small.yaml'), 'utf8')).not.toContain('?program=');
  expect(await run('run small.yaml')).toMatch(/verdict=fail.*calls that matter/su);
  writeFileSync(join(folder, 'server.js'), flags['server.js'].replace('before !==', 'flags.get(name) !=='));
  for (const again of ['small.yaml', `test/flags.yaml --seed ${seed}`, 'test/flags.yaml --set workload.calls=60']) {
    expect(await run(`run ${again}`)).toContain('verdict=pass');
  }
});

test('the properties of a program judge a hunt, and stay with a run folder', async () => {
  const folder = folderWith({
    'app/dice.js': "console.log(JSON.stringify({ kind: 'thrown', eyes: Number(require('fs').readFileSync('eyes')) }));",
    'app/eyes': '7',
    'checks.mts': `import { always } from 'orrery';
      export default [always('a die has six sides', { on: { thrown: ({ eyes }) => eyes <= 6 } })];`,
    'dice.yaml': `name: dice
roles: { die: { program: ./app/dice.js, files: [eyes], properties: ./checks.mts } }
nodes: { die: 2 }
expect: [{ sometimes: thrown }]`,
  });
  // A user's commands share one cache, which lists that user's own runs. The other process has this one.
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
  onTestFinished(() => void vi.unstubAllEnvs());
  const run = (line: string): ReturnType<Orrery> => orreryHereIn(folder)(line.split(' '));
  const hunt = (): ReturnType<Orrery> => run('hunt dice.yaml --seeds 1..2 --first');
  expect(await hunt()).toContain('fail: a die has six sides');
  expect(await run('run dice.yaml --out failed')).toContain('verdict=fail');
  writeFileSync(join(folder, 'app/eyes'), '6');
  expect(await hunt()).toContain('hunt=clean');
  for (const name of ['app', 'checks.mts']) rmSync(join(folder, name), { recursive: true });
  // This process has imported the properties, so only another one shows that the run folder has them.
  expect(await orreryIn(folder)(['replay', 'failed'])).toMatch(/verdict=fail.*a die has six sides/su);
});
