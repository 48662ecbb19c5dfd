/**
 * `orrery ready` and its checks, with a planted fault for each. No node runs here;
 * test/assets/operator/launch.long.test.ts has live ones.
 */
import {
  appendFileSync,
  chmodSync,
  copyFileSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { controlPortsOf, readDeployment, type Deployment } from '../../../src/apps/launch/deployment.ts';
import { checkBackups, checkRecovery, checkRelease, checkSoak } from '../../../src/apps/launch/evidence-checks.ts';
import {
  checkAbuseControls,
  checkControl,
  checkDisk,
  checkSecrets,
  checkSettings,
} from '../../../src/apps/launch/file-checks.ts';
import { checkClocks, checkHealth, type Survey } from '../../../src/apps/launch/live-checks.ts';
import type { Outcome } from '../../../src/apps/launch/outcome.ts';
import { checkMachines, checkQuorum } from '../../../src/apps/launch/quorums.ts';
import type { CheckResult } from '../../../src/apps/launch/ready.ts';
import { SimulatedIdentities } from '../../../src/crypto/simulated-identities.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { writeBackup } from '../../../src/live/node/storage/backup.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import type { SoakVerdict } from '../../../src/run/soak/soak-verdict.ts';
import { pageOf } from '../../assets/operator/manual.ts';
import { writeSoak } from '../../assets/operator/soak-folder.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { hasSshKeygen, makeSshKey, signedRelease } from '../../support/releases/signed-release.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const scenario = `name: small
nodes: { bootstrap: 2, aggregator: 3, worker: 2, client: 1 }
training: { model: bowl, dimensions: 2, rounds: 1 }
expect: [{ sometimes: round-closed }]
`;
const [worker, hourUs] = ['net/127.0.0.1/worker-00', 3_600_000_000];
const orrery = (line: string, ...more: readonly string[]) =>
  orreryHere([...line.split(' '), ...more], { folder: process.cwd() });
const edit = (file: string, from: string | RegExp, to: string): void =>
  writeFileSync(file, readFileSync(file, 'utf8').replace(from, to));
const told = ({ status, reasons }: Outcome): string => `${status}: ${reasons.join('; ')}`;

/**
 * Deploys into `net` of a new folder, in which the test stays. Its nodes have no control server, so no port is asked.
 */
async function deployed(flags: string = '--target systemd'): Promise<void> {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{}');
  writeFileSync(join(folder, 'small.yaml'), scenario);
  expect(await orreryHere(`deploy small.yaml --out net ${flags}`.split(' '), { folder })).toMatchObject({
    exitCode: 0,
  });
  for (const file of globSync('net/*/*/node.yaml')) edit(file, /^control: .*/mu, 'control: "off"\njournalMax: 1 MiB');
}

async function read(...places: readonly string[]): Promise<Deployment> {
  const found = await readDeployment(places.length === 0 ? ['net'] : places, systems);
  assert(found.kind === 'read', JSON.stringify(found));
  return found.deployment;
}

const checks = {
  secrets: checkSecrets,
  control: checkControl,
  abuse: checkAbuseControls,
  settings: checkSettings,
  disk: checkDisk,
};
const seededKey = toHex(
  new SimulatedIdentities({ seed: 1, sha256: sha256Node, scheme: ed25519Node }).publicKeyOf('aggregator-00'),
);
const wrap = 'wrap: { worker: { count: 1, as: silence } }';
const setting = (line: string) => () => appendFileSync(`${worker}/node.yaml`, `${line}\n`);

test.each<[keyof typeof checks, string, () => void, RegExp, string?]>([
  [
    'secrets',
    'a key that others read',
    () => chmodSync('net/keys/worker-00.pem', 0o640),
    /worker-00\.pem has mode 640/u,
  ],
  [
    'secrets',
    'a foreign key',
    () => copyFileSync('net/keys/worker-01.pem', `${worker}/data/identity.pem`),
    /not the key that the roster/u,
  ],
  ['secrets', 'a short token', () => writeFileSync('net/keys/control.token', 'short'), /holds no token/u, 'compose'],
  [
    'control',
    'an open address',
    () => edit(`${worker}/node.yaml`, '"off"', '0.0.0.0:7070\ntokenFile: token'),
    /unencrypted/u,
  ],
  [
    'control',
    'an open port',
    () => edit('net/compose.yaml', '127.0.0.1:7070:7070', '7070:7070'),
    /publishes .* client-00/u,
    'compose',
  ],
  [
    'control',
    'no policy',
    () => rmSync('net/network-policy.yaml'),
    /every pod/u,
    'kubernetes --image example.org/node:1',
  ],
  ['abuse', 'limits that are off', setting('httpLimits: standard, offences=off'), /worker-00: .* the greylist/u],
  [
    'settings',
    'a seeded key',
    () => edit('net/127.0.0.1/roster.json', /[\da-f]{64}/u, seededKey),
    /aggregator-00 follow from the/u,
  ],
  ['settings', 'an adversary', () => appendFileSync('net/127.0.0.1/scenario.yaml', wrap), /silence/u],
  ['disk', 'journals that cannot fit', () => edit(`${worker}/node.yaml`, '1 MiB', '1000000 GiB'), /may grow by/u],
])('%s fails for %s', async (name, _, plant, reason, target = 'systemd') => {
  await deployed(`--target ${target}`);
  expect(told(checks[name](await read()))).toMatch(/^passed/u);
  plant();
  expect(checks[name](await read())).toMatchObject({ status: 'failed', reasons: [expect.stringMatching(reason)] });
});

test('every form of a published port is read, and only a control port is asked', async () => {
  await deployed('--target compose');
  const {
    nodes: [node],
  } = await read();
  const forms = [
    ['127.0.0.2:81:7070/tcp', 'http://127.0.0.2:81'],
    ['[::1]:81:7070', 'http://[::1]:81'],
    ['127.0.0.1::7070', 'undefined'],
    ['81:7070/tcp', 'open http://127.0.0.1:81'],
    ['127.example.org:81:7070', 'open http://127.0.0.1:81'],
    ['7070', 'open undefined'],
    ['7000-7100:7000-7100', 'open undefined'],
    [String({ target: 7_070 }), 'open undefined'],
    ['4001:4001', ''],
    ['7070:7070/udp', ''],
  ] as const;
  expect(
    forms.map(([text]) => [
      text,
      controlPortsOf({ ...node!, published: [text] })
        .map(({ isOpen, address }) => `${isOpen ? 'open ' : ''}${address}`)
        .join(),
    ]),
  ).toEqual(forms);
});

test('a committee needs a majority, a chain over two thirds of its stake, and both need several machines', async () => {
  await deployed('--target systemd --host a.test --host b.test --host c.test');
  const spread = await read();
  expect(
    [checkQuorum(spread, 1), checkMachines(spread, 1), checkQuorum(spread, 2)].map(({ status }) => status),
  ).toEqual(['passed', 'passed', 'failed']);
  await deployed('--target systemd --host a.test --host b.test');
  expect(told(checkMachines(await read(), 1))).toBe(
    'failed: with 3 aggregators, 0 machines may fail, and --faults claims 1',
  );
  await orrery('chain init --set ledger.stakes.validator-00=15000 --set ledger.stake=10000');
  expect(await orrery('ready chain')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('orrery deploy chain/chain.yaml'),
  });
  await orrery('deploy chain/chain.yaml --target systemd --out chain');
  expect(told(checkQuorum(await read('chain'), 1))).toMatch(/^failed: with 4 validators, 0 nodes/u);
});

test('only nodes that answer count as healthy, and only compared clocks as right', () => {
  const status = {
    node: 'worker-00',
    role: 'worker',
    scenario: 'small',
    run: 'r',
    code: 'a',
    phase: 'living',
    life: 0,
    states: [],
    round: 1,
    peersConnected: 1,
    mailbox: 0,
    lastStep: null,
    addresses: [],
    reachable: true,
  } as const;
  const node = { status, complaints: [], metrics: 'orrery_clock_behind_peers_seconds -0.1\n' };
  const both = (changes: Partial<Survey>): string =>
    [checkHealth, checkClocks]
      .map((check) => check({ asked: [node], problems: [], missing: [], code: 'abc', ...changes }).status)
      .join(' ');
  expect([
    both({}),
    both({ missing: ['worker-01'] }),
    both({ asked: [{ ...node, complaints: ['the disk is full'], metrics: '' }] }),
    both({
      asked: [node, { ...node, status: { ...status, code: 'b' }, metrics: 'orrery_clock_behind_peers_seconds -2.5\n' }],
    }),
  ]).toEqual(['passed passed', 'unchecked unchecked', 'failed unchecked', 'failed failed']);
});

test('a backup must be whole, recent, private, and of all nodes whose roles have a rule', async () => {
  await deployed();
  const deployment = await read();
  const copy = { secret: new Uint8Array(32), lives: 1, stored: { records: {}, vault: {} }, blobs: new Map() };
  const nodes = deployment.peers.map(({ id, publicKey }) => ({
    node: id,
    scenario: 'small',
    publicKey: toHex(publicKey),
    takenAtMs: Date.now() - 7_200_000,
    copy,
  }));
  writeBackup('one', nodes.slice(0, 1));
  writeBackup('rest', nodes.slice(1));
  const of = (folders: readonly string[], hours = 24): string =>
    told(checkBackups(deployment, folders, hours * hourUs));
  expect(of(['one', 'rest'])).toMatch(/^passed/u);
  expect(of(['one', 'rest'], 1)).toMatch(/^failed: one is older/u);
  expect(of(['rest'])).toMatch(/^failed: no backup holds aggregator-00/u);
  writeBackup('renamed', [{ ...nodes[0]!, scenario: 'another' }]);
  expect(of(['renamed', 'rest'])).toMatch(/^failed: no backup holds aggregator-00/u);
  writeBackup('later', [{ ...nodes[0]!, takenAtMs: Date.now() + 7_200_000 }]);
  expect(of(['later', 'rest'])).toMatch(/^failed: later is later than/u);

  const roles = new Map(deployment.loaded.registry.roles);
  const { recovery: _, ...withoutRule } = roles.get('aggregator')!;
  const registry = { ...deployment.loaded.registry, roles: roles.set('aggregator', withoutRule) };
  const mixed = { ...deployment, loaded: { ...deployment.loaded, registry } };
  expect([checkRecovery(deployment), checkRecovery(mixed)].map(({ status }) => status)).toEqual(['passed', 'failed']);
  expect([['rest'], ['one'], []].map((folders) => checkBackups(mixed, folders, 24 * hourUs).status)).toEqual([
    'passed',
    'failed',
    'unchecked',
  ]);
  expect(checkBackups({ ...mixed, peers: mixed.peers.slice(0, 3) }, [], hourUs).status).toBe('passed');
  chmodSync('rest', 0o755);
  appendFileSync('one/aggregator-00.cbor', 'x');
  expect(of(['one', 'rest'])).toMatch(/^failed.*is damaged.*other users may enter/u);
});

test('a soak must be flat, long enough, of this code, and of every deployed role under faults', async () => {
  await deployed();
  const [deployment, folder, roles] = [
    await read('net'),
    temporaryFolder(),
    ['aggregator', 'bootstrap', 'client', 'worker'],
  ];
  const of = (soak: string): Outcome => checkSoak(deployment, soak, 2 * hourUs);
  expect(told(of(folder))).toMatch(/^failed.*holds no verdict/u);
  expect(
    [{}, { verdict: 'inconclusive' } as const, { seconds: 7_199 }, { code: 'another' }].map(
      (changes) => of(writeSoak(folder, roles, changes)).status,
    ),
  ).toEqual(['passed', 'failed', 'failed', 'failed']);
  expect(told(of(writeSoak(folder, ['gossiper', ...roles.slice(1)])))).toBe(
    'failed: the soak judged no aggregator in a network with faults',
  );
  expect(told(of(writeSoak(folder, roles, {}, 0)))).toMatch(/^failed: the soak judged no aggregator, bootstrap/u);
});

test('a soak vouches for a role of the user only as it was then', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(
    join(folder, 'own.ts'),
    `import { protocol, role } from 'orrery';
export default role('steady', {
  protocol: protocol('ticking', { messages: { Tick: {} }, observations: { ticked: {} } }),
  start: (node) => node.every('100ms', 'tick'),
  timers: { tick: (node) => node.observe('ticked', {}) },
});
`,
  );
  const words = {
    name: 'own',
    roles: { steady: 'own.ts' },
    nodes: { steady: 2 },
    expect: [{ sometimes: 'ticked' }],
  };
  writeFileSync(join(folder, 'own.yaml'), JSON.stringify(words));
  await orreryHere('soak own.yaml --seed 1 --for 5s --fault-every off --out soak'.split(' '), { folder });
  const {
    networks: [network],
  } = JSON.parse(readFileSync('soak/verdict.json', 'utf8')) as SoakVerdict;
  writeSoak('soak', ['steady'], { networks: [{ ...network!, name: 'steady', faults: 70 }] });
  const checked = async (out: string): Promise<string> => {
    const { exitCode, stderr } = await orrery(`deploy own.yaml --target systemd --out ${out}`);
    expect(exitCode, stderr).toBe(0);
    return told(checkSoak(await read(out), 'soak', 2 * hourUs));
  };
  expect(await checked('before')).toMatch(/^passed/u);
  // One process reads a module only once, so the changed role gets another file.
  copyFileSync('own.ts', 'changed.ts');
  edit('changed.ts', '100ms', '200ms');
  edit('own.yaml', 'own.ts', 'changed.ts');
  expect(await checked('after')).toBe('failed: the soak did not run this version of steady');
});

test.skipIf(!hasSshKeygen)(
  'a release must be signed by the given key, and be what is installed (needs ssh-keygen)',
  () => {
    const { folder, release, keyFile, installed } = signedRelease();
    expect(told(checkRelease(release, keyFile, installed))).toMatch(/^passed.*1\.0\.0/u);
    expect(told(checkRelease(release, makeSshKey(join(folder, 'other')), installed))).toMatch(/^failed.*did not sign/u);
    appendFileSync(join(installed, 'dist/index.js'), 'x');
    expect(told(checkRelease(release, keyFile, installed))).toMatch(/^failed.*dist\/index\.js/u);
  },
);

test('what was not checked blocks a launch, until a waiver gives a reason', async () => {
  await deployed();
  const { exitCode, stdout } = await orrery('ready net --seeds 1 --json');
  const { checks: results, ...counts } = JSON.parse(stdout) as { checks: CheckResult[] };
  expect({ exitCode, ...counts }).toEqual({
    exitCode: 20,
    ready: 'no-go',
    passed: 9,
    failed: 1,
    unchecked: 6,
    waived: 0,
  });
  expect(Array.from(pageOf('launch').matchAll(/^\| `([a-z-]+)` \|/gmu), ([, name]) => name)).toEqual(
    results.map(({ name }) => name),
  );
  const waivers = results
    .filter(({ status }) => status !== 'passed')
    .flatMap(({ name }) => ['--waive', `${name}=a pilot`]);
  const waived = await orrery('ready net --seeds 1', ...waivers);
  expect(waived.exitCode).toBe(0);
  expect(waived.stdout).toMatch(
    /^waived +soak +no soak was named\n +waiver: a pilot$.*^ready=go passed=9 failed=0 unchecked=0 waived=7\n$/msu,
  );
  const vacuous = await orrery('ready net --seeds 1 --set', 'expect=[{ sometimes: equivocation-proved }]', ...waivers);
  expect(vacuous).toMatchObject({ exitCode: 20, stdout: expect.stringContaining('seed 1 ends as vacuous') });
  mkdirSync('empty');
  for (const line of [
    'net --waive soak=',
    'net --waive configuration=x',
    'net --backup-age soon',
    'empty',
    'nowhere',
  ]) {
    expect((await orrery(`ready ${line}`)).exitCode, line).toBe(2);
  }
  setting('set: [training.rounds=2]')();
  const split = await orrery('ready net', ...waivers);
  expect(split).toMatchObject({
    exitCode: 20,
    stdout: expect.stringMatching(/another scenario.*ready=no-go passed=0/su),
  });
});
