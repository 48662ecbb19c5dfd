/** A set of items in PostgreSQL. `WAY` chooses how an item is added: by a planted bug, or by its sound twin. */
import { createServer } from 'node:http';
import { Pool } from 'pg';

const pool = new Pool({
  connectionString: 'postgres://shop:secret@postgres/shop',
  query_timeout: 3_000,
  connectionTimeoutMillis: 3_000,
});
pool.on('error', () => {}).on('connect', (client) => client.on('error', () => {}));

const retry = (work) => work().catch(work);

async function inTransaction(work) {
  const client = await pool.connect();
  try {
    await client.query('begin');
    await work(client);
    await client.query('commit');
    client.release();
  } catch (error) {
    client.release(error);
    throw error;
  }
}

async function append(client, item) {
  const { rows } = await client.query('select items from lists for update');
  await client.query('update lists set items = $1', [[...rows[0].items, item]]);
}

async function takeFreeSeat(client, item) {
  await client.query('select pg_advisory_xact_lock(1)');
  const { rows } = await client.query('select coalesce(max(number), 0) + 1 as free from seats');
  await client.query('insert into seats values ($1, $2)', [rows[0].free, item]);
}

const ways = {
  'lost-update': (item) => append(pool, item),
  'locked-update': (item) => inTransaction((client) => append(client, item)),
  'check-then-insert': (item) => takeFreeSeat(pool, item),
  'locked-insert': (item) => inTransaction((client) => takeFreeSeat(client, item)),
  'blind-retry': (item) => retry(() => pool.query('insert into orders values ($1)', [item])),
  'keyed-retry': (item) => retry(() => pool.query('insert into orders values ($1, $1) on conflict do nothing', [item])),
};

async function list() {
  const { rows } = await pool.query(`select unnest(items) as item from lists
    union all select item from orders union all select min(item) from seats group by number`);
  return rows.map(({ item }) => item);
}

createServer(async ({ method, url }, response) => {
  try {
    if (method === 'POST') await ways[process.env.WAY](url.slice(1));
    const body = JSON.stringify(method === 'GET' ? await list() : null);
    response.setHeader('content-type', 'application/json').end(body);
  } catch (error) {
    response.writeHead(503).end(error.message);
  }
}).listen(8080);
