import { expect, test } from 'vitest';
import { chooseLongFiles, longSecondsMax } from './long-files.ts';

const names = ['actors/chain/a', 'actors/mesh/a', 'install/a', 'live/node/a', 'live/service/a', 'protocols/mesh/a'];
const files = names.map((name) => `test/${name}.long.test.ts`);
const [chain, meshRoles, install, node, service, meshRules] = files;

/** Each file is a share, and three fit into a run. */
const costs = Object.fromEntries(files.map((file) => [file, 0.3 * longSecondsMax]));
const choose = (changed: string[], turn = 0) => chooseLongFiles(files, costs, { changed, turn });

test.each([
  ['src/live/service/membership/a.ts', [service, node]],
  ['test/live/node/helper.ts', [node, service]],
  ['src/protocols/mesh/rules.ts', [meshRules, meshRoles]],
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
  expect(choice).toEqual({ near: [meshRules, node], leftOut: [service], inTurn: [chain], nextTurn: 1 });
});

test('no change displaces a file that failed, and one that was left out comes before further shares', () => {
  const afterFailure = { changed: ['src/live/node/a.ts'], turn: 0, failed: [install!, 'type check'] };
  expect(chooseLongFiles(files, costs, afterFailure)).toMatchObject({ near: [install, node], leftOut: [service] });
  const next = chooseLongFiles(files, costs, { changed: [], turn: 1, leftOut: [service!] });
  expect(next).toMatchObject({ near: [service], inTurn: [meshRoles, install] });
});
