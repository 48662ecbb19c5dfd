import { expect, test } from 'vitest';
import { readCosts } from './costs.ts';
import { testFiles } from './files.ts';
import { readImports } from './imports.ts';
import { ciSecondsMax, coverageSlowdown, planOf, type Plan, type Request } from './plan.ts';
import { turnsOf } from './rotation.ts';
import { isLong, isProof, isRotating, partsOf, sumSeconds } from './tiers.ts';

const [files, costs] = [testFiles(), readCosts()];
const rotating = files.filter((file) => isRotating(file, costs));

function makePlan(request: Partial<Request>, turn = 0, changed: string[] = []): Plan {
  const plan = planOf(
    { tier: undefined, part: undefined, filters: [], ...request },
    { files, costs, history: { turn, changed }, importsOf: () => [] },
  );
  if (typeof plan === 'string') throw new Error(plan);
  return plan;
}

function filesOf(request: Partial<Request>): string[] {
  const plan = makePlan(request);
  return [...plan.files, ...(plan.covered ?? [])];
}

test('the record of costs names only files that exist', () => {
  expect(Object.keys(costs).filter((file) => !files.includes(file))).toEqual([]);
});

test('every long file has a recorded cost', () => {
  const unrecorded = files.filter((file) => isLong(file) && costs[file] === undefined);
  expect(unrecorded, 'run npm test -- --record FILE').toEqual([]);
});

test.each([
  [[], rotating.filter(isProof)],
  [['src/actors/learning/worker.ts', 'src/live/a.ts', 'package-lock.json'], []],
])('after changes to %j, whole runs of CI keep their budget, and take each due file in turn', (changed, skipped) => {
  const quick = filesOf({});
  const promises = files.filter((file) => /^test\/(?:scenarios\.|compatibility\/)/u.test(file));
  const runs = turnsOf(rotating, costs).map((_, turn) => {
    const { files: added, covered = [] } = makePlan({ tier: '--ci' }, turn, changed);
    const seconds = sumSeconds([...quick, ...added], costs) + coverageSlowdown * sumSeconds(covered, costs);
    const advice = `split the costliest file of turn ${turn}, or let more files rotate (tiers.ts)`;
    expect(Math.round(seconds), advice).toBeLessThanOrEqual(ciSecondsMax);
    return new Set([...quick, ...added, ...covered]);
  });
  expect(promises.filter((file) => !runs.every((run) => run.has(file)))).toEqual([]);
  expect(files.filter((file) => !runs.some((run) => run.has(file)))).toEqual(skipped);
});

test('imports are followed by path and by entry point, without types and packages', () => {
  expect(readImports('examples/simplex.ts')).toEqual(['src/checker.ts']);
  expect(readImports('test/tiers/history.ts')).toEqual(['test/support/seed.ts', 'test/tiers/files.ts']);
  expect(readImports('src/deleted.ts')).toEqual([]);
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
