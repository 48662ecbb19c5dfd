/** A scenario with a language model from a folder, through the verbs that store and repeat runs. */
import { createHash } from 'node:crypto';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { readModelFile } from '../../src/apps/inference/language-models/model-data-file.ts';
import { modelFileName } from '../../src/ml/transformer/model-names.ts';
import { trialEnd, TrialRunner } from '../../src/run/trial.ts';
import { readDataFiles } from '../../src/scenario/data/data-files.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { file, serve, status } from '../platform/download/file-server.ts';
import { alterModel, modelProject } from '../support/inference/model-project.ts';
import { orreryHere } from '../support/orrery-here.ts';

/** Less than one block of the tiny model. */
const fileBytesMax = 140_000;

it.each(['sim', 'tcp'])(
  'a run in the world %s stores no weights, replays, and notices a changed model',
  async (world) => {
    const folder = modelProject();
    const orrery = (...words: string[]) => orreryHere(words, { folder });
    expect((await orrery('manifest', 'own-model')).stdout).toMatch(/^manifest=model.manifest bytes=\d+/u);
    const stated = 'inference.manifest=model.manifest';
    const run = await orrery('run', 'shared.yaml', '--world', world, '--out', 'kept', '--no-report', '--set', stated);
    expect(run.stdout, run.stderr).toMatch(/^verdict=pass /mu);
    const stored = globSync('kept/**', { cwd: folder }).filter((name) => !/sqlite|journal|trace|events/u.test(name));
    expect(stored.filter((name) => statSync(join(folder, name)).size > fileBytesMax)).toEqual([]);
    expect((await orreryHere(['replay', '.'], { folder: join(folder, 'kept') })).stdout).toMatch(/^verdict=pass /mu);
    alterModel(folder);
    const replay = await orreryHere(['replay', 'kept'], { folder });
    expect(replay.stdout + replay.stderr).toContain('the model own-model has changed since this run was made');
  },
);

it('a run downloads a model that is named on the hub, and its replay needs only the cache', async () => {
  const folder = modelProject();
  const hub = await serve((request, response) => {
    const path = join(folder, 'own-model', basename(request.url!));
    if (!existsSync(path)) return status(404, { 'x-error-code': 'EntryNotFound' })(request, response);
    const bytes = readFileSync(path);
    response.setHeader('x-repo-commit', 'c'.repeat(40));
    file(bytes, `"${createHash('sha256').update(bytes).digest('hex')}"`)(request, response);
  });
  onTestFinished(() => void vi.unstubAllEnvs());
  const environment = {
    HF_ENDPOINT: hub.url,
    HF_HUB_OFFLINE: '0',
    HF_TOKEN: '',
    HF_HUB_CACHE: join(folder, 'cache'),
    HF_HOME: join(folder, 'cache'),
    XDG_CACHE_HOME: join(folder, 'cache'),
  };
  for (const [name, value] of Object.entries(environment)) vi.stubEnv(name, value);
  const run = await orreryHere(
    ['run', 'shared.yaml', '--out', 'kept', '--no-report', '--set', 'inference.model=some/model'],
    { folder },
  );
  expect(run.stdout, run.stderr).toMatch(/^verdict=pass /mu);
  expect(globSync('cache/**/model.safetensors', { cwd: folder })).toHaveLength(1);
  vi.stubEnv('HF_HUB_OFFLINE', '1');
  expect((await orreryHere(['replay', 'kept'], { folder })).stdout).toMatch(/^verdict=pass /mu);
});

it('a run from a restored checkpoint of the world has the weights, and ends as one from the start', async () => {
  const overrides = ['warm.until=1s', 'warm.cold=0%'];
  const loaded = await loadScenario({ file: join(modelProject(), 'shared.yaml'), overrides, systems });
  if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
  const { scenario, registry, place } = loaded;
  const data = await readDataFiles(scenario, registry, place, undefined);
  if (data.kind === 'refused') throw new Error(JSON.stringify(data.problems));
  const runner = new TrialRunner();
  const run = () => runner.execute(scenario, { registry, files: data.files, quick: true });
  const [first, restored] = [await run(), await run()];
  expect([trialEnd(restored).verdict, restored.hashes]).toEqual(['pass', first.hashes]);
});

it('a scenario from another machine names no model outside of its folder', async () => {
  const folder = modelProject();
  const read = (model: string) =>
    readModelFile(modelFileName(model, 'int8'), false, { bases: [folder], isForeign: true });
  expect(await read('own-model')).toBeInstanceOf(Uint8Array);
  for (const model of [join(folder, 'own-model'), '../own-model']) {
    expect(await read(model)).toContain("outside of the scenario's folder");
  }
});
