/** One program on pg, postgres.js and knex prints the same against the stock node and against real PostgreSQL. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { runScenario } from '../../../src/testing/testing.ts';
import { postgresMissing, PostgresServer } from '../../support/postgres-server.ts';
import { logOf } from '../../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../../support/programs/published-packages.ts';

const program = join(packagesFolder, 'postgres', 'conformance.mjs');

beforeAll(installPackages);

async function simulate(seed: number, url: string): Promise<string[]> {
  const result = await runScenario({
    name: 'conformance',
    seed,
    roles: { app: { program, env: { DATABASE_URL: url } } },
    nodes: { app: 1, postgres: 1 },
    expect: [{ sometimes: 'program-exited' }],
  });
  expect(result.findings).toEqual([]);
  return logOf(result, 'app-00').filter((line) => !line.startsWith('orrery:'));
}

test('the output depends on neither seed nor address', async () => {
  const plain = await simulate(2, 'postgresql://postgres@postgres-00:5432/postgres');
  expect(plain.at(-1)).toBe('done');
  expect(await simulate(3, 'postgres://app:secret@postgres/shop?sslmode=verify-full')).toEqual(plain);
});

test.skipIf(postgresMissing !== undefined)('a real server gives the same output (needs PostgreSQL)', async () => {
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  const { stdout } = await promisify(execFile)(process.execPath, [program], { env: { DATABASE_URL: server.url() } });
  expect(await simulate(1, 'postgres://app:secret@postgres/shop')).toEqual(stdout.trimEnd().split('\n'));
});
