/** Published database libraries migrate and run queries, and the stand-ins for addons do what the addons do. */
import { execFileSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { folderWith, logOf } from '../../support/programs/programs.ts';
import { installPackagesOf } from '../../support/programs/published-packages.ts';
import type { Files } from '../modules/projects.ts';
import { exercise, projects } from './projects.ts';

const here = import.meta.dirname;
const readHere = (name: string): string => readFileSync(join(here, name), 'utf8');

beforeAll(() => installPackagesOf(here));

function makeProject(start: string, files: Files): string {
  const folder = folderWith({ 'package.json': JSON.stringify({ scripts: { start } }), ...files });
  symlinkSync(join(here, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** The log of the program. `sql` adds PostgreSQL. */
async function simulate(folder: string, program: string, sql?: string): Promise<string[]> {
  const app = { program, env: { DATABASE_URL: 'postgres://app@postgres/shop' } };
  const roles = { app, ...(sql && { postgres: { program: sql } }) };
  const nodes = { app: 1, ...(sql && { postgres: 1 }) };
  const scenario = { name: 'library', roles, nodes, expect: [{ sometimes: 'program-exited' }] };
  const ran = await runScenario(scenario, { folder });
  expect(ran.findings).toEqual([]);
  return logOf(ran, 'app-00');
}

/** With these variables, Prisma neither looks for updates nor downloads an engine. */
function generateClient(cwd: string): void {
  const env = { HOME: cwd, CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
  execFileSync(process.execPath, ['node_modules/prisma/build/index.js', 'generate', '--no-hints'], { cwd, env });
}

test.each(Object.entries(projects))('%s migrates and runs queries', async (name, project) => {
  const { start, main, files, sql = 'orrery:postgres' } = project;
  const folder = makeProject(start, { ...files, 'main.mjs': main + exercise });
  if (name.startsWith('Prisma')) generateClient(folder);
  const log = await simulate(folder, '.', name.endsWith('sqlite3') ? undefined : sql);
  expect(log.slice(-2)).toEqual(['rolled back', 'kept 2030-01-02T03:04:05.678Z']);
});

describe.each(['.', './main.mjs'])('with the program %s', (program) => {
  const simulateFile = (name: string) =>
    simulate(makeProject('node main.mjs', { 'main.mjs': readHere(name) }), program);

  test('sqlite3 prints what its addon has printed', async () => {
    const recorded = readHere('sqlite3-calls.txt').trimEnd().split('\n');
    expect(await simulateFile('sqlite3-calls.mjs')).toEqual([expect.stringContaining("Orrery's SQLite"), ...recorded]);
  });

  test('bcrypt and argon2 give the hashes of their addons', async () => {
    const real = execFileSync(process.execPath, [join(here, 'passwords.mjs')], { encoding: 'utf8', env: {} });
    const notes = ['argon2 runs on', 'bcrypt runs on bcryptjs'].map((words) => expect.stringContaining(words));
    expect(await simulateFile('passwords.mjs')).toEqual([...notes, ...real.trimEnd().split('\n')]);
  });
});
