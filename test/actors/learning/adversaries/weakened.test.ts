/** Every way of running a scenario says when its attack fell short. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assertScenario, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { countEvidence, sumEvidence } from '../../../../src/analysis/results/evidence.ts';
import { parseVerdictFile } from '../../../../src/run/folder/verdict-file.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { capturePrinted } from '../../../support/printed.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

/** An update that is scaled by a million is cut to what an update may have, and one that is doubled is not. */
const scaled = (factor: number) => ({
  name: 'scaled',
  nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 },
  training: { model: 'bowl', rounds: 2, aggregate: 'median', byzantine: 1, quorum: '100%' },
  wrap: { worker: { who: '0..0', as: 'scaling', factor } },
  expect: [{ eventually: 'training finished' }],
});

function writeScenario(factor: number): string {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'scaled.yaml'), JSON.stringify(scaled(factor)));
  return folder;
}

test.each([
  { factor: 1e6, warnings: ['warning: the attack scaling was weakened 2 times (clamped)'], times: [2] },
  { factor: 2, warnings: null, times: undefined },
])('a run with the factor $factor tells the terminal and verdict.json', async ({ factor, warnings, times }) => {
  const folder = writeScenario(factor);
  const { exitCode, stdout, stderr } = await orreryHere(['run', 'scaled.yaml', '--out', 'run', '--no-report'], {
    folder,
  });
  expect(exitCode).toBe(0);
  expect((stdout + stderr).match(/warning: the attack .*\)/gu)).toEqual(warnings);
  const { verdict } = parseVerdictFile(readFileSync(join(folder, 'run', 'verdict.json'), 'utf8'));
  expect(verdict.weakened?.map((one) => one.times)).toEqual(times);
});

test('the evidence of several runs counts those whose attack was weakened', async () => {
  const counted = [];
  for (const factor of [1e6, 2, 1e6]) counted.push(countEvidence((await runScenario(scaled(factor))).execution));
  expect(sumEvidence(counted).weakened).toEqual([
    {
      name: 'scaling (clamped)',
      runs: 2,
      because: expect.stringMatching(/^round 1, worker-00: \d+ of \d+ coordinates/u),
    },
  ]);
});

test('assertScenario warns although it passes', async () => {
  const readPrinted = capturePrinted();
  await assertScenario({ scenario: scaled(2) }, { numRuns: 2 });
  expect(readPrinted()).not.toContain('weakened');
  await assertScenario({ scenario: scaled(1e6) }, { numRuns: 2 });
  expect(readPrinted()).toContain('warning: an attack was weakened: scaling (clamped) in 2 runs');
});

test('a clean hunt says in how many runs the attack was weakened', async () => {
  const folder = writeScenario(1e6);
  const { exitCode, stdout } = await orreryHere(['hunt', 'scaled.yaml', '--seeds', '1..2', '--jobs', '1'], { folder });
  expect(exitCode).toBe(0);
  expect(stdout).toContain('  weakened    scaling (clamped) in 2 runs, as in round 1, worker-00: ');
});

test('a study names the cells in which the attack was weakened', async () => {
  const folder = writeScenario(2);
  const axes = { factor: { path: 'wrap.worker.factor', values: [2, 1e6] } };
  const study = { name: 'factors', about: 'Two factors.', scenario: 'scaled.yaml', axes, seeds: 1, measures: ['loss'] };
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify(study));
  const { stderr } = await orreryHere(['study', 'study.yaml', '--jobs', '1', '--out', 'out'], { folder });
  const note = 'factor=1000000: an attack was weakened: scaling (clamped) in 1 run';
  expect(stderr.match(/.*weakened.*? run\b/gu), stderr).toEqual([note]);
  expect(readFileSync(join(folder, 'out', 'study.html'), 'utf8')).toContain(note);
});
