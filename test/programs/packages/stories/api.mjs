// It stores a payment each time that it is asked to.
import Fastify from 'fastify';
import { Pool } from 'pg';

const pool = new Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', () => {});
const app = Fastify();

app.post('/payments', async ({ body }) => {
  await pool.query('INSERT INTO payments (item, token) VALUES ($1, $2)', [body.item, body.token]);
  return { paid: body.item };
});

app.get('/payments', async () => {
  const { rows } = await pool.query('SELECT item FROM payments');
  return rows.map(({ item }) => item);
});

await app.listen({ port: 80, host: '0.0.0.0' });
