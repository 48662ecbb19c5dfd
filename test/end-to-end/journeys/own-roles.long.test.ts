/** From the package, a user writes a way of training, attacks it, finds a bug in it, and trains with it live. */
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { freeRange } from '../../support/ports.ts';
import { needs } from '../../support/python.ts';
import { ended } from '../orrery-process.ts';
import { rescore, writePatients } from './patients.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers(['fast-check', 'vitest']);

function startProject(words: { training?: object } & Record<string, unknown>): User {
  const user = createUser();
  user.variables['ORRERY_STORY_SECONDS'] = '0';
  user.write('momentum.ts', readFileSync(join(import.meta.dirname, 'momentum.ts'), 'utf8'));
  user.write('patients.csv', writePatients(0, 900));
  user.write('later.csv', writePatients(1_000, 300));
  const training = { dataset: 'csv:patients.csv', label: 'stage', testData: 'later.csv', model: 'softmax', rounds: 8 };
  user.write('study.yaml', {
    name: 'study',
    roles: { hub: './momentum.ts', clinic: './momentum.ts' },
    expect: [{ sometimes: 'closed' }, { atEnd: { accuracy: '>= baseline - 0.05' } }],
    ...words,
    training: { ...training, ...words.training },
  });
  return user;
}

test('own roles: the median learns while five clinics die and two lie, and the mean does not', async (context) => {
  needs(context, 'numpy');
  const user = startProject({
    nodes: { hub: 1, clinic: 15 },
    momentum: { absent: 5 },
    training: { aggregate: 'median', byzantine: 2 },
    wrap: { clinic: { who: '0..1', as: 'sign-flip', factor: 10 } },
    faults: [{ id: 'five-die', at: 'round 3', kill: { clinic: '10..14' } }],
  });
  await user.run('run study.yaml --out median');
  expect(rescore(user, 'median')).toBeGreaterThan(0.8);
  const rounds = JSON.parse(user.read('median/metrics.json')).sites.map((site) => site.rounds);
  expect(Math.min(...rounds.slice(0, 10))).toBeGreaterThanOrEqual(6);
  expect(Math.max(...rounds.slice(10))).toBeLessThanOrEqual(2);

  await user.run('run study.yaml --out mean --no-report --set training.aggregate=mean', 20);
  expect(rescore(user, 'mean')).toBeLessThan(0.5);
});

const propertyTest = `import * as fc from 'fast-check';
import { assertScenario } from 'orrery/testing';
import { test } from 'vitest';

test.for([false, true])('forgetful: %s', { timeout: 500_000 }, async (forgetful) => {
  const settings = { 'momentum.forgetful': fc.constant(forgetful), 'nodes.clinic': fc.integer({ min: 3, max: 5 }) };
  const faults = { kinds: ['pause'], untilMs: 500 };
  await assertScenario({ scenario: 'study.yaml', settings, faults }, { numRuns: 6, seed: 1 });
});`;

test('own roles: a property test and a hunt find the planted bug, and its shrunk scenario passes once mended', async () => {
  const user = startProject({
    nodes: { hub: 1, clinic: 5 },
    expect: [{ sometimes: 'round-opened' }],
    training: { rounds: 3 },
  });
  user.write('study.test.ts', propertyTest);
  const vitest = ['node_modules/vitest/vitest.mjs', 'run', '--reporter=json', '--outputFile=tested.json'];
  await ended(spawn(process.execPath, vitest, { cwd: user.folder, env: { PATH: process.env['PATH'] } }));
  expect(JSON.parse(user.read('tested.json')).testResults[0].assertionResults).toMatchObject([
    { status: 'passed' },
    { status: 'failed', failureMessages: [expect.stringContaining('no clinic counts twice in a round')] },
  ]);

  const hunt = 'hunt study.yaml --search guided --jobs 1 --run-seconds 500';
  await user.run(`${hunt} --runs 20`);
  const found = await user.attempt(`${hunt} --first --set momentum.forgetful=true`);
  expect(found.exitCode, found.stderr).toBe(20);
  const [, shrink] = /orrery (shrink .*)/u.exec(found.stdout + found.stderr)!;
  await user.run(`${shrink} --out shrunk.yaml`);
  expect(parse(user.read('shrunk.yaml')).faults).toHaveLength(1);
  const { findings } = await user.runForJson('run shrunk.yaml --no-report', 20);
  expect(findings).toMatchObject([
    { property: 'no clinic counts twice in a round' },
    { property: 'a repeated training counts once' },
  ]);
  await user.run('run shrunk.yaml --no-report --set momentum.forgetful=false');
});

test("own roles: deployed nodes without the table leave the simulation's model", async (context) => {
  needs(context, 'numpy');
  const user = startProject({ nodes: { hub: 1, clinic: 3 } });
  await user.run('run study.yaml --out simulated --no-report');
  await user.run(`deploy study.yaml --target systemd --out net --port ${await freeRange(8)}`);
  rmSync(join(user.folder, 'patients.csv'));

  const lineOf = (id: string): string => `node --config net/127.0.0.1/${id}/node.yaml`;
  for (const id of ['clinic-00', 'clinic-01', 'clinic-02']) user.startShared(lineOf(id));
  const { exitCode, stderr } = await user.start(lineOf('hub-00')).ended;
  expect(exitCode, stderr).toBe(0);

  const live = 'net/127.0.0.1/hub-00/data';
  const readModel = (folder: string) => readFileSync(join(user.folder, folder, 'model.safetensors'));
  expect(readModel(live)).toEqual(readModel('simulated'));
  expect(rescore(user, live)).toBeGreaterThan(0.8);
});
