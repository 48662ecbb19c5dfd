/** Each probe has the same results in the simulated PostgreSQL and in real PostgreSQL 18, or is refused by name. */
import { join } from 'node:path';
import { Client } from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { hasPostgres18, PostgresServer, runPostgresProgram } from '../../support/postgres-server.ts';
import { logOf } from '../../support/programs/programs.ts';
import { refusedProbes, sessionProbes, transactionProbes } from './probes.ts';
import { runProbe } from './run-probes.ts';
import { run } from './support.ts';

/** The wrong results of probes, and the findings of their run. */
async function simulate(probes: readonly string[]): Promise<string[]> {
  const code = `import { runProbe } from ${JSON.stringify(join(import.meta.dirname, 'run-probes.ts'))};
    for (const probe of ${JSON.stringify(probes)}) {
      for (const line of await runProbe(probe, () => connect({ query_timeout: 5000 }))) console.log(line);
    }`;
  const result = await run(code, {}, '');
  const limits = result.observations
    .filter(({ kind }) => kind === 'program-limited')
    .map(({ data }) => String(data['reason']));
  return [...logOf(result, 'app-00'), ...result.findings.map(({ message }) => message), ...limits];
}

test('no connection sees the session of another', async () => {
  expect(await simulate(Object.values(sessionProbes))).toEqual([]);
});

test('transactions interleave, and keep their state', async () => {
  expect(await simulate(Object.values(transactionProbes))).toEqual([]);
});

test.each(Object.entries(refusedProbes))('refused by name: %s', async (words, probe) => {
  expect((await simulate([probe])).join()).toContain(words);
});

test('a wrong result is noticed', async () => {
  expect(await simulate(['a: select 1 => 2', 'b: nonsense'])).toHaveLength(2);
});

test.skipIf(!hasPostgres18())('a real server passes all probes (needs PostgreSQL 18)', async () => {
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  runPostgresProgram('psql', [server.url(), '-Xc', 'create database app']);
  const connect = async (): Promise<Client> => {
    const client = new Client(server.url('app')).on('error', () => {});
    await client.connect();
    return client;
  };
  for (const [name, probe] of Object.entries({ ...sessionProbes, ...transactionProbes, ...refusedProbes })) {
    expect.soft(await runProbe(probe, connect), name).toEqual([]);
  }
});
