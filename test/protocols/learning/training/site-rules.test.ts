/** Scenarios from before sites had policies, in each of which the default policy stops or changes something. */
import { expect, test } from 'vitest';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import { policyOf } from '../../../../src/protocols/learning/training/site-options.ts';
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
  const expected = [{ eventually: 'privacy' in words ? 'training finished' : { loss: '>= 0' } }];
  const scenario = JSON.stringify({ name: 'wards', nodes, training, expect: expected });
  return { 'wards.yaml': scenario, 'sites/a/rows.csv': rows, 'sites/b/rows.csv': table(14) };
}

const privacy = { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 4, samplingRate: '50%' };

/** The files of each project. */
const projects = {
  '14 rows': filesOf(table(14)),
  '3 rows': filesOf(table(3)),
  'a share and a seed': filesOf(table(40), { seed: 7, sites: { ...sites, heldOut: '50%' } }),
  'batches of one': filesOf(table(40), { batch: 1 }),
  'rare values': filesOf(table(40, { 3: '60,c,ill', 8: '90,a,dead' })),
  'a few gaps': filesOf(table(40, { 3: ',a,ill', 8: '40,NA,well', 9: '40,a,' })),
  'a small test file': { ...filesOf(table(40)), 'sites/a/test.csv': table(2) },
  'a regression': filesOf(table(40), { label: undefined, sites: { targets: { age }, columns: { ward: ['a', 'b'] } } }),
  'DP-SGD': filesOf(table(50, { 3: ',a,ill' }), { privacy, localEpochs: 1 }),
  masks: filesOf(table(4), { secureAggregation: {} }),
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

test.for([
  ['14 rows', 'f71ca439928dcef1', 'sites/a: A live site would differ. It holds out 0 persons'],
  ['3 rows', '197269b90d93dbb1', 'sites/a: A live site would be refused'],
  ['a share and a seed', '45de5898d80c5eda', 'holds out rows of its own choice'],
  ['batches of one', '5aaa924e9c7bad78', 'batch of fewer than 3 rows'],
  ['rare values', '5a006445bed6736a', 'would differ. Nothing is learned from classes'],
  ['a few gaps', 'cc07d7e27ff0399b', 'would differ. Too few persons have gaps'],
  ['a small test file', '578225f0cbc7af7a', 'sites/a: A live site would differ. It holds out'],
  ['a regression', '0489374c11971d21', 'write siteRules: protected'],
  ['DP-SGD', 'db2358e0bb3ad472', 'write siteRules: protected'],
  ['masks', '9d7906a73be4d5c5', 'would be refused'],
] as const)('%s: the trace is that of commit 25e50ced, with a warning', async ([name, trace, warning]) => {
  const result = await projectOf(name).run();
  expect(result).toMatchObject({ verdict: 'pass', trace, stderr: expect.stringContaining(warning) });
  expect(result.stderr).not.toContain('has no effect');
});

test('draws 4, siteRules and the policy of any site each protect all sites', async () => {
  const { project, run } = projectOf('a share and a seed');
  const results = [await run('--set draws=4'), await run('--set siteRules=protected')];
  project.write('sites/b/policy.yaml', '{}');
  results.push(await run());

  for (const { modelHash, stderr } of results) {
    expect(modelHash).toMatch(/^e4478676/u);
    expect(stderr).toContain('heldOut has no effect');
    expect(stderr).not.toContain('follow no policy');
  }
});

test('a live run is protected', async () => {
  const { modelHash } = await projectOf('a share and a seed').run(
    '--world memory --set training.quorum=100% --set training.roundTimeout=off --set training.joinTimeout=off',
  );
  expect(modelHash).toMatch(/^e4478676/u);
});

test('a site with an unfit value still trains, as at commit e45463cb', async () => {
  const { run, call } = projectOf('an undeclared category');
  const { stderr, trace } = await run();
  expect(stderr).toContain('worker-00, has 32 samples for training');
  expect(await call('replay run')).toMatchObject({ verdict: 'pass', trace });
});

test.for([
  ['25e50ced', undefined, 'strict', 'fa164c403fffcbd9'],
  ['e45463cb', '0.2.0', 'protected', '7f5e5e099d304703'],
] as const)('a run as commit %s stored it replays, and runs again', async ([, orrery, rules, trace]) => {
  const { project, run, call } = projectOf('an undeclared category');
  await run(`--set siteRules=${rules}`);
  const file = 'run/scenario.resolved.yaml';
  project.write(file, project.read(file).replace(/^siteRules.*\n/mu, ''));
  project.write('run/verdict.json', JSON.stringify({ ...JSON.parse(project.read('run/verdict.json')), orrery }));

  for (const line of ['replay run', `run ${file} --out again --no-report`, 'replay again']) {
    expect(await call(line)).toMatchObject({ verdict: 'pass', trace });
  }
});

test("a trainer's small count gets a warning, but no new observation in a run of commit 25e50ced", async () => {
  const project = new SiteProject(readingSites, [{ count: 1, weight: 1 }], { draws: 3 });
  await project.run();
  expect((await project.events('site-too-small')).join()).toContain('a deployed site would release nothing');

  await project.run('--set', 'siteRules=strict');
  expect(await project.events('site-too-small')).toEqual([]);
});

test("a coordinator's options do not lift the policy of a deployed site", () => {
  expect(policyOf({ policy: defaultPolicy, siteRules: 'lenient' })).toBe(defaultPolicy);
});

test('an AUC scores the rows that the training has held out', async () => {
  const { project, run, call } = projectOf('a share and a seed');
  expect((await run()).stderr).toContain('worker-00, has 20 samples for training and 20 for testing');
  const scenario = JSON.parse(project.read('wards.yaml'));
  const training = { ...scenario.training, rounds: undefined, statistics: 'auc', start: 'run/model.safetensors' };
  project.write('auc.yaml', JSON.stringify({ ...scenario, training, expect: [{ eventually: 'training finished' }] }));

  const scored = expect.stringContaining('worker-00, has 20 held-out rows');
  expect(await call('run auc.yaml --no-report')).toMatchObject({ verdict: 'pass', stderr: scored });
});
