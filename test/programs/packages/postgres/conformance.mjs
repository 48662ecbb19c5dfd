/** Prints the same against real PostgreSQL and against the stock node. Most lines show that connections share nothing. */
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import knex from 'knex';
import { Client, Pool } from 'pg';
import postgres from 'postgres';

const url = process.env.DATABASE_URL;
const print = (label, value) => console.log(label, JSON.stringify(value));

async function connect(options = {}) {
  const client = new Client({ connectionString: url, ...options });
  await client.connect();
  return client.on('error', () => {});
}

async function show(client, query, values) {
  const result = await client.query(query, values).catch(({ code, message }) => ({ rows: `${code} ${message}` }));
  print(query.text ?? query, [result].flat().at(-1).rows);
}

async function showAll(...steps) {
  for (const step of steps) await show(...step);
}

const [a, b] = [await connect(), await connect({ options: '-c work_mem=5MB', application_name: 'second' })];

// Values, errors and transactions.
await showAll(
  [a, 'create table items (id serial primary key, name text unique, data jsonb, tags int[])'],
  [a, 'insert into items (name, data, tags) values ($1, $2, $3) returning *', ['größe 🙂', { a: 1 }, [1, 2]]],
  [b, 'insert into items (name) values ($1)', ['größe 🙂']],
  [b, 'selec $1', [1]],
  [b, 'select md5($1), $2::bytea', ['x'.repeat(200_000), Buffer.from([0, 255])]],
  [a, "begin; insert into items (name) values ('open')"],
  [b, 'select name from items where id > $1', [0]],
  [a, 'savepoint s; select 1 / 0'],
  [a, 'select 1'],
  [a, 'rollback to s; commit'],
  [b, 'select name from items order by id'],
  [a, 'create extension pgcrypto; create extension "uuid-ossp"; select length(uuid_generate_v4()::text)'],
);

// Prepared statements.
for (let round = 0; round < 2; round += 1) {
  await showAll([a, { name: 'same', text: 'select 1 as one' }], [b, { name: 'same', text: 'select 2 as two' }]);
}
await showAll(
  [a, "prepare mine (int) as select $1 + 1, ';' as mark; select 1"],
  [b, 'execute mine (1)'],
  [a, 'execute mine (1)'],
  [a, 'deallocate same'],
  [a, { name: 'same', text: 'select 1 as one' }],
  [b, { name: 'same', text: 'select 2 as two' }],
);

// Settings and roles.
const settings = `select current_setting('work_mem') as memory, current_setting('application_name') as name,
  nullif(current_setting('app.tenant', true), '') as tenant, current_user = 'guest' as guest`;
await showAll(
  [a, 'create role guest login'],
  [a, 'select set_config($1, $2, false)', ['app.tenant', "o'hara"]],
  [a, "set work_mem = '7MB'; set role guest"],
  [b, "begin; set work_mem = '9MB'; rollback"],
  [b, settings],
  [a, settings],
  [a, 'select * from items'],
  [a, 'discard all'],
  [b, 'reset all'],
  [b, settings],
  [a, settings],
);
const guest = await connect({ connectionString: url.replace(/\/\/\w+/u, '//guest') });
await showAll([guest, 'select * from items'], [guest, 'discard all'], [guest, 'select current_user']);

// Advisory locks.
await showAll(
  [a, 'select pg_advisory_lock(7), pg_advisory_lock(7), pg_advisory_lock_shared(1, 2)'],
  [b, 'select pg_try_advisory_lock(7) as x, pg_try_advisory_xact_lock(1, 2) as y, pg_try_advisory_lock_shared(1, 2)'],
  [b, 'select pg_advisory_unlock(7)'],
  [b, 'set lock_timeout = 20; select pg_advisory_lock(7)'],
  [b, 'set statement_timeout = 20; select pg_sleep(600)'],
  [b, 'begin'],
);
const locked = show(b, { name: 'lock', text: 'select pg_advisory_lock($1)' }, [7]);
await showAll([a, 'select pg_advisory_unlock(7)'], [a, 'select pg_sleep(0.05)']);
await Promise.all([a.query('select pg_advisory_unlock(7)'), locked]);
await showAll([b, 'savepoint still_open; commit'], [a, 'select pg_try_advisory_lock(7)']);

// Of the sessions that wait for each other's locks, one fails. Which one depends on timing.
for (const size of [2, 3]) {
  const ring = await Promise.all(Array.from({ length: size }, () => connect({ options: '-c deadlock_timeout=50' })));
  const lock = (client, index) => client.query('select pg_advisory_lock($1, $2)', [size, index % size]);
  await Promise.all(ring.map(lock));
  const ends = await Promise.allSettled(
    ring.map((client, index) => lock(client, index + 1).finally(() => client.end())),
  );
  print(
    'deadlock',
    ends.flatMap(({ reason }) => reason?.code ?? []),
  );
}

// A broken connection loses its transaction, locks and temporary tables.
const doomed = await connect();
await doomed.query('create temp table scratch (a int); select pg_advisory_lock(8)');
await doomed.query("begin; insert into items (name) values ('doomed')");
doomed.connection.stream.destroy();
await showAll(
  [a, 'select pg_advisory_lock(8)'],
  [a, "insert into items (name) values ('doomed') returning name"],
  [a, 'select * from scratch'],
);
const ended = once(guest, 'error');
await guest.query('set idle_in_transaction_session_timeout = 20; begin');
print('idle', (await ended)[0].code);

// Notifications.
const heard = [];
a.on('notification', ({ payload }) => heard.push(payload));
await showAll([a, 'listen "News"'], [b, 'listen "News"'], [a, 'unlisten *'], [a, 'begin; listen "News"; rollback']);
const notified = once(b, 'notification');
await a.query(`begin; notify "News", 'never'; rollback; select pg_notify('News', 'hello')`);
const [{ payload, processId }] = await notified;
print('notified', [payload, processId === a.processID, heard]);
await show(b, 'select pg_backend_pid() = $1 as own', [b.processID]);

// Pool, postgres.js and knex.
const pool = new Pool({ connectionString: url, max: 4 });
await Promise.all([...'abcdefgh'].map((name) => pool.query('insert into items (name) values ($1)', [name])));
await show(pool, 'select count(*) from items');

const sql = postgres(url, { max: 3 });
print('pipelined', await Promise.all([1, 2, 3, 4, 5].map((number) => sql`select ${number}::int as n`)));
print('begin', await sql.begin((inside) => inside`delete from items where name = ${'a'} returning name`));
for await (const rows of sql`select generate_series(1, 3) as n`.cursor(2)) print('cursor', rows);
await pipeline(Readable.from(['copy 1\n', 'copy 2\n']), await sql`copy items (name) from stdin`.writable());
print('copy', await text(await sql`copy (select name from items where name ~ 'copy') to stdout`.readable()));

const builder = knex({ client: 'pg', connection: url });
const migrationSource = {
  getMigrations: async () => ['orders'],
  getMigrationName: (name) => name,
  getMigration: async (name) => ({ up: (db) => db.schema.createTable(name, (table) => table.increments()), down() {} }),
};
print('migrated', await builder.migrate.latest({ migrationSource }));
print('knex', await builder.transaction((inside) => inside('orders').insert({}).returning('id')));

await Promise.all([a.end(), b.end(), guest.end(), pool.end(), sql.end(), builder.destroy()]);
console.log('done');
