/** A simulated site without a policy.yaml follows the default policy, as a deployed one does. */
import { expect, test } from 'vitest';
import { PrivateProject } from '../../../support/learning/private-project.ts';
import { readingSites, SiteProject } from '../../../support/learning/site-project.ts';

/** The rows of one site; `changed` replaces some by their number. */
function table(count: number, changed: Readonly<Record<number, string>> = {}): string {
  const rowAt = (row: number): string => {
    const age = 31 + ((row * 7) % 40);
    return changed[row] ?? [age, 'ab'[row % 2], age > 50 ? 'ill' : 'well'].join();
  };
  return ['age,ward,outcome', ...Array.from({ length: count }, (_, row) => rowAt(row))].join('\n');
}

const age = { mean: 50, deviation: 10 };
const sites = { classes: ['well', 'ill', 'dead'], columns: { age, ward: ['a', 'b', 'c'] } };

function filesOf(rows: string, words: object = {}): Record<string, string> {
  const training = { dataset: 'sites', label: 'outcome', sites, model: 'softmax', rounds: 2, ...words };
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  const expected = [{ eventually: { loss: '>= 0' } }];
  const scenario = JSON.stringify({ name: 'wards', nodes, training, expect: expected });
  return { 'wards.yaml': scenario, 'sites/a/rows.csv': rows, 'sites/b/rows.csv': table(45) };
}

/** The files of each project. */
const projects = {
  '3 rows': filesOf(table(3)),
  'a share and a seed': filesOf(table(40), { seed: 7, sites: { ...sites, heldOut: '50%' } }),
  'an undeclared category': filesOf(table(40, { 3: '60,z,ill' })),
} satisfies Record<string, Record<string, string>>;

function projectOf(name: keyof typeof projects) {
  const project = new PrivateProject();
  for (const [file, text] of Object.entries(projects[name])) project.write(file, text);
  const call = async (line: string) => {
    const { stdout, stderr } = await project.orrery(`${line} --json`);
    const { verdict, trace, modelHash } = JSON.parse(stdout);
    return { verdict, trace: trace?.slice(0, 16), modelHash, stderr };
  };
  return {
    project,
    call,
    run: (flags = '') => call(`run wards.yaml --out run --no-report --threads 1 ${flags}`.trim()),
  };
}

test('a site with too few rows is refused', async () => {
  expect((await projectOf('3 rows').run()).stderr).toContain('sites/a, the site of worker-00, is refused');
});

test('an empty policy and a live run give the same model, and the scenario chooses no held-out share', async () => {
  const { project, run } = projectOf('a share and a seed');
  const plain = await run();
  expect(plain).toMatchObject({ verdict: 'pass', stderr: expect.stringContaining('heldOut has no effect') });

  const live = await run(
    '--world memory --set training.quorum=100% --set training.roundTimeout=off --set training.joinTimeout=off',
  );
  project.write('sites/b/policy.yaml', '{}');
  expect([live.modelHash, (await run()).modelHash]).toEqual([plain.modelHash, plain.modelHash]);
});

test('a site with an unfit value still trains', async () => {
  const { run, call } = projectOf('an undeclared category');
  const { stderr, trace } = await run();
  expect(stderr).toContain('worker-00, has 32 samples for training');
  expect(await call('replay run')).toMatchObject({ verdict: 'pass', trace });
});

test("a trainer's small count gets a warning", async () => {
  const project = new SiteProject(readingSites, [{ count: 1, weight: 1 }]);
  await project.run();
  expect((await project.events('site-too-small')).join()).toContain('a deployed site would release nothing');
});

test('an AUC scores the rows that the training has held out', async () => {
  const { project, run, call } = projectOf('a share and a seed');
  expect((await run()).stderr).toContain('worker-00, has 32 samples for training and 8 for testing');
  const scenario = JSON.parse(project.read('wards.yaml'));
  const training = { ...scenario.training, rounds: undefined, statistics: 'auc', start: 'run/model.safetensors' };
  project.write('auc.yaml', JSON.stringify({ ...scenario, training, expect: [{ eventually: 'training finished' }] }));

  const scored = expect.stringContaining('worker-00, has 8 held-out rows');
  expect(await call('run auc.yaml --no-report')).toMatchObject({ verdict: 'pass', stderr: scored });
});
