/** From the package, a user writes an algorithm with jobs in both languages, mends a mistake, and deploys it. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freeRange } from '../../support/ports.ts';
import { needs, python } from '../../support/python.ts';
import { writePatients } from './patients.ts';
import { prepareUsers } from './user.ts';

const createUser = prepareUsers();
const readSource = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');

test('own jobs: a predictor equals scikit-learn on the pooled rows, simulated and live', async (context) => {
  for (const name of ['pandas', 'sklearn']) needs(context, name);
  const user = createUser();
  const roles = readSource('naive-bayes.ts');
  user.write('naive-bayes.py', readSource('naive-bayes.py'));
  user.write('patients.csv', writePatients(0, 900));
  user.write('later.csv', writePatients(1_000, 300));
  const data = {
    dataset: 'csv:patients.csv',
    label: 'stage',
    testData: 'later.csv',
    partition: 'dirichlet',
    alpha: 0.5,
  };
  user.write('study.yaml', {
    name: 'study',
    roles: { hub: './bayes.ts', clinic: './bayes.ts' },
    nodes: { hub: 1, clinic: 3 },
    training: { ...data, trainer: `${python} naive-bayes.py`, rounds: 1 },
    expect: [{ sometimes: 'round-finished' }],
  });

  user.write('bayes.ts', roles.replace('= rows();', '= rows().all;'));
  const line = roles.split('\n').findIndex((text) => text.includes('= rows();')) + 1;
  const { findings } = await user.runForJson('run study.yaml --no-report', 20);
  expect(findings).toMatchObject([
    { class: 'fail', message: expect.stringContaining(`bayes.ts:${line}: the job counted threw TypeError`) },
    { class: 'stalled', node: 'hub-00' },
    { class: 'vacuous', property: 'round-finished' },
  ]);

  user.write('bayes.ts', roles);
  await user.run('run study.yaml --out simulated');
  const words = ['-B', 'naive-bayes.py', 'simulated/model.safetensors', 'patients.csv', 'later.csv'];
  const env = { PATH: process.env['PATH'], PYTHONPATH: 'node_modules/orrery/sdk/python' };
  const { agreement, accuracy, loss } = JSON.parse(
    execFileSync(python, words, { cwd: user.folder, env, encoding: 'utf8' }),
  );
  expect(agreement).toBe(1);
  expect(accuracy).toBeGreaterThan(0.8);
  const stated = { accuracy: expect.closeTo(accuracy, 6), loss: expect.closeTo(loss, 4) };
  expect(JSON.parse(user.read('simulated/metrics.json')).evaluation).toMatchObject(stated);

  await user.run(`deploy study.yaml --target systemd --out net --port ${await freeRange(8)}`);
  const start = (id: string) => user.start(`node --config net/127.0.0.1/${id}/node.yaml`);
  for (const id of ['clinic-00', 'clinic-01', 'clinic-02']) start(id);
  const { exitCode, stderr } = await start('hub-00').ended;
  expect(exitCode, stderr).toBe(0);

  const live = 'net/127.0.0.1/hub-00/data';
  const readModel = (folder: string) => readFileSync(join(user.folder, folder, 'model.safetensors'));
  expect(readModel(live)).toEqual(readModel('simulated'));
  expect(JSON.parse(user.read(`${live}/metrics.json`)).evaluation).toMatchObject(stated);
});
