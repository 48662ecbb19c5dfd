/** SQL with one token of 12 MB. A scan that recurses overflows the stack here, and a quadratic one never ends. */
import { expect, test } from 'vitest';
import { readName, splitStatements } from '../../../src/programs/postgres/sql.ts';
import { isBlank, parsePragma } from '../../../src/programs/sqlite/defaults.ts';
import { isChange } from '../../../src/programs/wire/sql.ts';
import { logOf, runPrograms } from '../../support/programs/programs.ts';
import { run } from './support.ts';

const size = 12_000_000;
const fill = (part: string): string => part.repeat(size / part.length);
/** V8 needs more stack for a text with a character outside of Latin-1. */
const last = "select '€'";

test.each([
  ["E'", 'a;', "'"],
  ["E'", "\\'", "'"],
  ["'", "'';", "'"],
  ['"', '"";', '"'],
  ['$a$', '$b$;', '$a$'],
  ['$', 'a', ''],
  ['/*', '/*;*/', '*/'],
  ['--', ';', '\n'],
  ['', 'é', ''],
  ['', '1', ''],
  ['', ' ', ''],
])('%j, with %j repeated, stays in its statement', (opening, part, closing) => {
  const first = `update ${opening}${fill(part)}${closing} x`;
  const sql = `${first};${last}`;
  expect(splitStatements(sql).map(({ text }) => text.length)).toEqual([first.length, last.length]);
  expect([isBlank(sql), parsePragma(`${sql} -- pragma`), isChange(`insert into t ${sql}`)]).toEqual([
    false,
    undefined,
    true,
  ]);
});

test.each(["E'", "'", '"', '$a$', '/*'])('%s without an end takes the rest', (opening) => {
  expect(splitStatements(`${last}; ${opening}${fill('/* ;')}`).map(({ offset }) => offset)).toEqual([0, 12]);
});

test('rows, names and pragmas are read', () => {
  const copy = `${last}; copy t from stdin;\n${fill('1\n')}`;
  expect(splitStatements(`${copy}\\.\n`)[1]!.rows).toHaveLength(size);
  expect(splitStatements(`copy t from stdin;${fill('\n')}${last}`)).toHaveLength(2);
  expect([`listen "${fill('€')}"`, `listen ${fill('ж')}`].map((sql) => readName(sql).length)).toEqual([size, size]);
  expect(parsePragma(`pragma ${fill(' ')} synchronous = 1 -- €`)).toEqual({
    schema: 'main',
    name: 'synchronous',
    value: '1',
  });
});

test('PostgreSQL reads such a literal in a schema and in a query', async () => {
  const code = `const client = await connect();
    const { rows } = await client.query("select length(pad) a, length(E'€" + ' '.repeat(${size}) + "') b from t");
    console.log(rows[0].a, rows[0].b)`;
  const ran = await run(code, {}, `create table t as select E'€${fill('a')}' as pad`);
  expect(logOf(ran, 'app-00')).toEqual([`${size + 1} ${size + 1}`]);
});

test('SQLite reads such a literal', async () => {
  const app = `import { DatabaseSync } from 'node:sqlite';
    console.log(new DatabaseSync(':memory:').prepare("select length('€" + '-'.repeat(${size}) + "') n").get().n);`;
  expect(logOf(await runPrograms({ app }), 'app-00')).toContain(`${size + 1}`);
});
