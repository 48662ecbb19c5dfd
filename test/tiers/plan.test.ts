import { expect, test } from 'vitest';
import { readCosts } from './costs.ts';
import { testFiles } from './files.ts';
import { longSecondsMax, sharesOf } from './long-files.ts';
import { planOf, type Request } from './plan.ts';
import { isLong, isRotating, partsOf, sumSeconds } from './tiers.ts';

const [files, costs] = [testFiles(), readCosts()];
const rotates = (file: string): boolean => isRotating(file, costs);

function filesOf(request: Partial<Request>, turn = 0, changed: string[] = []): string[] {
  const plan = planOf(
    { tier: undefined, part: undefined, filters: [], ...request },
    { files, costs, history: { turn, changed } },
  );
  if (typeof plan === 'string') throw new Error(plan);
  return [...plan.files, ...(plan.covered ?? [])];
}

test('the record of costs names only files that exist', () => {
  expect(Object.keys(costs).filter((file) => !files.includes(file))).toEqual([]);
});

test('every long file has a recorded cost that fits into a run of CI', () => {
  const advice = 'run npm test -- --record FILE, and split a file that costs too much';
  expect(
    files.filter((file) => isLong(file) && !(costs[file]! <= longSecondsMax)),
    advice,
  ).toEqual([]);
});

test.each([[[]], [['src/actors/learning/worker.ts', 'src/live/a.ts', 'package.json']]])(
  'after changes to %j, runs of CI keep their budget, and take every file in turn',
  (changed) => {
    const quick = filesOf({});
    const turns = sharesOf(files.filter(rotates), costs).map((_, turn) => filesOf({ tier: '--ci' }, turn, changed));
    const runs = turns.map((added) => new Set([...quick, ...added]));
    const sometimes = files.filter((file) => !runs.every((run) => run.has(file)));
    expect(
      sometimes.filter(
        (file) =>
          (!isLong(file) && !(costs[file]! > 10)) ||
          /^test\/scenarios\.|tour\/|compatibility|journeys\/(?!three-owners|invited-swarm)|\/package\./u.test(file),
      ),
    ).toEqual([]);
    expect(files.filter((file) => !runs.some((run) => run.has(file)))).toEqual([]);
    for (const added of turns) expect(sumSeconds(added.filter(rotates), costs)).toBeLessThanOrEqual(longSecondsMax);
  },
);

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
