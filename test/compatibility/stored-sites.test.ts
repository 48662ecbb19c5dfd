/** The statistics and the policies that a run of version 0.1.2 has stored. */
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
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

test('the stored policies apply to the sites of their names', async () => {
  const project = new SiteProject(tableSites, [], { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 } });
  const lines = patients(80).split('\n');
  project.write('sites/a/rows.csv', lines.map((line, at) => `${at === 0 ? 'patient_id' : at % 40},${line}`).join('\n'));
  copyFileSync(stored('sites.orrery-policies'), join(project.folder, 'sites.orrery-policies'));
  expect((await project.run()).stderr).toContain('These are of 32 persons and 8 others');
});
