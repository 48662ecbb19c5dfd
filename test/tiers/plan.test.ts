import { expect, test } from 'vitest';
import { readCosts } from './costs.ts';
import { testFiles } from './files.ts';
import { planOf, type Request } from './plan.ts';
import { isLong, partsOf, shareCount } from './tiers.ts';

const [files, costs] = [testFiles(), readCosts()];

function filesOf(request: Partial<Request>, seed = 0): string[] {
  const plan = planOf({ tier: undefined, part: undefined, filters: [], ...request }, { files, costs, seed });
  if (typeof plan === 'string') throw new Error(plan);
  return [...plan.files, ...(plan.covered ?? [])];
}

test('the record of costs names only files that exist', () => {
  expect(Object.keys(costs).filter((file) => !files.includes(file))).toEqual([]);
});

test('every run of CI has all files but some long ones, and the shares together have those', () => {
  const quick = filesOf({});
  const runs = Array.from({ length: shareCount }, (_, seed) => new Set([...quick, ...filesOf({ tier: '--ci' }, seed)]));
  const rotating = files.filter((file) => !runs.every((run) => run.has(file)));
  expect(rotating.filter((file) => !isLong(file) || /compatibility|\/package\./u.test(file))).toEqual([]);
  expect(new Set(rotating.map((file) => runs.filter((run) => run.has(file)).length))).toEqual(new Set([1]));
});

test.each([1, 3])('%i parts of --all have every file once', (count) => {
  const parts = Array.from({ length: count }, (_, index) => filesOf({ tier: '--all', part: `${index + 1}/${count}` }));
  expect(parts.flat().sort()).toEqual(files);
});

test('parts cost about the same', () => {
  expect(partsOf(['a', 'b', 'c', 'd'], 2, { a: 2, b: 9, c: 3, d: 4 })).toEqual([['b'], ['d', 'c', 'a']]);
});

test('a name selects files of any cost, and long ones if it or a flag says so', () => {
  const [short, long] = ['test/gallery.test.ts', 'test/gallery.long.test.ts'];
  expect(filesOf({ filters: ['./test/gallery'] })).toEqual([short]);
  expect(filesOf({ filters: [long] })).toEqual([long]);
  expect(filesOf({ filters: ['test/gallery'], tier: '--long' })).toEqual([long]);
  expect(filesOf({ filters: ['test/gallery'], tier: '--all' })).toEqual([long, short]);
});

test.each([
  [{ filters: ['test/gallery', 'galery'] }, 'no test file matches "galery"'],
  [{ part: '1/2' }, '--part goes with --all'],
  ...['0/2', '3/2', '2', '', '1/1000'].map((part) => [{ tier: '--all', part }, '--part takes K/N'] as const),
] as const)('%j is refused', (request, words) => {
  expect(() => filesOf(request)).toThrow(words);
});
