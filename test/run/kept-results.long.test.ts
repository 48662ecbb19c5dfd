/** Run folders of a model of 8 MiB, whose trainer never gives the same answer twice. */
import { appendFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { countReusedBytes } from '../../src/kernel/storage/reused-buffers.ts';
import { ExplorerClient } from '../support/explorer/explorer-client.ts';
import { planted, TrainerProject } from '../support/learning/trainer-project.ts';

const weights = 2 * 1024 * 1024;

const projectWith = (training = {}, words = {}, folder?: string) =>
  new TrainerProject(
    { trainer: planted(String(weights)), bandwidth: '100 Mbit/s', ...training },
    { network: { profile: 'lan' }, ...words },
    folder,
  );

function listWholeAnswers({ folder }: TrainerProject) {
  const answers = join(folder, 'run/answers');
  return readdirSync(answers).filter((name) => name !== 'opening' && statSync(join(answers, name)).size > weights);
}

const replay = async (project: TrainerProject) => JSON.parse((await project.orrery('replay', 'run', '--json')).stdout);

test('a run that passed keeps no trained weights, and is replayed without its trainer', async () => {
  const faults = [{ id: 'crash', at: 'round 2', kill: { worker: 1 }, restart: '1s' }];
  const project = projectWith({ rounds: 5 }, { faults });
  const reusedBefore = countReusedBytes();
  const { verdict, trace, modelHash, accuracy } = await project.run();
  expect(verdict).toBe('pass');
  expect(countReusedBytes()).toBeGreaterThan(reusedBefore);
  expect(listWholeAnswers(project)).toEqual([]);

  const starts = project.starts();
  expect(await replay(project)).toMatchObject({ verdict, trace, modelHash, accuracy });
  rmSync(join(project.folder, 'run/model.safetensors'));
  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  expect(await replay(project)).toMatchObject({ verdict, trace });
  expect(project.starts()).toEqual(starts);

  appendFileSync(join(project.folder, 'run/answers/results'), 'x');
  expect((await project.orrery('replay', 'run')).stderr).toContain('damaged');
});

test('`why` explains a violation that a run expected, without its trainer', async () => {
  const faults = [{ id: 'crash', at: 'round 2', kill: { ids: ['aggregator-00', 'client-00'] } }];
  const expected = [{ breaks: 'training finished' }, { sometimes: 'round-opened' }];
  const project = projectWith({}, { faults, limits: { virtualTime: '30s' }, expect: expected });
  const { verdict, stderr } = await project.run();
  expect(verdict, stderr).toBe('pass');
  expect((await project.orrery('why', 'run')).stdout).toContain('expectation: training finished');
});

test('a branch of such a run trains again', async () => {
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  await projectWith({ rounds: 1 }, {}, client.root).orrery('run', 'small.yaml', '--no-report');
  expect(readdirSync(join(client.root, 'runs/small/1/answers'))).toContain('results');

  onTestFinished(() => void vi.unstubAllEnvs());
  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  await client.serve();
  const body = { event: 0, edits: [{ kind: 'reseed', salt: 1 }] };
  const branch = await client.ended(await client.json('runs/small%2F1/branches', { method: 'POST', body }));
  expect(branch).toMatchObject({ run: 'small/1-branch-1', verdict: 'pass' });
});

test.for([
  ['failed', {}, { expect: [{ eventually: { attendance: '>= 3' } }] }],
  ['asks for whole answers', { trainerAnswers: 'whole' }, {}],
  [
    'masks its updates',
    { secureAggregation: { protocol: 'secagg' }, quorum: '100%' },
    { nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 } },
  ],
] as const)('a run that %s keeps its answers whole, and is replayed', async ([what, training, words]) => {
  const project = projectWith({ rounds: 1, ...training }, words);
  const { verdict, trace, stderr } = await project.run();
  expect(verdict === 'pass', stderr).toBe(what !== 'failed');
  expect(listWholeAnswers(project)).not.toEqual([]);
  expect(await replay(project)).toMatchObject({ verdict, trace });
});
