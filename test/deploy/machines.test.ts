/** In containers, a machine is one service or pod, with the keys of its nodes and no others. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readControlAddresses } from '../../src/live/service/control/control-addresses.ts';
import { Project, scenarioOf } from './project.ts';

const words = {
  nodes: { bootstrap: 1, aggregator: 3, worker: 3, client: 1, peer: 2 },
  training: { model: 'bowl' },
  sessions: { identity: 'own' },
  machines: [{ peer: 'all', worker: '0..1' }, ['aggregator-01', 'client-00']],
};

async function deployed(target: string, flags = ''): Promise<Project> {
  const project = new Project();
  project.write('small.yaml', scenarioOf(words));
  await project.deploy(target, flags);
  return project;
}

const addressIn = (project: Project, file: string, node: string): string =>
  JSON.parse(project.read(file)).nodes.find(({ id }: { id: string }) => id === node).addresses[0];

test('compose', async () => {
  const project = await deployed('compose');
  const { services } = parse(project.read('net/compose.yaml'), { merge: true });
  expect(Object.keys(services).filter((name) => !name.startsWith('aggregator'))).toEqual([
    'bootstrap-00',
    'peer-00',
    'peer-01',
    'worker-02',
  ]);
  expect(services['peer-01'].secrets).toMatchObject([
    { source: 'peer-01', target: expect.stringMatching(/identity\.pem\.0$/u) },
    { source: 'worker-01', target: expect.stringMatching(/identity\.pem\.1$/u) },
    { source: 'control.token' },
  ]);
  expect(addressIn(project, 'net/roster.json', 'worker-01')).toBe('/dns4/peer-01/tcp/4002');
  expect(readControlAddresses(project.path('net'))).toMatchObject({
    nodes: expect.arrayContaining([{ node: 'client-00', address: 'http://127.0.0.1:7070/v1/nodes/client-00' }]),
  });
});

test('kubernetes', async () => {
  const project = await deployed('kubernetes');
  const objectOf = (name: string) => parse(project.read(`net/${name}.yaml`));
  const { secretGenerator } = objectOf('kustomization');
  const keys = Object.fromEntries(
    secretGenerator.map(({ name, files }: { name: string; files: string[] }) => [name, files]),
  );
  expect(keys['small-aggregator-from1-keys']).toEqual([
    'small-aggregator-from1-1.0.pem=keys/aggregator-01.pem',
    'small-aggregator-from1-1.1.pem=keys/client-00.pem',
  ]);
  expect(addressIn(project, 'net/roster.json', 'worker-01')).toBe('/dns4/small-peer-1.small-peer/tcp/4002');
  expect(objectOf('worker').spec).toMatchObject({ replicas: 1, ordinals: { start: 2 } });
  expect(objectOf('peer').spec.template.spec.initContainers[0].volumeMounts.slice(0, 2)).toMatchObject([
    { subPathExpr: '$(POD_NAME).0.pem' },
    { subPathExpr: '$(POD_NAME).1.pem' },
  ]);
  expect(objectOf('network-policy').spec.ingress[0].ports).toMatchObject([{ port: 4001 }, { port: 4002 }]);
  const { matchLabels } = objectOf('disruption-budget').spec.selector;
  for (const set of ['aggregator', 'aggregator-from1', 'aggregator-from2']) {
    expect(objectOf(set).spec.template.metadata.labels).toMatchObject(matchLabels);
  }
});

test('systemd keeps a machine on one host, and gives no port twice', async () => {
  const project = await deployed('systemd', '--host a.example --host b.example');
  const { nodes } = JSON.parse(project.read('net/a.example/roster.json'));
  const files = Object.entries(project.contents()).filter(([name]) => name.endsWith('/node.yaml'));
  const taken = [
    ...nodes.map(({ addresses: [address] }: { addresses: string[] }) => address!.replace(/^.dns4.(.*).tcp./u, '$1:')),
    ...files.map(([name, text]) => parse(text).control.replace('127.0.0.1', name.split('/')[1])),
  ];
  expect(new Set(taken).size).toBe(10 + 7);
  const host = addressIn(project, 'net/a.example/roster.json', 'peer-01').split('/')[2];
  expect(project.has(`net/${host}/peer-01/data/worker-01/identity.pem`)).toBe(true);
});

test('an invited node shares its machine only with its carrier', async () => {
  await expect(deployed('systemd', '--invite worker')).rejects.toThrow('give it a machine of its own');
});

const phones = { nodes: { phone: 2 }, mesh: { neighbours: 'line' }, expect: [{ sometimes: 'mesh-delivered' }] };
const courier = join(import.meta.dirname, '../support/carriage/courier.ts');
const carried = {
  roles: { left: join(import.meta.dirname, '../support/machines/roles.ts'), courier },
  nodes: { left: 2, courier: 2, phone: 1 },
  mesh: phones.mesh,
  machines: [{ left: '0..1', courier: '0..1' }],
  carry: [{ nodes: 'left', over: 'couriers' }],
  expect: [{ sometimes: 'heard' }],
};

test.each([
  ['phones', { ...phones, roles: { courier }, nodes: { phone: 2, courier: 1 } }, /nodes\.phone: needs a fixed roster/u],
  ['passengers', carried, /carries only for the nodes that it started with/u],
])('a network whose nodes could not follow its roster gets no invitations (%s)', async (_, scenario, refusal) => {
  const project = new Project();
  project.write('small.yaml', scenarioOf(scenario));
  await expect(project.deploy('systemd', '--invite phone')).rejects.toThrow(refusal);
  expect(project.has('net/keys')).toBe(false);
});

test('a cluster lets UDP reach the port of each phone', async () => {
  const project = new Project();
  const nodes = { bootstrap: 1, aggregator: 1, worker: 1, client: 1, phone: 3 };
  const machines = [['aggregator-00', 'client-00', 'phone-00'], { bootstrap: 0, phone: 1 }];
  project.write('small.yaml', scenarioOf({ ...phones, nodes, machines, training: words.training }));
  await project.deploy('kubernetes');
  const ports = [0, 1, 2].map((index) => Number(addressIn(project, 'net/roster.json', `phone-0${index}`).slice(-4)));
  expect(ports).toEqual([4003, 4002, 4001]);
  expect(parse(project.read('net/network-policy.yaml')).spec.ingress[0].ports).toEqual(
    expect.arrayContaining(ports.map((port) => ({ protocol: 'UDP', port }))),
  );
});
