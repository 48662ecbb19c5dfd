/** Hunts find planted bugs of a service with PostgreSQL, and the other verbs work on what they find. */
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { orrery, secondNode, verdictIn, verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { projectWith } from './support.ts';

const unexplored = 'races inside transactions';

beforeAll(installPackages);

test.each([
  { planted: 'lost-update', twin: 'locked-update', seeds: '1..1' },
  { planted: 'check-then-insert', twin: 'locked-insert', seeds: '1..1' },
  { planted: 'blind-retry', twin: 'keyed-retry', seeds: '35..35' },
])('a hunt finds $planted, and nothing in $twin', async ({ planted, twin, seeds }) => {
  const hunt = async (way: string): Promise<string> => {
    const flags = ['--seeds', seeds, '--jobs', '1', '--first', '--set', `roles.api.env.WAY=${way}`];
    const scenario = join(packagesFolder, 'postgres', 'shop.yaml');
    return (await orrery(['hunt', scenario, ...flags], { folder: temporaryFolder() })).stdout;
  };
  expect(await hunt(planted)).toContain('fail: set (');
  expect(await hunt(twin)).toContain('hunt=clean');
});

test.each([
  ['--seeds', '1..2', '--jobs', '2'],
  ['--search', 'guided', '--runs', '4', '--jobs', '1'],
])('a hunt with %s %s takes a node without a role, and says what it left out', async (...flags) => {
  const code = `while (!(await pool.query('select 1').catch(() => false))) await sleep(500)`;
  const folder = projectWith(code, { roles: { app: { program: './app.mjs' } } });
  const { stdout, stderr } = await orrery(['hunt', 'scenario.yaml', '--out', 'out', ...flags], { folder });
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

  const environment = { NODE_COMPILE_CACHE: other, TZ: 'Asia/Kolkata', LC_ALL: 'de_DE.UTF-8' };
  const replay = await orrery(['replay', 'run'], { folder: other, environment, node: secondNode ?? process.execPath });
  expect(replay.exitCode, replay.stdout + replay.stderr).toBe(0);
  expect(replay.stdout).toContain(verdictLineOf(stdout)['trace']);
});
