/** Both hunts find the planted bugs of supervised programs, and pass their sound twins, which crash too. */
import { describe, expect, test } from 'vitest';
import { searchScenario } from '../../../src/testing/testing.ts';
import { orrery } from '../../end-to-end/orrery-process.ts';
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
  name: 'app',
  draws: 4,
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

describe.each([
  {
    bug: 'a torn configuration',
    planted: config('fs.writeFileSync'),
    twin: config('replace'),
    scenario: scenarioOf(['kill', 'powerOff', 'disk'], false),
    failure: /app keeps crashing with SyntaxError at app.mjs:8/u,
  },
  {
    bug: 'a stale lock',
    planted: lock(''),
    twin: lock(`if (fs.existsSync('lock') && Date.now() - fs.statSync('lock').mtimeMs > 3000) fs.rmdirSync('lock')`),
    scenario: scenarioOf(['kill', 'disk'], true),
    failure: /keeps crashing.*EEXIST/su,
  },
  {
    bug: 'a poison message',
    planted: poison(''),
    twin: poison(`replace('acknowledged', String(job))`),
    scenario: scenarioOf(['kill', 'disk'], true),
    failure: /keeps crashing.*job-/su,
  },
  {
    bug: 'a cached failure of a look-up',
    planted: cache('then'),
    twin: cache('finally'),
    scenario: scenarioOf(['dns'], true),
    failure: /fail name look-ups of app-00/u,
  },
])('$bug', ({ planted, twin, scenario, failure }) => {
  const folderOf = (program: string): string =>
    folderWith({ 'app.mjs': prelude + program, 'app.yaml': JSON.stringify(scenario) });
  const hunt = async (folder: string, seeds: number): Promise<string> =>
    (await orrery(['hunt', 'app.yaml', '--seeds', `1..${seeds}`, '--jobs', '1'], { folder })).stdout;

  test('is found by seeds, shrinks to the same failure, and is found by a guided hunt', async () => {
    const folder = folderOf(planted);
    expect(await hunt(folder, 8)).toMatch(/^hunt=found .* distinct=1 /mu);
    const { stderr } = await orrery(['shrink'], { folder });
    const story = await orrery(['why', /\S+\.shrunk\.yaml/u.exec(stderr)![0]], { folder });
    expect(story.stdout + story.stderr).toMatch(failure);
    expect((await searchScenario(scenario, { folder, runs: 200 })).hunt).toBe('found');
  });

  test('is not reported in its sound twin', async () => {
    const folder = folderOf(twin);
    const summary = await hunt(folder, 15);
    expect(summary).toMatch(/^hunt=clean /mu);
    expect(summary).toMatch(/restarts +app-00 crashed|faults hit +dns/u);
    expect(summary).not.toContain('had not recovered');
    expect(await searchScenario(scenario, { folder, runs: 25 })).toMatchObject({ hunt: 'clean' });
  });
});
