/** Peers train the models that their owners allow. */
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { needs, python } from '../../support/python.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { eventually, introduce, livePeer } from './live-peers.ts';

const svm = resolve('examples/own-model/linear-svm.ts');
const trainer = `PYTHONPATH=${resolve('sdk/python')} ${python} ${resolve('scenarios/trainers/numpy_softmax.py')}`;

test.each([{ model: 'trainer' }, { model: 'cmn' }, { builtInModels: ['mlp'] }])('%j is refused', async (words) => {
  const scenario = { name: 'few', nodes: { peer: 2 }, expect: [{ sometimes: 'peer-round-closed' }] };
  await expect(runScenario({ ...scenario, peerWork: { rounds: 1, ...words } })).rejects.toThrow('do not have this');
});

test('48 simulated workers share a training by a Python trainer (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const { findings, execution } = await runScenario({
    name: 'many',
    nodes: { peer: 49 },
    peerWork: { rounds: 2, workers: 48, samples: 490, model: 'trainer', trainer },
    limits: { virtualTime: '20s' },
    expect: [{ sometimes: 'peer-round-closed' }],
  });
  expect(findings).toEqual([]);
  const { sites, hasMoved } = execution.outcome.result!.document as TrainingResult;
  expect([hasMoved, sites!.map(({ rounds }) => rounds)]).toEqual([true, Array(49).fill(2)]);
});

test('live peers train installed models, and name a worker that does not allow them (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const installed = ['--model', svm, '--trainer', trainer];
  const alice = await livePeer(undefined, ...installed);
  for (const [name, flags] of Object.entries({ bob: installed, cy: ['--model', 'softmax'] })) {
    const worker = await livePeer(undefined, ...flags);
    await introduce(alice, worker, name);
    await worker.ask('work authorize alice');
  }
  const csv = join(temporaryFolder(), 'pets.csv');
  const rows = Array.from({ length: 100 }, (_, row) => `${row % 2 ? 'cat' : 'dog'},${10 * (row % 2) + (row % 7)}`);
  writeFileSync(csv, ['pet,weight', ...rows].join('\n'));
  await alice.ask('dataset distribute bob cy --label pet --csv', csv);

  const longest = ['dense 4', ...Array<string>(76).fill('tanh'), 'dense 2'];
  for (const choice of [
    ['--layers', ...longest],
    ['--epochs', '1', '--layers', 'dense 996', 'dense 996', 'dense 2'],
    ['--model', 'trainer', '--fresh'],
    ['--model', 'linear-svm'],
  ]) {
    await alice.ask('training start --rounds 2 --timeout-seconds 600', ...choice);
    await eventually(() => alice.ask('training status')).not.toMatchObject({ phase: 'running' });
    const { result } = await alice.ask<{ result: TrainingResult }>('model get');
    expect(result).toMatchObject({ round: 2, evaluation: { accuracy: 1 } });
    expect(result.warnings).toEqual([expect.stringMatching(/^cy counted in no round.*has not allowed/u)]);
  }

  await alice.stop();
  const bare = await livePeer(alice.folder);
  expect((await bare.run('training start')).stderr).toContain('has not allowed the model linear-svm');
  expect(await bare.ask('model get')).toMatchObject({ result: { evaluation: { accuracy: 1 } } });
});
