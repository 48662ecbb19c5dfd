/** The shares of sites in a model, as rounds are counted. */
import { expect, test } from 'vitest';
import { addReasons, countRound } from '../../../../src/protocols/learning/training/contributions.ts';

const nameOf = (index) => `worker-${String(index).padStart(2, '0')}`;
const makeUpdates = (...pairs) => pairs.map(([index, weight]) => ({ site: nameOf(index), weight }));

test('a site counts once in a round, with the share of all its updates', () => {
  const first = countRound([], makeUpdates([1, 1], [0, 2], [1, 5]));
  expect(countRound(first, makeUpdates([0, 5]), 10)).toEqual([
    { site: 'worker-00', rounds: 2, weight: 0.75 },
    { site: 'worker-01', rounds: 1, weight: 0.75 },
  ]);
  expect(countRound([], makeUpdates([0, 0]))).toEqual([{ site: 'worker-00', rounds: 1, weight: 0 }]);
});

test('no shares are stated beyond a hundred sites, or after rounds that were not counted', () => {
  const hundred = countRound([], makeUpdates(...Array.from({ length: 100 }, (_, index) => [index, 1])));
  expect(hundred).toHaveLength(100);
  expect(countRound(hundred, makeUpdates([100, 1]))).toBeNull();
  expect(countRound(null, makeUpdates([0, 1]))).toBeNull();
});

test('the ten sites that counted in the fewest rounds keep their reasons, and all keep their shares', () => {
  const sites = Array.from({ length: 11 }, (_, index) => ({ site: nameOf(index), rounds: 20 - index, weight: 1 }));
  const noted = addReasons(
    { hasMoved: true, sites },
    sites.map(({ site }) => [site, 'away']),
  );
  expect(noted.sites).toEqual(sites.map((entry, index) => (index === 0 ? entry : { ...entry, reason: 'away' })));
});
