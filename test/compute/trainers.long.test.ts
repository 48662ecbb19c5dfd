/** A trainer process under every verb that runs a scenario. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stopIdlePrograms } from '../../src/platform/programs/program-pool.ts';
import { ended, startOrrery } from '../end-to-end/orrery-process.ts';
import { ExplorerClient } from '../support/explorer-client.ts';
import { writeLiveNetwork } from '../support/live-network-folder.ts';
import { planted, TrainerProject } from '../support/trainer-project.ts';

const patiently = { timeout: 60_000 };
const failing = { expect: [{ sometimes: { attendance: '>= 1' } }, { eventually: { accuracy: '>= 0.9' } }] };

test('a trainer that hangs is ended, and --twice repeats its time-out without it', async () => {
  const project = new TrainerProject({ trainer: planted('4 hang'), trainerTimeout: '3s', trainerProcesses: 2 });
  const run = await project.run('--twice');
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(run.stderr).toContain('the trainer of worker-01 in round 1 gave no answer within its time limit of 3 s');
  expect(project.leftBehind()).toEqual([]);
});

test.each(['SIGINT', 'SIGKILL'] as const)('%s leaves no process and no shared file', async (signal) => {
  const project = new TrainerProject({ trainer: `${planted('4 die hang').replace('exec ', '')}; true` });
  const child = startOrrery(['run', 'small.yaml'], project);
  const end = ended(child);
  await expect.poll(() => project.starts(), patiently).toHaveLength(2);
  child.kill(signal);
  await end;
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});

test('why, report and the explorer need no trainer; shrink starts it when that is allowed', async () => {
  const project = new TrainerProject({ trainer: planted('4 refuse') }, failing);
  expect(await project.run()).toMatchObject({ verdict: 'stalled' });
  expect((await project.orrery('why', 'run')).stdout).toContain('why=told');
  const report = await project.orrery('report', 'run', '--out', 'page.html');
  expect(report.exitCode, report.stderr).toBe(0);
  expect(project.read('page.html')).toContain('failed: no GPU');
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  cpSync(join(project.folder, 'run'), join(client.root, 'runs/small/1'), { recursive: true });
  await client.serve();
  expect(await client.json('runs/small%2F1/events/60')).toMatchObject({ after: expect.anything(), stateRefusal: null });
  expect((await project.orrery('shrink', 'run')).stderr).toContain('ORRERY_TRUST_RUN=1 allows');
  expect(project.starts()).toHaveLength(1);

  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  onTestFinished(() => void vi.unstubAllEnvs());
  const shrunk = await project.orrery('shrink', 'run', '--out', 'found/small.yaml');
  expect(shrunk.exitCode, shrunk.stderr).toBe(0);
  expect((await project.orrery('run', 'found/small.yaml', '--no-report')).stdout).toContain('verdict=stalled');
  project.write('trainer.mjs', '');
  expect((await project.orrery('shrink', 'run')).stderr).toContain('trainer.mjs has changed');
});

test('the runs of a hunt share a process, and a study varies the command', async () => {
  const project = new TrainerProject();
  const hunt = await project.orrery('hunt', 'small.yaml', '--seeds', '1..4', '--jobs', '1');
  expect(hunt.exitCode, hunt.stderr).toBe(0);
  expect(project.starts()).toHaveLength(2);
  const values = ['4', '300000'].map((label) => ({ label, set: { 'training.trainer': planted(label) } }));
  const words = { name: 'sizes', about: 'Two trainers.', scenario: 'small.yaml', seeds: 1, measures: ['accuracy'] };
  project.write('sizes.yaml', JSON.stringify({ ...words, axes: { size: { values } } }));
  const study = await project.orrery('study', 'sizes.yaml', '--jobs', '1');
  expect(study.exitCode, study.stderr).toBe(0);
  expect(project.read('studies/sizes/runs.csv')).toMatch(/^4,1,pass,.*,0\.5,1\s+300000,1,pass,.*,1,1$/mu);
  await stopIdlePrograms();
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});

test.each([['memory'], ['tcp', '--pack', '5']])('live nodes train in the world %s, and are replayed without it', async (...world) => {
  const project = new TrainerProject({ roundTimeout: '60s' });
  expect(await project.run('--world', ...world)).toMatchObject({ verdict: 'pass', rounds: 2, accuracy: 0.5 });
  const starts = project.starts();
  expect(await project.orrery('replay', 'run')).toMatchObject({ exitCode: 0 });
  expect(project.starts()).toEqual(starts);
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});

test('deployed nodes train, each with its own process', async () => {
  const project = new TrainerProject({ roundTimeout: '60s' }, { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 } });
  const scenario = project.read('small.yaml');
  const { nodes } = await writeLiveNetwork(project.folder, { workers: 1 });
  project.write('small.yaml', scenario);
  const children = nodes.map((id) => startOrrery(['node', '--config', `${id}.yaml`], project));
  onTestFinished(() => children.forEach((child) => child.kill('SIGKILL')));
  const ends = children.map(ended);
  const { stdout, stderr } = await ends[nodes.indexOf('client-00')]!;
  expect(stdout + stderr).toMatch(/client-finished.*"rounds":2/u);
  for (const child of children) child.kill('SIGTERM');
  await Promise.all(ends);
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});
