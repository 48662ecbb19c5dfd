// The queries of each client share one connection. Each has the number of its line as a parameter.
import knex from 'knex';
import { Pool } from 'pg';
import postgres from 'postgres';

const url = 'postgres://shop:shop@db/shop';
const insert = 'INSERT INTO payments (item) VALUES ($1)';

const pool = new Pool({ connectionString: url, max: 1 });
const first = async () => await pool.query(insert, ['x1 10']);
const second = async () => {
  const client = await pool.connect();
  await client.query(insert, ['x1 13']);
  client.release();
};
const third = () => pool.query(insert, ['x1 16']);
await Promise.all([first(), second(), third()]);

const builder = knex({ client: 'pg', connection: url, pool: { min: 0, max: 1 } });
const fourth = async () => await builder('payments').insert({ item: 'x1 20' });
const fifth = async () => await builder('payments').insert({ item: 'x1 21' });
await Promise.all([fourth(), fifth()]);

const sql = postgres(url, { max: 1 });
await sql`INSERT INTO payments (item) VALUES (${'x1 25'})`;
await sql`INSERT INTO payments (item) VALUES (${'x1 26'})`;

throw new Error('"x1" is stored');
