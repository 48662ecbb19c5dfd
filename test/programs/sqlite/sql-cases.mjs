// What the conformance programs of node:sqlite and better-sqlite3 both do.
import fs from 'node:fs';
import { inspect } from 'node:util';

export const print = (...values) => console.log(inspect(values, { breakLength: Infinity, compact: true, depth: 5 }));
export const describe = (error) => [error instanceof Error, error.name, error.message, { ...error }];

/** Prints what each function returns or throws. */
export function show(title, ...attempts) {
  for (const [index, attempt] of attempts.entries()) {
    try {
      print(title, index, attempt());
    } catch (error) {
      print(title, index, ...describe(error));
    }
  }
}

export function fail() {
  throw new SyntaxError('of the program');
}

export const samples = [
  null,
  undefined,
  true,
  1,
  1.5,
  NaN,
  2n ** 60n,
  2n ** 63n,
  '',
  'ä\0🪐\ud800',
  Buffer.of(),
  Buffer.of(1),
  new Uint16Array([1, 2]).subarray(1),
  new Date(0),
  Symbol('s'),
];

const query = (db, sql) => () => {
  const statement = db.prepare(sql);
  return statement.reader === false ? statement.run() : statement.all();
};
const script = (title, db, text) => show(title, ...text.split(';').map((sql) => query(db, sql)));
const listFiles = (name) => () =>
  fs
    .readdirSync('.')
    .filter((one) => one.startsWith(name) && !one.endsWith('.mjs'))
    .map((one) => [one, fs.statSync(one).size]);

function showSql(open) {
  const db = open('sql.db');
  db.exec(`create table p (id integer primary key, name text not null unique check (name <> '')) strict;
    create table c (id references p deferrable initially deferred); insert into p values (1, 'a'); -- the end`);
  const pragmas = `page_size cache_size synchronous foreign_keys journal_mode encoding auto_vacuum recursive_triggers
    wal_autocheckpoint trusted_schema secure_delete locking_mode temp_store busy_timeout`;
  for (const name of pragmas.split(/\s+/u)) script(name, db, `pragma ${name}`);
  script(
    'errors',
    db,
    `selec; select * from absent; select "text"; select absent(); insert into p values (1, 'b');
    insert into p values (2, 'a'); insert into p values (2, null); insert into p values (2, ''); insert into p values (2, x'00');
    insert into c values (9); commit; pragma writable_schema = on; delete from sqlite_schema; pragma journal_mode = off`,
  );
  const orphan = db.prepare('insert into c values (9) returning id');
  show(
    'a commit that fails',
    () => orphan.get(),
    () => orphan.all(),
    () => orphan.run(),
    () => [...orphan.iterate()],
  );
  script(
    'features',
    db,
    `select '{"a":[1]}' ->> '$.a[0]' a, sqrt(2) b, datetime(1e9, 'unixepoch', 'localtime') c;
    select abs(unixepoch() - ${Date.now() / 1000}) < 600 a, random() <> random() b;
    create virtual table f using fts5(t); insert into f values ('red fox'); select * from f('fox');
    create virtual table r using rtree(id, a, b); vacuum; vacuum into 'sql.copy';
    pragma temp_store = file; pragma temp.cache_size = 1; create temp table t as select zeroblob(99999) b; select length(b) from t;
    attach 'sql.other' as o; begin; create table o.t (a); insert into p values (2, 'b'); commit; pragma o.page_size;
    pragma max_page_count = 1; insert into p values (3, hex(zeroblob(99999))); pragma integrity_check`,
  );
  show('much memory', () => db.prepare('select ? a').get('x'.repeat(9e6)).a.length, listFiles('sql'));

  const early = db.prepare('select * from p where id = ?');
  const rows = db.prepare('select id from p order by id').iterate();
  rows.next();
  for (let count = 0; count < 1100; count += 1) db.prepare('select 1');
  show(
    'old statements',
    () => [...rows],
    () => early.get(1),
    query(db, 'alter table p add x int'),
    () => early.get(1),
  );
}

function showLocks(open, mode) {
  const name = `${mode}.db`;
  const [a, b, c] = [open(name), open(name), open(name)];
  script(mode, b, 'create table t (a)');
  script(mode, a, `pragma journal_mode = ${mode}; insert into t values (1); pragma synchronous`);
  script(mode, b, 'begin; select * from t; pragma synchronous');
  script(mode, a, 'begin immediate; insert into t values (2); commit');
  script(mode, c, 'select * from t; pragma wal_checkpoint(truncate)');
  script(mode, b, 'select * from t; insert into t values (3); rollback');
  script(mode, a, 'commit; begin exclusive');

  const before = Date.now();
  script(mode, b, 'pragma busy_timeout = 30; delete from t');
  show(mode, () => Date.now() - before >= 29, listFiles(name));
  a.close();
  script(
    mode,
    b,
    `pragma main.synchronous = 'extra'; pragma journal_mode = ${mode}; select * from t; pragma synchronous`,
  );
  b.close();
  c.close();
  show(mode, listFiles(name));
  script(mode, open(name), 'begin immediate; pragma synchronous; pragma journal_mode');
}

function showFiles(open) {
  fs.writeFileSync('text.db', 'no database'.repeat(100));
  fs.symlinkSync('wal.db', 'link.db');
  show(
    'files',
    () => open('absent/a.db'),
    () => open('.'),
    query(open('text.db'), 'create table t (a)'),
  );
  script('a link', open('link.db'), 'select * from t; delete from t');
  script('temporary', open(''), 'create table t (a); pragma page_size');
  script('large pages', open('large.db'), 'pragma page_size = 16384; pragma auto_vacuum = 1; create table t (a)');
  const db = open('large.db');
  script('large pages', db, 'vacuum; pragma page_size; pragma auto_vacuum');
  fs.unlinkSync('large.db');
  script('removed', db, 'insert into t values (1)');
}

function showFunctions(open) {
  const db = open(':memory:');
  for (const value of samples) {
    db.function('sample', () => value);
    show(
      inspect(value),
      () => db.prepare('select ? a, ? b, typeof(?) c').get(0, value, value),
      query(db, 'select sample()'),
    );
  }
  db.function('list', { varargs: true }, (...values) => inspect([values, values.at(-1) instanceof Uint8Array]));
  db.function('twice', { deterministic: true }, (a) => 2 * a);
  db.function('direct', { directOnly: true }, () => 1);
  db.function('fail', fail);
  db.function('later', async () => 1);
  db.function('nested', () => db.prepare('select 5 a').get().a);
  db.aggregate('moving', { start: 0, step: (sum, a) => sum + a, inverse: (sum, a) => sum - a });
  db.aggregate('joined', { start: () => [], step: (all, a) => [...all, a], result: (all) => all.join() });
  db.aggregate('failing', { start: 0, step: fail });
  script(
    'functions',
    db,
    `create table t (a); insert into t values (1), (2), (3); select list(1, 1.5, 'a', null, x'01');
    select twice(1, 2); create index i on t (twice(a)); create index j on t (list(a)); select fail(); select later();
    select nested(); create view v as select direct(); select * from v; select moving(a) over (rows 1 preceding) m from t;
    select joined(a) from t group by a % 2; select joined(a) from t where 0; select joined(a) over () from t;
    select failing() from t; select 1`,
  );
  const columns = db.prepare('select a as b, 1 from t');
  show(
    'results',
    () => columns.columns(),
    () => columns.all().constructor === Array,
    () => columns.run(),
  );
  show(
    'no statement',
    () => db.prepare(' -- '),
    () => db.prepare(1),
    () => db.exec(1),
    query(db, 'select 1; select 2'),
  );
}

/** `open` makes a connection that does not wait for locks. */
export function showSqlCases(open) {
  showSql(open);
  for (const mode of ['delete', 'truncate', 'wal']) showLocks(open, mode);
  showFiles(open);
  showFunctions(open);
}
