/** A counter and a queue in PostgreSQL. `WAY` chooses a planted race inside a transaction, or a sound variant. */
import { createServer } from 'node:http';
import { Pool } from 'pg';

const pool = new Pool({ connectionString: 'postgres://app@postgres/app', ...JSON.parse(process.env.POOL) });
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

/** Runs SQL and functions in one transaction, and gives the last result. */
async function transact(...steps) {
  const client = await pool.connect();
  try {
    let result = await client.query('begin');
    for (const step of steps) {
      result = await (typeof step === 'string' ? client.query(step) : step(client, result.rows[0]));
    }
    await client.query('commit');
    client.release();
    return result;
  } catch (error) {
    client.release(error);
    throw error;
  }
}

const read = 'select n from tally';
const write = (client, { n }) => client.query('update tally set n = $1', [n + 1]);
const increment = 'update tally set n = n + 1';
const audit = 'insert into audit default values';
const lock = 'select pg_advisory_xact_lock(1)';
const tryLock = 'select pg_try_advisory_xact_lock(1) as taken';
const nextJob = 'select id from jobs where not done order by id limit 1';
const claim = (client, job) => client.query('update jobs set done = true where id = $1 returning item', [job?.id]);
const throughPool = (sql) => () => pool.query(sql);

async function spin(client) {
  const result = await client.query(tryLock);
  return result.rows[0].taken ? result : spin(client);
}

async function compareAndSet(client) {
  const [{ n }] = (await client.query(read)).rows;
  const result = await client.query('update tally set n = $1 + 1 where n = $1', [n]);
  return result.rowCount === 1 ? result : compareAndSet(client);
}

/** Each call takes the next list of steps. */
const ways = {
  'lost-update': [['set transaction isolation level read committed', 'savepoint nested', read, write]],
  'ignored-try-lock': [[tryLock, read, write]],
  'unlocked-claim': [[nextJob, claim]],
  'read-through-pool': [[throughPool(read), increment]],
  'own-row': [[`${read} for update`, throughPool(increment)]],
  'own-advisory-lock': [[lock, throughPool(lock), increment]],
  'row-locks': [
    [`${read} for update`, write],
    ['select read_locked() as n', write],
    ['set transaction isolation level serializable', read, write],
    ['set transaction isolation level repeatable read', read, write],
    [compareAndSet],
    [throughPool(audit), increment],
  ],
  'advisory-locks': [
    [lock, read, write],
    [read, lock, read, write],
    [audit, lock, read, write],
    [spin, read, write],
  ],
  'table-lock': [['lock tally', read, write]],
  'locked-claim': [[`${nextJob} for update skip locked`, claim]],
};
const way = ways[process.env.WAY];
let calls = 0;

const routes = {
  add: () => transact(...way[calls++ % way.length]).then(() => true),
  read: async () => (await pool.query(read)).rows[0].n,
  enqueue: (item) => pool.query('insert into jobs (item) values ($1)', [item]).then(() => true),
  dequeue: async () => (await transact(...way[0])).rows[0]?.item ?? null,
};

createServer(async ({ url }, response) => {
  const [, name, item] = url.split('/');
  try {
    const body = JSON.stringify(await routes[name](item));
    response.setHeader('content-type', 'application/json').end(body);
  } catch (error) {
    console.error(error.message);
    response.writeHead(503).end(error.message);
  }
}).listen(8080);
