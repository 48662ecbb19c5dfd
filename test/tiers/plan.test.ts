import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { workflowText } from '../tools/release/workflow.ts';
import { readCosts } from './costs.ts';
import { testFiles } from './files.ts';
import { readImports } from './imports.ts';
import { ciSecondsMax, planOf, type Plan, type Request } from './plan.ts';
import { turnSecondsMax, turnsOf } from './rotation.ts';
import { isCovering, isLong, isProof, isRotating, partsOf, secondsOf, sumSeconds } from './tiers.ts';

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
  const ofManual = ['test/docs/readme.long.test.ts', 'test/docs/path.long.test.ts'];
  const runs = turnsOf(rotating, costs).map((_, turn) => {
    const run = [...quick, ...makePlan({ tier: '--ci' }, turn, changed).files];
    const advice = `split the costliest file of turn ${turn}, or let more files rotate (tiers.ts)`;
    expect(Math.round(sumSeconds(run, costs)), advice).toBeLessThanOrEqual(ciSecondsMax);
    return new Set(run);
  });
  const always = [...promises, ...ofManual, ...files.filter(isCovering)];
  expect(always.filter((file) => !runs.every((run) => run.has(file)))).toEqual([]);

  const fitsInTurn = (file: string) => secondsOf(file, costs) <= turnSecondsMax;
  const neverRun = files.filter((file) => !runs.some((run) => run.has(file)));
  expect(neverRun.filter(fitsInTurn)).toEqual(skipped.filter(fitsInTurn));
});

test('every turn leaves room for the tests of a change', () => {
  const always = [...filesOf({}), ...makePlan({ tier: '--ci' }).files.filter((file) => !rotating.includes(file))];
  const roomSeconds = ciSecondsMax - sumSeconds(always, costs) - turnSecondsMax;
  expect(roomSeconds, 'let more files rotate (tiers.ts)').toBeGreaterThanOrEqual(100);
});

test('only the first part of --all measures coverage', () => {
  expect(makePlan({ tier: '--all', part: '1/3' }).covered).toContain('test/judge/end-bounds.test.ts');
  expect(makePlan({ tier: '--all', part: '2/3' }).covered).toBeUndefined();
  expect(makePlan({ tier: '--ci' }).covered).toBeUndefined();
});

test('the jobs of the scheduled workflow together run every file once', () => {
  const { on, jobs } = parse(workflowText('all-tests'));
  expect(on.schedule).toHaveLength(1);
  const { run } = jobs.part.steps.at(-1);
  const parts = jobs.part.strategy.matrix.part.map((number: number) => {
    const [script, tier, flag, part] = run.replace('${{ matrix.part }}', number).split(' ');
    expect([script, flag]).toEqual(['.ci/run', '--part']);
    return filesOf({ tier, part });
  });
  expect(parts.flat().sort()).toEqual(files);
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
