/** SQLite on a simulated machine: its seed, clock and faults, real files, and what is refused. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../../src/testing/testing.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';

const prelude = `import fs from 'node:fs'; import { DatabaseSync } from 'node:sqlite';
  const db = new DatabaseSync('a.db'), value = (sql) => Object.values(db.prepare(sql).get())[0];
`;

const run = (program: string, faults: object[] = [], seed = 1): Promise<ScenarioRun> =>
  runPrograms({ app: prelude + program }, { faults }, { seed });
const linesOf = async (...given: Parameters<typeof run>): Promise<string[]> => logOf(await run(...given), 'app-00');

function runWithFiles(folder: string, files: string[]): Promise<ScenarioRun> {
  const roles = { app: { program: './app.mjs', files } };
  return runScenario({ name: 'files', roles, nodes: { app: 1 }, expect: [{ sometimes: 'program-log' }] }, { folder });
}

test('randomness follows the seed, and a busy time-out takes simulated time', async () => {
  const program = `console.log(value('select hex(randomblob(8))'));
    process.env.TZ = 'Asia/Tokyo';
    db.exec('begin exclusive');
    try { new DatabaseSync('a.db', { timeout: 3000 }).exec('begin exclusive'); } catch ({ message }) {
      console.log(message, value("select datetime('now', 'localtime')"));
    }`;
  const first = await linesOf(program);
  expect(first[1]).toBe('database is locked 2030-01-01 09:00:03');
  expect(await linesOf(program)).toEqual(first);
  expect((await linesOf(program, [], 2))[0]).not.toBe(first[0]);
});

test.each([
  ['delete', 'unable to open database file'],
  ['wal', 'database or disk is full'],
])('with the journal mode %s, a full disk fails a write, and a kill releases its lock', async (mode, message) => {
  const program = `db.exec('pragma journal_mode = ${mode}; create table if not exists t (a)');
    const write = () => {
      try { db.exec('insert into t values (1)'); } catch ({ message }) { console.log(message); }
      console.log(value('select count(*) from t'));
    };
    write();
    if (value('select count(*) from t') === 1) {
      setTimeout(write, 1500);
      setTimeout(() => { write(); db.exec('begin exclusive; delete from t'); }, 2500);
      setTimeout(write, 9000);
    }`;
  const faults = [
    { id: 'full', at: '1s', for: '1s', disk: { nodes: { app: 'all' }, full: true } },
    { id: 'kill', at: '3s', kill: { app: 'all' }, restart: '1s' },
  ];
  expect(await linesOf(program, faults)).toEqual(['1', message, '1', '2', '3']);
});

test.each([
  ['', 'a.db'],
  ['process.exit()', 'a.db a.db-shm a.db-wal'],
])('an open database is closed at the end of the loop only: %s', async (ending, files) => {
  const program = `console.log(...fs.readdirSync('.')); db.exec('pragma journal_mode = wal; pragma user_version = 1'); ${ending}`;
  const lines = await linesOf(program, [{ id: 'kill', at: '1s', kill: { app: 'all' }, restart: '1s' }]);
  expect(lines).toEqual(['a.db', files]);
});

test('a real database with its log opens in the simulation, and the result opens in real SQLite', async () => {
  const files = ['a.db', 'a.db-wal'];
  const folder = folderWith({
    'app.mjs': `${prelude} import { gzipSync } from 'node:zlib';
      db.exec("insert into t select a || ' and simulated' from t");
      for (const name of ${JSON.stringify(files)}) console.log(gzipSync(fs.readFileSync(name)).toString('base64'));`,
  });
  const original = new DatabaseSync(join(folder, 'a.db'));
  original.exec("pragma journal_mode = wal; create table t (a); insert into t values ('real')");
  const lines = logOf(await runWithFiles(folder, files), 'app-00');
  expect(original.prepare('select * from t').all()).toEqual([{ a: 'real' }]);
  original.close();

  for (const [index, name] of files.entries()) {
    writeFileSync(join(folder, `copy-${name}`), gunzipSync(Buffer.from(lines[index]!, 'base64')));
  }
  const copy = new DatabaseSync(join(folder, 'copy-a.db'));
  expect(copy.prepare('select * from t').all()).toEqual([{ a: 'real' }, { a: 'real and simulated' }]);
  expect(copy.prepare('pragma integrity_check').get()).toEqual({ integrity_check: 'ok' });
  copy.close();
});

test('a real database in UTF-16 is refused', async () => {
  const folder = folderWith({ 'app.mjs': `${prelude} console.log(value('select count(*) from t'))` });
  const original = new DatabaseSync(join(folder, 'a.db'));
  original.exec("pragma encoding = 'UTF-16'; create table t (a)");
  original.close();
  expect((await runWithFiles(folder, ['a.db'])).findings[0]!.message).toContain('simulate SQLite databases in UTF-16');
});

test.each([
  ["SQLite's FTS3 and FTS4", `db.exec('create virtual table f using fts4(a)')`],
  ["SQLite's Geopoly", `db.exec('create virtual table g using geopoly(a)')`],
  ['SQLite databases in UTF-16', `db.exec("pragma encoding = 'UTF-16'")`],
  ['extensions of SQLite', `new DatabaseSync('', { allowExtension: true }).loadExtension('a')`],
  ['this VFS of SQLite', `new DatabaseSync('file:b?vfs=unix-dotfile')`],
  ["SQLite's shared cache", `for (const _ of 'ab') new DatabaseSync('file::memory:?cache=shared')`],
])('%s: refused by name, even if the error is caught', async (what, code) => {
  const { findings } = await run(`try { ${code} } catch {} console.log('went on')`);
  expect(findings[0]!.message).toContain(`Orrery does not simulate ${what}, which app.ts:3`);
});

test('an uncaught error of SQL names its line', async () => {
  const { findings } = await run(`db.exec('select * from absent')`);
  expect(findings[0]!.message).toContain('uncaught Error: no such table: absent at app.ts:3');
});
