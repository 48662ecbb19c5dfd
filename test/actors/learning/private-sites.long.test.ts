/** Differential privacy in simulated trainings whose data stay at their sites. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { version } from '../../../src/platform/version.ts';
import { patients, readingSites, SiteProject, tableSites, visits } from '../../support/learning/site-project.ts';

const tables = [patients(40), patients(120), patients(400)];

test.each([
  { privacy: { mechanism: 'dp-sgd', epsilon: 4 } },
  { privacy: { mechanism: 'dp-sgd', epsilon: 4 }, secureAggregation: {} },
  { privacy: { mechanism: 'dp-fedavg', epsilon: 4 } },
])('sites of any size spend what the plan and the artifact say: %j', async (training) => {
  const project = new SiteProject({ ...tableSites, ...training }, tables);
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  // These are the flags of the second run of --twice, whose own process would search for the noise again.
  const flags = '--out again --pure --wire bytes --threads 1 --json --no-report'.split(' ');
  const again = await project.orrery('run', 'run/scenario.resolved.yaml', ...flags);
  expect(JSON.parse(again.stdout)).toMatchObject({ verdict: 'pass', trace: run.trace, modelHash: run.modelHash });
  const json = async (...words: string[]) => JSON.parse((await project.orrery('privacy', ...words, '--json')).stdout);
  const { epsilon, guarantees, notPrivateBecause } = JSON.parse(project.read('run/artifact.json'));
  expect(epsilon).toBeCloseTo(4, 1);
  expect(notPrivateBecause).toEqual(["a simulated run's noise follows from its seed"]);
  expect((await json('spent', 'run')).workers).toMatchObject(tables.map(() => ({ charges: 2, spent: epsilon })));
  const plan = await json('plan', 'small.yaml', '--set', 'training.sites.folder=nowhere');
  for (const { assumes } of guarantees) expect(assumes.pop()).toContain(`Orrery ${version()}`);
  expect(plan.guarantees).toEqual(guarantees);
  const verified = await project.orrery('privacy', 'verify', 'run/artifact.json', '--model', 'run/model.safetensors');
  const isByRow = training.privacy.mechanism === 'dp-sgd';
  expect(verified.stdout).toContain(isByRow ? 'for one row in this training' : 'for a person');
});

const isRelease = ({ observation }: { observation: string }): boolean => observation === 'site-released';

test('the unit is the person only if every site has a column of them, and then no count of rows leaves', async () => {
  const project = new SiteProject(
    { ...tableSites, privacy: { mechanism: 'dp-sgd', epsilon: 4 }, secureAggregation: 'off' },
    [80, 80].map(visits),
  );
  for (const [policy, unit] of [
    ['person: off', 'row'],
    ['{}', 'person'],
  ] as const) {
    project.write('sites/site-1/policy.yaml', policy);
    expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 2 });
    expect(JSON.parse(project.read('run/artifact.json')).guarantees).toMatchObject([{ unit }]);
  }
  // A step's event is no release: it may be the result of a task, with the site's own figures.
  const steps = (await project.events('site-released')).map((line) => JSON.parse(line));
  const released = JSON.stringify(steps.map(({ sent, observations }) => [sent, observations.filter(isRelease)]));
  const trained = Array.from({ length: 20 }, (_, id) => hash('sha256', `p${id}`)).filter(
    (digest) => digest > '3333',
  ).length;
  expect(new Set(released.match(/"(?:samples|testSamples|trainedPersons)":\d+/gu))).toEqual(
    new Set([`"samples":${trained}`, `"trainedPersons":${trained}`]),
  );
});

test('sites stop at their budget', async () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 1.5, noiseMultiplier: 4, samplingRate: '100%' };
  const project = new SiteProject({ ...tableSites, privacy, localEpochs: 1, rounds: 5 }, tables, {
    expect: [{ sometimes: 'release-refused' }],
  });
  const run = await project.run();
  expect(run, run.stderr).toMatchObject({ rounds: 2 });
  expect((await project.events('training-stopped'))[0]).toContain('the privacy budget is spent');
});

test('a trainer without noise of its own can take dp-fedavg, but not dp-sgd', async () => {
  const sites = [10, 20, 30].map((count) => ({ count, weight: 0.5 }));
  const project = new SiteProject({ ...readingSites, privacy: { mechanism: 'dp-fedavg', epsilon: 4 } }, sites);
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(project.lastWeight()).not.toBeCloseTo(0.5, 3);
  const refused = await project.orrery('run', 'small.yaml', '--set', 'training.privacy.mechanism=dp-sgd');
  expect(refused).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('use serve_torch with Opacus') });
});

test('dp-fedavg takes the mean of the sites that take part, whatever the scenario planned', async () => {
  const privacy = { mechanism: 'dp-fedavg', epsilon: 4, mock: true };
  const sites = [0.25, 0.5, 0.75, 0.9].map((weight) => ({ count: 10, weight }));
  const faults = [{ id: 'gone', at: 'round 1', leave: { id: 'worker-03' }, roster: true }];
  const project = new SiteProject({ ...readingSites, privacy, rounds: 3, quorum: '70%' }, sites, { faults });
  const run = await project.run();
  expect(run, run.stderr).toMatchObject({ verdict: 'pass', rounds: 3 });
  expect(project.lastWeight()).toBeCloseTo(0.5, 5);
});
