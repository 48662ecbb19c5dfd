/** A learner's share of a model is the sum of the factors of its updates, by every path to that model. */
import { expect, test } from 'vitest';
import { ModelShares } from '../../../../src/protocols/learning/own-roles/model-shares.ts';

function makeShares() {
  const shares = new ModelShares('first');
  const add = (node, job, round, made) =>
    shares.add({ node, role: 'device', honest: true }, { job, round, made: [made] });
  return {
    count: (name) => shares.count(name),
    train: (node, round, name) => add(node, 'train', round, { name, terms: [], isTrained: true }),
    sum(round, name, factors) {
      const terms = Object.entries(factors).map(([term, factor]) => [term, factor, null]);
      add('server-00', 'sum', round, { name, terms, isTrained: false });
    },
  };
}

test('factors multiply along a path and add over paths, and an update that cancels does not count', () => {
  const { count, train, sum } = makeShares();
  train('device-00', 1, 'a');
  train('device-01', 1, 'b');
  sum(1, 'mean', { a: 0.25, b: 0.75 });
  sum(1, 'second', { first: 1, mean: 2 });
  train('device-00', 2, 'c');
  sum(2, 'third', { second: 1, mean: 1, c: -0.5 });
  sum(3, 'undone', { second: 1, b: -1.5 });
  expect(count('third')).toEqual([
    { site: 'device-00', rounds: 2, weight: 3 * 0.25 + 0.5 },
    { site: 'device-01', rounds: 1, weight: 3 * 0.75 },
  ]);
  expect(count('undone')).toEqual([{ site: 'device-00', rounds: 1, weight: 0.5 }]);
  expect(count('first')).toEqual([]);
});

test('a model with a part that no job has made has no shares', () => {
  const { count, sum } = makeShares();
  sum(1, 'second', { first: 1, foreign: 1 });
  expect([count('second'), count('foreign')]).toEqual([null, null]);
});
