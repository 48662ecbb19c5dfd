/** What pg_dump writes is loaded with its roles, grants and database name. */
import { expect, onTestFinished, test } from 'vitest';
import { postgresMissing, PostgresServer, runPostgresProgram } from '../../support/postgres-server.ts';
import { logOf } from '../../support/programs/programs.ts';
import { run } from './support.ts';

const schema = `create extension citext; create schema sales authorization shop;
  grant connect on database "my-shop" to "Read er"; grant usage on schema sales to "Read er";
  set role shop; create table sales.notes (id serial primary key, body citext);
  insert into sales.notes (body) values ('first'), (E'\\\\connect x');
  alter table sales.notes enable row level security; create policy few on sales.notes to "Read er" using (id = 1);
  grant select on sales.notes to "Read er"; alter default privileges grant select on tables to auditor;
  select lo_from_bytea(0, 'large')`;

const code = `const ask = async (user, text) => {
    const client = await connect({ user, database: 'my-shop' });
    console.log(await client.query({ text, rowMode: 'array' }).then(({ rows }) => rows.join(), ({ code }) => code));
  };
  await ask('shop', "insert into sales.notes (body) values ('third') returning id, current_user");
  await sleep(3000);
  await ask('Read er', 'select body, current_database() from sales.notes');
  await ask('Read er', 'delete from sales.notes');
  await ask('shop', 'create table migrations ()')`;

test.skipIf(postgresMissing !== undefined)('real dumps load, and survive a restart (needs PostgreSQL)', async () => {
  const server = await PostgresServer.start();
  onTestFinished(() => server.stop());
  const url = server.url('my-shop');
  const roles =
    'create role shop login; create role "Read er" login; create role auditor; create role postgres superuser';
  runPostgresProgram('psql', [server.url(), '-Xc', roles, '-c', 'create database "my-shop" owner shop']);
  runPostgresProgram('psql', [url, '-Xc', schema]);

  const faults = [{ id: 'off', at: '1s', powerOff: { postgres: 1 }, restart: '100ms' }];
  for (const [program, ...flags] of [
    ['pg_dump'],
    ['pg_dump', '--create', '--clean', '--if-exists'],
    ['pg_dump', '--use-set-session-authorization', '--inserts'],
    ['pg_dumpall'],
  ]) {
    const result = await run(code, { faults }, runPostgresProgram(program!, [...flags, '-d', url]));
    expect(logOf(result, 'app-00').filter(Boolean), `${program} ${flags}`).toEqual([
      '3,shop',
      'first,my-shop',
      '42501',
    ]);
  }
});

test('a role may be missed inside a transaction', async () => {
  const sql = 'begin; create table t (id serial); insert into t default values; alter table t owner to app; commit';
  expect(logOf(await run(`await show('select id, current_user from t')`, {}, sql), 'app-00')).toEqual(['1,app']);
});

test.each([
  ['\\connect a\n\\connect b', 'has two databases (a, b)'],
  ['create table t (a text collate pg_catalog."de-x-icu")', 'needs ICU collations'],
])('%j is refused', async (sql, message) => {
  await expect(run('', {}, sql)).rejects.toThrow(message);
});
