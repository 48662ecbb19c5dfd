/** Drawn faults show planted bugs of a service with PostgreSQL, and hunts and replays work with such a service. */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { orrery, verdictIn, verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { projectWith } from './support.ts';

const unexplored = 'races inside transactions';

beforeAll(installPackages);

test.each([
  { planted: 'lost-update', twin: 'locked-update', seed: 1 },
  { planted: 'check-then-insert', twin: 'locked-insert', seed: 1 },
  { planted: 'blind-retry', twin: 'keyed-retry', seed: 35 },
])('the faults of seed $seed show $planted, and nothing in $twin', async ({ planted, twin, seed }) => {
  const run = (way: string) =>
    runScenario(join(packagesFolder, 'postgres', 'shop.yaml'), {
      seed,
      set: { 'roles.api.env.WAY': way },
      records: [],
    });
  const { verdict, findings } = await run(planted);
  expect([verdict, findings[0]?.property]).toEqual(['fail', 'set']);
  expect(await run(twin)).toMatchObject({ verdict: 'pass', findings: [] });
});

test.each([
  ['--seeds', '1..2', '--jobs', '1'],
  ['--search', 'guided', '--runs', '4', '--jobs', '1'],
])('a hunt with %s %s takes a node without a role, and says what it left out', async (...flags) => {
  const code = `while (!(await pool.query('select 1').catch(() => false))) await sleep(500)`;
  const folder = projectWith(code, { roles: { app: { program: './app.mjs' } } });
  const { stdout, stderr } = await orreryHere(['hunt', 'scenario.yaml', '--out', 'out', ...flags], { folder });
  expect(stdout, stderr).toContain('hunt=clean');
  const files = ['hunt.json', 'report.html'].map((name) => readFileSync(join(folder, 'out', name), 'utf8'));
  for (const text of [stdout, ...files]) expect(text.includes(unexplored)).toBe(true);
});

test('a run replays without its project, from an image that is made again elsewhere', async () => {
  const code = `await show('update t set n = 2 returning *'); await (await connect({ host: 'empty' })).query('create table u ()')`;
  const roles = {
    app: { program: './app.mjs' },
    postgres: { program: './schema.sql' },
    empty: { program: 'orrery:postgres' },
  };
  const sql = 'create table t as select 1 as n, now(), gen_random_uuid()';
  const folder = projectWith(code, { roles, nodes: { app: 1, postgres: 1, empty: 1 } }, sql);
  const { stdout, stderr } = await orrery(['run', 'scenario.yaml'], { folder, report: true });
  const other = temporaryFolder();
  const copy = join(other, 'run');
  cpSync(join(folder, 'runs', 'db', '1'), copy, { recursive: true });
  rmSync(join(folder, 'schema.sql'));
  for (const text of [stderr, String(verdictIn(copy)['unexplored']), readFileSync(join(copy, 'report.html'), 'utf8')]) {
    expect(text.includes(unexplored)).toBe(true);
  }

  const environment = { NODE_COMPILE_CACHE: other, TZ: 'Asia/Kolkata', LC_ALL: 'de_DE.UTF-8', ORRERY_TRUST_RUN: '1' };
  const replay = await orrery(['replay', 'run'], { folder: other, environment });
  expect(replay.exitCode, replay.stdout + replay.stderr).toBe(0);
  expect(replay.stdout).toContain(verdictLineOf(stdout)['trace']);
});
