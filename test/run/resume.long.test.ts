/** A training that continues from a run's folder ends with the model of one that never stopped. */
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import { orrery } from '../cli/console.ts';
import { writeScenario } from '../end-to-end/scenario-files.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { attempt, inTwoParts, passed } from './resumed-runs.ts';

const six = ['--set', 'training.rounds=6'];
const bowl = 'model: bowl, dimensions: 16';

it('runs the commands of the manual, and replays without the earlier folder', async () => {
  const place = temporaryFolder();
  const first = join(place, 'first');
  const { modelHash } = await passed(place, 'whole', undefined, ...six);
  await passed(place, 'first', undefined);
  expect(await passed(place, 'second', undefined, '--resume', first, ...six)).toMatchObject({
    modelHash,
    rounds: 6,
    replay: expect.stringMatching(/--resume \S+first$/u),
  });
  expect(readdirSync(join(place, 'second', 'checkpoints'))).toEqual(['4', '6']);
  expect(readFileSync(join(place, 'second', 'checkpoint'))).toEqual(readFileSync(join(place, 'whole', 'checkpoint')));
  expect(await passed(place, 'first', undefined, '--resume', join(first, 'checkpoints', '2'), ...six)).toMatchObject({
    modelHash,
  });
  rmSync(first, { recursive: true });
  expect(await orrery(['replay', join(place, 'second')], engine)).toMatchObject({ exitCode: 0 });
  expect(await attempt(place, 'never', undefined, '--resume', first)).toMatchObject({
    exitCode: 2,
    words: [expect.stringContaining('has no checkpoint and no model.safetensors')],
  });
});

it.each([
  `${bowl}, strategy: fedadam`,
  `${bowl}, localSteps: 1, workerMomentum: 0.9`,
  `${bowl}, strategy: scaffold, selection: { fraction: 50% }`,
  `${bowl}, selection: { workers: 2, by: oort, stragglerPenalty: 0 }`,
  `${bowl}, aggregate: centered-clipping, byzantine: 1, clippingRadius: 0.01`,
  'model: mlp, hidden: 4, localEpochs: 1, personal: [layer2]',
])('3 + 3 rounds give the model of 6, which the model alone does not: %s', async (words) => {
  const place = temporaryFolder();
  const { modelHash } = await passed(place, 'whole', `${words}, rounds: 6`);
  await passed(place, 'first', `${words}, rounds: 3`);
  expect(await passed(place, 'second', `${words}, rounds: 6, resume: ./first/`)).toMatchObject({ modelHash });
  rmSync(join(place, 'first', 'checkpoint'));
  expect((await passed(place, 'bare', `${words}, rounds: 6, resume: first`)).modelHash).not.toBe(modelHash);
});

it('continues a live run in the simulator, and the other way round', async () => {
  const place = temporaryFolder();
  const { modelHash } = await passed(place, 'whole', `${bowl}, strategy: scaffold, rounds: 6`);
  const words = `${bowl}, strategy: scaffold, quorum: 100%, joinTimeout: off`;
  await passed(place, 'first', `${words}, rounds: 2`);
  await passed(place, 'live', `${words}, rounds: 4, resume: first`, '--world', 'memory');
  expect(await passed(place, 'last', `${words}, rounds: 6, resume: live`)).toMatchObject({ modelHash });
});

it('continues a folder of the first version from its model and round', async () => {
  const place = temporaryFolder();
  cpSync(new URL('../compatibility/stored/runs/training/1', import.meta.url), join(place, 'old'), { recursive: true });
  const { words, exitCode } = await attempt(
    place,
    'new',
    'model: softmax, localEpochs: 1, rate: 0, rounds: 5, resume: old',
  );
  expect(exitCode, words.join('\n')).toBe(0);
  expect(words.join('\n')).toContain('The earlier run has no checkpoint');
  expect(readFileSync(join(place, 'new', 'measures.csv'), 'utf8').split('\n')[1]).toMatch(/^4,/u);
  const [old, now] = ['old', 'new'].map(
    (run) => JSON.parse(readFileSync(join(place, run, 'verdict.json'), 'utf8')).modelHash,
  );
  expect(now).toBe(old);
});

it('gives a rule the first weights after a checkpoint of round 1', async () => {
  const place = temporaryFolder();
  const words = `${bowl}, aggregate: centered-clipping, byzantine: 1, clippingRadius: 0.01, rounds: 3, saveEvery: 1`;
  const { modelHash } = await passed(place, 'whole', words);
  expect(await passed(place, 'second', `${words}, resume: whole/checkpoints/1`)).toMatchObject({ modelHash });
});

it('continues a run with Oort on live nodes without a selection', async () => {
  const place = temporaryFolder();
  const words = 'model: bowl, dimensions: 2';
  await passed(place, 'first', `${words}, rounds: 1, selection: { workers: 4, by: oort }`);
  expect(await passed(place, 'live', `${words}, rounds: 3, resume: first`, '--world', 'memory')).toMatchObject({
    rounds: 3,
  });
});

it('leaves each run of a chain in its folder', async () => {
  const folder = temporaryFolder();
  const run = ['run', writeScenario(folder, inTwoParts), '--no-report', '--threads', '1'];
  await orreryHere(run, { folder });
  for (const rounds of [4, 5, 6]) {
    await orreryHere([...run, '--resume', 'latest', '--set', `training.rounds=${rounds}`], { folder });
  }
  expect(readdirSync(join(folder, 'runs/in-two-parts'))).toEqual(['1', '1-resumed', '1-resumed-2', '1-resumed-3']);
});
