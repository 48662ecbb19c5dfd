import fs from 'node:fs';
import Database from 'better-sqlite3';
import { describe, fail, print, show, showSqlCases } from '../../sqlite/sql-cases.mjs';

showSqlCases((path) => new Database(path, { timeout: 0 }));

const db = new Database('a.db', { verbose: print });
db.exec('create table t (id integer primary key, name text); ; select 1');
const insert = db.prepare('insert into t values (@id, ?); -- one statement');
const select = db.prepare('select *, 1 << 60 big from t');
print(db, { ...insert }, db.pragma('busy_timeout', { simple: true }), db.explain('query plan select ? from t'));
show(
  'open',
  () => new Database('b.db', { fileMustExist: true }),
  () => new Database('a.db', { readonly: true }).exec('delete from t'),
  () => new Database('file:c?mode=memory').open && fs.existsSync('file:c?mode=memory'),
);

for (const given of [
  [{ id: 1 }, 'a'],
  [['b'], { id: 2n }],
  [],
  ['a'],
  [{}],
  [{ id: 3 }],
  [{ id: 3 }, 1, 2],
  [{ id: 3 }, {}],
  [new Map()],
]) {
  show('bind', () => insert.run(...given));
}
const bound = db.prepare('select ?').bind('kept');
for (let count = 0; count < 1100; count += 1) db.prepare('select 1');
show(
  'bound',
  () => bound.get(),
  () => bound.get(1),
  () => bound.bind(),
  () => `${bound} ${insert}`,
  () => insert.get(),
);
for (const form of ['pluck', 'expand', 'raw', 'safeIntegers']) {
  show(
    form,
    () => select[form]().all(),
    () => select[form](false).get(),
    () => select[form](1),
    () => insert[form]().reader,
  );
}

const rows = select.iterate();
const write = () => insert.run({ id: null }, 'w');
show(
  'iterate',
  () => [rows.next(), select.busy, rows.statement === select],
  () => select.get(),
  write,
  () => db.close(),
  () => db.unsafeMode() && write(),
  () => rows.return(),
  () => [rows.next(), select.busy],
);

const inner = db.transaction(() => write() && fail());
const outer = db.transaction(() => show('inner', write, inner, () => db.inTransaction));
show('transaction', outer.immediate, inner, () => select.all());

db.defaultSafeIntegers();
db.aggregate('gather', { start: () => [], step: (all, a) => void all.push(typeof a), result: String });
db.table('series', {
  columns: ['n'],
  parameters: ['last', 'first'],
  *rows(last, first = 1n) {
    for (let n = first; n <= last; n += 1n) yield n === 9n ? fail() : [n === 7n ? {} : n];
  },
});
db.table('words', (...words) => ({
  columns: ['word'],
  *rows() {
    yield* words.map((word) => ({ word }));
  },
}));
db.exec('create virtual table w using words(a, b)');
const sources = [
  'series(2)',
  'series(3, 2) limit 1',
  'series(null)',
  'series(7)',
  'series(9, 8)',
  'series where last > 1',
  't, series(t.id, 3)',
  'w where rowid = 2',
  'words',
  '(select gather(id) from t)',
];
for (const source of sources) show('table', () => db.prepare(`select * from ${source}`).all());

const image = db.serialize();
show(
  'image',
  () => new Database(image).prepare('select * from t').all(),
  () => new Database(image, { readonly: true }).exec('delete from t'),
);
print(
  await db.backup('backup.db', { progress: (progress) => print(progress) ?? 1 }),
  new Database('backup.db').prepare('select * from t').get(),
);
print(await db.backup('broken.db', { progress: fail }).catch(describe), fs.existsSync('broken.db'));
show(
  'close',
  () => db.close().close(),
  () => select.get(),
  () => db.exec(''),
);
