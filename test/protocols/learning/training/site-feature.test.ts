/** `sites.asFeature`: the model learns each site's level, and its file predicts for a named site. */
import { expect, test } from 'vitest';
import { fitTo, parseEncoding } from '../../../../src/ml/data/encoding.ts';
import { nameOfSite } from '../../../../src/protocols/learning/training/site-feature.ts';
import { declaredEncoding } from '../../../../src/protocols/learning/training/site-shape.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { wages, wageShape, wageTraining } from '../../../support/learning/wage-sites.ts';

function projectOf(asFeature: unknown, training: object = {}) {
  const keys = { ...wageTraining, rounds: 12, momentum: 0, sites: { ...wageShape, asFeature }, ...training };
  const project = new SiteProject(keys, [wages(100, -2), wages(100, 2), wages(100)]);
  project.write('new.csv', 'a,b,c,d,e,f\n1,0,0,0,0,0\n');
  const predict = (...words: string[]) => project.orrery('data', 'predict', 'run/model.safetensors', ...words);
  const wagesOf = async (...words: string[]) =>
    (await predict(...words)).stdout
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => Math.round(Number(line.split(',')[1])));
  return Object.assign(project, { predict, wagesOf });
}

test('the model predicts each site by its name, from a flag or from a column', async () => {
  const project = projectOf(['low', 'high', 'middle', 'later']);
  expect((await project.run()).stderr).toContain('Its rows get the feature site = "high"');
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.loss).toBeLessThan(0.25);
  expect(await project.wagesOf('new.csv', '--site', 'low')).toEqual([-1]);
  project.write('mixed.csv', 'site,a,b,c,d,e,f\nhigh,1,0,0,0,0,0\nmiddle,1,0,0,0,0,0\n');
  expect(await project.wagesOf('mixed.csv')).toEqual([3, 1]);
  expect(await project.wagesOf('mixed.csv', '--site', 'low')).toEqual([-1, -1]);

  expect((await project.predict('new.csv')).stderr).toContain('name it with --site, or add that column');
  expect((await project.predict('new.csv', '--site', 'hgih')).stderr).toContain('knows no site "hgih", only "low"');
});

test("with true, the names are the nodes' ids; with false, there is no such feature", async () => {
  const project = projectOf(true);
  await project.run();
  expect(await project.wagesOf('new.csv', '--site', 'worker-01')).toEqual([3]);
  await project.run('--set', 'training.sites.asFeature=false');
  expect((await project.predict('new.csv', '--site', 'worker-01')).stderr).toContain('leave out --site');
});

test.each([
  [true, { secureAggregation: {} }, 'through the masks'],
  [true, { privacy: { mechanism: 'dp-fedavg', epsilon: 8 } }, 'through the masks'],
  [true, { statistics: 'columns' }, 'statistics are masked'],
  [['site-1', 'site-0', 'site-2'], {}, '"site-0" is the site of worker-00'],
  [['a', 'b', 'a'], {}, '"a" is listed twice'],
  [true, { sites: { format: 'numpy', shape: [3], classes: 2, asFeature: true } }, 'only tables have columns'],
])('asFeature: %j is refused beside %j', async (asFeature, training, words) => {
  const project = projectOf(asFeature, training);
  project.write('sites/site-0/rows.npy', '');
  const { exitCode, stderr } = await project.orrery('run', 'small.yaml');
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(words)]);
});

test('a site without a name, and one whose policy does not list the column, take no part', async () => {
  const project = projectOf(['low', 'high'], { rounds: 1, aggregate: 'median' });
  project.write('sites/site-0/policy.yaml', 'columns: [a, b, c, d, e, f, wage]');
  const { stderr } = await project.run();
  expect(stderr).toContain('worker-00, is refused: its policy does not allow the columns "site"');
  expect(stderr).toContain('worker-02, is refused: the model takes the site as a feature');
  expect(stderr).toContain('a robust rule discards what only one site moves');
});

test("a deployed site has no name under masks, whatever the coordinator's encoding has", () => {
  const sites = { asFeature: ['low', 'high'] };
  expect(nameOfSite({ sites }, 1)).toBe('high');
  expect(nameOfSite({ sites, secureAggregation: {} }, 1)).toBeUndefined();
  expect(nameOfSite({}, 1)).toBeUndefined();
});

const encodingOf = (sites: object) =>
  declaredEncoding({ dataset: 'sites', model: 'mlp', sites: { ...wageShape, ...sites } });
const asFeature = ['low', 'high'];

test('the column gives way to one that the table has', () => {
  const encoding = encodingOf({ asFeature, columns: { Site: ['lung', 'skin'] } });
  expect(encoding).toMatchObject({ siteColumn: 'training_site', shape: [1, 1, 3] });
  expect(parseEncoding(JSON.stringify(encoding))).toEqual(encoding);
  expect(parseEncoding(JSON.stringify({ ...encoding, siteColumn: 'other' }))).toBeUndefined();
});

test('a training that continues a model has the column only if both have it', () => {
  const [withSite, without] = [encodingOf({ asFeature }), encodingOf({})];
  const reordered = fitTo(encodingOf({ asFeature: asFeature.toReversed() }), withSite);
  expect(reordered.encoding).toEqual(withSite);
  expect(fitTo(withSite, without).encoding).toEqual(without);
  expect(fitTo(without, withSite)).toContain('the model\'s columns "site"');
});
