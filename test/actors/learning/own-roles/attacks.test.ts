/** An omniscient attack aims at the vectors, the n and the f of its own receiver, in any topology. */
import { Count, protocol, role, Schema, withDefault } from 'orrery';
import { deliver, fit, learning, train, Vector } from 'orrery/ml';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { weakenedKind } from '../../../../src/kernel/verdicts/notes.ts';
import { makeExamplesFolder, readQuietScenario, shrinkData } from '../../../examples/learning/examples.ts';
import { dataOf, distanceOf, modelOf, resultOf, runFlat, weightsIn, weightsOf } from './runs.ts';

const examples = makeExamplesFolder();

const messages = protocol('spread', {
  messages: { Update: { round: Count, update: Vector }, Model: { round: Count, weights: Vector } },
  options: { receivers: Schema.Record(Schema.String, Schema.Array(Schema.String)), lateUs: withDefault(Count, 0) },
});
const spread = learning(messages, {
  learners: 'device',
  testers: ['server', 'device'],
  updates: 'Update',
  models: 'Model',
});

/** A receiver delivers each vector that it gets, under the names of both nodes, so that the test can read it. */
const keep = (node, weights) => deliver(node, { round: 1, weights, name: `${node.from}_${node.self}` });
const receiving = {
  Update: ({ update }, node) => keep(node, update),
  Model: ({ weights }, node) => keep(node, weights),
};

/** Each device trains once, and sends to its `receivers`. Gives the vector that each node got from each other one. */
async function exchange(job, receivers: Record<string, string[]>, wrap, lateUs = 0) {
  const device = role('device', {
    protocol: spread,
    start: (node) => node.after(node.self === 'device-05' ? 1 + node.options.lateUs : 1, 'begin'),
    timers: { begin: (node) => job(node, { round: 1, weights: node.options.training.firstWeights }) },
    on: {
      ...receiving,
      trained: ({ round, update }, node) => node.send(node.options.receivers[node.self], 'Update', { round, update }),
      fitted: ({ round, weights }, node) => node.send(node.options.receivers[node.self], 'Model', { round, weights }),
    },
  });
  const server = role('server', {
    protocol: spread,
    start: (node) => deliver(node, { round: 1, weights: node.options.training.firstWeights, name: 'first' }),
    on: receiving,
  });
  const nodes = { server: 2, device: Object.keys(receivers).length };
  const words = { roles: {}, nodes, wrap, spread: { receivers, lateUs }, expect: [{ sometimes: 'model-evaluated' }] };
  const run = await runFlat(words, { roles: [server, device] });
  const missed = lateUs ? ['each attack has its full strength'] : [];
  expect(run.findings.map(({ property }) => property)).toEqual(missed);
  return { run, read: (name: string) => weightsIn(run.execution.outcome.namedModelFiles.get(name)) };
}

const device = (index: number): string => `device-${String(index).padStart(2, '0')}`;
const meanOf = (vectors: Float32Array[]) =>
  vectors[0].map((_, index) => vectors.reduce((sum, vector) => sum + vector[index], 0) / vectors.length);

/** The server 0 has two liars among the devices 0 to 6, and the server 1 has one among the devices 7 to 12. */
const twoGroups = Object.fromEntries(
  Array.from({ length: 13 }, (_, index) => [device(index), [index < 7 ? 'server-00' : 'server-01']]),
);
const liars = { ids: [device(0), device(1), device(7)] };
const groups = [
  { server: 'server-00', liar: 0, honest: [2, 3, 4, 5, 6], z: 0.2533471 },
  { server: 'server-01', liar: 7, honest: [8, 9, 10, 11, 12], z: -0.2533471 },
];

test('ipm negates the mean of the honest updates of its own receiver', async () => {
  const { run, read } = await exchange(train, twoGroups, { device: { ...liars, as: 'ipm', factor: 2 } });
  for (const { server, liar, honest } of groups) {
    const mean = meanOf(honest.map((index) => read(`${device(index)}_${server}`)));
    expect(
      distanceOf(
        read(`${device(liar)}_${server}`),
        mean.map((value) => -2 * value),
      ),
    ).toBeLessThan(1e-6);
  }
  expect(distanceOf(read('device-00_server-00'), read('device-07_server-01'))).toBeGreaterThan(0.01);
  expect(dataOf(run, weakenedKind)).toEqual([]);
});

// With s = ⌊n/2 + 1⌋ − f, z is the quantile of (n − f − s) / (n − f): of 3/5 for n = 7, f = 2, and of 2/5 for n = 6, f = 1.
test('alie takes its z from the n and the f of its own receiver', async () => {
  const { read } = await exchange(train, twoGroups, { device: { ...liars, as: 'alie' } });
  for (const { server, liar, honest, z } of groups) {
    const stated = await exchange(train, twoGroups, { device: { ...liars, as: 'alie', deviations: z } });
    const name = `${device(liar)}_${server}`;
    expect(distanceOf(read(name), stated.read(name))).toBeLessThan(1e-6);
    expect(distanceOf(read(name), meanOf(honest.map((index) => read(`${device(index)}_${server}`))))).toBeGreaterThan(
      1e-3,
    );
  }
});

test("on a ring, each neighbour gets its own forged model, made of that neighbour's model and its other input", async () => {
  const ring = Object.fromEntries(
    [0, 1, 2, 3, 4].map((index) => [device(index), [device((index + 4) % 5), device((index + 1) % 5)]]),
  );
  const { read } = await exchange(fit, ring, { device: { ids: [device(0)], as: 'ipm', factor: 3 } });
  const first = read('first');
  for (const [near, far] of [
    [1, 2],
    [4, 3],
  ]) {
    const mean = meanOf([read(`${device(near)}_${device(far)}`), read(`${device(far)}_${device(near)}`)]);
    const expected = first.map((weight, index) => weight - 3 * (mean[index] - weight));
    expect(distanceOf(read(`device-00_${device(near)}`), expected)).toBeLessThan(1e-5);
  }
});

test('an attack that misses an honest update says so', async () => {
  const { run } = await exchange(train, twoGroups, { device: { ...liars, as: 'ipm', factor: 2 } }, 3_000_000);
  const notes = run.observations.filter(({ kind }) => kind === weakenedKind);
  expect(notes.map(({ node, data }) => [node, data.cause]).sort()).toEqual([
    ['device-00', 'partial knowledge'],
    ['device-01', 'partial knowledge'],
  ]);
});

test('an attacker waits only once for a node that has died, and says that it was late', async () => {
  const faults = [{ id: 'dies', at: 'round 1', kill: { ids: ['device-06'] } }];
  const wrap = { device: { who: '0..0', as: 'ipm', factor: 1 } };
  const run = await runFlat({ faults, wrap, flat: { wait: '800ms' }, training: { rounds: 5 } });
  expect(dataOf(run, weakenedKind).map(({ round, cause }) => [round, cause])).toEqual([[1, 'late']]);
  expect(resultOf(run).sites[0]).toMatchObject({ site: 'device-00', rounds: 4 });
});

test('a silent node keeps its updates back', async () => {
  const run = await runFlat({ wrap: { device: { who: '0..1', as: 'silence' } } });
  expect(resultOf(run).sites.map(({ rounds }) => rounds)).toEqual([0, 0, 3, 3, 3, 3, 3]);
});

test('an attack breaks the mean, and not the median', async () => {
  const words = { training: { rounds: 12 }, wrap: { device: { who: '0..1', as: 'ipm', factor: 10 } } };
  const [mean, median] = [
    await runFlat(words),
    await runFlat({ ...words, training: { rounds: 12, aggregate: 'median', byzantine: 2 } }),
  ];
  expect(mean.measures['accuracy']).toBeLessThan(0.3);
  expect(median.measures['accuracy']).toBeGreaterThan(0.6);
  expect(modelOf(mean)).not.toBe(modelOf(median));
});

test.each([1, 4])('an edge that merges %i rounds for one message forges all of them', async (period) => {
  const scenario = { ...shrinkData(readQuietScenario('hierarchical')), hierarchy: { period } };
  const run = (rounds: number, words = {}) =>
    runScenario({ ...scenario, ...words, training: { ...scenario.training, rounds } }, { folder: examples });
  const attack = (as: string) => ({ wrap: { edge: { who: '0..2', as } } });
  const [honest, flipped, zero] = [
    await run(period),
    await run(period, attack('sign-flip')),
    await run(period, attack('zero')),
  ];
  // Zero updates leave the first weights, and flipped ones mirror the honest model at these.
  const mirrored = weightsOf(zero).map((first, index) => 2 * first - weightsOf(honest)[index]!);
  expect(distanceOf(weightsOf(flipped), mirrored)).toBeLessThan(1e-5);
  expect(modelOf(zero)).toBe(modelOf(await run(2 * period, attack('zero'))));
  expect(distanceOf(weightsOf(honest), weightsOf(zero))).toBeGreaterThan(0.01);
});
