/** A hunt finds each bug that is planted in a steward, and none in its sound twin. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { searchScenario } from '../../src/testing/search-scenario.ts';
import { repositoryRoot } from '../tidy/sources.ts';

test.each([
  ['unsaved-roster', 'a roster never rolls back'],
  ['invitation-race', 'an invitation admits one key'],
  ['unsaved-key', 'a replaced key of the registrar is refused'],
  ['begun-again', 'a training runs once'],
  ['assumed-approval', 'no site trains without approval'],
])('%s breaks "%s", but only under faults', async (name, property) => {
  const file = join(repositoryRoot, `test/canaries/stewards/${name}.yaml`);
  const { failure, runs } = await searchScenario(file, { runs: 200 });
  expect(failure?.findings[0]).toMatchObject({ class: 'fail', property });

  const twin = await searchScenario(file, { runs: runs + 20, set: { 'steward.planted': false } });
  expect(twin.hunt).toBe('clean');

  const calm = { until: '1s', kinds: ['slow'], atOnce: { bootstrap: 1 }, strength: { slow: 2 } };
  expect((await runScenario(file, { set: { chaos: calm } })).findings).toEqual([]);
});
