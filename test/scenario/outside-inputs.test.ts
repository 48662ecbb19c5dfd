/** Hunts and studies take no result from before a change of a role's packages, or of a project's data. */
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { digestOutsideInputs } from '../../src/scenario/outside-inputs.ts';
import { mischief, planOf as planHunt, writeScenario } from '../analysis/hunt/hunts.ts';
import { planOf as planStudy, smallStudy } from '../analysis/study/studies.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

type Files = Record<string, string | object>;

function write(folder: string, files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
}

const manifest = (name: string, version: string, dependencies = {}): object => ({ name, version, dependencies });

/** A role that imports an installed package with a dependency, and a package of its workspace. */
function makeWorkspace(): string {
  const folder = temporaryFolder();
  write(folder, {
    'role.ts': `import 'direct';\nimport '@own/linked';\nexport { default } from ${JSON.stringify(mischief.roles.mischief)};`,
    'node_modules/direct/package.json': manifest('direct', '1.0.0', { inner: '*' }),
    'node_modules/direct/index.js': '',
    'node_modules/inner/package.json': manifest('inner', '1.0.0'),
    'node_modules/@own/.keep': '',
    'linked/package.json': manifest('@own/linked', '1.0.0'),
    'linked/index.js': '// 1',
    'study.yaml': smallStudy,
  });
  symlinkSync(join(folder, 'linked'), join(folder, 'node_modules/@own/linked'), 'junction');
  writeScenario(folder, { ...mischief, roles: { mischief: './role.ts' } });
  return folder;
}

async function readKeys(folder: string): Promise<string[]> {
  const hunt = await planHunt(join(folder, 'mischief.yaml'), '1');
  const study = await planStudy(join(folder, 'study.yaml'));
  return [hunt.scenarios[0]!.digest, study.runs[0]!.key.scenario];
}

test.each<[string, boolean, Files]>([
  ['a package', true, { 'node_modules/direct/package.json': manifest('direct', '1.0.1', { inner: '*' }) }],
  ['its dependency', true, { 'node_modules/inner/package.json': manifest('inner', '2.0.0') }],
  ['a linked package', true, { 'linked/index.js': '// 2' }],
  ['a package that no role imports', false, { 'node_modules/other/package.json': manifest('other', '1.0.0') }],
])('a change of %s gives new keys: %s', async (_, isNew, change) => {
  // The two folders stand for two machines of a queue, too.
  const [unchanged, changed] = [makeWorkspace(), makeWorkspace()];
  write(changed, change);
  const before = await readKeys(unchanged);
  expect((await readKeys(changed)).map((key, at) => key !== before[at])).toEqual([isNew, isNew]);
});

test.each([
  ['wards.csv', true],
  ['data/shard-0', true],
  ['app/config.json', true],
  ['hunt.log', false],
  ['runs/latest/measures.csv', false],
  ['.venv/lib/iris.csv', false],
])("a change of a project's file %s gives a new digest: %s", async (name, isNew) => {
  const folder = temporaryFolder();
  write(folder, { [name]: '1', 'main.py': '' });
  const file = writeScenario(folder, {
    flower: { project: '.', simulation: 'python main.py' },
    nodes: { supernode: 2 },
  });
  const loaded = await loadScenario({ file, overrides: [], systems });
  if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
  const digest = (): string => JSON.stringify(digestOutsideInputs(loaded.scenario, loaded.registry, file, new Map()));

  const before = digest();
  write(folder, { [name]: '2' });
  expect(digest() !== before).toBe(isNew);
});
