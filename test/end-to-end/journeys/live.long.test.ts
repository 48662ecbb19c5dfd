/** Journeys from the package with live nodes on loopback. Each title begins with the name of its system. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { patiently } from '../../support/patience.ts';
import { freePorts, freeRange } from '../../support/ports.ts';
import { randomBytes } from '../../support/random.ts';
import { expectToRecogniseFruit, fruitTable } from './fruit.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

/** Milliseconds between two questions to a node. */
const interval = 500;

test('peers: a guest follows an invitation, and each reads the line of the other', async () => {
  const user = createUser();
  const alice = user.start('chat --data alice --listen 127.0.0.1:0');
  const bob = user.start(`chat ${await alice.waitFor(/'(ws:.+)'/u)} --data bob --listen 127.0.0.1:0`);
  await bob.waitFor(/ is here\./u);
  bob.input.write('Grüße, Alice\n');
  expect(await alice.waitFor(/^\w+> (.+)\n/mu)).toBe('Grüße, Alice');
  alice.input.end('Goodbye, Bob\n');
  expect(await bob.waitFor(/^\w+> (.+)\n/mu)).toBe('Goodbye, Bob');
  expect(await Promise.all([alice.ended, bob.ended])).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
});

test('tunnels: bytes reach a target and return as server-sent events, under a self-signed certificate', async () => {
  const user = createUser();
  const echo = createServer((request, response) => request.pipe(response));
  onTestFinished(() => echo.close().closeAllConnections());
  await once(echo.listen(0, '127.0.0.1'), 'listening');
  const target = (echo.address() as AddressInfo).port;
  const [serverPort, clientPort] = await freePorts(2);
  await user.run(`tunnel init ends --carriers sse --target ${target} --port ${serverPort} --listen ${clientPort}`);

  // A busy machine must not look like a silent route.
  const configure = (file: string, values: object): void => user.write(file, { ...parse(user.read(file)), ...values });
  configure('ends/server/tunnel.yaml', { giveUpAfter: '10m' });
  configure('ends/client/tunnel.yaml', { giveUpAfter: '10m', silenceFloor: '1m' });

  await user.start('tunnel serve ends/server').waitFor(/^target=/mu);
  await user.start('tunnel connect ends/client').waitFor(/^listen=/mu);
  const body = randomBytes(20_000).toString('hex');
  expect(await (await fetch(`http://127.0.0.1:${clientPort}`, { method: 'POST', body })).text()).toBe(body);
});

test('chain: a transfer arrives, and the new balance is verified from the genesis', async () => {
  const user = createUser();
  await user.run('chain init --validators 1 --account alice=5000 --account bob=70');
  await user.start(`chain start --port ${await freeRange(2)}`).waitFor(/validator-00 is process/u);
  await user.run('chain transfer bob 123 --from alice --timeout 400');
  const account = await readChain(user, 'chain account bob --checkpoint chain/genesis.json');
  expect(account).toMatchObject({ balance: '193' });
});

test('market: a stranger joins an open network, and trains a posted table into a model that predicts', async () => {
  const user = createUser();
  // No deadline passes, however slow the machine is.
  const deadlines = ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map((name) => `${name}Blocks=10000`);
  const rules = [...deadlines, 'beaconMembers=2', 'probationLeases=0'].map((rule) => `--set ledger.market.${rule}`);
  await user.run(`chain init --market --validators 1 --set nodes.provider=0 --set nodes.auditor=2 ${rules.join(' ')}`);
  await user.run(`deploy chain/chain.yaml --target systemd --out chain --port ${await freeRange(8)}`);
  for (const id of ['validator-00', 'auditor-00', 'auditor-01', 'requester-00']) {
    await user.startShared(`node --config chain/127.0.0.1/${id}/node.yaml`).waitFor(/status, health/u);
  }
  const [address] = parse(user.read('chain/127.0.0.1/validator-00/node.yaml')).announce;
  const requester = readControlUrl(user, 'chain', 'requester-00');
  await expect.poll(async () => (await fetch(`${requester}/readyz`)).status, { ...patiently, interval }).toBe(200);

  const join = `market join chain/genesis.json ${address} --net ada --listen /ip4/127.0.0.1/tcp/0 --timeout 400`;
  await user.start(join).waitFor(/Waiting for \d+/u);
  await user.run('chain transfer ada/wallets/provider.wallet 1001000 --from founder --timeout 400');

  user.write('fruit.csv', fruitTable);
  const job = 'fruit.csv --label kind --layers 8 --steps 100 --name fruit';
  await user.run(`market post ${job} --queue --life-blocks 10000 --timeout 400`);
  await readChain(user, 'market model fruit --checkpoint chain/genesis.json');
  expectToRecogniseFruit(user, 'model.safetensors');
});

test('mesh: a text crosses a third phone to its recipient', async () => {
  const user = createUser();
  await deploy(user, { nodes: { phone: 3 }, mesh: { neighbours: 'line' } }, ['phone-00', 'phone-01', 'phone-02']);
  await expectToDeliver(user, 'phone-00', 'phone-02');
});

test('mixnet: a text crosses three mixes to its recipient', async () => {
  const user = createUser();
  const scenario = {
    nodes: { 'mix-directory': 1, mix: 3, 'mix-client': 2 },
    machines: [['mix-00', 'mix-01', 'mix-02', 'mix-directory-00']],
    mixnet: { sendEvery: '1s', loopEvery: '10s', mixLoopEvery: '10s', patience: '20s' },
  };
  await deploy(user, scenario, ['mix-00', 'mix-client-00', 'mix-client-01']);
  await expectToDeliver(user, 'mix-client-00', 'mix-client-01');
});

function readControlUrl(user: User, network: string, node: string): string {
  return `http://${parse(user.read(`${network}/127.0.0.1/${node}/node.yaml`)).control}`;
}

/** A reading command gives a validator only a few seconds, so it is repeated while none is available. */
async function readChain(user: User, line: string): Promise<unknown> {
  const { exitCode, stdout, stderr } = await vi.waitFor(
    async () => {
      const end = await user.attempt(`${line} --json`);
      expect(end.stdout).not.toMatch(/"error": ?"unavailable"/u);
      return end;
    },
    { ...patiently, interval },
  );
  expect(exitCode, stderr + stdout).toBe(0);
  return JSON.parse(stdout);
}

/**
 * Deploys a scenario into the folder `net`, and starts its machines. Each goes by the id of its first node. The last one
 * has a process of its own.
 */
async function deploy(user: User, scenario: object, machines: readonly string[]): Promise<void> {
  user.write('own.yaml', { name: 'own', ...scenario });
  await user.run(`deploy own.yaml --target systemd --out net --port ${await freeRange(12)}`);
  const lines = machines.map((id) => `node --config net/127.0.0.1/${id}/node.yaml`);
  const running = [...lines.slice(0, -1).map((line) => user.startShared(line)), user.start(lines.at(-1)!)];
  await Promise.all(running.map(({ waitFor }) => waitFor(/status, health/u)));
}

/** Calls an operation of a deployed node, and returns its result. */
async function call(user: User, node: string, operation: string, input: object) {
  const response = await fetch(`${readControlUrl(user, 'net', node)}/v1/operations/${operation}`, {
    method: 'POST',
    headers: { authorization: `Bearer ${user.read('net/keys/control.token')}`, 'content-type': 'application/json' },
    body: JSON.stringify(input),
  });
  const answer = await response.text();
  expect(response.status, answer).toBe(200);
  return JSON.parse(answer).result;
}

async function expectToDeliver(user: User, from: string, to: string): Promise<void> {
  const text = 'Meet me at noon. Grüße';
  // A node declines or times out until it has learned the keys of the others.
  await vi.waitFor(() => call(user, from, 'send', { to, text }), { ...patiently, interval });
  const received = await vi.waitFor(async () => (await call(user, to, 'receive', {})).messages[0].text, {
    ...patiently,
    interval,
  });
  expect(received).toEqual({ $bytes: Buffer.from(text).toString('hex') });
}
