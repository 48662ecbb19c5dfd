/**
 * A trainer process under every verb that runs a scenario. It needs no Python, and never gives the same answer twice.
 */
import { hash } from 'node:crypto';
import { appendFileSync, cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { ended, startOrrery } from '../end-to-end/orrery-process.ts';
import { ExplorerClient } from '../support/explorer/explorer-client.ts';
import { planted, TrainerProject } from '../support/learning/trainer-project.ts';
import { writeLiveNetwork } from '../support/live/live-network-folder.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { patiently } from '../support/patience.ts';

const failing = { expect: [{ sometimes: { attendance: '>= 1' } }, { eventually: { accuracy: '>= 0.9' } }] };

test('a replay repeats a run without its trainer, and a new run asks the trainer again', async () => {
  const project = new TrainerProject();
  const [first, second] = [await project.run(), await project.run()];
  expect(second).toMatchObject({ verdict: 'pass', rounds: 2, id: first.id });
  expect(second.modelHash).not.toBe(first.modelHash);
  expect(project.read('run/answers/output.log')).toContain('a banner before the greeting');
  appendFileSync(join(project.folder, 'trainer.mjs'), '// changed');
  expect(JSON.parse((await project.orrery('replay', 'run', '--json')).stdout)).toMatchObject({
    verdict: 'pass',
    trace: second.trace,
  });
  expect(project.starts()).toHaveLength(2);
  expect((await project.run()).id).not.toBe(first.id);
  expect(project.leftBehind()).toEqual([]);
});

test('a run that keeps checksums is repeated by its trainer, if that is allowed and repeats itself', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const project = new TrainerProject({ trainerAnswers: 'checksums' });
  const replayed = async (): Promise<string> => (await project.orrery('replay', 'run')).stderr.replaceAll(/\s+/gu, ' ');
  await project.run();
  const checksum = /\.checksum".*\n\{"format":1,"reply":\{"loss":1\},"bytes":16,"crc32":\d+\} *\n/gu;
  expect(project.read('run/answers/calls').match(checksum)).toHaveLength(4);
  expect(await replayed()).toContain('ORRERY_TRUST_RUN=1 allows');
  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  expect(await replayed()).toContain('gave another answer');
  vi.unstubAllEnvs();
  project.write('trainer.mjs', project.read('trainer.mjs').replace(/weight \+ [\w.]+\(\)/u, 'weight + round'));
  expect(await project.run('--twice')).toMatchObject({ verdict: 'pass' });
});

test('a moved run says how to find its trainer, and that advice works', async () => {
  onTestFinished(() => void vi.unstubAllEnvs());
  const project = new TrainerProject({ trainerAnswers: 'checksums', rounds: 1 });
  const printed = async (...words: string[]) => (await project.orrery(...words)).stderr.replaceAll(/\s+/gu, ' ');
  const [advice, file] = ['If the run was moved, set programFolder', 'far/run/scenario.resolved.yaml'];
  project.write('trainer.mjs', project.read('trainer.mjs').replace(/weight \+ [\w.]+\(\)/u, 'weight + round'));
  await project.run();
  expect(await printed('replay', 'run')).not.toContain(advice);

  cpSync(join(project.folder, 'run'), join(project.folder, 'far/run'), { recursive: true });
  expect(await printed('run', file)).toContain(advice);
  expect(await printed('replay', 'far/run')).toContain(advice);
  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  expect(await printed('replay', 'far/run')).toContain(advice);

  project.write(file, project.read(file).replace('programFolder: ..', 'programFolder: ../..'));
  expect(await printed('replay', 'far/run')).toContain('The replay agreed');
});

test('a model above 256 MiB is trained, and its answers take no disk', async () => {
  const nodes = { bootstrap: 1, aggregator: 1, worker: 1, client: 1 };
  const project = new TrainerProject({ trainer: planted('68000000'), bandwidth: '100 Mbit/s', rounds: 1 }, { nodes });
  project.write(
    'trainer.mjs',
    project.read('trainer.mjs').replace(/weights\.map\(.*\),/u, 'weights.fill(weights[0] + round),'),
  );
  const modelHash = hash('sha256', new Float32Array(68_000_000).fill(1));
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 1, modelHash });
  expect(project.read('run/answers/calls').match(/\.checksum"/gu)).toHaveLength(1);
});

test('a simulation that the machine cannot hold is refused before it starts', async () => {
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(10_000_000);
  onTestFinished(() => limit.mockRestore());
  const run = await new TrainerProject({ trainer: planted('1000000') }).run();
  expect(run.verdict).toBe('invalid');
  expect(run.stderr).toContain('its simulation needs at least');
});

test('death and nonsense are faults of one worker in one round, and are replayed', async () => {
  const misdeeds = {
    die: 'ended with code 3: out of memory',
    chatter: 'wrote "epoch 1 of 2" where a line of JSON',
    refuse: 'failed: no GPU',
    short: 'answered with 12 bytes, and its 4 weights are 16',
    nan: 'answered with NaN in w',
    lossless: 'gave a wrong answer: Missing key',
    huge: 'answered with "bytes" of 1000000000000, more than the 2000000000 of 500 million weights',
    unshared: 'announced 16 bytes in the shared file',
  };
  const project = new TrainerProject({ trainer: planted(`4 ${Object.keys(misdeeds).join(' ')}`), rounds: 9 });
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 9 });
  expect(run.stderr).toMatch(/A task failed: the trainer of worker-01 in round 1 ended.*3 more tasks failed/su);
  for (const [index, words] of Object.values(misdeeds).entries()) {
    expect(project.read('run/observations')).toContain(`the trainer of worker-01 in round ${index + 1} ${words}`);
  }
  expect(await project.orrery('replay', 'run')).toMatchObject({ exitCode: 0 });
  expect(project.starts()).toHaveLength(5);
  expect(project.leftBehind()).toEqual([]);
});

test('a run folder with missing or damaged answers says so, and does not start its command', async () => {
  const project = new TrainerProject({ rounds: 1 });
  await project.run();
  const answer = 'run/answers/calls';
  const calls = readFileSync(answer, 'latin1');
  const replayed = async (): Promise<string> => (await project.orrery('replay', 'run')).stderr.replaceAll(/\s+/gu, ' ');
  writeFileSync(answer, calls.replace('"crc32"', '"crc33"'), 'latin1');
  expect(await replayed()).toContain('is damaged');
  writeFileSync(answer, calls.replace('"format":1', '"format":3'), 'latin1');
  expect(await replayed()).toContain('a later Orrery, in format 3');
  rmSync(answer);
  expect(await replayed()).toContain('is not started without permission: ORRERY_TRUST_RUN=1 allows');
  rmSync('run/answers', { recursive: true });
  expect(await replayed()).toContain('answers/opening is missing');
  expect(project.starts()).toHaveLength(1);
});

test('a trainer that ignores a term of the strategy is refused', async () => {
  expect((await new TrainerProject({ strategy: 'fedprox' }).run()).stderr).toContain(
    'did not apply the strategy\'s term "proximal"',
  );
});

test('a trainer that hangs is ended, and --twice repeats its time-out without it', async () => {
  const project = new TrainerProject({ trainer: planted('4 hang'), trainerTimeout: '3s', trainerProcesses: 2 });
  const run = await project.run('--twice');
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(run.stderr).toContain('the trainer of worker-01 in round 1 gave no answer within its time limit of 3 s');
  expect(project.leftBehind()).toEqual([]);
});

test('large tensors go both ways through shared files', async () => {
  const project = new TrainerProject({ trainer: planted('300000'), rounds: 1 });
  expect(await project.run()).toMatchObject({ verdict: 'pass', accuracy: 1 });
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
  expect(await project.run()).toMatchObject({ verdict: 'fail' });
  expect((await project.orrery('why', 'run')).stdout).toContain('why=told');
  const report = await project.orrery('report', 'run', '--out', 'page.html');
  expect(report.exitCode, report.stderr).toBe(0);
  expect(project.read('page.html')).toContain('failed: no GPU');
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  cpSync(join(project.folder, 'run'), join(client.root, 'runs/small/1'), { recursive: true });
  await client.serve();
  const { event } = await client.json<{ event: number }>(
    'runs/small%2F1/next?from=100&direction=forward&to=event&node=worker-01',
  );
  expect(await client.json(`runs/small%2F1/events/${event}`)).toMatchObject({
    after: expect.anything(),
    stateRefusal: null,
  });
  expect((await project.orrery('shrink', 'run')).stderr).toContain('ORRERY_TRUST_RUN=1 allows');
  expect(project.starts()).toHaveLength(1);

  vi.stubEnv('ORRERY_TRUST_RUN', '1');
  onTestFinished(() => void vi.unstubAllEnvs());
  const shrunk = await project.orrery('shrink', 'run', '--out', 'found/small.yaml');
  expect(shrunk.exitCode, shrunk.stderr).toBe(0);
  expect((await project.orrery('run', 'found/small.yaml', '--no-report')).stdout).toContain('verdict=fail');
  project.write('trainer.mjs', '');
  expect((await project.orrery('shrink', 'run')).stderr).toContain('trainer.mjs has changed');
});

test('the runs of a hunt share a process, and a study varies the command and asks the trainer in each run', async () => {
  const project = new TrainerProject();
  const hunt = await project.orrery('hunt', 'small.yaml', '--seeds', '1..4', '--jobs', '1');
  expect(hunt.exitCode, hunt.stderr).toBe(0);
  expect(project.starts()).toHaveLength(2);
  const values = ['4', '300000'].map((label) => ({ label, set: { 'training.trainer': planted(label) } }));
  const words = {
    name: 'sizes',
    about: 'Two trainers.',
    scenario: 'small.yaml',
    seeds: '1..2',
    measures: ['accuracy', 'loss'],
  };
  project.write('sizes.yaml', JSON.stringify({ ...words, axes: { size: { values } } }));
  const study = await project.orrery('study', 'sizes.yaml', '--jobs', '1');
  expect(study.exitCode, study.stderr).toBe(0);
  const lines = project.read('studies/sizes/runs.csv').trim().split(/\r?\n/u);
  const [head, ...rows] = lines.map((line) => line.split(','));
  expect(rows.map((row) => row.slice(0, 3).join())).toEqual(['4,1,pass', '4,2,pass', '300000,1,pass', '300000,2,pass']);
  expect(rows.map((row) => row[head!.indexOf('accuracy')])).toEqual(['0.5', '0.5', '1', '1']);
  expect(new Set(rows.map((row) => row[head!.indexOf('loss')])).size).toBe(4);
  await stopIdlePrograms();
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});

test.each([
  { lossMax: 2, result: 'hunt=nondeterministic', advice: 'or trainer keeps between runs' },
  { lossMax: 0, result: 'hunt=found', advice: 'orrery run small.yaml' },
])('a hunt confirms a failure with a new process: $result', async ({ lossMax, result, advice }) => {
  const expectations = [{ eventually: 'training finished' }, { eventually: { loss: `<= ${lossMax}` } }];
  const project = new TrainerProject({ trainer: planted('4 stateful') }, { expect: expectations });
  const { stdout, stderr } = await project.orrery('hunt', 'small.yaml', '--seeds', '1..2', '--jobs', '1');
  expect(stdout).toContain(result);
  expect(stdout + stderr).toContain(advice);
});

test.each([['memory'], ['tcp', '--pack', '5']])(
  'live nodes train in the world %s, and are replayed without it',
  async (...world) => {
    const project = new TrainerProject({ roundTimeout: '60s' });
    expect(await project.run('--world', ...world)).toMatchObject({ verdict: 'pass', rounds: 2, accuracy: 0.5 });
    const starts = project.starts();
    expect(await project.orrery('replay', 'run')).toMatchObject({ exitCode: 0 });
    expect(project.starts()).toEqual(starts);
    await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
  },
);

test('deployed nodes train, and the trainer of a worker ends with it', async () => {
  const project = new TrainerProject(
    { roundTimeout: '60s' },
    { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 } },
  );
  const scenario = project.read('small.yaml');
  await writeLiveNetwork(project.folder, { workers: 1 });
  project.write('small.yaml', scenario);
  const worker = startOrrery(['node', '--config', 'worker-00.yaml'], project);
  const [end, ending] = [ended(worker), new AbortController()];
  onTestFinished(() => ending.abort());
  const others = ['client', 'bootstrap', 'aggregator'].map((role) =>
    orreryHere(['node', '--config', `${role}-00.yaml`], project, ending.signal),
  );
  const { stdout, stderr } = await others[0]!;
  expect(stdout + stderr).toMatch(/client-finished.*"rounds":2/u);

  worker.kill('SIGTERM');
  ending.abort();
  await Promise.all([end, ...others]);
  await stopIdlePrograms();
  await expect.poll(() => project.leftBehind(), patiently).toEqual([]);
});

test('early stopping outlasts a failed evaluation, and remembers its best round', async () => {
  const words = {
    rounds: 9,
    earlyStopping: { metric: 'accuracy', patience: 3 },
    selection: { workers: 2, by: 'oort' },
  };
  const run = await new TrainerProject({ trainer: planted('4 blind'), ...words }).run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 4 });
  expect(run.stderr).toContain('failed: no GPU');
});
