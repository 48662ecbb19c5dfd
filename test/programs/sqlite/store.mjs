// A key-value service on SQLite. PRAGMAS decides how durable it is.
import fs from 'node:fs';
import { createServer } from 'node:http';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';

let db;
let isReady = false;

function setUp() {
  // A commit that a kill interrupted can be read although it is not yet durable.
  for (const path of ['.', 'store.db-wal'].filter(fs.existsSync)) fs.fsyncSync(fs.openSync(path));
  db ??= new DatabaseSync('store.db');
  db.exec(process.env.PRAGMAS);
  if (db.prepare('pragma integrity_check').get().integrity_check !== 'ok') throw new Error('the database is malformed');
  db.exec('create table if not exists writes (key, value, padding); create index if not exists keys on writes (key)');
  isReady = true;
}

function serve(method, key, value) {
  if (!isReady) setUp();
  if (method === 'GET') return db.prepare('select value from writes where key = ? order by rowid desc').get(key)?.value;
  db.prepare('insert into writes values (?, ?, randomblob(900))').run(key, value);
  return '';
}

createServer(async (request, response) => {
  const value = await text(request);
  try {
    const answer = serve(request.method, request.url, value);
    response.writeHead(answer === undefined ? 404 : 200).end(answer);
  } catch (error) {
    if (!/disk is full|unable to open|disk I\/O/u.test(error.message)) throw error;
    console.log(error.message);
    response.writeHead(507).end();
  }
}).listen(8080);
