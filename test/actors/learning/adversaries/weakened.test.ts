/** No way of running a scenario passes it if its attack fell short. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assertScenario, assertSearch, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { countEvidence, sumEvidence } from '../../../../src/analysis/results/evidence.ts';
import { exitCodes } from '../../../../src/judge/verdict.ts';
import { parseVerdictFile } from '../../../../src/run/folder/verdict-file.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const attacked = (attack: object, others: object = {}) => ({
  name: 'attacked',
  nodes: { bootstrap: 1, aggregator: 1, worker: 5, client: 1 },
  training: { model: 'bowl', rounds: 2, aggregate: 'median', byzantine: 1, roundTimeout: '2s' },
  wrap: { worker: { who: '0..0', ...attack } },
  expect: [{ eventually: 'training finished' }],
  ...others,
});

const pause = (worker: string, time: string) => ({
  faults: [{ id: 'pause', at: 'round 1', for: time, pause: { worker } }],
});

/** One honest worker is paused for half a second, so an attacker with less patience misses its update. */
const waiting = (patience: string) => attacked({ as: 'ipm', patience }, pause('1..1', '500ms'));
const [hasty, patient] = [waiting('100ms'), waiting('1s')];

function writeScenario(scenario: object): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'attacked.yaml'), JSON.stringify(scenario));
  return folder;
}

test.each([
  { scenario: hasty, cause: 'partial knowledge', remedy: 'Raise patience' },
  { scenario: attacked({ as: 'sign-flip' }, pause('0..0', '60s')), cause: 'never counted', remedy: 'roundTimeout' },
])('a run with the weakening "$cause" is vacuous, and names the key', async ({ scenario, cause, remedy }) => {
  const folder = writeScenario(scenario);
  const { exitCode, stdout, stderr } = await orreryHere(['run', 'attacked.yaml', '--out', 'run', '--no-report'], {
    folder,
  });
  expect(exitCode).toBe(exitCodes.vacuous);
  expect((stdout + stderr).replaceAll(/\s+/gu, ' ')).toContain(remedy);
  const { verdict } = parseVerdictFile(readFileSync(join(folder, 'run', 'verdict.json'), 'utf8'));
  expect(verdict.weakened).toMatchObject([{ cause }]);
});

const death = { faults: [{ id: 'death', at: 'round 2', kill: { worker: '1..1' } }] };

test.each([
  ['waits for all honest updates', patient],
  ['has the largest update that a merge accepts', attacked({ as: 'scaling', factor: 1e6 })],
  ['is refused for what it sends', attacked({ as: 'non-finite' })],
  ['misses only the update of a dead worker', attacked({ as: 'ipm', patience: '100ms' }, death)],
  ['searches its strength as it does by default', attacked({ as: 'optimal-alie' })],
])('an attack that %s has its full strength', async (_, scenario) => {
  const { verdict, execution } = await runScenario(scenario);
  expect([verdict, execution.evidence.weakened]).toEqual(['pass', undefined]);
});

test('a run that fails in spite of a weakened attack has only that finding', async () => {
  const { verdict, findings } = await runScenario({ ...hasty, expect: [{ atEnd: { loss: '<= -1' } }] });
  expect([verdict, findings.length]).toEqual(['fail', 1]);
});

test('the evidence of several runs counts those whose attack was weakened', async () => {
  const counted = [];
  for (const scenario of [hasty, patient, hasty]) counted.push(countEvidence((await runScenario(scenario)).execution));
  expect(sumEvidence(counted).weakened).toEqual([
    { name: 'ipm (partial knowledge)', runs: 2, because: expect.stringMatching(/^round 1, worker-00: its patience/u) },
  ]);
});

test('a test fails if the attack was weakened in all its runs', async () => {
  await assertScenario({ scenario: patient }, { numRuns: 2 });
  await expect(assertScenario({ scenario: hasty }, { numRuns: 2 })).rejects.toThrow(/vacuous.*Raise patience/su);
  await expect(assertSearch(hasty, { runs: 1 })).rejects.toThrow(/vacuous.*Raise patience/su);
});

test('a hunt is vacuous if the attack was weakened in all its runs', async () => {
  const words = ['hunt', 'attacked.yaml', '--seeds', '1..2', '--jobs', '1'];
  const { exitCode, stdout } = await orreryHere(words, { folder: writeScenario(hasty) });
  expect(exitCode).toBe(exitCodes.vacuous);
  expect(stdout).toMatch(/Raise patience.*hunt=vacuous/su);
});

test('a study takes no figure from a run whose attack was weakened', async () => {
  const folder = writeScenario(patient);
  const axes = { patience: { path: 'wrap.worker.patience', values: ['1s', '100ms'] } };
  const study = { name: 'waits', about: 'Two waits.', scenario: 'attacked.yaml', axes, seeds: 1, measures: ['loss'] };
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify(study));
  const { exitCode, stdout, stderr } = await orreryHere(['study', 'study.yaml', '--jobs', '1'], { folder });
  expect(exitCode).toBe(exitCodes.fail);
  expect((stdout + stderr).match(/patience=\S+ seed=1: \w+/gu)).toEqual(['patience=100ms seed=1: vacuous']);
});
