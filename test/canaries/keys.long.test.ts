/** The hunt of replaced vote keys finds a validator that keeps an old key, which shows only after a fault. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { searchScenario } from '../../src/testing/search-scenario.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const file = join(repositoryRoot, 'test/guide-hunts/replaced-vote-keys.yaml');
const planted = { 'roles.validator': join(repositoryRoot, 'test/canaries/keys/kept-keys.ts') };

test('a validator that keeps the keys of an earlier epoch fails the hunt, but only under faults', async () => {
  const { failure } = await searchScenario(file, { runs: 30, set: planted });
  expect(failure?.findings[0]).toMatchObject({ class: 'fail' });

  const calm = { until: '1s', kinds: ['slow'], atOnce: { 'light-client': 1 }, strength: { slow: 2 } };
  expect((await runScenario(file, { set: { ...planted, chaos: calm } })).findings).toEqual([]);
});
