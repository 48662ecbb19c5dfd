/** Every verb that takes a node's folder or configuration also works where the node shares a machine. */
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { runNode } from '../../../src/live/service/run-node.ts';
import { writeTar } from '../../../src/protocols/peers/bundles/tar.ts';
import { clinic, PrivateProject } from '../../support/learning/private-project.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';

const dataOf = (first: string): string => `net/127.0.0.1/${first}/data`;
const configOf = (first: string): string => `net/127.0.0.1/${first}/node.yaml`;

async function deploy(words: object, project = new PrivateProject()): Promise<PrivateProject> {
  project.write('package.json', '{"type":"module"}');
  project.write('net.yaml', JSON.stringify({ name: 'net', ...words }));
  await project.output(`deploy net.yaml --target systemd --out net --port ${await freeRange(16)}`);
  return project;
}

/** Runs the machines with these first nodes until they are ready, and gives the function that stops them. */
async function start(project: PrivateProject, ...firsts: string[]): Promise<() => Promise<void>> {
  const stopping = new AbortController();
  const options = { environment: {}, write: () => {}, signal: stopping.signal };
  const ended = Promise.all(firsts.map((first) => runNode({ ...options, config: project.path(configOf(first)) })));
  const stop = async (): Promise<void> => {
    stopping.abort();
    await ended;
  };
  onTestFinished(stop);

  for (const first of firsts) {
    const url = `http://${parse(project.read(configOf(first))).control}/readyz`;
    await Promise.race([
      ended,
      vi.waitFor(async () => expect((await fetch(url)).status).toBe(200), { ...patiently, interval: 500 }),
    ]);
  }
  return stop;
}

const jsonOf = async (output: Promise<string>) => JSON.parse(await output);

test('personal data and backups, at sites behind tunnels', async () => {
  const timeouts = { quorum: '100%', joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const project = await deploy({
    ...JSON.parse(clinic(timeouts)),
    nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, 'tunnel-client': 2, 'tunnel-server': 1, gateway: 1 },
    machines: [
      { worker: 'all', 'tunnel-client': 'all' },
      { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0 },
    ],
    carry: [{ nodes: 'worker', over: 'tunnels' }],
  });
  const [hub, site] = [dataOf('aggregator-00'), dataOf('tunnel-client-00')];
  const enrol = (folder: string): string => `privacy enrol net.yaml ${folder} --consent consents.jsonl --rows rows.csv`;
  project.write('net/127.0.0.1/public.csv', project.read('public.csv'));
  await project.consent('ada 007');
  expect(await project.output(enrol(site))).toContain('at worker-00');
  expect(await project.output(enrol(`${dataOf('tunnel-client-01')}/worker-01`))).toContain('at worker-01');
  expect(await project.refusal(enrol(hub))).toContain('a machine without a worker');
  expect(await project.refusal(`${enrol(site)} --id worker-01`)).toContain('correct --id');

  const stop = await start(project, 'aggregator-00', 'gateway-00', 'tunnel-client-00', 'tunnel-client-01');
  await expect
    .poll(async () => (await project.orrery('status net')).stdout, { ...patiently, interval: 500 })
    .toMatch(/^client-00.*ended/mu);
  expect(await project.output(`privacy revoke ada ${site}`)).toContain('is revoked');
  expect(await project.output(`privacy spent ${site}`)).toMatch(/ada.*revoked/u);
  expect((await project.orrery('backup net --out monday')).stderr).toContain('monday is intact: 9 nodes');
  const ready = await project.orrery('ready net --only recovery,backup --backup monday --json');
  expect(ready.stdout).toContain('9 of 9 nodes are in backups');
  await stop();

  await project.output(`privacy model net.yaml ${hub}`);
  expect(existsSync(project.path('model.safetensors'))).toBe(true);
  expect(await jsonOf(project.output(`privacy access 007 net.yaml ${site}`))).toMatchObject({ subject: '007' });
  expect(await project.output(`privacy delete ada ${site}`)).toContain('the key of ada is destroyed');
  expect(await project.output(`privacy reset ${site}`)).toContain('worker-00 can join another training');
  vi.stubEnv('ORRERY_VAULT_PASSPHRASE', 'seven words that nobody would ever guess');
  const encrypted = await project.output(`privacy encrypt ${site}`).finally(() => vi.unstubAllEnvs());
  expect(encrypted).toContain('worker-00/vault is encrypted');

  rmSync(project.path(site), { recursive: true });
  const restored = await project.output(`restore monday ${configOf('tunnel-client-00')}`);
  expect(restored.match(/^\S+/gmu)).toEqual(['tunnel-client-00', 'worker-00']);
  await start(project, 'tunnel-client-00');
});

test.each([
  ['alone', [], ''],
  ['beside another', [['worker-00', 'worker-01']], '/worker-01'],
])('a worker %s takes a revocation from its owner only', async (_, machines, member) => {
  const project = await deploy({ ...JSON.parse(clinic()), machines });
  const folder = dataOf('worker-00') + member;
  project.write('net/127.0.0.1/public.csv', project.read('public.csv'));
  await project.consent('ada 007');
  await project.output(`privacy enrol net.yaml ${folder} --consent consents.jsonl --rows rows.csv`);
  await start(project, 'worker-00');

  const { control } = parse(project.read(configOf('worker-00')));
  const url = `http://${control}${member && `/v1/nodes${member}`}/v1/operations/privacy.revoke`;
  expect((await fetch(url, { method: 'POST' })).status).toBe(401);
  expect(await project.output(`privacy revoke ada ${folder}`)).toContain('is revoked');
  const { stdout, stderr } = await project.orrery(`privacy revoke ada ${dataOf('worker-00')}`);
  expect(stdout + stderr).toContain(member === '' ? 'was already revoked' : 'has several workers');
});

test('peers chat and send files, and a restored one has its key and contacts but no chat', async () => {
  const project = await deploy({
    nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, peer: 2 },
    training: { model: 'bowl' },
    sessions: { identity: 'own', strangers: 'ask' },
    machines: [{ peer: 'all', worker: 'all' }],
    expect: [{ sometimes: 'round-closed' }],
  });
  const at = (first: string) => (line: string) => jsonOf(project.output(`${line} --data ${dataOf(first)} --json`));
  const [ada, bob] = [at('peer-00'), at('peer-01')];
  const textsOf = async (peer: typeof ada): Promise<string[]> =>
    (await peer('peer chat history')).lines.map(({ text }: { text: string }) => text);
  await start(project, 'peer-00');
  const stopBob = await start(project, 'peer-01');

  const { invitation, key } = await bob('peer status');
  expect(invitation).toBe(`peer-01#${key}`);
  await bob(`peer key-exchange accept ${(await ada('peer status')).key} --name ada --address peer-00`);
  await ada(`peer key-exchange start ${invitation} --peer bob`);
  await ada(`peer chat send ${(await ada('peer chat start bob')).chat} hello`);
  await expect.poll(() => textsOf(bob), { ...patiently, interval: 500 }).toEqual(['hello']);
  const { stderr: waiting } = await project.orrery(`chat --data ${dataOf('peer-01')}`);
  expect(waiting).toMatch(new RegExp(`'peer-01/[0-9a-f]+/\\.\\.#${key}'`, 'u'));
  expect(await project.refusal(`peer proxy set off --data ${dataOf('peer-01')}`)).toContain('node.yaml');

  await bob('peer work authorize ada');
  project.write('sent.tar', writeTar([{ path: 'notes.txt', bytes: Buffer.from('twelve rounds') }]));
  await ada('peer bundle send bob notes --tar sent.tar');
  await bob('peer bundle get ada notes --out received.tar');
  expect(project.read('received.tar')).toContain('twelve rounds');

  await project.output('backup net --out monday');
  await stopBob();
  rmSync(project.path(dataOf('peer-01')), { recursive: true });
  await project.output(`restore monday ${configOf('peer-01')}`);
  await start(project, 'peer-01');
  expect(await bob('peer list')).toMatchObject({ key, peers: [{ name: 'ada' }] });
  expect(await bob('peer chat receive')).toMatchObject({ chats: [] });
  await bob(`peer chat send ${(await bob('peer chat start ada')).chat} again`);
  await expect.poll(() => textsOf(ada), { ...patiently, interval: 500 }).toContain('again');
  const { stderr } = await project.orrery(`peer bundle send bob more --tar sent.tar --data ${dataOf('peer-00')}`);
  expect(stderr).toMatch(/authori[sz]e/u);
});

test('a chain starts one process for a machine, whichever of its nodes is named', async () => {
  const project = new PrivateProject();
  project.write('package.json', '{"type":"module"}');
  await project.output('chain init --market --validators 2 --set machines=[[requester-00,validator-00,validator-01]]');
  const stopping = new AbortController();
  const line = `chain start validator-01 --json --port ${await freeRange(20)}`;
  const ended = orreryHere(line.split(' '), project, stopping.signal);
  onTestFinished(async () => {
    stopping.abort();
    await ended;
  });

  await vi.waitFor(() => project.output('chain account validator-00 --node validator-01'), {
    ...patiently,
    interval: 500,
  });
  await vi.waitFor(() => project.output('market jobs'), { ...patiently, interval: 500 });
  stopping.abort();

  const { stdout, exitCode } = await ended;
  const lines = stdout
    .trim()
    .split('\n')
    .map((text) => JSON.parse(text));
  const started = lines.filter((one) => 'pid' in one);
  expect(started.map(({ node }) => node)).toEqual(['requester-00', 'validator-00', 'validator-01']);
  expect(new Set(started.map(({ pid }) => pid)).size).toBe(1);
  expect(exitCode).toBe(0);
  // Strangers are sent to a validator, and not to the first node of its machine.
  const roster = JSON.parse(project.read('chain/127.0.0.1/roster.json'));
  expect(JSON.stringify(roster.nodes.find(({ id }: { id: string }) => id === 'validator-00'))).toContain(
    lines[0].address,
  );
});

test('receipts come from each server of a machine', async () => {
  const project = await deploy({
    nodes: { 'layer-server': 2, 'inference-client': 1 },
    inference: { model: 'tiny' },
    receipts: {},
    machines: [['inference-client-00', 'layer-server-00', 'layer-server-01']],
    expect: [{ sometimes: 'inference-token' }],
  });
  await start(project, 'inference-client-00');

  const receipts = await jsonOf(project.output('receipts net --json'));
  expect(Object.keys(receipts)).toEqual(['inference-client-00', 'layer-server-00', 'layer-server-01']);
});

test("an invited site's owner approves and declines trainings, and its machine is restored", async () => {
  const project = new PrivateProject();
  const shipped = join(import.meta.dirname, '../../../scenarios');
  const { training } = parse(readFileSync(join(shipped, 'invited-hospital.yaml'), 'utf8'));
  const { secureAggregation: _, ...plain } = training;
  cpSync(join(shipped, 'data/hospitals/east'), project.path('data/hospitals/east'), { recursive: true });
  const words = {
    nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 1, 'tunnel-client': 1, 'tunnel-server': 1 },
    invite: 'worker',
    machines: [
      { worker: 0, 'tunnel-client': 0 },
      { bootstrap: 0, aggregator: 0, client: 0, 'tunnel-server': 0 },
    ],
    carry: [{ nodes: 'worker', over: 'tunnels' }],
    tunnels: { routes: [{ name: 'web', address: `websocket://127.0.0.1:${await freeRange(1)}/feed` }] },
    training: { ...plain, rounds: 1, quorum: '100%', joinTimeout: 'off', roundTimeout: 'off' },
    expect: [{ eventually: 'training finished' }],
  };
  await start(await deploy(words, project), 'aggregator-00');

  const atSite = `--config ${configOf('site')}`;
  project.write('data/hospitals/east/policy.yaml', 'approval: required');
  const settings = `--site data/hospitals/east/patients.csv --control 127.0.0.1:${await freeRange(1)}`;
  mkdirSync(dirname(project.path(configOf('site'))));
  await project.output(`node join net/invitations/worker-00.invitation ${atSite} ${settings}`);
  const stop = await start(project, 'site');
  expect(await project.output('node roster --config net')).toMatch(/worker-00 +member/u);
  await vi.waitFor(() => project.output(`node training approve 1 ${atSite}`), { ...patiently, interval: 500 });
  expect(await project.output('node training wait --config net')).toContain('finished, round 1');

  await project.output(`backup ${configOf('site')} --out monday`);
  await stop();
  rmSync(project.path('net/127.0.0.1/site/worker-00'), { recursive: true });
  expect(await project.output(`restore monday ${configOf('site')}`)).toContain('worker-00 is restored');
  await start(project, 'site');

  await project.output('node training submit net.yaml --config net');
  await vi.waitFor(() => project.output(`node training decline 2 ${atSite}`), { ...patiently, interval: 500 });
  await expect
    .poll(() => project.output('node training list --config net'), { ...patiently, interval: 500 })
    .toContain('owner has declined');
});

test('a registrar beside other nodes replaces its lost key, and they and a site follow', async () => {
  const project = await deploy({
    nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 1 },
    invite: 'worker',
    machines: [{ bootstrap: 0, aggregator: 0, client: 0 }],
    training: { model: 'bowl', rounds: 1, quorum: '100%', joinTimeout: 'off', roundTimeout: 'off' },
    expect: [{ eventually: 'training finished' }],
  });
  const stop = await start(project, 'aggregator-00');
  expect(await project.output('node key prepare recovery.pem --config net')).toContain('has the spare keys');
  const atSite = `--config ${configOf('site')} --control 127.0.0.1:${await freeRange(1)}`;
  mkdirSync(dirname(project.path(configOf('site'))));
  await project.output(`node join net/invitations/worker-00.invitation ${atSite}`);
  await start(project, 'site');
  await project.output('node training wait --config net');
  expect(await project.refusal('node key replace recovery.pem --config net')).toContain('is in use');

  await stop();
  rmSync(project.path('net/keys/client-00.pem'));
  expect(await project.output(`node key replace recovery.pem --config ${configOf('aggregator-00')}`)).toContain(
    'from version 1000001',
  );
  expect(await project.output('node key replace recovery.pem --config net')).toContain('from version 2000001');
  const port = /tcp\/(\d+)/u.exec(project.read(configOf('aggregator-00')))![1];
  rmSync(project.path('net/keys/control.token'));
  await project.output(`deploy net.yaml --target systemd --out net --port ${port}`);
  await start(project, 'aggregator-00');
  expect(await project.output('node roster --config net')).toContain('14 spare keys left');
  expect(await project.output('node training submit net.yaml --config net --wait')).toContain('finished, round 1');
});
