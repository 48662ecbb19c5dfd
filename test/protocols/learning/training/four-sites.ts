/** Four simulated sites, and the runs that train on them or sum their statistics. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { patients, SiteProject, tableSites } from '../../../support/learning/site-project.ts';

export const nodes = { bootstrap: 1, aggregator: 1, worker: 4, client: 1 };

export function fourSites(training: object = {}, words: object = {}): SiteProject {
  const sites = [80, 120, 160, 200].map(patients);
  return new SiteProject({ ...tableSites, quorum: '70%', ...training }, sites, { nodes, ...words });
}

export const setting = (...changes: readonly string[]): string[] => changes.flatMap((change) => ['--set', change]);

export async function statisticsOf(project: SiteProject, ...changes: readonly string[]) {
  const { verdict, stderr } = await project.run(...setting(...changes));
  expect(verdict, stderr).toBe('pass');
  return JSON.parse(project.read('run/statistics.json'));
}

export const ofColumns = 'training.statistics=columns';
export const ofAuc = ['training.statistics=auc', 'training.start=model.safetensors'];

export async function train(project: SiteProject, ...changes: readonly string[]): Promise<void> {
  expect((await project.run(...setting(...changes))).verdict).toBe('pass');
  copyFileSync(join(project.folder, 'run/model.safetensors'), join(project.folder, 'model.safetensors'));
}
