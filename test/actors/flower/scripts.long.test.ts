/** Simulations, and scripts that start all processes. stream-contract.ts has separate scripts. */
import { cpSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stopIdlePrograms } from '../../../src/platform/subprocesses/program-pool.ts';
import { needs } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { reportOn } from './host/run.ts';
import { runPlanted, useFlower } from './planted-runs.ts';
import { projectPath, simulateProject } from './project-results.ts';

useFlower();

const facts = (round: number): string => `round ${round}, calls 1, state ${round}`;
const seenWith = (counts: number[]) => counts.map((count, index) => [count, facts(1 + (index % 2))]);

test('commands are guessed, and what cannot run is refused', async () => {
  expect(await reportOn('Guesses', 'guess_test.py')).toMatch(/\nOK\n/u);
});

test.for(['main.py', 'main.py apps'])(
  'the clients of %s get copies of its objects, and share its files',
  async (simulation, context) => {
    needs(context, 'cloudpickle');
    const result = await simulateProject('simulated', { nodes: 3, options: { simulation } });
    expect(result).toEqual({ seen: seenWith([3, 3, 2, 2]), lines: 11 });
  },
);

test('a dead client of a simulation fails its calls, and is not waited for', async (context) => {
  needs(context, 'cloudpickle');
  const faults = [{ id: 'kill', at: '5s', kill: { id: 'supernode-02' } }];
  const result = await simulateProject('simulated', { nodes: 3, options: { simulation: 'main.py' }, faults });
  expect(result).toEqual({ seen: seenWith([2, 2, 2, 2]), lines: 9 });
});

test.for([
  ['main.py', 2],
  ['main.py client=fast rounds=3 hydra.job.chdir=true', 30],
] as const)('Hydra configures %s', async ([simulation, weight], context) => {
  needs(context, 'cloudpickle');
  needs(context, 'hydra');
  expect(await simulateProject('configured', { nodes: 2, options: { simulation } })).toBe(weight);
});

test('a script may start the server and the clients as processes, and adds no bytecode to Orrery', async () => {
  const copy = temporaryFolder();
  cpSync(join(repositoryRoot, 'sdk/python'), copy, {
    recursive: true,
    filter: (path) => !path.endsWith('__pycache__'),
  });
  vi.stubEnv('PYTHONPATH', copy);
  onTestFinished(() => void vi.unstubAllEnvs());

  const options = { server: 'launcher.py', clients: 'launcher.py' };
  expect(await simulateProject('simulated', { nodes: 3, options })).toBe(4);
  expect(globSync('**/*.pyc', { cwd: copy })).toEqual([]);
});

test.for([
  { project: projectPath('simulated'), simulation: 'main.py' },
  { project: projectPath('resuming'), server: 'server.py :0 rename', clients: 'client.py :0 {index}' },
])('a new Python takes over in the middle of a run: %#', async (flower, context) => {
  needs(context, 'cloudpickle');
  const { broken, of } = await runPlanted({ flower }, ({ kind, data }) => {
    if (kind === 'flower-pushed' && data['round'] === 2) void stopIdlePrograms();
  });
  expect(broken).toEqual([]);
  expect(of('flower-round-opened').map(({ data }) => data.round)).toEqual([1, 2, 3, 4]);
  expect(of('flower-replied').filter(({ data }) => data.code === null).length).toBeGreaterThanOrEqual(10);
});

test.for([
  [{ simulation: 'main.py', config: { a: 1 } }, 'does not reach scripts'],
  [{ simulation: 'main.py', server: 'main.py' }, 'either server and clients, or simulation'],
  [{ simulation: 'missing.py' }, 'cannot be run'],
  [{ simulation: 'launcher.py | tee log' }, 'no shell runs it'],
  [{ server: 'main.py', clients: 'launcher.py' }, 'calls start_simulation, which is not its role'],
  [{ simulation: 'main.py' }, '--set nodes.supernode=3'],
] as const)('%j is refused', async ([options, message]) => {
  await expect(simulateProject('simulated', { nodes: 2, options })).rejects.toThrow(message);
});
