/** What `orrery deploy` writes for sites and routes that reach containers from outside. Nothing is dialled. */
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readControlAddresses } from '../../src/live/service/control/control-addresses.ts';
import { tunnelledTraining } from '../support/carriage/tunnelled-training.ts';
import { copyImage, filesUnder, Project } from './project.ts';

const invited = '--invite worker --host hub.example.org';
const targets = [
  ['compose', 4_001],
  ['kubernetes', 30_001],
] as const;

const addressesIn = (project: Project): string[] =>
  JSON.parse(project.read('net/roster.json')).nodes.flatMap(({ addresses = [] }) => addresses);

const publicAddresses = (port: number, length: number): string[] =>
  Array.from({ length }, (_, offset) => `/dns4/hub.example.org/tcp/${port + offset}`);

async function refusalOf(project: Project, command: string): Promise<string> {
  const before = project.contents();
  const { exitCode, stderr } = await project.orrery(command);
  expect([exitCode, project.contents()]).toEqual([2, before]);
  return stderr;
}

test.for(targets)('%s: sites get public addresses, and an invitation is in no other file', async ([target, port]) => {
  const project = new Project();
  project.write('extra/worker-09.invitation', 'secret');
  project.write('extra/notes.txt', 'public');
  await project.deploy(target, `${invited} --include extra`);
  expect(addressesIn(project)).toEqual(publicAddresses(port, 3));
  expect(project.read('net/README.txt')).toContain(`TCP hub.example.org:${port + 2}  client-00`);

  const invitation = 'net/invitations/worker-00.invitation';
  const { secret, registrar } = JSON.parse(project.read(invitation));
  expect(registrar.addresses).toEqual(publicAddresses(port + 2, 1));
  expect(filesUnder(project.folder).filter((name) => project.read(name).includes(secret))).toEqual([invitation]);
  const image = filesUnder(copyImage(project.folder, project.path('net')));
  expect(image.filter((name) => /extra|invitation/u.test(name))).toEqual(['srv/orrery/extra/notes.txt']);
});

test.for(targets)('%s: a fixed roster becomes signed, and then keeps its places', async ([target, port]) => {
  const project = new Project();
  await project.deploy(target);
  expect(await refusalOf(project, 'node roster --config net')).toContain('net has no signed roster');
  await project.deploy(target, invited);
  expect(addressesIn(project)).toEqual(publicAddresses(port, 5));

  const before = project.contents();
  await project.deploy(target, '--host hub.example.org');
  expect(project.contents()).toEqual(before);

  const again = (flags: string) => refusalOf(project, `deploy small.yaml --out net ${invited} ${flags}`);
  expect(await again(`--target ${target} --port 31000`)).toContain('give --host and --port as before');
  for (const other of ['compose', 'kubernetes', 'systemd'].filter((name) => name !== target)) {
    expect(await again(`--target ${other}`)).toContain(`use --target ${target}`);
  }
});

test.for([
  ['compose --host a.example', 'add --invite'],
  ['kubernetes --port 30001', 'add --invite'],
  ['kubernetes --invite worker', 'add --host'],
  [`compose ${invited} --host b.example`, 'leave out --host b.example'],
  ['compose --invite worker --host a/b', 'is not a host name'],
  [`kubernetes ${invited} --port 4001`, 'publishes only 30000 to 32767'],
  [`compose ${invited} --port 65534`, 'ports 65534 to 65536'],
  [`compose ${invited} --port 7069`, 'would both publish port 7070'],
])('--target %s is refused', async ([flags, words]) => {
  expect(await refusalOf(new Project(), `deploy small.yaml --out net --target ${flags}`)).toContain(words);
});

test('the token goes neither to a port for peers, nor to one that nobody has forwarded', async () => {
  const [compose, cluster] = [new Project(), new Project()];
  await compose.deploy('compose', '--invite worker');
  const { ports } = parse(compose.read('net/compose.yaml')).services['client-00'];
  expect(ports).toEqual(['127.0.0.1:7070:7070', '127.0.0.1:4003:4001/tcp']);
  const found = JSON.stringify(readControlAddresses(compose.path('net')));
  expect(found).toContain('127.0.0.1:7070');
  expect(found).not.toContain(':400');

  await cluster.deploy('kubernetes', invited);
  expect(await refusalOf(cluster, 'node roster --config net')).toContain('name it with --control');
});

test.for([
  ['compose', 'aggregator-00'],
  ['kubernetes', 'routed-aggregator-0.routed-aggregator'],
] as const)('%s publishes only the routes with a public host', async ([target, innerHost]) => {
  const project = new Project();
  const addresses = [
    'h2://a.example:443/feed',
    `h2://${innerHost}:8444/feed`,
    'h2://127.0.0.1:8445/feed',
    'h2://a.onion:8446/feed',
  ];
  const routes = addresses.map((address, index) => ({ name: `r${index}`, address }));
  project.write('small.yaml', JSON.stringify({ ...tunnelledTraining(routes), name: 'routed' }));
  await project.deploy(target);
  expect(project.read('net/README.txt').match(/TCP .*/gu)).toEqual(['TCP a.example:443  tunnel-server-00']);
  if (target === 'compose') return;

  const specOf = (name: string) => parse(project.read(`net/${name}.yaml`)).spec;
  const rules = [{ ports: [{ protocol: 'TCP', port: 443 }] }];
  expect([specOf('routed-aggregator-0.policy').ingress, specOf('tunnel-client.policy').egress]).toEqual([rules, rules]);
  expect(specOf('tunnel-client.policy').podSelector.matchExpressions).toMatchObject([{ values: ['tunnel-client'] }]);
  expect(filesUnder(project.folder)).not.toContain('net/outside.policy.yaml');
  expect(specOf('aggregator').template.spec.securityContext.sysctls).toMatchObject([{ value: '443' }]);
});

test.for([
  ['worker', { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }, 'training', false],
  ['swarm-peer', { 'swarm-peer': 3 }, 'swarm', true],
] as const)(
  'README.txt has --listen if others dial a %s, also when deployed again',
  async ([role, nodes, key, isDialled]) => {
    const project = new Project();
    const words = { name: 'small', nodes, [key]: { model: 'bowl' }, expect: [{ sometimes: 'round-opened' }] };
    project.write('small.yaml', JSON.stringify(words));
    for (const time of ['first', 'again']) {
      await project.deploy('systemd', `--invite ${role}`);
      expect(/node join .* --listen/u.test(project.read('net/README.txt')), time).toBe(isDialled);
    }
  },
);
