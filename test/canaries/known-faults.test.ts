/** The known faults in brief. All thirty are hunted and shrunk in known-faults.long.test.ts. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { checkMarket, knownFaults, runWith } from '../support/bugs/known-faults.ts';
import { plantNames } from './known-faults/plants.ts';

test('thirty faults can be planted, and each has a property of its own', () => {
  expect(plantNames).toEqual(['none', ...Object.keys(knownFaults)]);
  expect(new Set(Object.values(knownFaults)).size).toBe(30);
});

test('the manual lists each fault', () => {
  const rows = readFileSync(new URL('../../docs/guides/known-faults.md', import.meta.url), 'utf8').matchAll(
    /^\| ([PB]\d+) \|/gmu,
  );
  expect(Array.from(rows, ([, name]) => name)).toEqual(Object.keys(knownFaults));
});

test('one seed passes with the sound system, and fails with a plant', async () => {
  expect((await runWith('none', 1)).findings).toEqual([]);
  expect((await runWith('P1', 1)).findings[0]!.property).toBe(knownFaults.P1);
});

test('the checker gives the shortest way to a commitment by another account', () => {
  expect(checkMarket({ plant: 'P5' })).toEqual({
    outcome: 'fail',
    broken: knownFaults.P5,
    path: ['sponsor: fund', 'cheater: accept', 'sponsor: commit without step 0'],
  });
});
