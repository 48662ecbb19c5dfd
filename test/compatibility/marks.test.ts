/** Files of formats that this Orrery does not read are refused in words that name both formats and the way out. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { readRoster } from '../../src/live/service/network/roster.ts';
import { modelFileOf, parametersOfFile } from '../../src/ml/models/model-file.ts';
import { parameterCount, type Model } from '../../src/ml/models/models.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { storedProject } from '../support/releases/stored-project.ts';

/** Changes a text file of the stored project. */
function change(folder: string, path: string, from: string | RegExp, to: string): void {
  const before = readFileSync(join(folder, path), 'utf8');
  const after = before.replace(from, to);
  expect(after).not.toBe(before);
  writeFileSync(join(folder, path), after);
}

test.each([
  ['replay', 'runs/counting/1', '--quiet'],
  ['report', 'runs/counting/1'],
  ['export', 'runs/counting/1'],
])('%s of a run from before trace format 2 names both formats and the line that runs it again', async (...words) => {
  const folder = storedProject();
  change(folder, 'runs/counting/1/trace.segments', 'segments 2', 'segments 1');
  const { exitCode, stderr } = await orreryHere(words, { folder });
  expect(stderr).toContain('the trace has format 1; this version reads formats 2 and 3');
  expect(stderr).toMatch(/npx orrery run \S*runs\/counting\/1\/scenario\.resolved\.yaml/u);
  expect(exitCode).toBe(2);
});

describe('a file from the future', () => {
  test('verdict.json', async () => {
    const folder = storedProject();
    change(folder, 'runs/counting/1/verdict.json', '{', '{ "format": 2, "colour": "green",');
    const { exitCode, stderr } = await orreryHere(['report', 'runs/counting/1'], { folder });
    expect([exitCode, stderr]).toEqual([
      2,
      expect.stringContaining('it has format 2, and this version reads format 1'),
    ]);
  });

  test('scenario.resolved.yaml', async () => {
    const folder = storedProject();
    change(folder, 'runs/counting/1/scenario.resolved.yaml', /^.*\n/u, '# Resolved scenario of Orrery, format 2\n');
    const { exitCode, stderr } = await orreryHere(['run', 'runs/counting/1/scenario.resolved.yaml'], { folder });
    expect(stderr).toContain('was written by a later Orrery, in format 2, and this one reads format 1');
    expect(exitCode).toBe(2);
  });

  test('a roster', async () => {
    const folder = storedProject();
    change(folder, 'nodes/roster.json', '{', '{ "format": 3,');
    const read = await readRoster(join(folder, 'nodes', 'roster.json'), { counter: [0], 'counter-client': [0, 1] });
    const message = expect.stringContaining('is 3, and this Orrery reads') as string;
    expect(read).toMatchObject({ kind: 'refused', problems: [{ path: 'format', message }] });
  });

  test('a model', () => {
    const model: Model = { name: 'softmax', inputs: 4, classes: 2 };
    const blob = new Uint8Array(4 * parameterCount(model));
    expect(parametersOfFile(model, modelFileOf(model, blob)).length).toBe(parameterCount(model));
    const later = modelFileOf(model, blob, { orrery: '2' });
    expect(() => parametersOfFile(model, later)).toThrow('it has format 2 of Orrery, and this version reads format 1');
  });
});

test('what is written now says its format, where no reader of the first promised version would refuse it', async () => {
  const folder = storedProject();
  await orreryHere(['run', 'counting.yaml', '--no-report', '--quiet', '--out', 'new'], { folder });
  expect(JSON.parse(readFileSync(join(folder, 'new', 'verdict.json'), 'utf8'))).toMatchObject({ format: 1 });
  expect(readFileSync(join(folder, 'new', 'scenario.resolved.yaml'), 'utf8')).toMatch(
    /^# Resolved scenario of Orrery, format 1\n/u,
  );
});
