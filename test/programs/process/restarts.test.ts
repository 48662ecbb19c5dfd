/** Restart policies: what is restarted and when, and which exits are finds. */
import { describe, expect, test } from 'vitest';
import type { ScenarioRun } from '../../../src/testing/testing.ts';
import { logOf, runPrograms } from '../../support/programs/programs.ts';

const prelude = `import fs from 'node:fs'; import net from 'node:net'; import http from 'node:http'; console.log('up');\n`;
const writer = `fs.appendFileSync('log', 'x'); setInterval(() => fs.appendFileSync('log', 'x'), 500);`;
const server = `http.createServer((q, r) => (q.url === '/die' ? process.exit(3) : r.end('ok'))).listen(80);`;
const client = `net.connect(1, 'db').on('close', () => process.exit(1)).resume();`;
const http = { port: 80, operations: { get: 'GET /', die: 'POST /die' } };
const fullDisk = { id: 'full', at: '1200ms', disk: { nodes: { app: 1 }, full: true } };
const recovering = {
  operate: [{ at: '500ms', node: 'app-00', name: 'get' }],
  expect: [{ eventually: 'recovers' }],
  limits: {},
};

function run(app: string, words: object = {}, restart: unknown = 'on-failure', db?: string): Promise<ScenarioRun> {
  const roles = { app: { program: './app.ts', restart, http }, ...(db && { db: { program: './db.ts' } }) };
  return runPrograms({ app: prelude + app, ...(db && { db: prelude + db }) }, { roles, ...words });
}

const dataOf = ({ observations }: ScenarioRun, wanted: string, field: string): unknown[] =>
  observations.filter(({ kind }) => kind === wanted).map(({ data }) => data[field]);

describe('a restarted program', () => {
  test('outlasts a full disk with a doubling back-off, and keeps its files', async () => {
    const ran = await run(`${writer} console.log(fs.statSync('log').size);`, {
      faults: [{ ...fullDisk, for: '800ms' }],
    });
    expect(ran.findings).toEqual([]);
    expect(dataOf(ran, 'world-restart-decided', 'backOffUs')).toEqual([100_000, 200_000, 400_000]);
    expect(dataOf(ran, 'program-crashed', 'error')[0]).toMatch(/ENOSPC.* at app.ts:2/u);
    expect(logOf(ran, 'app-00').at(-1)).toBe('4');
  });

  test('leaves the call in flight unknown, and declines calls until it is back', async () => {
    const calls = { '1s': 'die', '1050ms': 'get', '2s': 'get' };
    const operate = Object.entries(calls).map(([at, name]) => ({ at, name, node: 'app-00' }));
    const ran = await run(server, { operate });
    expect(ran.calls.map(({ outcome }) => outcome)).toEqual(['unknown', 'declined', 'answered']);
    expect(dataOf(ran, 'program-crashed', 'code')).toEqual([3]);
  });

  test('waits for a database that is late, and later lost for longer than a crash loop', async () => {
    const db = `setTimeout(() => net.createServer(() => console.log('client')).listen(1), 7000);`;
    const faults = [{ id: 'lost', at: '20s', kill: { db: 1 }, restart: '60s' }];
    const ran = await run(client, { faults, limits: { virtualTime: '120s' } }, 'on-failure', db);
    expect(ran.findings).toEqual([]);
    expect(logOf(ran, 'db-00')).toEqual(['up', 'client', 'up', 'client']);
  });

  test('recovers although its back-off outlasts healing and settling', async () => {
    const words = { ...recovering, faults: [{ ...fullDisk, for: '1s' }] };
    const ran = await run(writer + server, words, { policy: 'always', backOff: '90s' });
    expect(ran.findings).toEqual([]);
    expect(logOf(ran, 'app-00')).toHaveLength(2);
  });

  test('recovers if only a final call shows it a dead connection, but not if each call ends it', async () => {
    const db = `net.createServer((socket) => socket.pipe(socket)).listen(1);`;
    const app = (check: string): string => `const db = net.connect(1, 'db');
      const api = http.createServer((_, r) => { ${check}; db.once('data', () => r.end('ok')).write('?'); });
      setTimeout(() => api.listen(80), 300);`;
    const operate = [{ at: '2s', node: 'app-00', name: 'get' }];
    const words = { ...recovering, operate, faults: [{ id: 'off', at: '3s', powerOff: { db: 1 }, restart: '1s' }] };
    const sound = await run(app(''), words, 'on-failure', db);
    expect(sound.findings).toEqual([]);
    expect(sound.calls.map(({ outcome }) => outcome)).toContain('unknown');

    const broken = await run(app(`fs.mkdirSync('once')`), words, 'on-failure', db);
    expect(broken.findings[0]!.message).toContain('keeps crashing with Error (EEXIST)');
  });

  test('asks for more time if the time limit cuts its back-off short', async () => {
    const words = { ...recovering, faults: [{ ...fullDisk, for: '1s' }], limits: { virtualTime: '30s' } };
    const ran = await run(writer + server, words, { policy: 'always', backOff: '90s' });
    expect(ran.verdict).toBe('vacuous');
    expect(ran.findings.at(-1)!.message).toContain('raise its `limits`');
  });

  test('passes a run that ends during a fault, unless it never came up', async () => {
    const policy = { policy: 'on-failure', backOff: '1500ms' };
    expect((await run(writer, { faults: [fullDisk] }, policy)).findings).toEqual([]);
    const never = await run(`throw new Error('no');`, { limits: { virtualTime: '2s' } }, policy);
    expect(never.findings).toMatchObject([{ class: 'vacuous', message: expect.stringContaining('had not come up') }]);
  });

  test('stays down if a fault stops its node during the back-off', async () => {
    const faults = [{ id: 'off', at: '2050ms', powerOff: { app: 1 } }];
    const ran = await run('setTimeout(() => process.exit(1), 2000);', { faults });
    expect(ran.findings).toEqual([]);
    expect(logOf(ran, 'app-00')).toHaveLength(1);
  });

  test.each([
    ['always', 3],
    ['on-failure', 1],
  ])('that exits with 0 under %s starts %i times', async (policy, starts) => {
    const ran = await run('setTimeout(() => {}, 4000);', {}, policy);
    expect(ran.findings).toEqual([]);
    expect(logOf(ran, 'app-00')).toHaveLength(starts);
  });

  test('fails if `expect` forbids crashes', async () => {
    const words = { expect: [{ always: 'no program crashes' }, { sometimes: 'program-log' }] };
    expect((await run(writer, words)).verdict).toBe('pass');
    expect((await run(writer, { ...words, faults: [{ ...fullDisk, for: '350ms' }] })).verdict).toBe('fail');
  });
});

describe('a crash loop', () => {
  const long = { limits: { virtualTime: '300s' } };
  test.each([
    ['in a short run', `JSON.parse('');`, {}, /^app keeps crashing with SyntaxError at app.ts:2:6: 7 times/u],
    ['with `finally`', `JSON.parse('');`, recovering, /10 times in 32.7 s.*Unexpected end of JSON/u],
    [
      'of slow failures',
      `setTimeout(() => process.exit(2), 40_000);`,
      long,
      /exiting at app.ts:2.*code 2.*last:\s+up/su,
    ],
    [
      'behind a graceful exit',
      `process.on('uncaughtException', () => setTimeout(process.exit, 9, 1)); JSON.parse('');`,
      {},
      /SyntaxError at app.ts:2.*then exited/su,
    ],
    ['of exits with 0', '', {}, /code 0 within a second/u],
    ['of two nodes', `throw 1;`, { ...long, nodes: { app: 2 } }, /uncaught 1/u],
  ])('is found %s', async (_, program, words, message) => {
    const { findings } = await run(program, words, 'always');
    expect(findings[0]).toMatchObject({ class: 'crash', message: expect.stringMatching(message) });
  });

  test('takes as long as `crashLoopAfter` says', async () => {
    const program = `if (Date.now() % 3_600_000 < 50_000) throw 1; ${writer}`;
    const policy = { policy: 'always', backOff: '10s' };
    expect((await run(program, long, policy)).verdict).toBe('crash');
    expect((await run(program, long, { ...policy, crashLoopAfter: '60s' })).verdict).toBe('pass');
  });

  test('takes no longer if replicas fail together', async () => {
    const program = `if (Date.now() % 3_600_000 < 10_000) throw 1; ${writer}`;
    const words = { nodes: { app: 2 }, limits: { virtualTime: '30s' } };
    expect((await run(program, words, { policy: 'always', crashLoopAfter: '3s' })).verdict).toBe('crash');
  });
});

test.each([
  `try { cp.spawn('ls'); } catch {}`,
  `process.on('exit', () => cp.spawn('ls')); throw 1;`,
  `eval('import("./a.node")').then((addon) => addon.default.work());`,
])('no restart hides the refusal of %s', async (program) => {
  const ran = await run(`import cp from 'node:child_process'; ${program}`);
  expect(ran.findings[0]).toMatchObject({ property: '', message: expect.stringContaining('Orrery does not simulate') });
});

test('a crash without a policy points to it', async () => {
  expect((await runPrograms({ app: 'throw 1;' })).findings[0]!.message).toContain('`restart: on-failure`');
});

test.each([
  ['onfailure', /on-failure/u],
  [{ policy: 'always', backOff: '2s..1s' }, /rising range/u],
  [{ policy: 'always', backOff: '0s' }, /at least 1ms/u],
])('the policy %j is refused', async (policy, message) => {
  await expect(run(writer, {}, policy)).rejects.toThrow(message);
});
