/** Dividing SQL into statements. */
import { expect, test } from 'vitest';
import { readName, splitStatements } from '../../../src/programs/postgres/sql.ts';

test.each([
  `select 'a;''b', "c;d", E'\\';'`,
  'select 1 /* ; */ + -- ;\n 2',
  'do $body$ begin perform $$;$$; end $body$',
  'create rule r as on insert to t do (select 1; select 2)',
  'create function f() returns int begin atomic select case when true then 1 end; end',
  'end',
  'select case when true then 1. end',
  "select 1 /* a /* b */ it's; */ + 2",
  'select t.case, (select 1 as case) from t',
  'create function f() returns int begin atomic select t.end from t; end',
])('%s is one statement', (sql) => {
  expect(splitStatements(`-- it's first\n${sql};;\nselect $1`).map(({ text }) => text)).toEqual([sql, 'select $1']);
});

test.each(['\n', '\r\n'])('the rows of a dump belong to their COPY, with the line end %j', (end) => {
  const dump = ['\\restrict key', 'COPY t FROM stdin;', "it's;", '\\.', 'select 1;'].join(end);
  expect(splitStatements(dump)).toMatchObject([
    { text: 'COPY t FROM stdin', rows: `it's;${end}` },
    { text: 'select 1' },
  ]);
});

test('names are folded unless they are quoted', () => {
  expect(['LISTEN News', 'listen"A""b"', 'unlisten *', 'deallocate prepare p'].map(readName)).toEqual([
    'news',
    'A"b',
    '',
    'p',
  ]);
});
