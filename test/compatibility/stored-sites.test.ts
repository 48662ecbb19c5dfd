/** The statistics and the policies that a run of version 0.1.2 has stored, and the files of a site's erasures. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readErased, readLastSite } from '../../src/apps/learning/node/erased-persons.ts';
import { describeComparison, replacesComparison } from '../../src/protocols/learning/result/site-results.ts';
import { pooledStatistics } from '../../src/protocols/learning/training/statistics-results.ts';
import { patients, SiteProject, tableSites } from '../support/learning/site-project.ts';

const stored = (name: string) => join(import.meta.dirname, 'stored', name);

test('statistics.json is shown with all its columns', () => {
  const { table, block, charts } = pooledStatistics.describe(
    JSON.parse(readFileSync(stored('statistics.json'), 'utf8')),
  )!;
  expect(table.rows.map((row) => row.slice(0, 3))).toContainEqual(['crp', 2_741, 625]);
  expect(block.join()).toContain('age: { mean: 63.2, deviation: 11.3 }');
  expect(charts).toHaveLength(5);
});

test("a site's erased persons and the place of its data are read", () => {
  expect(readErased(stored('site-folder'))).toEqual(['007', 'José 9']);
  expect(readLastSite(stored('site-folder'))).toMatchObject({ site: '/srv/ward', isReadByTrainer: false });
});

test("a site's comparison is kept, and its personal model predicts for a named site", async () => {
  const comparison = JSON.parse(readFileSync(stored('site-results/comparison.json'), 'utf8'));
  expect(describeComparison(comparison)).toContain("on this site's 42 held-out rows");
  expect(replacesComparison({ round: 6, weights: comparison.weights, whyNot: 'it restarted' }, comparison)).toBe(false);

  const project = new SiteProject(tableSites, []);
  project.write('new.csv', 'a,b,c,d,e,f\n1,1,0,0,0,0\n');
  const model = stored('site-results/personal-model.safetensors');
  const { stdout } = await project.orrery('data', 'predict', model, 'new.csv', '--site', 'b');
  expect(Number(stdout.split(',').at(-1))).toBeCloseTo(2, 0);
});

test('the stored policies apply to the sites of their names', async () => {
  const project = new SiteProject(tableSites, [], { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 } });
  const lines = patients(80).split('\n');
  project.write('sites/a/rows.csv', lines.map((line, at) => `${at === 0 ? 'patient_id' : at % 40},${line}`).join('\n'));
  copyFileSync(stored('sites.orrery-policies'), join(project.folder, 'sites.orrery-policies'));
  expect((await project.run()).stderr).toContain('It trains on 32 persons, and tests on 8 others');
});
