import { describe, expect, test } from 'vitest';
import { chooseFiles, turnsOf, type History } from './rotation.ts';

const names = ['actors/chain/a', 'actors/mesh/a', 'install/a', 'live/node/a', 'live/service/a', 'protocols/mesh/a'];
const files = names.map((name) => `test/${name}.long.test.ts`);
const [chain, meshRoles, install, node, service, meshRules] = files;

/** Each file is a share, and three fit into a run. */
const costs = Object.fromEntries(files.map((file) => [file, 75]));
const importsOf = (file: string) => (file === install ? ['src/live/node/imported.ts'] : []);
const chooseAfter = (history: History) => chooseFiles({ files, costs, history, importsOf }, 250);
const choose = (changed: string[], turn = 0) => chooseAfter({ changed, turn });

test.each([
  ['src/live/service/membership/a.ts', [service, node]],
  ['test/live/node/helper.ts', [node, service]],
  ['src/protocols/mesh/rules.ts', [meshRules, meshRoles]],
  ['src/live/node/imported.ts', [install, node]],
  ['bin/orrery.mjs', [install]],
  [node!, [node]],
  ['README.md', []],
])('a change of %s brings the nearest files first', (path, near) => {
  expect(choose([path]).near).toEqual(near);
});

test('without changes, each run goes on where the last one ended', () => {
  expect(choose([], 1)).toMatchObject({ inTurn: [meshRoles, install, node], nextTurn: 4 });
  expect(choose([], 4)).toMatchObject({ inTurn: [service, meshRules, chain], nextTurn: 7 });
});

test('many changes do not stop the turns, and what finds no room is named', () => {
  const choice = choose(['src/live/node/a.ts', meshRules!]);
  expect(choice).toMatchObject({ near: [meshRules, node], leftOut: [service], inTurn: [chain], nextTurn: 1 });
});

test('no change displaces a file that failed, and one that was left out comes before further shares', () => {
  const afterFailure = { changed: ['src/live/node/a.ts'], turn: 0, failed: [install!, 'type check'] };
  expect(chooseAfter(afterFailure)).toMatchObject({ near: [install, node], leftOut: [service] });
  const next = chooseAfter({ changed: [], turn: 1, leftOut: [service!] });
  expect(next).toMatchObject({ near: [service], inTurn: [meshRoles, install] });
});

test('a file that costs more than a turn runs only within the budget, and does not hold up the others', () => {
  const suite = { files, costs: { ...costs, [chain!]: 200 }, history: { changed: [], turn: 0 }, importsOf };
  expect(chooseFiles(suite, 200)).toMatchObject({ inTurn: [chain], leftOut: [], nextTurn: 1 });
  expect(chooseFiles(suite, 199)).toMatchObject({ inTurn: [meshRoles, install], leftOut: [chain], nextTurn: 3 });
});

test('slow files come round sooner than long ones', () => {
  const [a, b] = ['test/a.test.ts', 'test/b.test.ts'];
  expect(turnsOf([a, b, chain!, install!, node!], { ...costs, [a]: 75, [b]: 75 })).toEqual([
    [a, chain],
    [b, install],
    [a, node],
  ]);
  expect(turnsOf([a, chain!], { [a]: 75, [chain!]: 200 })).toEqual([[a], [chain]]);
});

describe('a proof', () => {
  const proof = 'test/protocols/chain/simplex/proof.long.test.ts';
  const imports: Record<string, string[]> = {
    [proof]: ['src/a.ts'],
    'src/a.ts': ['src/b.ts'],
    'src/b.ts': ['src/a.ts'],
  };
  const suite = {
    files: [chain!, proof],
    costs: { ...costs, [proof]: 200 },
    importsOf: (file: string) => imports[file] ?? [],
  };
  const chooseWithProof = (history: History) => chooseFiles({ ...suite, history }, 250);

  test('is skipped in its turn, and beside a change that it does not import', () => {
    const choice = chooseWithProof({ turn: 1, changed: ['src/protocols/chain/simplex/other.ts'] });
    expect(choice).toMatchObject({ near: [chain], inTurn: [], leftOut: [], unchangedProofs: [proof] });
  });

  test.each([proof, 'src/b.ts', 'package-lock.json'])('is due after a change of %s until it has passed', (path) => {
    const { leftOut } = chooseWithProof({ turn: 0, changed: [path] });
    expect(leftOut).toEqual([proof]);
    expect(chooseWithProof({ turn: 1, changed: [], leftOut }).near).toEqual([proof]);
    expect(chooseWithProof({ turn: 1, changed: [], failed: [proof] }).near).toEqual([proof]);
  });
});
