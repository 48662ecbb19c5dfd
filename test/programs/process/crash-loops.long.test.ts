/** Both hunts find the planted bugs of supervised programs, and pass their sound twins, which crash too. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { searchScenario } from '../../../src/testing/testing.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';

const prelude = `import fs from 'node:fs'; import dns from 'node:dns/promises'; import http from 'node:http';
  const read = (name, first) => (fs.existsSync(name) ? fs.readFileSync(name, 'utf8') : first);
  const replace = (name, text) => { fs.writeFileSync('next', text, { flush: true }); fs.renameSync('next', name); };
  const serve = (handle = () => {}) => http.createServer(async (_, response) => {
    try { await handle(); response.end('ok'); } catch { response.writeHead(500).end(); }
  }).listen(80);
  console.log('up');\n`;

const config = (write: string): string =>
  `JSON.parse(read('config', '{}')); setInterval(() => ${write}('config', '{}'), 700); serve();`;

const lock = (takeOver: string): string => `${takeOver}; fs.mkdirSync('lock'); serve();`;

/** A job is delivered again until it is acknowledged, and its second delivery always throws. */
const poison = (deadLetter: string): string => `serve();
  for (let job = Number(read('acknowledged', 0)) + 1; ; job += 1) {
    try { fs.mkdirSync('job-' + job); } catch (error) { ${deadLetter}; throw error; }
    await new Promise((done) => setTimeout(done, 900));
    replace('acknowledged', String(job));
  }`;

/** Only a look-up that succeeds expires from the planted cache. */
const cache = (when: string): string => `let found;
  const expire = () => setTimeout(() => (found = undefined), 100);
  const find = () => (found ??= dns.lookup('db.internal').${when}(expire));
  setInterval(() => find().catch(() => {}), 700); serve(find);`;

const scenarioOf = (kinds: string[], hasFinally: boolean) => ({
  roles: {
    app: {
      program: './app.mjs',
      restart: { policy: 'on-failure', backOff: '500ms..2s', crashLoopAfter: '6s' },
      hostAliases: { 'db.internal': 'app' },
      http: { port: 80, operations: { get: 'GET /' } },
    },
  },
  nodes: { app: 1 },
  chaos: { until: '4s', atOnce: { app: 1 }, strikes: '2..4', lasting: '500ms..2s', kinds },
  ...(hasFinally
    ? { operate: [{ at: '50ms', name: 'get' }], expect: [{ eventually: 'recovers' }] }
    : { expect: [{ sometimes: 'program-log' }], limits: { virtualTime: '20s' } }),
});

const bugs = [
  {
    name: 'torn-configuration',
    planted: config('fs.writeFileSync'),
    twin: config('replace'),
    scenario: scenarioOf(['kill', 'powerOff', 'disk'], false),
    failure: /app keeps crashing with SyntaxError at app.mjs:8/u,
  },
  {
    name: 'stale-lock',
    planted: lock(''),
    twin: lock(`if (fs.existsSync('lock') && Date.now() - fs.statSync('lock').mtimeMs > 3000) fs.rmdirSync('lock')`),
    scenario: scenarioOf(['kill', 'disk'], true),
    failure: /keeps crashing.*EEXIST/su,
  },
  {
    name: 'poison-message',
    planted: poison(''),
    twin: poison(`replace('acknowledged', String(job))`),
    scenario: scenarioOf(['kill', 'disk'], true),
    failure: /keeps crashing.*job-/su,
    // It fails as the stale lock does, and in the same scenario.
    isShrunk: false,
  },
  {
    name: 'cached-failure-of-a-look-up',
    planted: cache('then'),
    twin: cache('finally'),
    scenario: scenarioOf(['dns'], true),
    failure: /fail name look-ups of app-00/u,
  },
];

/** A folder in which each bug has a folder of its name, with app.mjs and app.yaml. */
function writeProjects(version: 'planted' | 'twin'): string {
  const files = bugs.flatMap(({ name, scenario, [version]: program }) => [
    [`${name}/app.mjs`, prelude + program],
    [`${name}/app.yaml`, JSON.stringify({ name, ...scenario })],
  ]);
  return folderWith(Object.fromEntries(files));
}

/** One hunt takes all scenarios, because each hunt starts two processes. */
async function huntAll(folder: string, seeds: string): Promise<string> {
  const files = bugs.map(({ name }) => `${name}/app.yaml`);
  return (await orreryHere(['hunt', ...files, '--seeds', seeds, '--jobs', '1'], { folder })).stdout;
}

/** What a hunt has printed about one of its scenarios. */
const partOf = (printed: string, name: string): string =>
  printed.split(/^(?=\S)/mu).find((part) => part.startsWith(`${name}: `))!;

test('seeds find each bug as one failure, which shrinks to the same failure', async () => {
  const folder = writeProjects('planted');
  const printed = await huntAll(folder, '1,2,3,8');
  expect(printed).toMatch(/^hunt=found .* distinct=4 /mu);

  const shrink = async (words: readonly string[]): Promise<string> =>
    /\S+\.shrunk\.yaml/u.exec((await orreryHere(['shrink', ...words], { folder })).stderr)![0];
  for (const { name, failure, isShrunk = true } of bugs) {
    expect(partOf(printed, name)).toContain(': 1 distinct failure ');
    const words = /npx orrery \w+ (.*--seed .*)/u.exec(partOf(printed, name))![1]!.replaceAll("'", '').split(' ');
    const story = await orreryHere(['why', ...(isShrunk ? [await shrink(words)] : words)], { folder });
    expect(story.stdout + story.stderr).toMatch(failure);
  }
});

test('seeds report no sound twin', async () => {
  const printed = await huntAll(writeProjects('twin'), '1..15');
  expect(printed).toMatch(/^hunt=clean /mu);
  expect(printed).not.toContain('had not recovered');
  for (const { name } of bugs) expect(partOf(printed, name)).toMatch(/restarts +app-00 crashed|faults hit +dns/u);
});

describe.each(bugs)('a guided hunt for $name', ({ name, scenario }) => {
  const search = (version: 'planted' | 'twin', runs: number) =>
    searchScenario({ name: 'app', ...scenario }, { folder: join(writeProjects(version), name), runs });

  test('finds it, and passes its sound twin', async () => {
    expect((await search('planted', 200)).hunt).toBe('found');
    expect(await search('twin', 15)).toMatchObject({ hunt: 'clean' });
  });
});
