import sqlite, { backup, constants, DatabaseSync, StatementSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import { describe, fail, print, show, showSqlCases } from '../sqlite/sql-cases.mjs';

showSqlCases((path) => new DatabaseSync(path));

const schema = 'create table t (id integer primary key, name text)';
const db = new DatabaseSync(pathToFileURL('a b.db'));
db.exec(schema);
const session = db.createSession();
const insert = db.prepare('insert into t values (:id, $name)');
const select = db.prepare('select * from t');
print(Object.keys(sqlite), Object.keys(StatementSync.prototype).sort(), db, insert, db.location().endsWith('/a b.db'));

class Store extends DatabaseSync {}
show(
  'construct',
  () => DatabaseSync(''),
  () => new StatementSync(),
  () => new Store('') instanceof Store,
  () => db.exec.call({}),
);
for (const path of [undefined, 'a\0', new URL('http://localhost/'), Buffer.from(':memory:'), 'file:x?mode=memory']) {
  show('path', () => new DatabaseSync(path).location());
}
const options = [
  null,
  { open: 1 },
  { open: false },
  { timeout: 0.5 },
  { readOnly: true },
  { readBigInts: true, returnArrays: true },
  { enableDoubleQuotedStringLiterals: true, enableForeignKeyConstraints: false },
  { limits: { sqlLength: 14 } },
  { limits: { column: -1 } },
];
for (const given of options) {
  const run = (sql) => () => new DatabaseSync('a b.db', given).prepare(sql).get();
  show('options', run('pragma foreign_keys'), run('select "a"'), run('delete from t'));
}

for (const given of [
  [{ id: 1, name: 'a' }],
  [{ ':id': 2n }],
  [{ other: 1 }],
  [3, 'c'],
  [[3]],
  [],
  [{ name: {} }],
  [{ name: new ArrayBuffer(1) }],
]) {
  show('bind', () => [insert.run(...given), insert.expandedSQL]);
}
show(
  'bind',
  () => db.prepare('select :a, $a').get({ a: 1 }),
  () => db.prepare('select ?2, ?1, :a, ?').get({ a: 3 }, 1, 2, 4),
);
show(
  'bytes',
  () => db.prepare('select ?').get(new ArrayBuffer(1)),
  () => db.function('bytes', () => new ArrayBuffer(1)),
  () => db.prepare('select bytes()').get(),
);
insert.setAllowBareNamedParameters(false);
insert.setAllowUnknownNamedParameters(true);
insert.setReadBigInts(true);
show(
  'switches',
  () => insert.run({ id: 9 }),
  () => insert.setReturnArrays(1),
  () => db.prepare('select 1 << 62', { readBigInts: true }).get(),
);

const rows = select.iterate();
show(
  'iterate',
  () => rows.next(),
  () => select.get(),
  () => rows.next(),
  () => rows.return(),
  () => rows.next(),
);
print(
  select
    .iterate()
    .map(({ id }) => id)
    .toArray(),
);

const tags = db.createTagStore(2);
show(
  'tags',
  () => tags.run`insert into t values (${20}, ${'t'})`,
  () => tags.get`select ${1}`,
  () => tags.all`select ${{}}`,
  () => [...tags.iterate`select 2`],
  () => tags.get`select ?`,
  () => tags.get('select 1'),
  () => [tags.size, tags.capacity, tags.db === db, tags.clear(), tags.size],
  () => db.createTagStore(0),
);

const copy = new DatabaseSync(':memory:');
copy.exec(schema);
for (const given of [
  { filter: () => false },
  {},
  {},
  { onConflict: () => constants.SQLITE_CHANGESET_REPLACE },
  { onConflict: fail },
  { onConflict: () => 'a' },
]) {
  show('changeset', () => [
    copy.applyChangeset(session.changeset(), given),
    copy.prepare('select count(*) from t').get(),
  ]);
}
show(
  'session',
  () => session.patchset(),
  () => session.close(),
  () => session.changeset(),
);

const stale = copy.prepare('select 1');
show(
  'image',
  () => copy.deserialize(db.serialize()),
  () => stale.get(),
  () => copy.prepare('select * from t').all(),
);
for (const answer of [
  (...given) => print(given) ?? 0,
  (action) => (action === constants.SQLITE_READ ? 2 : 0),
  () => 1,
  () => 7,
  () => 'a',
  fail,
  null,
]) {
  copy.setAuthorizer(answer);
  show('authorizer', () => copy.prepare('select name from t').get());
}
show(
  'limits',
  () => (copy.limits.column = 5),
  () => (copy.limits.attach = -1),
  () => ({ ...copy.limits }),
);
show(
  'extensions',
  () => db.loadExtension('a'),
  () => db.enableLoadExtension(true),
);

print(
  await backup(db, 'backup.db', { rate: 1, progress: print }),
  new DatabaseSync('backup.db').prepare('select * from t').all(),
);
for (const [path, given] of [
  ['absent/b.db', {}],
  ['b.db', { source: 'absent' }],
  ['b.db', { rate: 1, progress: fail }],
]) {
  print(await backup(db, path, given).catch(describe));
}

db.exec('begin');
show(
  'close',
  () => db.isTransaction,
  () => db.open(),
  () => db.close(),
  () => db.close(),
  () => db.isOpen,
  () => db.open(),
  () => select.get(),
  () => db[Symbol.dispose](),
  () => db.exec(''),
);
