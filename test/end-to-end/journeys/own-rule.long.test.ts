/** From the package, a user defends a training on a table of their own by a rule that remembers or scores. */
import { expect, test } from 'vitest';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { writePatients } from './patients.ts';
import { prepareUsers, type User } from './user.ts';

const createUser = prepareUsers();

/** The runs to compare with need no process of their own. */
async function simulate({ folder }: User, words: string, expectedExitCode = 0): Promise<VerdictFile> {
  const { exitCode, stdout, stderr } = await orreryHere(`run ${words} --no-report --json`.split(' '), { folder });
  expect(exitCode, stderr).toBe(expectedExitCode);
  return JSON.parse(stdout) as VerdictFile;
}

test.for([
  ['foolsgold', { partition: 'dirichlet', alpha: 0.5 }, { count: 4, as: 'ipm', factor: 3 }],
  ['zeno', { byzantine: 6 }, { count: 6, as: 'sign-flip' }],
] as const)('%s stops an attack that breaks the mean, under kills and over TCP', async ([rule, keys, attack]) => {
  const user = createUser();
  user.write('rule.ts', user.read(`node_modules/orrery/dist/examples/own-rule/${rule}.ts`));
  user.write('patients.csv', writePatients(0, 900));
  const data = { dataset: 'csv:patients.csv', label: 'stage', model: 'softmax' };
  const study = {
    name: 'study',
    nodes: { bootstrap: 1, aggregator: 3, worker: 10, client: 1 },
    training: { ...data, ...keys, rounds: 6, aggregate: './rule.ts', quorum: '100%' },
    expect: [{ always: 'one model per round' }, { eventually: 'training finished' }],
  };
  user.write('attacked.yaml', {
    ...study,
    wrap: { worker: attack },
    chaos: { until: '3s', atOnce: { aggregator: 2 }, kinds: ['kill'], lasting: '100ms..1s' },
    // Guessing gives a third. FoolsGold also takes weight from honest workers whose data are alike, so the bound is low.
    expect: [...study.expect, { atEnd: { accuracy: '>= 0.5' } }],
  });
  const mean = await simulate(user, 'attacked.yaml --set training.aggregate=mean', 20);
  expect(mean).toMatchObject({ rounds: 6, accuracy: expect.any(Number) });
  expect(mean.accuracy).toBeLessThan(0.4);
  await user.run('hunt attacked.yaml --seeds 1..6 --jobs 1 --run-seconds 500');

  user.write('study.yaml', study);
  const { modelHash } = await simulate(user, 'study.yaml');
  const faults = [{ id: 'leader', at: 'round 3', kill: { aggregator: 'leader' }, restart: '1s' }];
  // FoolsGold remembers. Each of its aggregators has a process, so that no new leader finds the memory in a module.
  const workers = Array.from({ length: study.nodes.worker }, (_, place) => `worker-0${place}`);
  const [placing, pack] =
    rule === 'foolsgold' ? [{ machines: [['bootstrap-00', 'client-00', ...workers]] }, 1] : [{}, 15];
  user.write('live.yaml', { ...study, faults, ...placing });
  const live = await user.runForJson(`run live.yaml --no-report --world tcp --pack ${pack}`);
  expect(live).toMatchObject({ verdict: 'pass', modelHash });
});
