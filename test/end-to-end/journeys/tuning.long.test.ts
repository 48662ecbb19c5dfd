/** From the package, a user tunes a training with a direct study, and then hunts the same file in the simulator. */
import { expect, test } from 'vitest';
import { writePatients } from './patients.ts';
import { prepareWarmUsers } from './user.ts';

const createUser = prepareWarmUsers();

const accuraciesIn = (printed: string) =>
  Object.fromEntries(
    Array.from(printed.matchAll(/^rule=(\S+): accuracy ([\d.]+)/gmu), ([, rule, value]) => [rule, Number(value)]),
  );

test('tuning: a direct study picks the rule, the simulator agrees, and a hunt finds what only faults show', async () => {
  const user = createUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  user.write('patients.csv', writePatients(0, 900));
  user.write('ward.yaml', {
    name: 'ward',
    nodes: { bootstrap: 1, aggregator: 1, worker: 8, client: 1 },
    training: { dataset: 'csv:patients.csv', label: 'stage', model: 'softmax', rounds: 6, byzantine: 2 },
    wrap: { worker: { count: 2, as: 'ipm', factor: 10 } },
    chaos: { until: '5s', atOnce: { worker: 1 } },
    expect: [{ eventually: 'training finished' }, { atEnd: { accuracy: '>= baseline - 0.15' } }],
  });
  const axes = { rule: { path: 'training.aggregate', values: ['mean', 'multi-krum'] } };
  user.write('rules.yaml', {
    name: 'rules',
    about: 'Rules.',
    scenario: './ward.yaml',
    axes,
    seeds: 1,
    measures: ['accuracy'],
  });

  const refused = await user.attempt('study rules.yaml --world direct --jobs 1');
  expect([refused.exitCode, refused.stderr]).toEqual([2, expect.stringContaining('set chaos to off')]);
  const study = 'study rules.yaml --set set.chaos=off --jobs 1';
  const tuned = await user.run(`${study} --world direct`);
  expect(tuned).toMatch(/rule=mean: .* passed 0 .*\nrule=multi-krum: .* passed 1 /u);
  expect(user.read('studies/rules-direct/study.resolved.yaml')).toContain('world: direct');

  const simulated = await user.attempt(study);
  expect(simulated.stderr).not.toContain('cached');
  expect(accuraciesIn(simulated.stdout)).toEqual(accuraciesIn(tuned));
  expect(Object.keys(accuraciesIn(tuned))).toEqual(['mean', 'multi-krum']);

  const best = 'ward.yaml --set training.aggregate=multi-krum';
  expect(await user.run(`run ${best} --set chaos=off --world direct --twice --no-report`)).toMatch(
    /^verdict=pass .* world=direct/u,
  );
  const fault = '--set faults=[{"id":"gone","at":"2s","kill":{"worker":4}}]';
  const found = await user.run(`hunt ${best} ${fault} --seeds 1..2 --first --jobs 1 --run-seconds 500`, 20);
  expect(found).toContain('hunt=found');
});
