import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import {
  admitScenario,
  withoutPlace,
  type Installation,
} from '../../../../src/apps/learning/trainings/installed-code.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
const installed = ['python train.py', 'flower:client:app'];

function site(trainer: readonly string[] = installed, node = 'worker-00') {
  const folder = temporaryFolder();
  const mark = join(folder, 'imported');
  writeFileSync(join(folder, 'other.mjs'), `(await import('node:fs')).writeFileSync(${JSON.stringify(mark)}, '');`);
  const admit = (words: ValueMap, hasSummary = true, deployed?: Installation['deployed']) =>
    admitScenario({ name: 'study', nodes, ...words }, hasSummary, {
      node,
      folder,
      trainer,
      systems,
      deployed,
      isSite: true,
      site: undefined,
    });
  return { admit, hasImported: () => existsSync(mark) };
}

const atSites = (trainer: string, more: ValueMap = {}): ValueMap => ({
  training: { dataset: 'sites', trainer, ...more },
});
const other = '"./other.mjs" is not installed at worker-00';

test.each<[string, ValueMap, string]>([
  ['another command', atSites('python other.py'), '"python other.py" is not installed'],
  ['a further argument', atSites('python train.py --all'), '"python train.py --all" is not installed'],
  ['a variable', atSites('MODE=1 python train.py'), '"MODE=1 python train.py" is not installed'],
  ['another client of Flower', atSites('flower:other:app'), '"flower:other:app" is not installed'],
  ['a model', { training: { model: './other.mjs' } }, other],
  ['a strategy', { strategies: { mine: './other.mjs' }, training: { strategy: 'mine' } }, other],
  ['a rule', { training: { aggregate: './other.mjs' } }, other],
  ['a role', { roles: { worker: './other.mjs' } }, other],
  ['an upgrade', { faults: [{ id: 'up', at: '1s', upgrade: { nodes: 'all', to: './other.mjs' } }] }, other],
  ['a program folder', { ...atSites('python train.py'), programFolder: '..' }, 'programFolder: a submitted'],
  ['a data folder', { dataFolder: '..' }, 'dataFolder: a submitted'],
  ['a recording', { recording: 'other' }, 'recording: a submitted'],
  ['a run to resume', { training: { resume: 'runs/earlier' } }, 'reads no file that a training names: runs/earlier'],
])('a site declines, and imports nothing: %s', async (_, words, reason) => {
  const { admit, hasImported } = site();
  await expect(admit(words)).rejects.toThrow(reason);
  expect(hasImported()).toBe(false);
});

test('a site takes what its owner has listed', async () => {
  const { admit, hasImported } = site([...installed, 'other.mjs']);
  for (const command of installed) await admit(atSites(command));
  await admit({ training: { model: './other.mjs' } });
  expect(hasImported()).toBe(true);
});

test('the note on an earlier edition names no file that does not exist', async () => {
  const { notes } = await site().admit({ ...atSites('python train.py'), edition: 1 });
  expect(notes.map(withoutPlace)).toContainEqual(
    expect.stringMatching(/^The training keeps the defaults of edition 1/u),
  );
});

test('a node that takes the summary needs neither the trainer nor the data', async () => {
  const { admit } = site([], 'client-00');
  for (const words of [atSites('python train.py'), { training: { start: 'first.safetensors' } }]) {
    await admit(words);
    await expect(admit(words, false)).rejects.toThrow(/train\.py|first\.safetensors/u);
  }
});

test('an aggregator needs a strategy of Flower installed, and a site does not', async () => {
  const words = atSites('flower:client:app', { strategy: 'flower:server:strategy' });
  await site().admit(words);
  await expect(site(installed, 'aggregator-00').admit(words)).rejects.toThrow(
    '"flower:server:strategy" is not installed',
  );
  await site([...installed, 'flower:server:strategy'], 'aggregator-00').admit(words);
});

test('a site without a summary loads no strategy and opens no folder of the scenario', async () => {
  const withStrategy = atSites('flower:client:app', { strategy: 'flower:other.py' });
  await expect(site().admit(withStrategy, false)).rejects.toThrow('"flower:other.py" is not installed');
  const withFolder = atSites('python train.py', { sites: { folder: 'archive' } });
  await site().admit(withFolder);
  await expect(site().admit(withFolder, false)).rejects.toThrow('reads no file that a training names: archive');
});

test('a site with a scenario of its own reads only the files of that', async () => {
  const { admit } = site();
  const startingFrom = (start: string): ValueMap => ({ training: { start } });
  const own = await admit(startingFrom('own.safetensors'));
  await admit(startingFrom('own.safetensors'), false, own);
  await expect(admit(startingFrom('other.safetensors'), false, own)).rejects.toThrow('names: other.safetensors');
});

test('a peer takes no bundle from a submitted scenario, even if it was deployed with one', async () => {
  const withBundle = (trainer: string): ValueMap => ({
    name: 'plants',
    nodes: { peer: 2 },
    sessions: { identity: 'own' },
    peerWork: { rounds: 1, model: 'trainer', bundle: { tar: 'code.tar', trainer, installedBy: 'all' } },
  });
  const file = join(temporaryFolder(), 'plants.yaml');
  const text = JSON.stringify(withBundle('python train.py'));
  const deployed = await loadScenario({ file, text, overrides: [], systems, isUnjudged: true });
  assert(deployed.kind === 'loaded');
  const admitted = site([], 'peer-01').admit(withBundle('python other.py'), false, deployed);
  await expect(admitted).rejects.toThrow('only the owner of peer-01 installs a bundle');
});

test.each([
  ['python train.py', 'train.py', atSites('python train.py')],
  ['other.mjs', 'other.mjs', { training: { model: './other.mjs' } }],
])('a site declines "%s" once its files have changed, until its policy approves them', async (name, file, words) => {
  const folder = temporaryFolder();
  for (const written of [file, 'identity.pem']) writeFileSync(join(folder, written), '');
  const admit = (approvedDigests: string[] = []) =>
    admitScenario({ name: 'study', nodes, ...words }, true, {
      node: 'worker-00',
      folder,
      trainer: [name],
      systems,
      isSite: true,
      owner: { data: folder, approvedDigests },
    });
  await admit();

  writeFileSync(join(folder, file), '\n');
  const refusal = await admit().catch((error) => error);
  expect(refusal.reason).toBe(`the owner of worker-00 has not approved the present files of "${name}"`);

  // A process imports a module once, so the approved one still needs a restart.
  const outcome = await admit([/roles: \["(\w+)"\]/u.exec(refusal.message)[1]]).catch((error) => error);
  expect(outcome.kind ?? outcome.reason).toMatch(file === name ? /restart/u : /^loaded$/u);
});
