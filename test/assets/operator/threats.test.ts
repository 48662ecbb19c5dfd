/** The table of threats is whole, and cites tests that exist and run. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { parseAst } from 'vite';
import { expect, test } from 'vitest';
import {
  citationsOf,
  readThreats,
  threatsPage,
  unconfirmed,
  type ThreatTable,
} from '../../../tools/reference/threat-table.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const fitsSchema = new Ajv2020({ strict: false }).compile(JSON.parse(read('assets/operator/threats.schema.json')));

const boundaries = [
  'Peer link',
  'Job payload and trainers',
  'Package registry and release',
  'Operator API',
  'Public endpoint',
  'Disk and backups',
  'Result store and queue',
  'Continuous integration',
  'Personal data',
];

type Syntax = { readonly type?: string; readonly start: number; readonly end: number };
type Call = Syntax & {
  readonly callee: Syntax;
  readonly arguments: readonly (Syntax & { readonly value?: unknown })[];
};

const neverRuns = /\.(?:skip|todo|fails)\b|\.skipIf\(true\)|\.runIf\(false\)|\.each\(\[\]\)/u;
/** The option `skip`, or a first statement that skips. */
const skipsItself = /^\{[^}]*\b(?:skip|todo|fails): true|^[^{]*=>\s*\{?\s*(?:\w+\.)?skip\((?:\)|['"`]|true\b)/u;

/** Each title of a file, and whether a test with it can run. */
function titlesIn(source: string): ReadonlyMap<string, boolean> {
  const titles = new Map<string, boolean>();
  const textOf = ({ start, end }: Syntax): string => source.slice(start, end);
  /** The called expression, without the tables of `each`, which may hold any text. */
  const chainOf = (syntax: Syntax): string => {
    const {
      object,
      property,
      callee,
      arguments: [given] = [],
    } = syntax as Call & { object?: Syntax; property: Syntax };
    if (object !== undefined) return `${chainOf(object)}.${textOf(property)}`;
    return given === undefined ? textOf(syntax) : `${chainOf(callee)}(${textOf(given).slice(0, 5)})`;
  };
  const visit = (syntax: unknown, isSkipped: boolean): void => {
    if (typeof syntax !== 'object' || syntax === null) return;
    const { type, callee, arguments: [title, ...rest] = [] } = syntax as Call;
    const chain = type === 'CallExpression' ? chainOf(callee) : '';
    const kind = /^(it|test|describe)\b/u.exec(chain)?.[1];
    const skips =
      isSkipped || (kind !== undefined && (neverRuns.test(chain) || rest.some((one) => skipsItself.test(textOf(one)))));
    if (kind !== undefined && kind !== 'describe' && typeof title?.value === 'string') {
      titles.set(title.value, titles.get(title.value) === true || (!skips && rest.length > 0));
    } else for (const part of Object.values(syntax)) visit(part, skips);
  };
  visit(parseAst(source, { lang: 'ts' }), false);
  return titles;
}

const parsed = new Map<string, ReadonlyMap<string, boolean>>();

function titlesOfFile(file: string): ReadonlyMap<string, boolean> {
  if (!parsed.has(file)) parsed.set(file, titlesIn(existsSync(join(repositoryRoot, file)) ? read(file) : ''));
  return parsed.get(file)!;
}

function findingsOf(table: ThreatTable, titlesOf = titlesOfFile): string[] {
  const misfits = fitsSchema(table)
    ? []
    : fitsSchema.errors!.map(({ instancePath, message }) => `${instancePath} ${message}`);
  if (misfits.length > 0) return misfits;
  const ids = table.boundaries.flatMap(({ threats }) => threats.map(({ id }) => id));
  return [
    ...boundaries
      .filter((name) => !table.boundaries.some((one) => one.name === name))
      .map((name) => `${name} is missing`),
    ...ids.filter((id, index) => ids.indexOf(id) < index).map((id) => `${id} is there twice`),
    ...table.boundaries.flatMap(({ name, method, threats }) => [
      ...table.methods[method]!.filter((one) => !threats.some(({ category }) => category === one)).map(
        (one) => `${name} has no ${one}`,
      ),
      ...threats
        .filter(({ category }) => !table.methods[method]!.includes(category))
        .map(({ id }) => `${id} has no category of ${method}`),
    ]),
    ...citationsOf(table).flatMap(({ id, file, title }) => {
      const runs = titlesOf(file).get(title);
      return runs === true ? [] : [`${id}: ${file} > ${title} ${runs === undefined ? 'does not exist' : 'never runs'}`];
    }),
  ];
}

const table = readThreats();

test('every boundary has every category, and every threat has tests that exist and can run', () => {
  expect(findingsOf(table)).toEqual([]);
});

test('docs/reference/threats.md is up to date (npm run reference)', () => {
  expect(read('docs/reference/threats.md')).toBe(threatsPage(table));
});

const first = ({ boundaries: [boundary] }: ThreatTable) => boundary!.threats[0]!;

test.each<[string, (planted: ThreatTable) => unknown, RegExp]>([
  ['a threat without a test', (planted) => (first(planted).tests = {}), /tests must NOT have fewer/u],
  [
    'a file without a title',
    (planted) => (first(planted).tests = { 'test/run.test.ts': [] }),
    /must NOT have fewer than 1 items/u,
  ],
  [
    'a title that does not exist',
    (planted) => (first(planted).tests = { 'test/tidy.test.ts': ['gone'] }),
    /gone does not exist/u,
  ],
  [
    'a file that does not exist',
    (planted) => (first(planted).tests = { 'test/gone.test.ts': ['a'] }),
    /a does not exist/u,
  ],
  [
    'no control and no risk',
    (planted) => delete Object.assign(first(planted), { control: null }).remaining,
    /'remaining'/u,
  ],
  ['a missing boundary', (planted) => planted.boundaries.pop(), /Personal data is missing/u],
  ['a missing category', (planted) => planted.methods['STRIDE']!.pop(), /methods must be equal/u],
  [
    'an empty cell',
    ({ boundaries: [one] }) => (one!.threats = one!.threats.filter(({ category }) => category !== 'tampering')),
    /Peer link has no tampering/u,
  ],
])('a planted omission is found: %s', (_, plant, finding) => {
  const planted = structuredClone(table);
  plant(planted);
  expect(findingsOf(planted).join('\n')).toMatch(finding);
});

test.each([
  ["it('a', () => {})", true],
  ["describe.skipIf(missing)('d', () => { test.each([1])('a', () => {}); })", true],
  ["it('a', ({ skip }) => { skip(missing, 'why'); })", true],
  ["// it('a', () => {})", undefined],
  ["describe('a', () => {})", undefined],
  ["it.skip('a', () => {})", false],
  ["it('a')", false],
  ["it.skipIf(true)('a', () => {})", false],
  ["it('a', { skip: true }, () => {})", false],
  ["describe.skip('d', () => { it('a', () => {}); })", false],
  ["it('a', (context) => { context.skip('later'); })", false],
])('whether a cited test can run is read from its source: %s', (source, runs) => {
  expect(titlesIn(source).get('a')).toBe(runs);
});

test('the results of a run show the cited tests that were skipped or never registered', () => {
  const planted = structuredClone(table);
  first(planted).tests = {
    'test/a.test.ts': ['ran with %s (1)', 'skipped', 'absent'],
    'test/elsewhere.test.ts': ['b'],
  };
  const results = new Map([
    [
      'test/a.test.ts',
      [
        { name: 'ran with x (1)', state: 'passed' },
        { name: 'skipped', state: 'skipped' },
      ],
    ],
  ]);
  expect(unconfirmed(planted, results)).toEqual([
    { isAbsent: false, words: expect.stringContaining('skipped was skipped') },
    { isAbsent: true, words: expect.stringContaining('absent did') },
  ]);
});
