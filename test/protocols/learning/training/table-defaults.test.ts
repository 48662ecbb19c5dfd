/** Which scenarios get the defaults for real tables, and what the keys behind them do to a step. */
import { describe, expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { encodeDataset } from '../../../../src/ml/data/dataset.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../../src/ml/floats.ts';
import { trainOnOrder, keepInMemory } from '../../../../src/protocols/learning/learner/training.ts';
import { chooseSteps } from '../../../../src/protocols/learning/training/local-work.ts';
import { refuseUnfitRegularisers } from '../../../../src/protocols/learning/training/regularisers.ts';
import { scenarioOf } from '../../../../src/testing/run-scenario.ts';
import { classification, ways, type Way } from '../../../support/learning/unequal-sites.ts';

const [rounds, swarm, fedBuff, gossip] = ways;

async function resolve({ key, role, servers }: Way, written: object, words: object = {}, sites = 4) {
  const { scenario } = await scenarioOf({
    name: 'sites',
    nodes: { ...servers, [role]: sites },
    [key]: { ...classification, ...written },
    expect: [{ eventually: 'every site has the model' }],
    ...words,
  });
  return scenario.sections[key]!;
}

function expectNoTableDefaults(section: ValueMap): void {
  expect(section['rounds']).toBeLessThanOrEqual(20);
  for (const key of ['gradientNormMax', 'l2Penalty', 'localStepsMin']) expect(section).not.toHaveProperty(key);
  expect(section['strategy']).not.toEqual({ name: 'scaffold', repair: 1 });
}

describe('the defaults for tables', () => {
  const common = { rounds: 40, rateSchedule: 'cosine', gradientNormMax: 3, l2Penalty: 0.75 };

  test('rounds correct the drift of sites, and the other ways take shorter rounds', async () => {
    const strategy = { name: 'scaffold', repair: 1 };
    expect(await resolve(rounds, {})).toMatchObject({ ...common, strategy, localEpochs: 1, localStepsMin: 30 });
    for (const way of [swarm, fedBuff, gossip]) {
      expect(await resolve(way, {})).toMatchObject({ ...common, localSteps: 20, momentum: 0.9 });
    }
  });

  const unchanged = [
    { trainer: 'python3 train.py' },
    { aggregate: 'median', byzantine: 1 },
    { preAggregate: 'arc', byzantine: 1 },
    { compression: 'int8' },
    { rate: 0.05 },
    { optimizer: 'adam' },
    { label: undefined, sites: { format: 'images', shape: [1, 8, 8], classes: 2 } },
    { dataset: 'digits', label: undefined, sites: undefined },
  ];
  test.each(unchanged)('do not apply to a training with %j', async (written) => {
    for (const way of ways) expectNoTableDefaults(await resolve(way, written));
  });

  test.each([
    { strategy: 'fedprox' },
    { strategy: { name: 'fedadam' } },
    { serverRate: 2 },
    { selection: { workers: 3 } },
    { workerMomentum: 0.5 },
    { statistics: 'columns' },
  ])('do not apply to rounds with %j', async (written) => {
    expectNoTableDefaults(await resolve(rounds, written));
  });

  test('do not apply to hundreds of sites', async () => {
    expectNoTableDefaults(await resolve(rounds, {}, {}, 101));
  });

  test.each([
    [{ rounds: 200 }, { rounds: 200, localEpochs: 1, localStepsMin: 30 }],
    [{ rounds: 3 }, { rounds: 3, localEpochs: 4, localStepsMin: 120 }],
    [{ localEpochs: 2 }, { localEpochs: 2, localStepsMin: undefined }],
    [{ localSteps: 5 }, { localSteps: 5, localEpochs: undefined, localStepsMin: undefined }],
    [{ weightDecay: 0.01 }, { weightDecay: 0.01, l2Penalty: undefined }],
    [{ gradientNormMax: 'off' }, { gradientNormMax: null, rounds: 40 }],
    [{ strategy: 'scaffold' }, { strategy: { name: 'scaffold', repair: 1 }, rounds: 40 }],
    [{ strategy: { name: 'scaffold', repair: 0 } }, { strategy: { name: 'scaffold', repair: 0 }, rounds: 40 }],
  ])('give way to %j', async (written, expected) => {
    const section = await resolve(rounds, written);
    expect(Object.fromEntries(Object.keys(expected).map((key) => [key, section[key]]))).toEqual(expected);
  });

  test.each([
    [rounds, {}, { latency: '300ms' }, 20],
    [rounds, {}, { bandwidth: '100 kbit/s' }, 10],
    [rounds, { bandwidth: '100 kbit/s' }, {}, 10],
    [rounds, { model: 'softmax' }, { bandwidth: '100 kbit/s' }, 20],
    [gossip, {}, { bandwidth: '100 kbit/s' }, 20],
    [swarm, { bandwidth: ['1 Gbit/s', '100 kbit/s'] }, {}, 20],
  ] as const)('take fewer rounds on a slow line (%#)', async (way, written, network, count) => {
    expect(await resolve(way, written, { network })).toMatchObject({ rounds: count });
  });
});

describe('the defaults against noise', () => {
  test.each(ways)('give the mlp of $key a penalty of 3.5 for each column, divided among the sites', async (way) => {
    expect(await resolve(way, {})).toMatchObject({ l2Penalty: 0.75, adaptivePenalty: 1.75 });
  });

  test.each([{ model: 'softmax' }, { weightDecay: 0.01 }, { rate: 0.05 }])('give none beside %j', async (written) => {
    expect(Object.keys(await resolve(rounds, written))).not.toContain('adaptivePenalty');
  });
});

test.each([
  [{ localStepsMin: 30 }, 100, 30],
  [{ localStepsMin: 30 }, 449, undefined],
  [{ localStepsMin: 30 }, 448, 30],
  [{ localStepsMin: 30 }, 0, undefined],
  [{ localStepsMin: 30, localSteps: 2 }, 100, 2],
  [{}, 1, undefined],
])('two epochs with %j on %i rows become %s steps', (keys, rows, steps) => {
  expect(chooseSteps({ localEpochs: 2, batch: 32, ...keys }, rows)).toBe(steps);
});

describe('one step of a linear regression', () => {
  /** Each row has the feature 1 and the target 0, so at the weights (3, 4) the gradient is (14, 14). */
  function takeStep(rows: number, keys: object): number[] {
    const context = keepInMemory({} as never);
    const shape = { channels: 1, height: 1, width: 1, classes: 1 };
    const values = new Float32Array(rows).fill(1);
    const data = { ...shape, values, labels: new Uint8Array(rows), targets: new Float32Array(rows) };
    const order = {
      model: { name: 'softmax', inputs: 1, classes: 1 },
      weights: context.write(bytesOfFloats(Float32Array.of(3, 4))),
      shard: context.write(encodeDataset(data)),
      seed: 1,
      worker: 'worker-00',
      round: 1,
      epochs: 1,
      batch: rows,
      rate: 1,
      momentum: 0,
      ...keys,
    } as const;
    return [...floatsOfBytes(context.read(trainOnOrder(order, context).update))];
  }

  test.each([
    [4, {}, [-14, -14]],
    [4, { l2Penalty: 2 }, [-15.5, -16]],
    [8, { l2Penalty: 2, weightDecay: 1 }, [-17.75, -19]],
    [4, { gradientNormMax: Math.SQRT2 }, [-1, -1]],
    [4, { gradientNormMax: 20 }, [-14, -14]],
    [4, { weightDecay: 7, gradientNormMax: Math.hypot(5, 6) }, [-5, -6]],
  ])('on %i rows with %j', (rows, keys, update) => {
    expect(takeStep(rows, keys)).toEqual(update.map((change) => expect.closeTo(change, 4)));
  });

  test('under DP-SGD does not depend on the count of rows', () => {
    const entropy = { blob: '', bytes: 32 };
    const context = { read: () => new Uint8Array(32) } as never;
    const order = { model: { name: 'softmax' }, l2Penalty: 1, privacy: { entropy } } as never;
    expect(() => trainOnOrder(order, context)).toThrow('the count of rows has no noise');
  });
});

test.each([
  [{ gradientNormMax: 1, trainer: 'python3 train.py' }, 'takes its own steps'],
  [{ l2Penalty: 1, trainer: 'python3 train.py' }, 'write weightDecay instead'],
  [{ l2Penalty: 1, privacy: { mechanism: 'dp-sgd' } }, 'has no noise'],
  [{ adaptivePenalty: 1, privacy: { mechanism: 'dp-sgd' } }, 'has no noise'],
  [{ adaptivePenalty: 1, optimizer: 'adamw' }, 'or take adam'],
])('%j is refused', (raw, reason) => {
  expect(() => refuseUnfitRegularisers(raw)).toThrow(reason);
  expect(() =>
    refuseUnfitRegularisers({ ...raw, gradientNormMax: null, l2Penalty: 0, adaptivePenalty: 0 }),
  ).not.toThrow();
});
