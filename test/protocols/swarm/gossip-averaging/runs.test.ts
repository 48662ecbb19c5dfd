/**
 * Gossip in whole runs: it converges, compressed too, survives faults, and a robust rule holds where the mean fails.
 */
import { describe, expect, it } from 'vitest';
import { accuraciesOf, dataOf, gossip } from './runs.ts';

const worstOf = (run: Parameters<typeof accuraciesOf>[0]): number => Math.min(...accuraciesOf(run));
const one = { 'gossip-learner': '2..2' };

it('without faults no node waits in vain, and every node beats a node that trains alone', async () => {
  const [together, alone] = [await gossip({}), await gossip({}, { nodes: { 'gossip-learner': 1 } })];
  expect(accuraciesOf(together)).toHaveLength(5);
  expect(worstOf(together)).toBeGreaterThan(worstOf(alone) + 0.01);
  for (const kind of ['gossip-neighbour-late', 'gossip-skipped', 'gossip-model-refused']) {
    expect(dataOf(together, kind)).toEqual([]);
  }
});

describe('against a Byzantine neighbour', () => {
  const wrap = { 'gossip-learner': { count: 1, as: 'negated-model', factor: 50 } };

  it('the mean fails', async () => {
    expect(Math.max(...accuraciesOf(await gossip({ topology: 'all' }, { wrap })))).toBeLessThan(0.1);
  });

  it.each([
    { aggregate: 'median' },
    { aggregate: 'monna' },
    { aggregate: 'centered-clipping', clippingRadius: 0.2 },
    { aggregate: 'trimmed-mean', compression: 'int8' },
  ])('%j holds', async (rule) => {
    expect(worstOf(await gossip({ topology: 'all', byzantine: 1, ...rule }, { wrap }))).toBeGreaterThan(0.9);
  });
});

it('a killed node costs each neighbour one wait, and catches up with whole models when it returns', async () => {
  const faults = [{ id: 'dies', at: 'round 7', kill: one, restart: '2s' }];
  const run = await gossip({ compression: 'sign', rounds: 60, saveEvery: 2 }, { faults });
  expect(
    dataOf(run, 'gossip-neighbour-late').filter(({ neighbour }) => neighbour === 'gossip-learner-02'),
  ).toHaveLength(2);
  expect(dataOf(run, 'gossip-copy-lost').length).toBeGreaterThan(0);
  const [caughtUp] = dataOf(run, 'gossip-caught-up');
  expect(caughtUp!['from']).toBeGreaterThan(4);
  expect(dataOf(run, 'gossip-model-refused')[0]).toMatchObject({
    reason: 'gossipStale',
    words: expect.stringMatching(/staleness is 4/u),
  });
  expect(accuraciesOf(run).filter((accuracy) => accuracy > 0.93)).toHaveLength(5);
});

it('a node that is cut off runs ahead alone, and the others take neither its round nor its model', async () => {
  const run = await gossip(
    { rounds: 30 },
    { faults: [{ id: 'cut', at: 'round 3', partition: [one, 'rest'], for: '700ms' }] },
  );
  expect(dataOf(run, 'gossip-caught-up')).toEqual([]);
  expect(accuraciesOf(run).filter((accuracy) => accuracy > worstOf(run) + 0.01)).toHaveLength(4);
});

it('of two nodes, one that returns follows the other, although that one was alone', async () => {
  const faults = [{ id: 'pauses', at: 'round 3', pause: { 'gossip-learner': '1..1' }, for: '2s' }];
  expect(dataOf(await gossip({}, { nodes: { 'gossip-learner': 2 }, faults }), 'gossip-caught-up')).toMatchObject([
    { round: 20 },
  ]);
});

it('while a device fails, neighbours with too few models say so, and all finish', async () => {
  const faults = [{ id: 'fails', at: 'round 3', compute: { nodes: one, fail: '100%' }, for: '2s' }];
  const run = await gossip({ aggregate: 'median', byzantine: 1, rounds: 40 }, { faults });
  expect(dataOf(run, 'task-failed')[0]).toMatchObject({ reason: 'deviceFailed' });
  expect(dataOf(run, 'gossip-skipped')[0]!['words']).toMatch(
    /keeps the node's own model: the median with 1 Byzantine node among 2 updates: it needs 2 · 1 \+ 1 = 3/u,
  );
  expect(accuraciesOf(run).filter((accuracy) => accuracy > 0.9)).toHaveLength(5);
});

it('a node whose device is gone stops, and the others finish', async () => {
  const run = await gossip(
    {},
    { faults: [{ id: 'gone', at: 'round 3', compute: { nodes: one, fail: '100%' }, for: '1h' }] },
  );
  expect(dataOf(run, 'task-failed').at(-1)).toMatchObject({
    reason: 'the device failed 100 times in a row, so the node stops',
  });
  expect(accuraciesOf(run).filter((accuracy) => accuracy > 0.9)).toHaveLength(4);
});

it.each([
  [
    { aggregate: 'krum', byzantine: 1 },
    5,
    /2 \+ 1 models, with its own: Krum .* needs 2 · 1 \+ 3 = 5\. Raise neighbours/u,
  ],
  [{ aggregate: 'bulyan', byzantine: 1, topology: 'all' }, 5, /4 · 1 \+ 3 = 7\. Add nodes/u],
  [{ neighbours: 3 }, 5, /must be even/u],
  [{ neighbours: 2, topology: 'all' }, 5, /leave it out/u],
  [{ topology: 'all' }, 66, /65 neighbours, and the limit is 64/u],
])('%j with %i nodes is refused', async (section, count, words) => {
  await expect(gossip(section, { nodes: { 'gossip-learner': count } })).rejects.toThrow(words);
});
