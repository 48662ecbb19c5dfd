/** Every robust rule withstands every attack on updates, with no key beside its name. */
import { builtInAttacks, makeAttack, makeRule, playRound } from 'orrery/ml';
import { describe, expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { gaussian } from '../../../src/ml/attacks/gaussian.ts';
import { aggregationRuleNames } from '../../../src/ml/rules/aggregation-rule.ts';
import { meanAt, normOf } from '../../../src/ml/rules/geometry.ts';
import { streamOf } from '../../../src/ml/streams.ts';

const dimensions = 30;
const robustNames = aggregationRuleNames.filter((name) => name !== 'mean' && name !== 'average');
const preAggregated = ['nnm', 'arc', 'bucketing', 'static-clipping'].map((preAggregate) => ({
  aggregate: 'trimmed-mean',
  preAggregate,
}));
const rules = [...robustNames.map((aggregate) => ({ aggregate })), ...preAggregated];

/** Seven updates that agree in their direction. `size` is about that of a coordinate. */
function drawHonest(size: number): Float32Array[] {
  const stream = streamOf(seedKey(1, 0));
  const centre = gaussian(dimensions, 0, size, stream);
  return Array.from({ length: 7 }, () => gaussian(dimensions, 0, size / 4, stream).map((x, at) => x + centre[at]!));
}

const alongAxis = (start: Float32Array, axis: number, value: number) => start.with(axis, value);

/** The two forgeries of each attack. */
function listForgeries(honest: Float32Array[]): [string, Float32Array[]][] {
  const strong = [
    ...['sign-flip', 'scaling', 'ipm', 'decoy'].flatMap((as) => [20, 1_000].map((factor) => ({ as, factor }))),
    { as: 'gaussian', deviation: 30 },
  ];
  const played = [...builtInAttacks, ...strong].map((attack): [string, Float32Array[]] => {
    const round = { honest, byzantine: 2, attack, position: 0, seed: 1 };
    return [JSON.stringify(attack), playRound(makeRule({ aggregate: 'median' }), round).updates.slice(0, 2)];
  });
  const [own] = honest as [Float32Array];
  return [
    ...played,
    ['at a right angle', [alongAxis(own, 0, 60), alongAxis(own, 1, 20)]],
    ['in opposite directions', [own.map(() => 60), own.map(() => -20)]],
    ['fang against Krum', Array(2).fill(makeAttack({ as: 'fang', against: 'krum' })({ honest, byzantine: 2 }))],
  ];
}

const subtract = (a: Float32Array, b: Float32Array) => a.map((value, index) => value - b[index]!);

describe.each([0.001, 1])('for honest coordinates of the size %d', (size) => {
  const honest = drawHonest(size);
  const mean = meanAt(honest, [...honest.keys()]);
  const forgeries = listForgeries(honest);
  const senders = Array.from({ length: 9 }, (_, place) => ({ worker: `w${place}`, samples: place < 2 ? 1e6 : 1 }));

  /** The attacks after which the result is farther from the honest mean than 0.8 times the length of that mean. */
  const listHarmful = (words, told = {}) =>
    forgeries
      .filter(([, forged]) => {
        const result = makeRule(words)([...forged, ...honest], { root: mean, senders, ...told });
        return !(normOf(subtract(result, mean)) < 0.8 * normOf(mean));
      })
      .map(([name]) => name);

  test.each(rules)('%j withstands two attackers of nine', (words) => {
    expect(listHarmful(words)).toEqual([]);
  });

  // Bulyan needs eleven updates for two attackers.
  test.each(rules.filter(({ aggregate }) => aggregate !== 'bulyan'))('%j does with byzantine: 2', (words) => {
    expect(listHarmful(words, { byzantine: 2 })).toEqual([]);
  });

  test('a stated byzantine of 0 trims nothing', () => {
    expect(listHarmful({ aggregate: 'trimmed-mean' }, { byzantine: 0 })).toContain('at a right angle');
  });

  // Static clipping shortens honest updates too, which is its purpose.
  test.each(rules.slice(0, -1))('%j stays near the mean without attackers', (words) => {
    const result = makeRule(words)(honest, { root: mean });
    expect(normOf(subtract(result, mean))).toBeLessThan(0.6 * normOf(mean));
  });
});

test('DnC drops a forgery that lies outside the coordinates that it has drawn', () => {
  const honest = drawHonest(0.01);
  const dnc = makeRule({ aggregate: 'dnc', dncCoordinates: 2 });
  for (let axis = 0; axis < dimensions; axis += 1) {
    expect(Math.abs(dnc([alongAxis(honest[0]!, axis, 60), ...honest], { byzantine: 1 })[axis]!)).toBeLessThan(0.1);
  }
});

test.each([
  ['trimmed-mean', 2],
  ['krum', 4],
  ['bulyan', 6],
])('%s refuses %i updates, among which it could bear no attacker', (aggregate, count) => {
  const updates = drawHonest(1).slice(0, count);
  expect(() => makeRule({ aggregate })(updates)).toThrow('unless you write byzantine: 0');
  expect(makeRule({ aggregate })(updates, { byzantine: 0 })).toHaveLength(dimensions);
});
