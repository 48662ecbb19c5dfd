const { readFileSync } = require('node:fs');
const { createServer } = require('node:http');
const { join } = require('node:path');
const { json } = require('node:stream/consumers');
const { Pool } = require('pg');

const { amount } = JSON.parse(readFileSync(join(__dirname, 'price.json'), 'utf8'));
const pool = new Pool({ connectionString: process.env.DATABASE_URL });
pool.on('error', (error) => console.error(error.message));

async function answer(request) {
  if (request.method === 'GET') return (await pool.query('SELECT invoice, amount FROM payments')).rows;
  const { invoice } = await json(request);
  await pool.query('INSERT INTO payments VALUES ($1, $2) ON CONFLICT DO NOTHING', [invoice, amount]);
  return true;
}

createServer((request, response) => {
  answer(request).then(
    (body) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body)),
    () => response.writeHead(503).end(),
  );
}).listen(3000);
