/** `orrery status`: a line for each node that answers, and words for each that does not. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { engine } from '../../../../src/cli/built-in-engine.ts';
import { beginJournal } from '../../../../src/live/node/storage/journals.ts';
import { freePort } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { orrery } from '../../console.ts';

const token = 'a-token-that-nobody-guesses';

const answer = {
  node: 'worker-03',
  role: 'worker',
  scenario: 'calm',
  run: '0123456789ab',
  phase: 'living',
  life: 0,
  states: ['training'],
  round: 3,
  peersConnected: 4,
  mailbox: 0,
  lastStep: new Date().toISOString(),
  addresses: [],
  reachable: true,
};

/** A control server that answers whoever shows the token. */
async function someNode(ports: readonly number[] = [0]): Promise<string> {
  const server = createServer(({ headers, url }, response) => {
    const isRight = headers.authorization === `Bearer ${token}` && url === '/v1/status';
    response.writeHead(isRight ? 200 : 401).end(JSON.stringify(answer));
  });
  await listeningAtOneOf(server, ports);
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Listens at the first port that nobody has. */
async function listeningAtOneOf(server: Server, ports: readonly number[]): Promise<void> {
  for (const port of ports) {
    const isFree = await new Promise<boolean>((resolve) => {
      server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true));
    });
    if (isFree) return;
  }
  throw new Error(`none of the ports ${ports.join(', ')} is free`);
}

it('asks the nodes of a deployment, with its token', async () => {
  const folder = temporaryFolder();
  const address = await someNode();
  mkdirSync(join(folder, 'keys'));
  writeFileSync(join(folder, 'keys', 'control.token'), token, { mode: 0o600 });
  mkdirSync(join(folder, '127.0.0.1', 'worker-03'), { recursive: true });
  const words = { id: 'worker-03', roster: '../roster.json', control: address };
  writeFileSync(join(folder, '127.0.0.1', 'worker-03', 'node.yaml'), JSON.stringify(words));
  const shown = await orrery(['status', folder]);
  expect(shown).toMatchObject({ exitCode: 0, words: [] });
  expect(shown.results).toEqual([
    expect.stringMatching(
      /^worker-03 +worker +living \(training\) +round 3 +4 peers +0 inputs waiting +last step \d+\.\d s ago +Orrery 0\.1\.0$/u,
    ),
  ]);
  expect(JSON.parse((await orrery(['status', '--json', folder])).results[0]!)).toEqual(answer);

  writeFileSync(join(folder, 'compose.yaml'), `services: { client-00: { ports: ["${address}:7070"] }, worker-00: {} }`);
  expect((await orrery(['status', folder])).results).toHaveLength(1);
});

it('reaches ports that browsers keep away from', async () => {
  const address = await someNode([6000, 5060, 5061, 4190, 6566, 6665, 6666, 10_080]);
  const file = join(temporaryFolder(), 'token');
  writeFileSync(file, token, { mode: 0o600 });
  expect(await orrery(['status', address, '--token-file', file])).toMatchObject({ exitCode: 0, words: [] });
});

it('tells nodes that have finished from those that do not answer, and names both', async () => {
  const folder = temporaryFolder();
  const nobody = `127.0.0.1:${await freePort()}`;
  const nodes = { 'client-00': 'finished', 'client-01': 'crashed', 'worker-00': undefined } as const;
  for (const [id, how] of Object.entries(nodes)) {
    mkdirSync(join(folder, id));
    writeFileSync(
      join(folder, id, 'node.yaml'),
      JSON.stringify({ id, roster: '../roster.json', control: nobody, data: 'data' }),
    );
    const journal = beginJournal(join(folder, id, 'data'), 0, { fsync: false });
    journal.append({ entry: 'rejected', reason: 'late' });
    if (how !== undefined) journal.append({ entry: 'end', how, words: how === 'crashed' ? 'its disk is full' : '' });
    journal.close();
  }
  const shown = await orrery(['status', folder]);
  expect(shown.results.map((line) => line.split(/ {2,}/u))).toEqual([
    ['client-00', 'client', 'finished'],
    ['client-01', 'client', 'crashed: its disk is full'],
  ]);
  expect(shown).toMatchObject({ exitCode: 20, words: [`worker-00 at http://${nobody} does not answer: ECONNREFUSED`] });
  const { exitCode, results } = await orrery(['status', '--json', join(folder, 'client-00')]);
  expect({ exitCode, said: results.map((line) => JSON.parse(line)) }).toEqual({
    exitCode: 0,
    said: [{ node: 'client-00', role: 'client', phase: 'finished', words: '' }],
  });
});

it('says how to reach the nodes of a cluster, and shows nobody here their token', async () => {
  const folder = join(temporaryFolder(), 'calm');
  const deploy = [
    'deploy',
    'scenarios/calm.yaml',
    '--target',
    'kubernetes',
    '--image',
    'registry.example.org/node:1',
    '--out',
    folder,
  ];
  expect(await orrery(deploy, engine)).toMatchObject({ exitCode: 0 });
  const { exitCode, words } = await orrery(['status', folder]);
  expect(exitCode).toBe(2);
  expect(words).toEqual([expect.stringContaining(`forward the port of one, as ${join(folder, 'README.txt')} shows`)]);
});

it('names whoever does not answer, or wants to see a token', async () => {
  const address = await someNode();
  const nobody = `127.0.0.1:${await freePort()}`;
  const { exitCode, results, words } = await orrery(['status', nobody, address]);
  expect({ exitCode, results, words }).toEqual({
    exitCode: 20,
    results: [],
    words: [
      `http://${nobody} does not answer: ECONNREFUSED`,
      `http://${address} requires a token: give its file with --token-file`,
    ],
  });
  expect(await orrery(['status', 'nowhere'])).toEqual({
    exitCode: 2,
    results: [],
    words: ['orrery: nowhere is neither an address such as 127.0.0.1:7070 nor the folder of a deployment'],
  });
  expect(await orrery(['status', '127.0.0.256:7070'])).toMatchObject({ exitCode: 2 });
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'node.yaml'), 'roster: roster.yaml\nid: worker-00\ncontrol: 127.0.0.256:7070\n');
  expect(await orrery(['status', folder])).toMatchObject({
    exitCode: 20,
    words: [expect.stringContaining('has a malformed address')],
  });
});
