/** How a gossiping node moves its model towards those of its neighbours, and how it counts their contributions. */
import { expect, it } from 'vitest';
import {
  countOwnUpdate,
  holdCounts,
  mixCounts,
} from '../../../../src/protocols/swarm/gossip-averaging/contributions.ts';
import {
  gossipDifferenceTask,
  refuseOutsized,
  rotate,
} from '../../../../src/protocols/swarm/gossip-averaging/differences.ts';
import { gossipMixTask, sharesByRows } from '../../../../src/protocols/swarm/gossip-averaging/mixing.ts';
import { bytesOf, floats, put, putBytes } from '../all-reduce/group.ts';

const context = { read: bytesOf, write: putBytes };
const model = { name: 'bowl', dimensions: 1 };
const [a, b, c] = ['gossip-learner-00', 'gossip-learner-01', 'gossip-learner-02'];
const publicOf = (node: string, value: number, changes = {}) => ({
  node,
  copy: put([value]),
  differences: [],
  counts: true,
  ...changes,
});
const median = { name: 'median', byzantine: 1 };
const [near, far] = [publicOf(b, 5), publicOf(c, 11)];

// The node's model is 1 + 2 = 3 and its public model is 2, so the neighbours pull by 3 and 9.
it.each([
  ['the mean', {}, 3 + 12 / 3],
  ['half of the mean', { mixing: 0.5 }, 3 + 2],
  ['the median', { rule: median }, 3 + 3],
  ['a neighbour that does not count', { neighbours: [near, { ...far, counts: false }] }, 3 + 3 / 2],
  ['a neighbour with an outsized model', { neighbours: [near, publicOf(c, 2e12)] }, 3 + 3 / 2],
  [
    'a neighbour with a new difference',
    { neighbours: [publicOf(b, 5, { differences: [{ packed: put([1]), round: 1 }] })] },
    3 + 4 / 2,
  ],
  ['too few neighbours for the median', { rule: median, neighbours: [near] }, 3],
  ['no neighbour', { neighbours: [] }, 3],
  [
    'rows',
    { mixing: 0.5, rows: { own: 1, ofNeighbours: { [b]: 2, [c]: 1 }, isGraphComplete: true } },
    3 + (3 / 2 + 9 / 4) / 2,
  ],
  ['adoption', { adopts: true }, 8],
  ['adoption from neighbours that one attacker could sway', { adopts: true, rule: median }, 5],
])('a mix with %s gives the model that follows from the formula of CHOCO-SGD', (_, changes, expected) => {
  const input = {
    model,
    rule: { name: 'average', byzantine: 0 },
    mixing: 1,
    round: 1,
    terms: [put([1]), put([2])],
    own: publicOf(a, 2),
    neighbours: [near, far],
    adopts: false,
    ...changes,
  };
  expect(floats(gossipMixTask.run(input, context).weights)[0]).toBeCloseTo(expected, 5);
});

it('in a graph that is not complete, sites take the weights of Metropolis and Hastings', () => {
  const rows = { own: 10, ofNeighbours: { [a]: 5, [b]: 40, [c]: 10 }, isGraphComplete: false };
  expect(sharesByRows(rows, [a, b])).toEqual([0.5 / 4, 1 / 4]);
  expect(sharesByRows({ own: 0, ofNeighbours: { [a]: 0 }, isGraphComplete: true }, [a])).toEqual([1 / 2]);
});

it('a node sends what its public model lacks, and nothing that is outsized or NaN', () => {
  const input = { model, round: 1, terms: [put([1]), put([2])] };
  expect(floats(gossipDifferenceTask.run(input, context).vector)).toEqual([3]);
  expect(floats(gossipDifferenceTask.run({ ...input, copy: put([0.5]) }, context).vector)).toEqual([2.5]);
  expect(() => refuseOutsized(model, Float32Array.of(-9e11), 'it')).not.toThrow();
  for (const value of [NaN, -2e12, 2e12]) {
    expect(() => refuseOutsized(model, Float32Array.of(value), 'it')).toThrow('must lie within');
  }
});

it.each(['sign', 'ternary'])(
  'the rotation for %s spreads a coordinate, differs between rounds, and can be undone',
  (name) => {
    const form = (dimensions) => ({ model: { name: 'bowl', dimensions }, compression: { name } });
    for (const value of rotate(form(4), Float32Array.of(0, 0, 2, 0), 1, 'forth')) {
      expect(Math.abs(value)).toBeCloseTo(1, 5);
    }
    const vector = Float32Array.from({ length: 45 }, (_, index) => index);
    const turned = rotate(form(45), vector.slice(), 1, 'forth');
    expect(turned).not.toEqual(rotate(form(45), vector.slice(), 2, 'forth'));
    expect(turned.at(-1)).not.toBe(44);
    for (const [index, value] of rotate(form(45), turned, 1, 'back').entries()) expect(value).toBeCloseTo(index, 3);
  },
);

const options = { rounds: 8, learners: { role: 'gossip-learner', count: 2 } };
const own = { site: a, rounds: 4, weight: 4 };

it("a site's own update adds one round and one weight to its own contribution only", () => {
  const learner = { self: a, options, site: { contributions: [own] }, update: put([1]) };
  expect(countOwnUpdate(learner).site.contributions).toEqual([
    { site: a, rounds: 5, weight: 5 },
    { site: b, rounds: 0, weight: 0 },
  ]);
  expect(countOwnUpdate({ ...learner, update: null }).site.contributions).toEqual([own]);
});

it.each([
  [
    'an equal mix',
    {},
    {},
    {},
    [
      [4, 2],
      [3, 1],
    ],
  ],
  [
    'half a mix',
    { mixing: 0.5 },
    {},
    {},
    [
      [4, 3],
      [3, 0.5],
    ],
  ],
  [
    'an adoption',
    { adopts: true },
    {},
    {},
    [
      [4, 0],
      [3, 2],
    ],
  ],
  [
    'a mix by rows',
    { rows: { own: 1, ofNeighbours: { [b]: 3 }, isGraphComplete: true } },
    {},
    {},
    [
      [4, 1],
      [3, 1.5],
    ],
  ],
  [
    'a mix with a site that has no rows',
    { rows: { own: 1, ofNeighbours: { [b]: 0 }, isGraphComplete: true } },
    {},
    {},
    [
      [4, 4],
      [0, 0],
    ],
  ],
  [
    'a refused model',
    {},
    { copies: ['NaN'] },
    {},
    [
      [4, 4],
      [0, 0],
    ],
  ],
  [
    'a late model',
    { neighbours: [{ node: b, counts: false }] },
    {},
    {},
    [
      [4, 4],
      [0, 0],
    ],
  ],
  ['a skipped mix', {}, { skipped: 'too few' }, {}, [[4, 4]]],
  [
    'a claim beyond the rounds',
    {},
    {},
    { rounds: 99, weight: 99 },
    [
      [4, 2],
      [5, 4],
    ],
  ],
])('after %s, the contributions are combined as the models were', (_, changes, mixed, claim, expected) => {
  const input = { round: 5, mixing: 1, adopts: false, neighbours: [near], ...changes };
  const links = [{ node: b, contributions: [{ site: b, rounds: 3, weight: 2, ...claim }] }];
  const learner = holdCounts({ options, links, site: { contributions: [own] }, task: { input } });
  const { contributions } = mixCounts(learner, { copies: [near.copy], skipped: null, ...mixed }).site;
  expect(contributions.map(({ rounds, weight }) => [rounds, weight])).toEqual(expected);
});
