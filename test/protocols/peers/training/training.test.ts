/** The six operations of learning, with failing and lying peers. */
import { beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import type { CurvePoint } from '../../../../src/actors/peers/work/state.ts';
import { predictorOf } from '../../../../src/apps/learning/cli/data/table-model.ts';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { deviceFailed, TaskRefused } from '../../../../src/kernel/node/tasks.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { startBackend } from '../../../../src/ml/backend.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { encodingIn } from '../../../../src/protocols/learning/training/provenance.ts';
import {
  bundlesAreAuthentic,
  onlyAuthorized,
  pausesHold,
  requestsEndOnce,
  roundsOnlyGrow,
} from '../../../../src/protocols/peers/training/invariants.ts';
import { inspectTask, nextModelTask } from '../../../../src/protocols/peers/training/tasks.ts';
import { signPacket, verifyPacket } from '../../../../src/protocols/peers/ueps/acts.ts';
import { session, WorkNetwork } from '../../../support/networks/work-network.ts';
import { observed } from '../../../support/simulations/observations.ts';

beforeAll(() => startBackend());

const rows = Array.from(
  { length: 100 },
  (_, row) => `${row % 2 === 0 ? 'cat' : 'dog'},${10 * (row % 2) + (row % 7)},${row % 5}`,
);
const table = new TextEncoder().encode(['pet,weight,age', ...rows].join('\n'));

function started(workers: readonly string[], rounds: number): WorkNetwork {
  const network = new WorkNetwork('ann', workers);
  network.ask('ann', 'dataset.distribute', { csv: network.blobs.write(table), label: 'pet', peers: workers });
  network.ask('ann', 'training.start', { rounds, rate: 0.5, timeoutSeconds: 3 });
  return network;
}

function statusAfter(network: WorkNetwork, seconds: number): ValueMap & { curve: CurvePoint[] } {
  network.run(seconds);
  return network.ask('ann', 'training.status') as never;
}

const modelOf = (network: WorkNetwork) =>
  readSafetensors(network.blobs.read(network.ask('ann', 'model.get')['safetensors'] as BlobRef));
const weightsOf = (network: WorkNetwork): number[] =>
  modelOf(network).tensors.flatMap(({ values }) => Array.from(values));

test('two nodes learn the built-in digits from a shard of two bundles', () => {
  const network = new WorkNetwork('ann', ['bob']);
  expect(network.ask('ann', 'dataset.distribute', { samples: 1_400 })).toMatchObject({
    samples: 1_400,
    features: 784,
    classes: 10,
    shards: [{ peer: 'bob', samples: 700, delivered: true }],
  });
  network.ask('ann', 'training.start');
  const { curve, phase } = statusAfter(network, 5);
  expect([phase, curve.length]).toEqual(['finished', 11]);
  expect(curve[0]!.accuracy).toBeLessThan(0.2);
  expect(curve[10]!.accuracy).toBeGreaterThan(0.8);
  expect(network.ask('bob', 'work.status')).toMatchObject({
    rounds: 10,
    samples: 7_000,
    bundles: [{}, { name: 'shard-1' }],
  });
  expect(network.ask('bob', 'model.get')).toMatchObject({ round: 9, parameters: 7_850 });
  expect(() => network.ask('ann', 'training.start', { layers: ['dense 1280', 'dense 10'] })).toThrow(
    'limit is 1000000',
  );
});

test('a model of layers learns, is continued, and gives way to another', () => {
  const network = started(['bob'], 1);
  const train = (choice: ValueMap) => {
    network.run(1);
    network.ask('ann', 'training.start', { rounds: 3, ...choice });
    const { round, parameters, curve } = statusAfter(network, 1);
    return [round, parameters, curve.at(-1)!.accuracy];
  };
  const layers = ['dense 4', 'tanh', 'dense 2'];
  expect(train({ layers })).toEqual([3, 22, 1]);
  expect(network.ask('bob', 'model.get')).toMatchObject({ parameters: 22 });
  expect(
    [{}, { layers }, { layers: ['dense 2'] }, { model: 'mlp' }, { hidden: 0 }].map((one) => train(one as ValueMap)),
  ).toEqual([
    [6, 22, 1],
    [9, 22, 1],
    [3, 6, 1],
    [3, 162, 1],
    [3, 6, 1],
  ]);
});

test.each([
  [{ model: 'trainer' }, 'has not allowed'],
  [{ model: 'other.ts' }, 'has not allowed'],
  [{ model: 'cnn', hidden: 3 }, 'only the model mlp'],
  [{ layers: ['dense 1000', 'dense 1000', 'dense 2'] }, 'take a smaller one'],
  [{ layers: ['dence 2'] }, 'dence'],
])('a training of %j is declined', (choice, why) => {
  const network = started(['bob'], 1);
  network.run(1);
  expect(() => network.ask('ann', 'training.start', choice)).toThrow(why);
});

test('a worker whose model has other tensors is left out', () => {
  const network = started(['bob'], 1);
  network.run(1);
  network.ask('ann', 'training.start', { layers: ['dense 2'] });
  const { value } = network.disks['ann']!['training'] as unknown as { value: { settings: { named: object } } };
  Object.assign(value.settings.named, { layout: '0'.repeat(64) });
  network.start('ann');
  expect(statusAfter(network, 1)).toMatchObject({ round: 0, problem: expect.stringContaining('other tensors') });
});

test('the model of a table names its classes and features', () => {
  const network = started(['bob'], 5);
  expect(statusAfter(network, 1).curve.at(-1)).toMatchObject({ round: 5, accuracy: 1, updates: 2 });
  expect(JSON.parse(modelOf(network).metadata['data']!)).toMatchObject({
    classes: ['cat', 'dog'],
    features: [{ column: 'weight' }, { column: 'age' }],
  });
});

test.each([0, 4])(
  'a file names its model of %i hidden units, and a stored one without that mark predicts',
  (hidden) => {
    const network = new WorkNetwork('ann', ['bob']);
    network.ask('ann', 'dataset.distribute', { csv: network.blobs.write(table), label: 'pet', peers: ['bob'] });
    network.ask('ann', 'training.start', { rounds: 5, rate: 0.5, hidden });
    network.run(1);
    const marked = modelOf(network);
    const { 'orrery.model': mark, ...metadata } = marked.metadata;
    expect(mark).toContain(hidden === 0 ? 'softmax' : 'mlp');
    const file = { ...marked, metadata };

    const predict = predictorOf({
      ...file,
      path: 'pets',
      bytes: new Uint8Array(),
      encoding: encodingIn(file.metadata)!,
    });
    const dogChances = [-1, 13].map((weight) => predict(Float64Array.of(weight, 0))[1]!);
    expect(dogChances.map(Math.round)).toEqual([0, 1]);
  },
);

function distributeWithLabel(label: string) {
  const network = new WorkNetwork('ann', ['bob']);
  const csv = network.blobs.write(
    new TextEncoder().encode(['pet,weight,age', ...rows, `${label},1,2`, `${label},2,3`].join('\n')),
  );
  return network.ask('ann', 'dataset.distribute', { csv, label: 'pet', peers: ['bob'] });
}

test.each(['Cat', 'cat.'])('the label %s is the class cat', (label) => {
  expect(distributeWithLabel(label)).toEqual(distributeWithLabel('cat'));
});

test('the owner is told that a label in other letters makes a class of its own', () => {
  expect(distributeWithLabel('ｃａｔ')['notes']).toContainEqual(expect.stringContaining('"ｃａｔ"'));
});

test.each([{}, { peers: [] }, { workers: 1 }])('a table goes to no peer if %j names none', (choice) => {
  const network = new WorkNetwork('ann', ['bob', 'chatter']);
  const input = { csv: network.blobs.write(table), label: 'pet', ...choice };
  expect(() => network.ask('ann', 'dataset.distribute', input)).toThrow(/name the `peers`.*"bob", "chatter"/u);
  expect(network.observations.filter(({ kind }) => kind === 'request-made')).toEqual([]);
});

test('a willing contact that was not named gets nothing, even while the named worker is down or has lost its shard', () => {
  const network = new WorkNetwork('ann', ['bob', 'chatter']);
  const receivers = new Set<string>();
  network.alter = (message, from, to) => {
    if (from === 'ann') receivers.add(to);
    return message;
  };
  network.ask('ann', 'dataset.distribute', { csv: network.blobs.write(table), label: 'pet', peers: ['bob'] });
  network.kill('bob');
  network.ask('ann', 'training.start', { rounds: 3, timeoutSeconds: 3 });
  network.run(10);

  network.disks['bob'] = {};
  network.start('ann');
  network.start('bob');
  network.ask('bob', 'work.authorize', { peer: 'ann' });
  expect(statusAfter(network, 20)).toMatchObject({ phase: 'finished', workers: ['bob'] });
  expect([...receivers]).toEqual(['bob']);
});

test('the nearest willing peers become workers', () => {
  const network = new WorkNetwork('ann', ['far', 'idle', 'near', 'next', 'slow'], ['friend']);
  Object.assign(network.latencyMs, { slow: 300, next: 20 });
  network.ask('ann', 'peers.locate', { peer: 'far', km: 9_000 });
  network.ask('idle', 'work.stop');
  expect(() => network.ask('ann', 'dataset.distribute', { peers: ['friend', 'idle'] })).toThrow(
    /work\.authorize.*its work is stopped/u,
  );
  expect(network.ask('ann', 'dataset.distribute', { workers: 2, samples: 40 })).toMatchObject({
    shards: [{ peer: 'near' }, { peer: 'next' }],
  });
});

test.each([
  ['peers.locate', { peer: 'bob', hops: 3, km: 120 }, 'peers.nearest'],
  ['work.authorize', { peer: 'bob' }, 'work.status'],
  ['work.stop', {}, 'work.status'],
  ['dataset.distribute', { samples: 40 }, 'training.status'],
])('%s is answered only once it is on the disk, and outlasts a restart', (operation, input, reading) => {
  const create = (): WorkNetwork => new WorkNetwork('ann', ['bob']);
  const network = create();
  const read = (): unknown => {
    const { state, authorized, dataset, peers = [] } = network.ask('ann', reading);
    return [state, authorized, dataset, (peers as ValueMap[]).map(({ hops, km }) => [hops, km])];
  };
  const before = read();
  network.ask('ann', operation, input);
  const after = read();
  expect(after).not.toEqual(before);
  network.start('ann');
  expect(read()).toEqual(after);

  const full = create();
  full.fullDisks.add('ann');
  expect(() => full.ask('ann', operation, input)).toThrow('diskFull');
});

test('restarts, a lost shard, a pause, a full disk and a stop change neither the model nor the curve', () => {
  const calm = started(['bob'], 6);
  const expected = [statusAfter(calm, 20), weightsOf(calm)];
  const mishaps: ((network: WorkNetwork) => void)[] = [
    (network) => network.start('ann'),
    (network) => network.start('bob'),
    (network) => {
      network.disks['bob'] = Object.fromEntries(
        Object.entries(network.disks['bob']!).filter(([key]) => !key.startsWith('bundle')),
      );
      network.start('bob');
    },
    (network) => {
      network.ask('ann', 'work.pause', { peer: 'bob', seconds: 5 });
      expect(statusAfter(network, 4)).toMatchObject({ phase: 'running', problem: 'bob: its work is paused' });
    },
    (network) => {
      network.fullDisks.add('ann');
      expect(statusAfter(network, 3)).toMatchObject({ phase: 'running', problem: expect.stringContaining('diskFull') });
      network.fullDisks.clear();
    },
    (network) => {
      const { round } = network.ask('ann', 'training.stop');
      expect(statusAfter(network, 3)).toMatchObject({ phase: 'stopped', round });
      network.ask('ann', 'training.start', { rounds: 6 - (round as number) });
    },
  ];
  for (const mishap of mishaps) {
    // Every step of the first round.
    for (let ms = 99; ms <= 105; ms += 1) {
      const network = started(['bob'], 6);
      network.run(ms / 1_000);
      mishap(network);
      expect([statusAfter(network, 20), weightsOf(network)]).toEqual(expected);
    }
  }
});

test('a silent worker delays one round, and takes part again when it returns', () => {
  const network = started(['bob', 'cy'], 60);
  network.alter = (message, from) => (from === 'cy' ? undefined : message);
  expect(statusAfter(network, 4).curve.at(-1)).toMatchObject({ round: 9, updates: 2 });
  network.alter = (message) => message;
  expect(statusAfter(network, 10).curve.at(-1)).toMatchObject({ round: 60, updates: 3 });
});

/** The problems of a training that must stay at round 0, in 200 statuses over 20 seconds. */
function problemsOfStandstill(network: WorkNetwork): unknown[] {
  const statuses = Array.from({ length: 200 }, () => statusAfter(network, 0.1));
  expect(statuses.at(-1)).toMatchObject({ phase: 'running', round: 0 });
  return [...new Set(statuses.map(({ problem }) => problem))];
}

test('the status keeps naming a worker that answers every probe and fails every round', () => {
  const network = started(['bob'], 2);
  network.alter = (message) => (message.kind === 'Gradient' ? undefined : message);
  network.run(4);
  const [failure, ...others] = problemsOfStandstill(network);
  expect(failure).toMatch(/^bob: /u);
  expect(others).toEqual([`${failure}, and a new attempt follows`]);
  network.alter = (message) => message;
  expect(statusAfter(network, 10)).toMatchObject({ phase: 'finished', problem: null });
});

test.each([
  [nextModelTask, /^the merge failed: /u],
  [inspectTask, /^bob: its update was not checked: /u],
])("the status names a task that keeps failing on the coordinator's device", (task, words) => {
  const network = started(['bob'], 60);
  const failing = vi.spyOn(task, 'run').mockImplementation(() => {
    throw new TaskRefused(deviceFailed);
  });
  onTestFinished(() => failing.mockRestore());
  network.run(1);
  expect(problemsOfStandstill(network)).toEqual([expect.stringMatching(words)]);
  failing.mockRestore();
  expect(statusAfter(network, 1)).toMatchObject({ phase: 'running', problem: null });
});

test.each(['ann', 'bob'])('a worker that cannot be dialled calls back after a restart of %s', (name) => {
  const network = started(['bob'], 5);
  network.undialable.add('bob');
  network.run(0.2);
  network.kill(name);
  network.run(20);
  network.start(name);
  expect(statusAfter(network, 10)).toMatchObject({ phase: 'finished' });
});

test('records of a later format are refused and left as they are', () => {
  const network = started(['bob'], 5);
  const disk = network.disks['ann']!;
  for (const record of Object.values(disk)) expect(record).toMatchObject({ format: 1 });
  disk['training'] = { format: 2 };
  const before = { ...disk };
  network.start('ann');
  for (const name of ['training.status', 'dataset.distribute']) {
    expect(() => network.ask('ann', name)).toThrow('upgrade Orrery');
  }
  network.run(20);
  expect([disk, network.rejected]).toEqual([before, ['laterFormat']]);
});

test('a peer cannot queue saves without limit', () => {
  const network = new WorkNetwork('ann', ['bob']);
  const results = Array.from({ length: 65 }, () => network.begin('ann', 'work.stop', { peer: 'bob' }));
  network.run(1);
  expect(() => results.map((result) => result())).toThrow('it is busy');
  expect(network.ask('ann', 'work.start', { peer: 'bob' })).toEqual({ state: 'started' });
});

test('a coordinator that has lost a shard stops and says so', () => {
  const network = started(['bob'], 5);
  delete network.disks['ann']!['shard/1'];
  network.start('ann');
  expect(statusAfter(network, 1)).toMatchObject({
    phase: 'stopped',
    problem: expect.stringContaining('dataset.distribute again'),
  });
});

test.each([
  ['nonFiniteUpdate', 6, Number.NaN],
  ['nonFiniteUpdate', 6, Infinity],
  ['overflowingUpdate', 6, 1e30],
  ['wrongSizeUpdate', 7, 0],
])('%s is left out of the mean', (fault, length, value) => {
  const network = started(['bob', 'eve'], 5);
  const update = network.blobs.write(bytesOfFloats(new Float32Array(length).fill(value)));
  network.alter = (message, from) => (from === 'eve' && message.kind === 'Gradient' ? { ...message, update } : message);
  expect(statusAfter(network, 1).curve.at(-1)).toMatchObject({ round: 5, accuracy: 1, updates: 2 });
  expect(network.rejected).toEqual([fault]);
});

test.each<[string, ValueMap, number?]>([
  ['invalidPayload', { rate: Number.NaN }],
  ['invalidPayload', { epochs: 1e9 }],
  ['invalidPayload', { module: 'model.ts' }],
  ['invalidPayload', { built: { name: 'file', module: 'other.ts#0' } }],
  ['invalidPayload', { hidden: -1 }],
  ['oversizeOrder', { inputs: 4_096, hidden: 512 }],
  ['oversizeOrder', { hidden: 512, epochs: 20, shardBytes: 8e6 }],
  ['wrongWeights', { classes: 3 }],
  ['wrongWeights', { weights: '0'.repeat(64) }],
  ['unknownIntent', {}, 0x21],
  ['invalidPayload', {}, 0x30],
])('a worker refuses an order with %s: %j', (reason, changes, intent = 0x20) => {
  const network = started(['bob'], 1);
  network.alter = (message) =>
    message.kind === 'Packet'
      ? network.vault.transact((vault) => {
          const order = decode(
            verifyPacket.run({ session, packet: message['packet'] as Uint8Array }, vault).payload,
          ) as ValueMap;
          return {
            ...message,
            packet: signPacket.run({ session, intent, payload: encode({ ...order, ...changes }) }, vault).packet,
          };
        })
      : message;
  expect([statusAfter(network, 1)['round'], network.rejected]).toEqual([0, [reason]]);
});

test('a gradient of the owner joins a round, or makes one', () => {
  const network = started(['bob'], 1);
  expect(network.ask('ann', 'gradient.submit', { gradient: [0, 0, 0, 0, 0, 0] })).toEqual({ round: 1 });
  const [before, gradient] = [weightsOf(network), [1, 2, 3, 4, 5, 6]];
  network.ask('ann', 'gradient.submit', { gradient });
  expect(weightsOf(network)).toEqual(before.map((weight, index) => expect.closeTo(weight - 0.5 * gradient[index]!, 5)));
  network.ask('ann', 'gradient.submit', { safetensors: network.ask('ann', 'model.get')['safetensors']!, rate: 1 });
  expect(weightsOf(network)).toEqual(before.map(() => expect.closeTo(0, 5)));
  expect(statusAfter(network, 1).curve.map(({ updates }) => updates)).toEqual([0, 3, 1, 1]);
});

test('mistakes of the owner are declined with their remedy', () => {
  const network = started(['bob'], 1);
  const asking =
    (operation: string, input: ValueMap = {}, name = 'ann') =>
    () =>
      network.ask(name, operation, input);
  const csv = network.blobs.write(table);
  expect(asking('training.start')).toThrow('training.stop');
  expect(asking('dataset.distribute')).toThrow('training.stop');
  for (const name of ['training.start', 'model.get', 'gradient.submit']) {
    expect(asking(name, {}, 'bob')).toThrow('dataset.distribute');
  }
  network.run(1);
  expect(asking('gradient.submit')).toThrow('give either');
  expect(asking('gradient.submit', { gradient: [Number.NaN] })).toThrow('invalid input');
  expect(asking('gradient.submit', { gradient: [1] })).toThrow('the model has 6');
  expect(asking('gradient.submit', { gradient: [1e300, 0, 0, 0, 0, 0] })).toThrow('lower `rate`');
  expect(asking('gradient.submit', { safetensors: csv })).toThrow('header');
  const peers = ['bob'];
  expect(asking('dataset.distribute', { csv, peers, label: 'pett' })).toThrow('pett');
  expect(asking('dataset.distribute', { csv: { ...csv, bytes: 9e6 } })).toThrow('the limit is 8388608');
  expect(asking('dataset.distribute', { csv: network.blobs.write(Uint8Array.of(0x1f, 0x8b)), peers })).toThrow(
    'unpack it first',
  );
  expect(asking('dataset.distribute', { csv, peers })).toThrow('with `label`');
  expect(asking('dataset.distribute', { ignore: ['age'] })).toThrow('`ignore` applies only with `csv`');
  expect(asking('dataset.distribute', { csv, peers, label: 'pet', ignore: ['age'] })()).toMatchObject({ features: 1 });
  asking('training.start', { rate: 1_000, fresh: true })();
  expect(statusAfter(network, 1)).toMatchObject({
    phase: 'stopped',
    problem: expect.stringContaining('lower the learning rate'),
  });
});

const invariants = { bundlesAreAuthentic, onlyAuthorized, pausesHold, requestsEndOnce, roundsOnlyGrow };

test.each<[keyof typeof invariants, ...[string, ValueMap][]]>([
  ['onlyAuthorized', ['work-authorized', { peers: ['b'] }], ['request-served', { peer: 'c' }]],
  [
    'requestsEndOnce',
    ['request-made', { id: '1', peer: 'b' }],
    ['request-ended', { id: '1' }],
    ['request-ended', { id: '1' }],
  ],
  ['requestsEndOnce', ['request-made', { id: '1', peer: 'b' }], ['request-ended', { id: '1', peer: 'c', code: 0 }]],
  ['bundlesAreAuthentic', ['bundle-sealed', { peer: 'a', root: '1' }], ['bundle-accepted', { peer: 'a', root: '2' }]],
  ['pausesHold', ['work-paused', { until: 9 }], ['work-begun', { mono: 8 }]],
  ['pausesHold', ['work-switched', { state: 'stopped' }], ['work-begun', { mono: 8 }]],
  [
    'roundsOnlyGrow',
    ['peer-round-closed', { training: 't', round: 1 }],
    ['world-restored', { lost: [] }],
    ['peer-round-closed', { training: 't', round: 1 }],
  ],
])('%s is violated by the last observation only', (name, ...seen) => {
  const state = invariants[name].start() as never;
  const outcomes = seen.map(
    ([kind, data], index) => invariants[name].observe(state, observed(index, 'a', kind, data)).holds,
  );
  expect(outcomes.indexOf(false)).toBe(seen.length - 1);
});

test("a worker's gradient changes the model as the coordinator's own does", () => {
  const [byWorker, byCoordinator] = ['bob', 'ann'].map((name) => {
    const network = started(['bob'], 2);
    network.run(5);
    const before = weightsOf(network);
    expect(network.ask(name, 'gradient.submit', { gradient: [1, 1, 1, 1, 1, 1] })).toEqual({ round: 3 });
    expect(weightsOf(network)).toEqual(before.map((weight) => expect.closeTo(weight - 0.5, 4)));
    return weightsOf(network);
  });
  expect(byWorker).toEqual(byCoordinator);
});

test('a coordinator takes one sound gradient a round from each current worker, with at most the weight of its shard', () => {
  const network = started(['bob', 'cy'], 1_000);
  const submit = (more = {}) => network.begin('bob', 'gradient.submit', { gradient: [1, 1, 1, 1, 1, 1], ...more });
  network.run(1);
  const [first, second] = [submit(), submit()];
  expect(second).toThrow('a gradient of this node already waits');
  const { round } = first();
  expect(statusAfter(network, 0).curve.at(-1)).toMatchObject({ round, updates: 4 });
  expect(submit({ samples: 80 })).toThrow("the size of this node's shard");
  network.ask('ann', 'training.stop');
  const kept = weightsOf(network);
  expect(submit()).toThrow('its training is stopped');
  const update = network.blobs.write(bytesOfFloats(new Float32Array(6).fill(Number.NaN)));
  network.alter = (message) => (message.kind === 'SubmitUpdate' ? { ...message, update } : message);
  expect(submit()).toThrow('the update is refused');
  for (const [peer, reason] of [
    ['bob', 'has been replaced'],
    ['cy', 'is not a worker of its training'],
  ] as const) {
    network.ask('ann', 'dataset.distribute', { csv: network.blobs.write(table), label: 'pet', peers: [peer] });
    expect(submit()).toThrow(reason);
  }
  expect(weightsOf(network)).toEqual(kept);
  network.kill('ann');
  expect(submit()).toThrow('the coordinator ann: it cannot be reached');
});

test('a finished training takes one gradient of a worker, also across a restart, until its owner allows more', () => {
  const network = started(['bob'], 2);
  const submit = () => network.ask('bob', 'gradient.submit', { gradient: [1, 1, 1, 1, 1, 1] });
  network.run(5);
  expect(submit()).toEqual({ round: 3 });
  const kept = weightsOf(network);
  expect(submit).toThrow('has taken a gradient of this node');
  network.kill('ann');
  network.start('ann');
  network.ask('ann', 'peers.ping', { peer: 'bob' });
  expect(submit).toThrow('has taken a gradient of this node');
  expect(weightsOf(network)).toEqual(kept);
  network.ask('ann', 'training.start', { rounds: 1 });
  network.run(5);
  expect(submit()).toEqual({ round: 5 });
  network.ask('ann', 'work.authorize', { peer: 'bob' });
  expect(submit()).toEqual({ round: 6 });
});
