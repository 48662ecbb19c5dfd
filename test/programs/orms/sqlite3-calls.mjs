// sqlite3-calls.txt is what this prints with the native addon of sqlite3 6.0.1.
import sqlite3 from 'sqlite3';

const call = (owner, method, ...given) =>
  new Promise((resolve) => {
    owner[method](...given, function (error, ...results) {
      const outcome = error ? [error instanceof Error, error.message, error.errno, error.code] : results;
      console.log(method, JSON.stringify([outcome, this?.lastID, this?.changes]));
      resolve();
    });
  });

const db = new (sqlite3.verbose().Database)('shop.db');
console.log(db.open, db.filename, db.mode, sqlite3.CONSTRAINT, sqlite3.LIMIT_ATTACHED);
db.on('open', () => console.log('opened', db.open)).on('close', () => console.log('closed', db.open));
db.serialize(() => {
  db.run('CREATE TABLE t (id INTEGER PRIMARY KEY, v UNIQUE)');
  const insert = db.prepare('INSERT INTO t (v) VALUES (?)');
  for (const value of [7, 2 ** 40, 0.5, 'é', true, null, undefined, new Date(9), /a/, Buffer.of(1), {}]) {
    insert.run([value]);
  }
  insert.finalize();
  call(db, 'all', 'SELECT v, typeof(v) AS t FROM t ORDER BY id');
});
await call(db, 'wait');
await call(db, 'run', 'INSERT INTO t (v) VALUES ($v), (?2)', { $v: 'named', 2: 'second' });
await call(db, 'run', 'INSERT INTO t (v) VALUES (?)', 7);
await call(db, 'run', 'SELECT ?', 1, 2);
await call(db, 'run', 'SELECT absent');
await call(db, 'get', 'SELECT "quoted" AS a, foreign_keys FROM pragma_foreign_keys');
await call(db, 'get', 'SELECT 1 WHERE 0');
await call(db, 'get', 'INSERT INTO t (v) VALUES (8) RETURNING id');
await call(db, 'each', 'SELECT id FROM t WHERE id < ?', 3, (_, row) => console.log(row));
await call(db, 'map', 'SELECT id, v FROM t WHERE id < 3');
await call(db, 'exec', 'DELETE FROM t WHERE id > 2; wrong');

const cursor = db.prepare('SELECT id FROM t WHERE id > ? ORDER BY id', 0);
for (const method of ['get', 'get', 'get', 'get', 'reset', 'get', 'all']) await call(cursor, method);
await call(db, 'close');
await call(cursor, 'finalize');
await call(cursor, 'get');

// A wait for a lock does not block the timer that frees it, and repeats no statement.
const other = new sqlite3.Database('shop.db');
await call(db, 'exec', 'BEGIN IMMEDIATE');
other.configure('busyTimeout', 10);
await call(other, 'run', 'DELETE FROM t');
await call(other, 'get', 'PRAGMA busy_timeout = 60000');
setTimeout(() => db.exec('COMMIT'), 1_500);
await call(other, 'exec', 'CREATE TEMP TABLE once (a); DELETE FROM t');
await call(db, 'close');
await call(db, 'run', 'SELECT 1');
new sqlite3.Database('absent/a.db').on('error', ({ message }) => console.log(message));
