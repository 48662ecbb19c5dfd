/** A user's own learning roles train as separate nodes of `orrery node`, from what `orrery deploy` has written. */
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { filesUnder, type Project } from '../../deploy/project.ts';
import { NodeProcess } from '../../end-to-end/node-process.ts';
import { NodeHere } from '../../support/live/command-here.ts';
import { freeRange } from '../../support/ports.ts';
import { needs } from '../../support/python.ts';
import { makeProject, models, readResults, tableRows } from './project.ts';
import { dealRows, findOwners } from './rows.ts';

const dataOf = (id: string): string => `net/127.0.0.1/${id}/data`;

async function deploy(project: Project, ...furtherFlags: string[]): Promise<() => Promise<string>> {
  const flags = ['--port', await freeRange(8), ...furtherFlags].join(' ');
  await project.deploy('systemd', flags);
  return () => project.deploy('systemd', flags);
}

function startNode(project: Project, id: string, ...flags: string[]): NodeHere {
  return new NodeHere(project.path(`net/127.0.0.1/${id}/node.yaml`), ['--control', 'off', ...flags]);
}

async function simulate(project: Project, flags: string = '') {
  await project.run(`run small.yaml --out sim --no-report --threads 1 ${flags}`);
  return readResults(project, 'sim');
}

test('nodes without the table survive a kill of the server, and leave the models of the simulation', async () => {
  const project = makeProject({ nodes: { server: 1, device: 2 }, patient: { haltAt: 2 } });
  const simulated = await simulate(project, '--set patient.haltAt=0');
  const rows = await dealRows(project);
  const deployAgain = await deploy(project);
  const table = project.read('table.csv');
  project.remove('table.csv');
  const mine = ['model.safetensors', 'metrics.json', 'trained-models/twin.safetensors'];
  for (const name of mine) project.write(`${dataOf('server-00')}/${name}`, `my ${name}`);

  const devices = ['device-00', 'device-01'].map((id) => startNode(project, id));
  const first = new NodeProcess(project.folder, 'net/127.0.0.1/server-00/node', ['--control', 'off']);
  await first.says(({ message }) => message === 'halted');
  await first.signal('SIGKILL');
  const server = startNode(project, 'server-00', '--start', 'stay');
  await server.waitFor('is idle');
  const rounds = (message: string) => server.lines.flatMap((line) => (line.message === message ? line.data.round : []));
  expect(rounds('began')).toEqual([2]);
  expect(rounds('round-finished')).toEqual([2, 3]);

  const written = server.lines.flatMap(({ message }) => /^wrote the model of round (\d+)/u.exec(message)?.[1] ?? []);
  expect(written).toEqual(['3', '3']);

  // No node has been stopped yet, and the devices never finish.
  const { 'metrics.json': metrics, ...files } = readResults(project, dataOf('server-00'));
  expect(files).toEqual({ [mine[0]]: simulated[mine[0]], [mine[2]]: simulated[mine[2]] });
  const ofRun = JSON.parse(simulated['metrics.json']);
  expect(JSON.parse(metrics)).toEqual({ ...ofRun, sites: undefined, models: ofRun.models.slice(2) });
  for (const [index, device] of devices.entries()) {
    const personal = `trained-models/device-0${index}.safetensors`;
    await device.waitFor(personal);
    const own = readResults(project, dataOf(`device-0${index}`));
    expect(own[personal]).toBe(simulated[personal]);
    expect(JSON.parse(own['metrics.json']).models).toEqual([ofRun.models[index]]);
  }
  const aside = join(dataOf('server-00'), 'earlier-models');
  const kept = filesUnder(project.path(aside)).map((name) => project.read(join(aside, name)));
  expect(kept.sort()).toEqual(mine.map((name) => `my ${name}`).sort());

  for (const node of [server, ...devices]) {
    expect(await node.stop()).toMatchObject({ exitCode: 0 });
    expect(node.lines.map(({ message }) => message)).not.toContain('job-done');
  }
  for (const [id, owner] of [
    ['server-00', 'test'],
    ['device-00', 'device-00'],
    ['device-01', 'device-01'],
  ]) {
    const folder = project.path(`net/127.0.0.1/${id}`);
    expect(
      findOwners(
        rows,
        filesUnder(folder).map((name) => join(folder, name)),
      ),
    ).toEqual([owner]);
  }

  project.write('table.csv', table);
  const predict = (folder: string) => project.orrery(`data predict ${folder}/model.safetensors table.csv`);
  const predicted = await predict(dataOf('server-00'));
  expect(predicted.stdout.trim().split('\n')).toHaveLength(61);
  expect(predicted).toMatchObject({ exitCode: 0, stdout: (await predict('sim')).stdout });

  project.write('table.csv', table.replaceAll('1', '2'));
  await deployAgain();
  const before = readResults(project, dataOf('server-00'));
  const refused = await startNode(project, 'server-00').ended;
  expect(refused.exitCode).toBe(2);
  expect(refused.stderr).toContain('its records have a model of a training with other data or other first weights');
  expect(refused.stderr).not.toContain('listening on');
  expect(readResults(project, dataOf('server-00'))).toEqual(before);
});

test.for([
  ['a model file', {}],
  ['a Python trainer', { wrap: { device: { who: '0..0', as: 'sign-flip' } } }],
  ['a built-in model', { machines: [['device-00', 'device-01']] }],
])('nodes with %s and %j give the model of the simulation', async ([kind, words], context) => {
  if ('trainer' in models[kind]) needs(context, 'numpy');
  const project = makeProject({ nodes: { server: 1, device: 2 }, training: models[kind], ...words });
  const simulated = await simulate(project);
  await deploy(project, ...('wrap' in words ? ['--with-attackers'] : []));
  project.remove('table.csv');
  const devices = ('machines' in words ? ['device-00'] : ['device-00', 'device-01']).map((id) =>
    startNode(project, id),
  );
  const server = startNode(project, 'server-00');
  expect(await Promise.race([server, ...devices].map(({ ended }) => ended))).toMatchObject({ exitCode: 0 });
  expect(readResults(project, dataOf('server-00'))['model.safetensors']).toBe(simulated['model.safetensors']);
});

test('nodes whose shares are of different tables ignore each other, and say why', async () => {
  const project = makeProject({ nodes: { server: 1, device: 1 } });
  const deployAgain = await deploy(project);
  const share = project.path('net/127.0.0.1/device-00/device-00.share');
  cpSync(share, project.path('earlier'));
  project.write('table.csv', project.read('table.csv').replaceAll('1', '2'));
  await deployAgain();
  expect(readFileSync(share)).not.toEqual(readFileSync(project.path('earlier')));
  cpSync(project.path('earlier'), share);

  const [device, server] = ['device-00', 'server-00'].map((id) => startNode(project, id));
  await device.waitFor('server-00 is ignored, because its share was cut from other data');
  await server.waitFor('device-00 is ignored, because its share was cut from other data');
  await Promise.all([device.stop(), server.stop()]);
  expect(device.lines.map(({ message }) => message)).not.toContain('round-opened');
});

test('a node does not start once a consent in its share has lapsed, until it is deployed again', async () => {
  const project = makeProject({ nodes: { server: 1, device: 1 } });
  const rows = tableRows.map((cells, row) => `${cells},${row < 6 ? 2091 : 2999}-01-01`);
  project.write('table.csv', ['a,b,c,kind,consent_until', ...rows].join('\n'));
  project.edit('small.yaml', '"rounds":3', '"rounds":3,"label":"kind"');
  const deployAgain = await deploy(project);

  onTestFinished(() => void vi.useRealTimers());
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2091-01-01'), shouldAdvanceTime: true });
  const refusal = { exitCode: 2, stderr: expect.stringMatching(/ends or begins on 2091-01-01.*repeat orrery deploy/u) };
  expect(await startNode(project, 'device-00').ended).toMatchObject(refusal);

  await deployAgain();
  const ends = ['server-00', 'device-00'].map((id) => startNode(project, id).ended);
  expect(await Promise.race(ends)).toMatchObject({ exitCode: 0 });
});

test('a job that fails for good is a warning, and an error if the role does not handle that', async () => {
  const project = makeProject();
  project.edit('patient.ts', 'deliver(node, delivered);', 'merge(node, { ...delivered, updates: [] });');
  await deploy(project);
  const server = startNode(project, 'server-00', '--log-level', 'warn');
  await server.waitFor('job-abandoned');
  await server.stop();
  const data = { job: 'merge', reason: expect.stringContaining('update') };
  expect(server.lines.filter(({ message }) => message.startsWith('job-'))).toMatchObject([
    { level: 'warn', message: 'job-failed', data },
    { level: 'error', message: 'job-abandoned', data },
  ]);
});
