/** The trainings that a site's policy declines before any file is read. */
import { expect, test } from 'vitest';
import { policyOfOwner, whyPolicyDeclines } from '../../../../src/protocols/learning/training/site-policy.ts';

const bySgd = { privacy: { mechanism: 'dp-sgd' } };
const byFedAvg = { privacy: { mechanism: 'dp-fedavg' } };

test.each([
  [{ trainers: ['python a.py'], models: [] }, { trainer: 'python a.py' }, { trainer: 'python b.py' }, 'the trainer'],
  [{ trainers: ['a.ts'] }, { model: 'a.ts' }, { model: 'a.ts', trainer: 'python b.py' }, 'the trainer'],
  [{ trainers: [] }, {}, { model: 'b.ts' }, 'the trainer'],
  [{ models: ['mlp'] }, {}, { model: { layers: [] } }, 'model layers'],
  [{ masks: 'required' }, { secureAggregation: {} }, bySgd, 'requires masks'],
  [{ masks: 'required' }, byFedAvg, {}, 'requires masks'],
  [{ epsilonMax: 3 }, byFedAvg, { secureAggregation: {} }, 'adds no noise'],
  [{ epsilonMax: 'off', masks: 'optional', models: ['mlp'] }, {}, { model: 'cnn' }, 'model cnn'],
  [{ epsilonFor: 'persons' }, bySgd, byFedAvg, 'an ε for persons'],
  [{ epsilonFor: 'persons' }, bySgd, {}, 'an ε for persons'],
  [
    { metrics: ['loss'] },
    { trainer: 'flower:app' },
    { trainer: 'flower:app', strategy: 'flower:FedAvg' },
    'limits metrics',
  ],
])('the policy %j accepts %j, and declines %j', (policy, accepted, declined, words) => {
  expect(whyPolicyDeclines(policy, { model: 'mlp', ...accepted })).toBeUndefined();
  expect(whyPolicyDeclines(policy, { model: 'mlp', ...declined })).toContain(words);
});

test('an owner who installs a command allows no built-in model, unless the policy lists one', () => {
  const installed = [[], ['a.ts'], ['a.ts', './train'], ['node a.ts']];
  expect(installed.map((entries) => policyOfOwner(undefined, entries).models)).toEqual([undefined, undefined, [], []]);
  expect(policyOfOwner({ models: ['mlp'] }, ['./train']).models).toEqual(['mlp']);
});
