/** A kill clears a trainer's variables, in the simulator as at a live node. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, onTestFinished, test } from 'vitest';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { programOf, openProgram } from '../../src/scenario/subprocesses/programs.ts';
import { prepareRuns, runLoaded, scenarioOf } from '../../src/testing/run-scenario.ts';
import { rememberingTrainers } from '../support/learning/remembering-trainers.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const inJavaScript = `"${process.execPath}" remembering.mjs`;
const inPython = `"${python}" remembering.py`;
const killAfter = (round: number) => ({
  id: `kill-${round}`,
  at: { observe: 'update-counted', where: { round } },
  kill: { id: 'worker-00' },
  restart: '10ms',
});

function projectOf(command: string, training: object = {}, words: object = {}, argument = '') {
  const log = join(temporaryFolder(), 'calls.txt');
  const patient = { quorum: '100%', joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const project = new TrainerProject(
    { trainer: `${command} ${log} ${argument}`.trim(), rounds: 5, ...patient, ...training },
    { nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }, ...words },
  );
  for (const [name, text] of Object.entries(rememberingTrainers)) project.write(name, text);
  const column = (at: number) =>
    readFileSync(log, 'utf8')
      .trim()
      .split('\n')
      .map((line) => Number(line.split(' ')[at]));
  return { project, log, counts: () => column(1), starts: () => new Set(column(3)).size };
}

/** The last weight of each run, where all share their processes and answers as those of a hunt do. */
async function hunt({ folder }: TrainerProject, kills: readonly (readonly number[])[]): Promise<unknown[]> {
  onTestFinished(stopIdlePrograms);
  const file = join(folder, 'small.yaml');
  const first = await scenarioOf(file);
  const files = new Map(await prepareRuns(first));
  await openProgram(first.scenario, first.registry, file, files, { isHunt: true });
  assert(programOf(files)!.isHunt);
  const weights = [];
  for (const rounds of kills) {
    const { observations } = await runLoaded(
      await scenarioOf(file, { set: { faults: rounds.map(killAfter) } }),
      files,
      {},
    );
    weights.push(observations.findLast(({ kind }) => kind === 'round-evaluated')!.data['loss']);
  }
  return weights;
}

test.for([
  ['JavaScript', inJavaScript],
  ['Python (needs NumPy)', inPython],
] as const)('a killed worker counts from 1 again, simulated as live: %s', async ([, command], context) => {
  if (command === inPython) needs(context, 'numpy');
  const { project, log, counts } = projectOf(command, {}, { faults: [killAfter(2)] });
  expect((await project.run()).verdict).toBe('pass');
  expect((await project.orrery('replay', 'run')).exitCode).toBe(0);
  expect(counts()).toEqual([1, 2, 1, 2, 3]);
  rmSync(log);
  expect(await project.run('--world', 'memory')).toMatchObject({ verdict: 'pass' });
  expect(counts()).toEqual([1, 2, 1, 2, 3]);
});

test.for([
  ['a node that stays dead', {}, 1],
  ['a site that its trainer reads', { dataset: 'sites', sites: { folder: 'sites' } }, 0],
] as const)('simulated kills leave no process behind: %s', async ([, training, shared]) => {
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  const words = {
    nodes,
    faults: [
      { ...killAfter(1), at: 'round 2' },
      { id: 'for-good', at: 'round 4', kill: { id: 'worker-00' } },
    ],
  };
  const { project, log } = projectOf(
    `exec ${inJavaScript}`,
    { rounds: 6, quorum: '50%', suspectAt: undefined, ...training },
    words,
  );
  for (const site of ['a', 'b']) mkdirSync(join(project.folder, 'sites', site), { recursive: true });
  // In the last round, the trainer waits until each process that has trained for the dead worker has ended.
  const watch = `if (round === 6) {
    const ofDead = readFileSync(process.argv[2], 'utf8').split('\\n').filter((line) => line.startsWith('worker-00'));
    const isAlive = (pid) => { try { return process.kill(pid, 0); } catch { return false; } };
    const pids = [...new Set(ofDead.map((line) => Number(line.split(' ')[3])))];
    const pause = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
    for (let tries = 0; tries < 2000 && pids.some((pid) => pid !== process.pid && isAlive(pid)); tries += 1) pause();
    writeFileSync(process.argv[2] + '.alive', JSON.stringify([pids.length, pids.filter(isAlive).length]));
  }`;
  const trainer = rememberingTrainers['remembering.mjs']
    .replace('existsSync,', 'existsSync, readFileSync,')
    .replace('bytes = 0,', 'bytes = 0, round,')
    .replace('loss: weight,', 'loss: weight, samples: 36,')
    .replace('    while (existsSync', () => `${watch}\n    while (existsSync`);
  project.write('remembering.mjs', trainer);
  const run = await project.run();
  expect(run.verdict, run.stderr).toBe('pass');
  expect(JSON.parse(readFileSync(`${log}.alive`, 'utf8'))).toEqual([2, shared]);
});

const kills = [[2], [2, 4], [], [3], [1], [1, 2]];
const sums = [9, 7, 15, 9, 11, 8];

test('with a process for each node, no run depends on the runs before it', async () => {
  expect(await hunt(projectOf(inJavaScript, { trainerProcesses: 'each' }).project, kills)).toEqual(sums);
});

test('a hunted Python trainer is cleared without a new start (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const { project, starts } = projectOf(inPython, { trainerProcesses: 'each' });
  expect(await hunt(project, kills)).toEqual(sums);
  expect(starts()).toBeLessThanOrEqual(process.platform === 'linux' ? 3 : 7);
});

test('the files of a hunted trainer survive its kill (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const { project } = projectOf(inPython, {}, {}, 'saves');
  expect(await hunt(project, [[2]])).toEqual([9]);
  expect(() => project.read('saved.txt')).toThrow('ENOENT');
});
