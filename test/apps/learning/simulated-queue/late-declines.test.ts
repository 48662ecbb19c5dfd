/** A site that is down when a training begins, and declines it on its return, delays no other site. */
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { patients, SiteProject, tableSites } from '../../../support/learning/site-project.ts';

/** The sites with these indices require noise, so they decline a training without ever joining it. */
async function runWithLateDecliners(indices: readonly number[], aggregator: number, faults: readonly object[] = []) {
  const project = new SiteProject(tableSites, [patients(30), patients(30), patients(30)]);
  for (const index of indices) project.write(`sites/site-${index}/policy.yaml`, 'epsilonMax: 8');

  const { trainer: _, ...table } = tableSites;
  const set = ['name=second', 'training.joinTimeout=off'];
  const words = {
    name: 'first',
    nodes: { bootstrap: 1, aggregator, client: 1, worker: 3 },
    training: { ...table, dataset: 'sites', rounds: 1 },
    invite: 'worker',
    operate: [{ at: '21s', node: 'client-00', name: 'training.submit', input: { set } }],
    faults: [
      { id: 'sites', at: '20s', kill: { ids: indices.map((index) => `worker-0${index}`) }, restart: '25s' },
      ...faults,
    ],
    expect: [{ eventually: 'training finished' }],
    limits: { virtualTime: '2m' },
  };
  const { execution, observations } = await runScenario(words, { folder: project.folder });
  return {
    job: execution.outcome.jobs![1]!.words,
    round: observations.findLast(({ kind }) => kind === 'round-closed')!,
  };
}

test.for([
  ['one aggregator', 1, []],
  ['a committee', 3, []],
  [
    'an aggregator that is down at the decline',
    1,
    [{ id: 'hub', at: '44s', kill: { id: 'aggregator-00' }, restart: '8s' }],
  ],
] as const)('the other sites finish with %s', async ([, aggregators, faults]) => {
  const { job, round } = await runWithLateDecliners([2], aggregators, faults);
  expect(job).toMatch(/\(second\): finished/u);
  expect(round.data).toMatchObject({ attendance: 2, admitted: 2 });
});

test('a training that all sites decline late fails, and frees the queue', async () => {
  const { job } = await runWithLateDecliners([0, 1, 2], 1);
  expect(job).toMatch(/failed: every worker has declined it/u);
});
