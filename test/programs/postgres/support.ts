/** Runs a program that uses `pg` beside a PostgreSQL node. */
import { createRequire } from 'node:module';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { folderWith } from '../../support/programs/programs.ts';

const prelude = `
  import pg from ${JSON.stringify(createRequire(import.meta.url).resolve('pg'))};
  import { setTimeout as sleep } from 'node:timers/promises';
  const options = { host: 'postgres', user: 'app', database: 'app' };
  const pool = new pg.Pool({ ...options, query_timeout: 2000, connectionTimeoutMillis: 2000 }).on('error', () => {});
  const connect = async (more) => {
    const client = new pg.Client({ ...options, ...more }).on('error', () => {});
    await client.connect();
    return client;
  };
  const show = async (sql) => console.log(Object.values((await pool.query(sql)).rows[0]).join());
  const done = () => console.log(JSON.stringify({ kind: 'done' }));
`;

/** A folder with scenario.yaml, whose program is `code`. `words` replace keys of the scenario. */
export function projectWith(code: string, words: object = {}, sql = 'create table t (n int, pad text)'): string {
  const scenario = {
    name: 'db',
    roles: { app: { program: './app.mjs', env: { INDEX: '{index}' } }, postgres: { program: './schema.sql' } },
    nodes: { app: 1, postgres: 1 },
    network: { latency: '1ms' },
    expect: [{ eventually: 'done' }],
    limits: { virtualTime: '60s' },
    ...words,
  };
  return folderWith({
    'app.mjs': `${prelude}${code}; done();`,
    'schema.sql': sql,
    'scenario.yaml': JSON.stringify(scenario),
  });
}

export function run(...given: Parameters<typeof projectWith>): Promise<ScenarioRun> {
  return runScenario(`${projectWith(...given)}/scenario.yaml`);
}
