/** Statistics of four simulated sites: their scenarios, their words and their report. */
import { expect, test } from 'vitest';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { fourSites, ofAuc, ofColumns, setting, statisticsOf, train } from './four-sites.ts';

test('the block keeps what fills gaps, which needs no scale beforehand, and has the targets', async () => {
  const sites = {
    columns: { age: 'number', sex: { categories: ['m', 'f'], fill: 'f' } },
    targets: { 'stay: days': 'number' },
  };
  const project = fourSites({ statistics: 'columns', missing: 'fill', label: undefined, sites });
  const rows = patients(40)
    .replace('outcome', 'stay: days')
    .replaceAll(/ill|well/gu, '7');
  for (const site of [0, 1, 2, 3]) project.write(`sites/site-${site}/rows.csv`, rows);

  await statisticsOf(project);
  expect(project.read('run/statistics.txt').split('For training.sites:\n')[1]!.trimEnd().split('\n')).toEqual([
    '    columns:',
    '      age: { mean: 50.8, deviation: 11.6 }',
    '      sex: { categories: [m, f], fill: f }',
    '    targets:',
    '      "stay: days": { mean: 7, deviation: 1 }',
  ]);
});

test("a model of your own has an AUC too, and a training's faults and expectations do not stand in the way", async () => {
  const words = {
    faults: [{ id: 'late', at: 'round 4', kill: { worker: 1 } }],
    expect: [{ eventually: { accuracy: '>= 0.5' } }],
  };
  const project = fourSites({ model: './own.mjs', rounds: 5, strategy: 'fedadam' }, words);
  project.write(
    'own.mjs',
    `const fit = (_, { size, x }) => ({ loss: 1, gradients: { w: [0] },
       predictions: Array.from({ length: size }, (_one, row) => [0, x[2 * row]]).flat() });
     export default { firstWeights: () => ({ w: { shape: [1], values: [0] } }), gradients: fit, evaluate: fit };`,
  );
  await train(project);

  expect((await statisticsOf(project, ...ofAuc)).auc).toBeGreaterThan(0.995);
  const { stderr } = await project.run(...setting(ofColumns));
  expect(stderr).toMatch(/training.strategy: has no effect[^]*expect leaves out accuracy[^]*left out: late/u);
});

test('a site that dies between the rounds is missing in the histograms, and a note says so', async () => {
  const faults = [{ id: 'kill', at: 'round 2', kill: 'worker-03' }];
  const { sites, columns, notes } = await statisticsOf(fourSites({ statistics: 'columns' }, { faults }));
  expect([sites, columns[0].count]).toEqual([4, 560]);
  expect(columns[0].histogram.counts.reduce((sum: number, count: number) => sum + count)).toBe(360);
  expect(notes).toContain('The histograms are of the 3 sites of the second round.');
});

test('no scale, seed, share or decimal mark changes a sum', async () => {
  const project = fourSites({ statistics: 'columns' });
  project.write('sites/site-0/rows.csv', `${patients(80).replaceAll('.25', '')}\nf,ill,77.5`);
  const usual = await statisticsOf(project);
  const extremes = [
    'training.sites.columns.age={ mean: 1e300, deviation: 1e-300 }',
    'training.decimal=comma',
    'training.seed=9',
    'training.sites.heldOut=99%',
    'training.sites.samplesMax=80',
    'training.secureAggregation={ groups: 2 }',
    'training.selection={ workers: 2 }',
  ];
  expect(await statisticsOf(project, ...extremes)).toEqual(usual);
  expect(usual.columns[0].count).toBe(561);
});

test.each([
  [[ofColumns, 'nodes.worker=1'], 'two sites or more'],
  [[ofColumns, 'training.dataset=digits'], 'needs dataset: sites'],
  [[ofColumns, 'training.privacy={ mechanism: dp-fedavg, epsilon: 1 }'], 'write dp-sgd'],
  [
    [ofColumns, 'training.privacy={ mechanism: dp-sgd, epsilon: 1 }', 'training.sites.columns.age=number'],
    'needs bounds',
  ],
  [['training.statistics=auc'], 'name the model to measure'],
])('%j is refused', async (changes, reason) => {
  const { exitCode, stderr } = await fourSites().orrery('run', 'small.yaml', ...setting(...changes));
  expect(exitCode).not.toBe(0);
  expect(stderr).toContain(reason);
});

test('the report draws each column, keeps its name as text, and outlives a damaged file', async () => {
  const name = '</script><img src=x>';
  const project = fourSites({ statistics: 'columns', sites: { ...tableSites.sites, columns: { [name]: 'number' } } });
  for (const site of [0, 1, 2, 3]) project.write(`sites/site-${site}/rows.csv`, patients(40).replace('age', name));
  const reported = async (): Promise<string> => {
    expect((await project.orrery('report', 'run')).exitCode).toBe(0);
    return project.read('run/report.html');
  };

  await statisticsOf(project);
  const page = await reported();
  expect(page).toMatch(/Statistics of 4 sites[^]*id="chart-pooled-histogram-1"[^]*id="chart-pooled-categories-2"/u);
  expect(page).toContain('&lt;img src=x>');
  expect(page).not.toContain('<img');

  project.write('run/statistics.json', '{ "format": 2 }');
  expect(await reported()).toContain('statistics.json is damaged or of a later Orrery.');
});

test('with noise, the figures lie near the exact ones, and say how near', async () => {
  const project = fourSites();
  const noised = 'training.privacy={ mechanism: dp-sgd, epsilon: 8 }';
  const { columns, noise } = await statisticsOf(project, ofColumns, noised);
  expect(Math.abs(columns[0].count - 560)).toBeLessThan(4 * noise.deviation);
  expect(Math.abs(columns[0].mean - 50.75)).toBeLessThan(2);
  expect(project.read('run/statistics.txt')).toContain('These figures are noisy, for ε ≤ 8');

  await train(project);
  const exact = await statisticsOf(project, ...ofAuc);
  const { classes, notes } = await statisticsOf(project, ...ofAuc, noised);
  const ofTies = Number(/move an AUC by up to (\S+)\./u.exec(notes[0])![1]);
  expect(Math.abs(classes[0].auc - exact.auc)).toBeLessThan(ofTies + 4 * classes[0].deviation);
  expect((await project.orrery('report', 'run')).exitCode).toBe(0);
  expect(project.read('run/report.html')).toContain('id="chart-roc-curve');
});
