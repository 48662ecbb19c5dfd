/**
 * A run of the cnn that commit 9957945 stored. Its convolutions summed in another order, so it is read and not
 * repeated.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { parametersOfFile } from '../../src/ml/models/model-file.ts';
import { networkOf } from '../../src/ml/models/network.ts';
import { evaluateNetwork } from '../../src/ml/training/evaluation.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { storedProject } from '../support/releases/stored-project.ts';

const run = 'runs/cnn/1';

test('it has a report and an export', async () => {
  const folder = storedProject();
  expect(await orreryHere(['report', run, '--out', 'report.html'], { folder })).toMatchObject({ exitCode: 0 });
  expect(readFileSync(join(folder, 'report.html'), 'utf8')).toContain('36da4a18a479');
  const exported = await orreryHere(['export', run, '--format', 'jsonl', '--out', '-'], { folder });
  expect(exported).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('worker-01') });
});

test('its model still tells digits apart', () => {
  const model = { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 } as const;
  const weights = parametersOfFile(model, readFileSync(join(storedProject(), run, 'model.safetensors')));
  expect(evaluateNetwork(networkOf(model), weights, drawDigits(1, 200, 300).test).accuracy).toBeGreaterThan(0.9);
});

test('its replay says why it is not repeated, and how it is run again', async () => {
  const { exitCode, stderr } = await orreryHere(['replay', run, '--quiet'], { folder: storedProject() });
  expect(stderr).toMatch(/made by another version of Orrery.*not repeated bit for bit/u);
  expect(stderr).toContain(`\n  npx orrery run ${run}/scenario.resolved.yaml\n`);
  expect(exitCode).toBe(2);
});
