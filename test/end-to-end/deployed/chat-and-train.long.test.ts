/** With the packed package in an empty folder: users chat and train on one machine each, simulated and deployed. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { parse } from 'yaml';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { NodeProcess } from '../node-process.ts';
import { orrery } from '../orrery-process.ts';
import { command, type Project } from './compare.ts';
import { linkPackage } from './packed-package.ts';

const scenario = `name: chat-and-train
nodes: { bootstrap: 1, aggregator: 1, client: 1, worker: 2, peer: 2 }
training: { dataset: digits, model: mlp, hidden: 8, rounds: 3, localSteps: 4, quorum: 100%, roundTimeout: 10m }
machines:
  - { peer: all, worker: all }
  - { aggregator: 0, bootstrap: 0, client: 0 }
expect:
  - eventually: training finished
`;

const sets = (...values: string[]): string[] => values.flatMap((value) => ['--set', value]);

/** One process of the deployment, as its user sees it. */
class Machine {
  readonly process: NodeProcess;
  readonly #address: string;
  readonly #token: string;

  constructor({ folder, release }: Project, first: string, ...flags: string[]) {
    const config = `net/127.0.0.1/${first}/node`;
    this.#address = `http://${parse(readFileSync(join(folder, `${config}.yaml`), 'utf8')).control}`;
    this.#token = readFileSync(join(folder, 'net/keys/control.token'), 'utf8');
    this.process = new NodeProcess(folder, config, flags, {}, release);
    onTestFinished(async () => void (await this.process.signal('SIGKILL')));
  }

  async ready(): Promise<this> {
    await this.process.says(({ message }) => message.startsWith('status, health'));
    await vi.waitUntil(async () => (await fetch(`${this.#address}/readyz`)).ok, patiently);
    return this;
  }

  async ask(path: string, method = 'GET', input?: object) {
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json' };
    const answer = await fetch(this.#address + path, {
      method,
      headers,
      ...(input && { body: JSON.stringify(input) }),
    });
    const text = await answer.text();
    assert(answer.ok, `${path}: ${text}`);
    return JSON.parse(text);
  }

  async call(name: string, input: object = {}) {
    return (await this.ask(`/v1/operations/${name}`, 'POST', input)).result;
  }

  async reads(text: string): Promise<void> {
    const received = async (): Promise<{ text: string }[]> => (await this.call('chat.receive')).messages;
    await vi.waitUntil(async () => (await received()).some((one) => one.text === text), {
      ...patiently,
      interval: 500,
    });
  }
}

test('a peer and a worker share a process, its end and its return', async () => {
  const folder = temporaryFolder();
  const project = { folder, release: linkPackage(folder) };
  writeFileSync(join(folder, 'both.yaml'), scenario);

  const chatting = sets(
    'chat={ groups: 1, messages: 2, every: 50ms }',
    'expect=[{ eventually: every chat message reaches every member }]',
  );
  const killing = sets('faults=[{ id: crash, at: { observe: chat-sent }, kill: { peer: 1..1 }, restart: 1s }]');
  await command(project, 'run', 'both.yaml', ...chatting, ...killing, '--out', 'simulated', '--no-report', '--quiet');
  const { stdout: events } = await orrery(['export', 'simulated', '--format', 'jsonl', '--out', '-'], project);
  const killed = events.split('\n').filter((line) => line.includes('"world-killed"'));
  expect(killed.map((line) => JSON.parse(line).node)).toEqual(['peer-01', 'worker-01']);

  const port = String(await freeRange(10));
  await command(
    project,
    'deploy',
    'both.yaml',
    ...sets('sessions.identity=own'),
    '--target',
    'systemd',
    '--out',
    'net',
    '--port',
    port,
  );
  const [hub, ada, bob] = await Promise.all([
    new Machine(project, 'aggregator-00', '--start', 'demand', '--token-file', 'net/keys/control.token').ready(),
    new Machine(project, 'peer-00').ready(),
    new Machine(project, 'peer-01').ready(),
  ]);
  const [adasKey, bobsKey] = [(await ada.call('peers.list')).key, (await bob.call('peers.list')).key];
  await bob.call('keyExchange.accept', { peer: adasKey, name: 'ada', address: 'peer-00' });
  await ada.call('keyExchange.start', { peer: 'bob', key: bobsKey, address: 'peer-01' });
  const { chat } = await ada.call('chat.start', { peers: ['bob'] });
  await ada.call('chat.send', { chat, text: 'Shall we train? Grüße' });
  await bob.reads('Shall we train? Grüße');

  await bob.process.signal('SIGKILL');
  const { stdout, stderr } = await orrery(['status', 'net'], project);
  expect(stderr.match(/^\S+(?= at .* does not answer)/gmu)).toEqual(['peer-01', 'worker-01']);
  expect(stdout.match(/^\S+/gmu)).toEqual(['aggregator-00', 'bootstrap-00', 'client-00', 'peer-00', 'worker-00']);
  await ada.call('chat.send', { chat, text: 'Are you back?' });
  const back = await new Machine(project, 'peer-01').ready();
  expect((await back.ask('/v1/status')).members).toMatchObject([
    { node: 'peer-01', life: 1 },
    { node: 'worker-01', life: 1 },
  ]);

  await hub.ask('/v1/training', 'POST');
  await back.reads('Are you back?');
  await expect
    .poll(() => hub.ask('/v1/training'), { ...patiently, interval: 500 })
    .toMatchObject({ phase: 'finished', round: 3 });
  await back.call('chat.send', { chat, text: 'Trained.' });
  await ada.reads('Trained.');
  expect(JSON.stringify([ada, bob, back].map(({ process }) => process.lines))).not.toContain('Are you back');

  await command(project, 'backup', 'net', '--out', 'backup');
  expect(await Promise.all([hub, ada, back].map(({ process }) => process.signal('SIGTERM')))).toEqual([0, 0, 0]);
  const modelIn = (place: string): Buffer => readFileSync(join(folder, place, 'model.safetensors'));
  expect(readSafetensors(modelIn('net/127.0.0.1/aggregator-00/data/aggregator-00')).tensors).toEqual(
    readSafetensors(modelIn('simulated')).tensors,
  );
});
