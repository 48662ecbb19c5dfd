/** The code of a bundle runs only while its owner's installation holds. A function stands in for the processes. */

import { beforeAll, expect, test, vi } from 'vitest';
import * as svm from '../../../../examples/own-model/linear-svm.ts';
import { peer } from '../../../../src/actors/peers/peer.ts';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { restoreStorage } from '../../../../src/kernel/storage/recovery.ts';
import { registerModule } from '../../../../src/kernel/user-code/modules.ts';
import { runWithProgram, type ProgramRequest } from '../../../../src/kernel/user-code/programs.ts';
import { startBackend } from '../../../../src/ml/backend.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { peerTasks } from '../../../../src/protocols/peers/training/tasks.ts';
import { plantsTable, tarOf } from '../../../support/networks/bundles.ts';
import { WorkNetwork } from '../../../support/networks/work-network.ts';

beforeAll(() => startBackend());

const first = { 'train.py': 'first', 'models/svm.ts': '' };
const second = { ...first, 'train.py': 'second' };

/** Ann has distributed a table to Bob, and sent him a bundle. Each peer's trainer has the peer's name as its command. */
class Deployment extends WorkNetwork {
  /** The command and the text of train.py, for each call of a program. */
  readonly calls: string[] = [];
  readonly acts = vi.spyOn(this.vault, 'run');
  readonly digest: string;

  constructor() {
    super('ann', ['bob']);
    const csv = this.blobs.write(new TextEncoder().encode(plantsTable));
    this.ask('ann', 'dataset.distribute', { csv, peers: ['bob'] });
    this.digest = this.send(first);
  }

  get stops(): number {
    return this.acts.mock.calls.filter(([command], at) =>
      this.vault.clearsCompute(command, this.acts.mock.results[at]!.value),
    ).length;
  }

  send(files: Record<string, string>, name = 'code'): string {
    return this.ask('ann', 'bundle.send', { peer: 'bob', name, tar: this.blobs.write(tarOf(files)) })['root'] as string;
  }

  installAtAnn(files = first, entry: ValueMap = { trainer: 'ann' }): ValueMap {
    return this.ask('ann', 'bundle.install', { tar: this.blobs.write(tarOf(files)), ...entry });
  }

  override run(seconds: number, isDone?: () => boolean): void {
    // The base class calls this before the fields of this one exist.
    runWithProgram(
      (request) => this.answer(request()),
      () => super.run(seconds, isDone),
    );
  }

  answer({ head, body, packed }: ProgramRequest) {
    const text = new TextDecoder().decode(packed!.files.find(({ path }) => path === 'train.py')!.bytes);
    this.calls.push(`${packed!.command} ${text}`);
    if (head['call'] === 'task') return { head: {}, body: encode(this.computeTask(decode(body[0]!) as never)) };
    const reply = { tensors: [{ name: 'level', shape: [1] }], operations: 1, loss: 1, accuracy: 1 };
    return { head: reply, body: bytesOfFloats(Float32Array.of(Number(head['round'] ?? 0))) };
  }

  computeTask({ task, input, module }: { task: string; input: ValueMap; module: { path: string; digest: string } }) {
    registerModule(module.path, module.digest, svm);
    const blobs: Uint8Array[] = [];
    const write = (bytes: Uint8Array): BlobRef => (blobs.push(bytes), this.blobs.write(bytes));
    return { result: peerTasks.find(({ name }) => name === task)!.run(input, { ...this.blobs, write }), blobs };
  }

  /** Tries two rounds with a new model. Gives the status, and the calls of Bob's trainer. */
  train(model = 'trainer') {
    this.ask('ann', 'training.stop');
    this.calls.length = 0;
    this.ask('ann', 'training.start', { model, rounds: 2, fresh: true });
    this.run(1);
    const { round, problem } = this.ask('ann', 'training.status');
    return { round, problem, ofBob: [...new Set(this.calls.filter((call) => call.startsWith('bob')))] };
  }
}

function installed(): Deployment {
  const network = new Deployment();
  network.installAtAnn();
  network.ask('bob', 'bundle.install', { digest: network.digest, trainer: 'bob' });
  return network;
}

const trainedWith = (text: string) => ({ round: 2, problem: null, ofBob: [`bob ${text}`] });
const refusedWith = (words: string) => ({ round: 0, problem: expect.stringContaining(words), ofBob: [] });

test('a bundle runs only once it is installed, and the waiting training then goes on', () => {
  const network = new Deployment();
  const { digest } = network;
  expect(network.installAtAnn()).toEqual({ model: 'trainer', digest, peer: null, runs: 'ann', state: 'ready' });
  expect(network.train()).toEqual(refusedWith(`must run: orrery peer bundle install ${digest} --trainer COMMAND`));

  network.ask('bob', 'bundle.install', { digest, trainer: 'bob' });
  expect(network.calls).not.toContain('bob first');
  network.run(3);
  expect(network.ask('ann', 'training.status')).toMatchObject({ phase: 'finished', problem: null });
  expect(network.calls).toContain('bob first');
  expect(network.ask('bob', 'work.status')['installed']).toEqual([
    { model: 'trainer', digest, peer: 'ann', runs: 'bob', state: 'ready' },
  ]);
});

test('a command whose script the bundle lacks is refused, and the earlier installation stays', () => {
  const network = installed();
  const install = (trainer: string): ValueMap =>
    network.ask('bob', 'bundle.install', { digest: network.digest, trainer });
  expect(() => install('python3 trian.py')).toThrow(
    'runs trian.py, which the bundle lacks: name one of its files, such as train.py',
  );
  for (const trainer of [
    'python3 train',
    'A=1 /usr/bin/python3.11 -u src/train.py --fast',
    './train.sh',
    'sh run.sh && x',
  ]) {
    expect(() => install(trainer), trainer).toThrow('which the bundle lacks');
  }
  expect(network.train()).toEqual(trainedWith('first'));

  const possible = [
    'python3 -u ./train.py --out new.py',
    'python3 -m train',
    'python3 models',
    'python3 /elsewhere/train.py',
    'python3 "$SCRIPT"',
    'node models/svm',
    'cd models && node svm.ts',
    'python3 old.py || python3 train.py',
    'touch new.py && python3 train.py',
  ];
  for (const trainer of possible) expect(install(trainer), trainer).toMatchObject({ state: 'ready' });
});

test('an installation outlasts a restart, and so does its withdrawal', () => {
  const network = installed();
  network.start('bob');
  expect(network.train()).toEqual(trainedWith('first'));
  expect(network.stops).toBe(0);

  network.ask('bob', 'bundle.uninstall', { model: network.digest });
  expect(network.stops).toBe(1);
  expect(network.train()).toEqual(refusedWith('has not installed the bundle'));
  network.start('bob');
  expect(network.train()).toEqual(refusedWith('has not installed the bundle'));
});

test('a backup does not bring back an installation, which its owner may have withdrawn since', () => {
  const stored = Object.entries(installed().disks['bob']!).map(([key, record]) => [`work/${key}`, record]);
  const backup = { records: Object.fromEntries(stored), vault: {} };
  const { records } = restoreStorage(peer.recovery!, backup, { atUs: 0, rewinds: false });
  expect(backup.records).toHaveProperty(['work/installed/trainer']);
  expect(records).not.toHaveProperty(['work/installed/trainer']);
});

test('neither version of a changed bundle runs until the owner installs the new digest', () => {
  const network = installed();
  network.send(first);
  expect([network.train(), network.stops]).toEqual([trainedWith('first'), 0]);

  const digest = network.send(second);
  expect(network.stops).toBe(1);
  const refusal = refusedWith(`has changed, so the peer's owner must run: orrery peer bundle install ${digest}`);
  expect(network.train()).toEqual(refusal);
  expect(network.ask('bob', 'work.status')).toMatchObject({ installed: [{ state: 'changed' }] });
  expect(() => network.ask('bob', 'bundle.install', { digest: network.digest, trainer: 'bob' })).toThrow('no received');

  network.installAtAnn(second);
  expect(() => network.ask('ann', 'training.start')).toThrow('running');
  network.ask('ann', 'training.stop');
  expect(() => network.ask('ann', 'training.start')).toThrow('began with other code');
  network.start('bob');
  expect(network.train()).toEqual(refusal);
  network.ask('bob', 'bundle.install', { digest, trainer: 'bob' });
  expect(network.train()).toEqual(trainedWith('second'));
});

test('a worker does not train with another bundle than its coordinator', () => {
  const network = installed();
  const { digest } = network.installAtAnn(second);
  expect(network.train()).toEqual(refusedWith(`it lacks the bundle ${digest}`));
  network.send(second, 'other');
  expect(network.train()).toEqual(refusedWith(`orrery peer bundle install ${digest}`));
});

test('a stored archive that was exchanged does not run', () => {
  const network = installed();
  const { value } = network.disks['bob']!['installed/trainer'] as { value: object };
  Object.assign(value, { archive: network.blobs.write(tarOf(second)) });
  network.start('bob');
  expect(network.train()).toEqual(refusedWith('does not have the installed digest'));
});

test.each([
  ['the bundle', (network: Deployment) => network.ask('bob', 'bundle.remove', { peer: 'ann', name: 'code' })],
  ['its sender', (network: Deployment) => ((network.names = ['bob']), network.start('bob'))],
])('removing %s withdraws the installation', (_, remove) => {
  const network = installed();
  remove(network);
  network.run(1);
  expect(network.ask('bob', 'work.status')).not.toHaveProperty('installed');
  expect([network.disks['bob']!['installed/trainer'], network.stops]).toEqual([undefined, 1]);
});

test.each([
  [
    'the bundle',
    (network: Deployment) => {
      const remove = () => network.ask('bob', 'bundle.remove', { peer: 'ann', name: 'code' });
      expect(remove).toThrow('could not be saved');
      expect(network.ask('bob', 'bundle.get', { peer: 'ann', name: 'code' })['root']).toBe(network.digest);
    },
  ],
  ['its sender', (network: Deployment) => ((network.names = ['bob']), network.start('bob'))],
])('a withdrawal that was not saved at the removal of %s is saved later', (_, remove) => {
  const network = installed();
  network.fullDisks.add('bob');
  remove(network);
  network.run(6);
  expect(network.ask('bob', 'work.status')).not.toHaveProperty('installed');
  expect(network.disks['bob']!['installed/trainer']).toBeDefined();

  network.fullDisks.clear();
  network.run(6);
  expect(network.disks['bob']!['installed/trainer']).toBeUndefined();
});

test('a repeated withdrawal spares a new installation of the same model', () => {
  const network = installed();
  network.fullDisks.add('bob');
  expect(() => network.ask('bob', 'bundle.uninstall', { model: 'trainer' })).toThrow('could not be saved');
  network.fullDisks.clear();
  network.ask('bob', 'bundle.install', { digest: network.digest, trainer: 'bob' });
  network.run(6);
  expect(network.disks['bob']!['installed/trainer']).toBeDefined();
});

test('a coordinator that withdraws its installation within a round runs no further code', () => {
  const network = installed();
  network.ask('ann', 'training.start', { model: 'trainer' });
  network.latencyMs['bob'] = 500;
  network.run(0.3);
  network.ask('ann', 'bundle.uninstall', { model: 'trainer' });
  network.calls.length = 0;
  network.run(3);
  expect(network.calls).not.toContain('ann first');
  expect(network.ask('ann', 'training.status')).toMatchObject({ phase: 'stopped', round: 0 });
});

test('an installation that could not be saved does not hold', () => {
  const network = new Deployment();
  network.installAtAnn();
  network.fullDisks.add('bob');
  expect(() => network.ask('bob', 'bundle.install', { digest: network.digest, trainer: 'bob' })).toThrow(
    'not installed',
  );
  expect(network.train()).toEqual(refusedWith('has not installed the bundle'));
});

test('a model of a bundle has the name of its file, and learns', () => {
  const network = new Deployment();
  network.installAtAnn(first, { model: './models/svm.ts' });
  expect(network.train('svm')).toEqual(refusedWith(`${network.digest} --model FILE`));
  network.ask('bob', 'bundle.install', { digest: network.digest, model: 'models/svm.ts' });
  expect(network.train('svm')).toMatchObject({ round: 2, problem: null });
  expect(network.ask('ann', 'model.get')['parameters']).toBe(9);
  const { curve } = network.ask('ann', 'training.status') as { curve: { accuracy: number }[] };
  expect(curve.at(-1)!.accuracy).toBeGreaterThan(0.8);
});

test.each([
  [{}, 'give either `trainer`'],
  [{ trainer: 'x', model: 'svm.ts' }, 'give either `trainer`'],
  [{ model: 'train.py' }, 'train.py is none'],
  [{ model: 'svm.ts' }, 'has no file svm.ts, but models/svm.ts'],
  [{ model: '../models/svm.ts' }, 'has no file'],
  [{ model: 'mlp.ts' }, 'rename mlp.ts'],
  [{ trainer: 'x', digest: '0'.repeat(64) }, 'no received bundle has this digest'],
  [{ trainer: 'x', digest: 'cf069ea9' }, 'invalid input'],
  [{ trainer: 'x', tar: second }, 'the archive has another digest'],
  [{ trainer: 'x', tar: { '../up': '' } }, 'a path is absolute or contains ".."'],
])('the installation %j is declined', (input: { tar?: Record<string, string> }, why) => {
  const network = new Deployment();
  const tar = input.tar && { tar: network.blobs.write(tarOf(input.tar)) };
  expect(() => network.ask('bob', 'bundle.install', { digest: network.digest, ...input, ...tar } as never)).toThrow(
    why,
  );
  expect(() => network.ask('bob', 'bundle.install', { trainer: 'x' })).toThrow('give the `digest`');
  expect(() => network.ask('bob', 'bundle.uninstall', { model: 'trainer' })).toThrow('no bundle is installed');
});

test('neither the calls of a scenario nor the control API of a node can install', () => {
  expect(Object.keys(peer.hostedOperations!).filter((name) => name.includes('install'))).toEqual(['bundle.uninstall']);
});
