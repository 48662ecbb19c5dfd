/** What the image of a deployment holds, and what its containers get. */
import { chmodSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { StatefulSet } from 'kubernetes-models/apps/v1';
import { NetworkPolicy } from 'kubernetes-models/networking.k8s.io/v1';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { modelProject } from '../support/inference/model-project.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { outputOf } from '../support/outside-programs.ts';
import { skipWithout } from '../support/platform.ts';
import { copyImage, filesUnder, Project, scenarioOf } from './project.ts';

const imageOf = (project: Project, out: string = 'net'): string => copyImage(project.folder, project.path(out));
const servicesOf = (project: Project) => parse(project.read('net/compose.yaml'), { merge: true }).services;

it.each(['compose', 'kubernetes', 'kubernetes-job'])(
  'the image of %s has the listed files, and no others',
  async (target) => {
    const project = new Project(new TrainerProject().folder);
    project.write('package.json', '{"type":"module","imports":{"#sizes":"./lib/sizes.js"}}');
    project.edit('trainer.mjs', /^/u, 'import "./it is [a] $lib/one.js";\n');
    project.write(
      'it is [a] $lib/one.js',
      'import "#sizes"; new URL("./words.txt", import.meta.url); new URL("../.env", import.meta.url);',
    );
    const code = ['it is [a] $lib/words.txt', 'lib/sizes.js', 'lib/package.json', 'more/notes.txt'];
    const others = ['.env', '.npmrc', 'patients.csv', 'monday/worker-00.cbor', 'more/node/vault', 'more/server.key'];
    for (const name of [...code, ...others, 'more/node/vault.with-0a']) project.write(name, '{}');
    expect(await project.deploy(target, '--include more')).toMatch(/lacks .*\.env, which may be secret/u);
    const ofHunt = target === 'kubernetes-job' ? ['small.yaml', 'table.csv'] : [];
    const expected = [...code, ...ofHunt, 'it is [a] $lib/one.js', 'package-lock.json', 'package.json', 'trainer.mjs'];
    expect(filesUnder(join(imageOf(project), 'srv/orrery'))).toEqual(expected.sort());
  },
);

it.each(['net', '../net'])(
  'a tarball from outside the project is where the lock file expects it (--out %s)',
  async (out) => {
    const project = new Project();
    for (const name of ['../orrery-1.tgz', 'vendor/other.tgz', '../linked/package.json']) project.write(name, 'packed');
    const packages = {
      'node_modules/orrery': { resolved: 'file:../orrery-1.tgz', dev: true },
      'node_modules/other': { resolved: 'file:vendor/other.tgz' },
      'node_modules/linked': { resolved: '../linked', link: true },
    };
    project.write('package-lock.json', JSON.stringify({ packages }));
    expect(await project.run(`deploy small.yaml --target compose --out ${out}`)).toContain('cannot install ../linked');
    expect(filesUnder(imageOf(project, out)).filter((name) => name.endsWith('.tgz'))).toEqual([
      'srv/orrery-1.tgz',
      'srv/orrery/vendor/other.tgz',
    ]);
    expect(project.read(`${out}/Dockerfile`)).toMatch(/orrery-1\.tgz[^]*npm ci --include=dev/u);
    expect(project.read(`${out}/README.txt`).includes('--build-context deployment=')).toBe(out !== 'net');
  },
);

it('a trainer in Python gets its packages and its neighbours, also if it cannot start here', async () => {
  const project = new Project(new TrainerProject({ trainer: 'python3 train.py' }).folder);
  for (const name of ['train.py', 'layers.py', 'requirements.txt']) project.write(name, 'absent');
  project.write('layers.py', 'open("table.csv")');
  expect(await project.deploy('compose')).toMatch(/image lacks .*table\.csv[^]*if you deploy where the scenario runs/u);
  expect(filesUnder(join(imageOf(project), 'srv/orrery'))).toEqual([
    'layers.py',
    'package-lock.json',
    'package.json',
    'requirements.txt',
    'train.py',
  ]);
  expect(project.read('net/Dockerfile')).toMatch(/COPY --from=\S+python:3\.15[^]*pip install .*requirements\.txt/u);
});

it('Compose mounts the data only into the nodes that read them', async () => {
  const project = new Project(new TrainerProject().folder);
  project.write('small.yaml', scenarioOf({ training: { dataset: 'csv:table.csv' } }));
  await project.deploy('compose');
  const { 'aggregator-00': aggregator, ...others } = servicesOf(project);
  expect(aggregator.volumes[1]).toEqual({
    type: 'bind',
    source: project.path('table.csv'),
    target: '/srv/data/table.csv',
    read_only: true,
  });
  expect(JSON.stringify(others)).not.toContain('table.csv');
  expect(others['worker-00'].configs).toContainEqual({ source: 'summary.cbor', target: '/etc/orrery/summary.cbor' });
});

it('a node that downloads a model has a cache, the settings of the hub and a way out; a client has none', async () => {
  const project = new Project(modelProject());
  project.write(
    'small.yaml',
    project.read('shared.yaml').replace('own-model', 'nobody/nothing, manifest: own.manifest'),
  );
  for (const target of ['compose', 'kubernetes']) await project.deploy(target);
  expect(servicesOf(project)).toMatchObject({
    'layer-server-01': {
      environment: { XDG_CACHE_HOME: '/cache', HF_TOKEN: null },
      volumes: [expect.anything(), 'models:/cache'],
    },
    'inference-client-00': { volumes: ['inference-client-00:/data'] },
  });
  expect(project.read('net/Dockerfile')).toMatch(/ca-certificates[^]*1777 .*\/cache/u);
  const [servers, policy] = ['layer-server', 'hub.policy'].map((name) => parse(project.read(`net/${name}.yaml`)));
  new StatefulSet(servers).validate();
  new NetworkPolicy(policy).validate();
  expect(policy.spec).toMatchObject({
    podSelector: { matchExpressions: [{ values: ['layer-server'] }] },
    egress: [{ ports: [{ port: 443 }] }],
  });
  const [{ envFrom, volumeMounts }] = servers.spec.template.spec.containers;
  expect(envFrom).toContainEqual({ secretRef: { name: 'shared-hub', optional: true } });
  expect(volumeMounts).toContainEqual({ name: 'cache', mountPath: '/cache' });
  expect(project.read('net/inference-client.yaml')).not.toMatch(/hub|cache/u);
});

it('the init container makes a vault private again after fsGroup has opened it', async () => {
  skipWithout('shell');
  skipWithout('fileModes');
  const project = new Project();
  await project.deploy('kubernetes');
  project.write('data/vault', 'keys');
  chmodSync(project.path('data/vault'), 0o660);
  const [shell, flag, script] = parse(project.read('net/worker.yaml')).spec.template.spec.initContainers[0].command;
  const here = script.replace('/run/orrery/identity.pem', 'net/keys/worker-00.pem').replaceAll(' /data', ' data');
  outputOf(shell, [flag, here], { cwd: project.folder });
  expect(['vault', 'identity.pem'].map((name) => statSync(project.path(`data/${name}`)).mode & 0o777)).toEqual([
    0o600, 0o600,
  ]);
});
