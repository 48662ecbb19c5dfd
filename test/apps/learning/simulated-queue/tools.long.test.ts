/** The shipped journey, and the commands around a run with two trainings. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { Project } from '../../../deploy/project.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

test('the hospital behind a tunnel joins, outlasts the registrar, trains privately and is removed', async () => {
  const { observations, findings } = await runScenario(join(repositoryRoot, 'scenarios/invited-hospital.yaml'));
  const story = [
    'aggregator-00 round-closed',
    'worker-follower-03 roster-joined',
    'worker-03 update-masked',
    'registrar-00 world-killed',
    'worker-03 update-masked',
    'client-00 client-finished',
    'worker-03 budget-charged',
    'worker-follower-03 queue-delivered',
    'worker-follower-03 roster-left',
    'tunnel-client-00 world-left',
  ];
  for (const { node, kind } of observations) if (`${node} ${kind}` === story[0]) story.shift();
  expect(story).toEqual([]);
  expect(findings).toEqual([]);

  const linked = observations.filter(({ kind }) => kind === 'world-link-used').map(({ node }) => node);
  expect(linked).toContain('tunnel-client-00');
  expect(linked.filter((node) => /-03$|tunnel-client-follower/u.test(node))).toEqual([]);
});

const scenario = {
  name: 'two',
  nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2 },
  invite: 'worker',
  training: { model: 'bowl', rounds: 3 },
  operate: [{ node: 'client-00', name: 'training.submit', input: { scenario: './next.yaml' } }],
  expect: [{ eventually: 'training finished' }],
};

function projectWith(words: object = {}): Project {
  const project = new Project();
  project.write('two.yaml', JSON.stringify({ ...scenario, ...words }));
  project.write('next.yaml', 'name: next\ntraining: { model: bowl, rounds: 2, dimensions: 5 }\n');
  return project;
}

test('a run keeps the model of each training, and replays without the submitted file', async () => {
  const project = projectWith();
  expect(await project.run('run two.yaml --pure')).toContain('training 2 (next): finished; 2 rounds');
  const models = ['', 'trained-models/next/', 'trained-models/first/'];
  const [last, next, first] = models.map((folder) => project.read(`runs/two/1/${folder}model.safetensors`));
  expect(next).toBe(last);
  expect(first).not.toBe(last);
  expect(project.read('runs/two/1/report.html').replaceAll(/(?:<[^>]*>)+/gu, ' ')).toMatch(
    /first_round rounds 1 \S+ 1 3 2 \S+ 4 2 /u,
  );

  await project.run('run two.yaml');
  await expect(project.run('check two.yaml')).rejects.toThrow("the checker's nodes are fixed");
  project.remove('next.yaml');
  expect(await project.run('replay runs/two/1')).toContain('PASS');
});

test('a hunt shares a start that reaches into the second training, and a study varies the sites', async () => {
  const chaos = { until: '9s', kinds: ['kill'], atOnce: { worker: 1, client: 1 } };
  const project = projectWith({ warm: { until: '5s' }, chaos });
  expect((await project.orrery('hunt two.yaml --seeds 1..8 --jobs 1')).stdout).toContain('hunt=clean');

  const axes = { sites: { path: 'nodes.worker', values: [1, 3] } };
  project.write(
    'study.yaml',
    JSON.stringify({ name: 'sites', about: 'Sites.', scenario: 'two.yaml', axes, seeds: 1, measures: ['passed'] }),
  );
  const { stdout, stderr } = await project.orrery('study study.yaml --jobs 1');
  expect(stdout + stderr).toMatch(/1: passed 1 .*3: passed 1 /su);
});

test('a failure of a steward is shrunk and explained', async () => {
  const roles = { 'aggregator-follower': join(repositoryRoot, 'test/canaries/stewards/begun-again.ts') };
  const faults = [{ id: 'kill', at: 'round 2', kill: { id: 'aggregator-00' }, restart: '1s' }];
  const project = projectWith({ roles, faults });
  await project.run('shrink two.yaml --out shrunk.yaml');
  expect(project.read('shrunk.yaml')).not.toContain('training.submit');

  const { stdout, stderr } = await project.orrery('why shrunk.yaml');
  expect(stdout + stderr).toContain('began training 1 as new for a second time');
});
