/** A site that names persons declines what would protect only rows. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import { federatedRounds } from '../../../../src/protocols/learning/training/site-options.ts';
import { siteHooks } from '../../../../src/protocols/learning/training/sites.ts';

const table = { columns: { age: 'number' }, classes: ['well', 'ill'] };

test.each<[ValueMap, string, string, string]>([
  [table, 'dp-sgd', 'dp-sgd', '"namesPersons":true'],
  [{}, 'dp-fedavg', 'dp-fedavg', '"namesPersons":true'],
  [{}, 'dp-sgd', 'dp-sgd', 'cannot group the rows'],
  [table, 'dp-fedavg', 'dp-sgd', 'another privacy mechanism'],
])('sites %j under %s, prepared as %s: %s', (sites, mechanism, prepared, expected) => {
  const words = { dataset: 'sites', trainer: 'python train.py', sites, privacy: { mechanism } };
  const { admit } = siteHooks(federatedRounds, () => []).siteOf!(words, 'worker-00')!;
  const owner = { written: { ...defaultPolicy, person: 'id' }, installed: [] };
  expect(JSON.stringify(admit({ model: { name: 'process' }, privacy: { mechanism: prepared } }, owner))).toContain(
    expected,
  );
});
