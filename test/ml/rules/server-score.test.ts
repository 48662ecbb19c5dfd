/** What a user's rule gets when it scores an update on the rows of the server. */
import { expect, test } from 'vitest';
import { makeScore } from '../../../src/ml/rules/server-score.ts';

const score = makeScore(2, ([loss, accuracy] = [7, 1]) => ({ loss, accuracy }));

test('a model whose scores are not numbers gets the worst ones', () => {
  expect([score(), score([2, 0.5]), score([NaN, NaN])]).toEqual([
    { loss: 7, accuracy: 1 },
    { loss: 2, accuracy: 0.5 },
    { loss: Infinity, accuracy: 0 },
  ]);
});

test.each([[null], [[1]], [[1, 2, 3]], [['1', 2]]])('%j is refused as an update of two numbers', (update) => {
  expect(() => score(update)).toThrow('expected an update of 2 numbers');
});
