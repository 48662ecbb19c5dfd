const { createServer } = require('node:http');
const { Pool } = require('pg');

const pool = new Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', (error) => console.error(error.message));

const read = async (client) => (await client.query('SELECT n FROM tally')).rows[0].n;

async function answer(request) {
  if (request.method === 'GET') return read(pool);
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    await client.query('UPDATE tally SET n = $1', [(await read(client)) + 1]);
    await client.query('COMMIT');
    return true;
  } finally {
    client.release();
  }
}

createServer((request, response) => {
  answer(request).then(
    (body) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body)),
    () => response.writeHead(503).end(),
  );
}).listen(3000);
