/** `orrery deploy` gives each node of a user's own learning roles only its own rows. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { systems } from '../../../src/actors/systems.ts';
import { decode } from '../../../src/kernel/codec.ts';
import { readNodeConfiguration } from '../../../src/live/service/configuration/node-configuration.ts';
import { encodeSummary } from '../../../src/live/service/data/data-summary.ts';
import { copyImage, filesUnder, type Project } from '../../deploy/project.ts';
import { skipWithout } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { loadNode } from '../service/start/loading.ts';
import { makeProject, rowCount, tableRows } from './project.ts';
import { dealRows, findOwners } from './rows.ts';

const devices = ['device-00', 'device-01', 'device-02'];
const ownRows = { ...Object.fromEntries(devices.map((node) => [node, [node]])), 'server-00': ['test'] };
const hosts = ['a', 'b', 'c', 'd'].map((name) => `--host ${name}.example`);

const pathsUnder = (folder: string): string[] => filesUnder(folder).map((name) => join(folder, name));
const yamlOf = (project: Project, name: string) => parse(project.read(`net/${name}`), { merge: true });
const inImage = (project: Project): string[] => pathsUnder(copyImage(project.folder, project.path('net')));

/** By the first node of each process, the files that its container gets, apart from the image. */
const mountedFiles = {
  compose(project: Project) {
    const { services, secrets, configs } = yamlOf(project, 'compose.yaml');
    const filesOf = (service) => [
      ...service.secrets.map(({ source }) => project.path(`net/${secrets[source].file}`)),
      ...service.configs.map(({ source }) => project.path(`net/${configs[source].file}`)),
      ...service.volumes.flatMap(({ source }) => source ?? []),
    ];
    return Object.entries(services).map(([node, service]) => [node, filesOf(service)]);
  },
  // A pod's machine gets all files of each of its volumes, also those that no container mounts.
  kubernetes(project: Project) {
    const { resources, secretGenerator, configMapGenerator } = yamlOf(project, 'kustomization.yaml');
    const filesOf = (source) => {
      const name = source.secret?.secretName ?? source.secret?.name ?? source.configMap?.name;
      if (name === undefined) return [];
      const { files } = [...secretGenerator, ...configMapGenerator].find((made) => made.name === name);
      return files.map((file) => project.path(`net/${file.split('=').at(-1)}`));
    };
    const sets = resources.map((name) => yamlOf(project, name)).filter(({ kind }) => kind === 'StatefulSet');
    return sets.flatMap(({ spec: { replicas, ordinals, template } }) => {
      const { volumes, containers } = template.spec;
      const [{ args, volumeMounts }] = containers;
      const { mountPath } = volumeMounts.find(({ name }) => name === 'shares');
      expect(mountPath).toBe(yamlOf(project, 'node.yaml').shares);
      const files = volumes.flatMap((volume) => volume.projected?.sources ?? volume).flatMap(filesOf);
      const role = args[args.indexOf('--role') + 1];
      return Array.from({ length: replicas }, (_, pod) => [`${role}-0${(ordinals?.start ?? 0) + pod}`, files]);
    });
  },
};

/** Loads a node from a copy of the files that its container gets. */
async function loadFromFiles(project: Project, id: string, files: readonly string[]) {
  const folder = temporaryFolder();
  for (const file of files) cpSync(file, join(folder, basename(file)));
  const set = ['server', 'device'].map((role) => `roles.${role}=${project.path('patient.ts')}`);
  const flags = { id, set, data: join(folder, 'data'), shares: folder };
  const read = await readNodeConfiguration({ file: join(folder, 'node.yaml'), flags, environment: {}, hostname: '' });
  const loaded = await loadNode(read.configuration, { systems, dataFolders: undefined });
  expect(loaded.problems).toBeUndefined();
  return loaded.node;
}

const findOwnersOfEach = (rows, places) =>
  Object.fromEntries(places.map(([place, files]) => [place, findOwners(rows, files)]));

test('the search knows every row, and finds one that is planted', async () => {
  const project = makeProject();
  const rows = await dealRows(project);
  const { text, ...encoded } = rows;
  expect(new Set(Object.values(encoded).flatMap((own) => own.map((row) => row.toString('hex')))).size).toBe(rowCount);
  expect(new Set(text.map(String)).size).toBe(rowCount);

  await project.deploy('systemd');
  const folder = project.path('net/127.0.0.1/device-00');
  expect(findOwners(rows, pathsUnder(folder))).toEqual(['device-00']);
  writeFileSync(join(folder, 'data/leak'), Buffer.concat([Buffer.from('x'), rows['device-02'].at(-1)]));
  project.write('net/127.0.0.1/device-00/note.txt', `# ${tableRows[7]}`);
  expect(findOwners(rows, pathsUnder(folder))).toEqual(['device-00', 'device-02', 'text']);
});

describe.each([
  ['honest nodes', {}, []],
  ['a wrapped node', { wrap: { device: { who: '1..1', as: 'label-flip' } } }, ['--with-attackers']],
])('with %s', (_, words, flags) => {
  test('each machine of systemd gets only the rows of its node', async () => {
    const project = makeProject(words);
    const said = await project.deploy('systemd', [...hosts, ...flags].join(' '));
    expect(said).toContain('Each device gets only its own 16 training rows, and every server gets the 12 test rows.');
    expect(said).not.toContain('table.csv');
    const machines = ['a', 'b', 'c', 'd'].map((name) => pathsUnder(project.path(`net/${name}.example`)));
    const nodeOf = (files) => /(\w+-\d+)\/node\.yaml/u.exec(files.join())[1];
    const places = machines.map((files) => [nodeOf(files), files]);
    expect(findOwnersOfEach(await dealRows(project), places)).toEqual(ownRows);
  });

  test.each(['compose', 'kubernetes'])(
    'each container of %s gets only its rows, and starts from them',
    async (target) => {
      const project = makeProject(words);
      const rows = await dealRows(project);
      await project.deploy(target, flags.join(' '));
      const containers = mountedFiles[target](project);
      expect(findOwnersOfEach(rows, containers)).toEqual(ownRows);
      expect(findOwners(rows, inImage(project))).toEqual([]);

      project.remove('table.csv');
      for (const [id, files] of containers) {
        const { specification, notes } = await loadFromFiles(project, id, files);
        expect(specification.config.training.samples).toBe(id === 'server-00' ? 0 : 13);
        expect(notes.join()).not.toMatch(/share/u);
      }
    },
  );
});

test('on a shared host, only the folder of a node has its rows, and only its owner reads them', async () => {
  skipWithout('fileModes');
  const project = makeProject();
  await project.deploy('systemd');
  const all = pathsUnder(project.path('net'));
  const places = Object.keys(ownRows).map((id) => {
    const isOfOther = (path) => Object.keys(ownRows).some((other) => other !== id && path.includes(`/${other}/`));
    return [id, all.filter((path) => !isOfOther(path))];
  });
  expect(findOwnersOfEach(await dealRows(project), places)).toEqual(ownRows);
  expect(statSync(project.path('net/127.0.0.1/device-00/device-00.share')).mode & 0o777).toBe(0o600);
});

test.each(['compose', 'kubernetes'])('a process of %s gets the rows of the nodes that it runs', async (target) => {
  const project = makeProject({ machines: [['device-00', 'device-01']] });
  await project.deploy(target);
  expect(findOwnersOfEach(await dealRows(project), mountedFiles[target](project))).toEqual({
    'device-00': ['device-00', 'device-01'],
    'device-02': ['device-02'],
    'server-00': ['test'],
  });
});

test('learners get the test rows if they are the testers, and the server then gets no row', async () => {
  const project = makeProject();
  project.edit('patient.ts', "learners: 'device'", "learners: 'device', testers: ['device']");
  expect(await project.deploy('compose')).toContain('and every device gets the 12 test rows.');
  expect(findOwnersOfEach(await dealRows(project), mountedFiles.compose(project))).toEqual({
    ...Object.fromEntries(devices.map((node) => [node, [node, 'test']])),
    'server-00': [],
  });
});

test('only testers get the root rows of FLTrust, and deploy says so', async () => {
  const project = makeProject({ training: { model: 'softmax', aggregate: 'fltrust', rootSamples: 30 } });
  expect(await project.deploy('compose')).toContain('For FLTrust, every server also gets 30 root rows');
  expect(findOwnersOfEach(await dealRows(project), mountedFiles.compose(project))).toEqual({
    ...ownRows,
    'server-00': [...devices, 'test'],
  });
});

test('a share that exceeds a Secret comes in pieces, from which its node starts', async () => {
  const project = makeProject({ training: { model: 'mlp', hidden: 10_000 } });
  const wide = (first: string, more: (column: number) => string) =>
    [...Array.from({ length: 30 }, (_, column) => more(column)), first].join();
  const lines = tableRows.map((row, index) => wide(row, (column) => String(Math.cos(index * column + index))));
  project.write('table.csv', [wide('a,b,c,kind', (column) => `x${column}`), ...lines].join('\n'));
  await project.deploy('kubernetes');
  const [id, files] = mountedFiles.kubernetes(project)[0];
  const pieces = files.filter((file) => file.includes('.share'));
  expect(pieces.map((file) => basename(file))).toEqual([`${id}.share.0`, `${id}.share.1`]);
  for (const piece of pieces) expect(statSync(piece).size).toBeLessThan(1_048_576);
  await loadFromFiles(project, id, files);
});

test.each(['systemd', 'compose', 'kubernetes'])('git takes no share of %s', async (target) => {
  const project = makeProject();
  const rows = await dealRows(project);
  await project.deploy(target);
  const git = (...words) => execFileSync('git', words, { cwd: project.path('net'), encoding: 'utf8' });
  git('init', '--quiet');
  const taken = git('ls-files', '--others', '--exclude-standard').trim().split('\n');
  expect(taken).toContain('README.txt');
  expect(
    findOwners(
      rows,
      taken.map((name) => project.path(`net/${name}`)),
    ),
  ).toEqual([]);
});

test('an included folder brings neither the table nor the shares into the image', async () => {
  const project = makeProject({ dataFolder: 'data' });
  mkdirSync(project.path('data'));
  cpSync(project.path('table.csv'), project.path('data/table.csv'));
  for (const included of ['data', 'data/table.csv']) {
    expect(await project.orrery(`deploy small.yaml --target compose --out net --include ${included}`)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(`every node would have data of ${project.path('data/table.csv')}`),
    });
  }
  expect(project.has('net')).toBe(false);

  project.write('more/note.txt', 'a note');
  await project.run('deploy small.yaml --target compose --out more/net --include more');
  const image = pathsUnder(copyImage(project.folder, project.path('more/net')));
  expect(image.join()).toContain('more/net/compose.yaml');
  expect(findOwners(await dealRows(project), image)).toEqual([]);
});

test('deploy refuses where the table is not, and writes nothing', async () => {
  const project = makeProject();
  project.remove('table.csv');
  expect(await project.orrery('deploy small.yaml --target systemd --out net')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringMatching(/must run where the scenario runs[^]*needs the data file table\.csv/u),
  });
  expect(project.has('net')).toBe(false);
});

test('a node that moves to another host leaves no share behind', async () => {
  const project = makeProject();
  await project.deploy('systemd', hosts[0]);
  // The user moves the folder of one node, and of the others only the settings, so that their shares stay behind.
  const moves = [
    ['device-01', 'b', ''],
    ['device-02', 'c', 'node.yaml'],
    ['server-00', 'd', 'node.yaml'],
  ];
  for (const [node, host, file] of moves) {
    const [from, to] = ['a', host].map((name) => project.path(join('net', `${name}.example`, node, file)));
    mkdirSync(dirname(to), { recursive: true });
    renameSync(from, to);
  }
  expect(await project.deploy('systemd', hosts.join(' '))).toMatch(/Removed \S+ and 1 other file of earlier shares/u);
  const machines = ['a', 'b', 'c', 'd'].map((name) => [name, pathsUnder(project.path(`net/${name}.example`))]);
  expect(findOwnersOfEach(await dealRows(project), machines)).toEqual({
    a: ['device-00'],
    b: ['device-01'],
    c: ['device-02'],
    d: ['test'],
  });
});

test('the share of an invited site is on no machine of the deployment', async () => {
  const project = makeProject();
  expect(await project.deploy('systemd', '--invite device')).toContain('such as net/shares/device-00.share');
  const rows = await dealRows(project);
  expect(findOwners(rows, pathsUnder(project.path('net/127.0.0.1')))).toEqual(['test']);
  expect(findOwners(rows, [project.path('net/shares/device-01.share')])).toEqual(['device-01']);
});

describe('a node', () => {
  const share = 'net/127.0.0.1/device-00/device-00.share';

  test.each(['table.csv', 'net/127.0.0.1/table.csv'])(
    'keeps its share, and warns, if %s has changed',
    async (table) => {
      const project = makeProject();
      await project.deploy('systemd');
      const before = await project.load('device-00');
      expect(before.notes.join()).not.toContain('has changed');
      project.write(table, `${project.read('table.csv')}1,1,1,ant\n`);
      const after = await project.load('device-00');
      expect(after.notes.join()).toContain(`warning: ${project.path(table)} has changed since`);
      expect(after.specification.config).toEqual(before.specification.config);
    },
  );

  test.each([
    [
      'is of another scenario or other code',
      (project) => project.edit('net/127.0.0.1/scenario.yaml', 'softmax', 'mlp'),
    ],
    ['is damaged', (project) => project.write(share, 'torn')],
    ['is missing', (project) => project.remove(share)],
    [
      'is the share of another node',
      (project) => cpSync(project.path(share.replaceAll('-00', '-01')), project.path(share)),
    ],
  ])('refuses a share that %s, even beside the table, until deploy is repeated', async (why, spoil) => {
    const project = makeProject();
    await project.deploy('systemd');
    cpSync(project.path('table.csv'), project.path('net/127.0.0.1/table.csv'));
    const written = readFileSync(project.path(share));
    spoil(project);
    expect(await project.load('device-00')).toContain(`device-00.share ${why}: repeat orrery deploy`);
    await project.deploy('systemd');
    expect(readFileSync(project.path(share))).toEqual(written);
  });

  test('refuses the share of an earlier build, and names both builds', async () => {
    const project = makeProject();
    await project.deploy('systemd');
    cpSync(join(import.meta.dirname, 'first-format/device-00.share'), project.path(share));
    expect(await project.load('device-00')).toMatch(/was made by Orrery 0\.3\.0 \(build \w+\), and this is Orrery/u);
  });

  test.for([
    ['0.4.0', {}, /^(?!.*(?:unnoticed|repeat))/su],
    ['0.4.0', { inputs: 'those of another scenario' }, /repeat orrery deploy/u],
    ['0.4.0', { inputs: undefined }, /would go unnoticed/u],
    ['0.4.0', { inputs: undefined, rounds: 99 }, /repeat orrery deploy/u],
    ['99.0.0', {}, /repeat orrery deploy/u],
  ])('of the share of another build of %s with %j says %s', async ([made, { rounds, ...changes }, said]) => {
    const project = makeProject();
    await project.deploy('systemd');
    const { inputs, ...other } = { ...decode(readFileSync(project.path(share)).subarray(32)), ...changes };
    const sections = { training: { ...other.sections.training, ...(rounds && { rounds }) } };
    const ofBuild = { madeFor: 'other code', madeBy: `Orrery ${made} (build 0)`, ...(inputs && { inputs }) };
    writeFileSync(project.path(share), encodeSummary({ ...other, ...ofBuild, sections }));
    const loaded = await project.load('device-00');
    expect(typeof loaded === 'string' ? loaded : loaded.notes.join()).toMatch(said);
  });

  test('without the key shares says that it has all rows, and with the key removes its cache of them', async () => {
    const project = makeProject();
    const rows = await dealRows(project);
    await project.deploy('systemd');
    const [settings, data] = ['node.yaml', 'data'].map((name) => `net/127.0.0.1/device-00/${name}`);
    const deployed = project.read(settings);
    project.edit(settings, /^shares: .*\n/mu, '');
    expect(await project.load('device-00')).toContain('device-00 needs only its share');
    cpSync(project.path('table.csv'), project.path('net/127.0.0.1/table.csv'));
    const whole = await project.load('device-00');
    expect(whole.notes.join()).toContain('device-00 holds the rows of all nodes');
    expect(findOwners(rows, pathsUnder(project.path(data)))).toEqual([...devices, 'test']);

    project.write(settings, deployed);
    expect((await project.load('device-00')).specification.config).toEqual(whole.specification.config);
    expect(findOwners(rows, pathsUnder(project.path(data)))).toEqual([]);
  });

  test('of a scenario without rows says that the key shares has no effect', async () => {
    const project = makeProject({ training: { model: 'bowl', clientTest: undefined } });
    await project.deploy('systemd');
    expect(filesUnder(project.path('net')).join()).not.toContain('.share');
    project.edit('net/127.0.0.1/device-00/node.yaml', /^/u, 'shares: .\n');
    expect((await project.load('device-00')).notes.join()).toContain('shares has no effect');
  });
});
