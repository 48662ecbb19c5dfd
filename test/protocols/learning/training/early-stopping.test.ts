/** What counts as an improvement, and in which round a training stops early. */
import { expect, test } from 'vitest';
import { progressAfter, progressOf } from '../../../../src/protocols/learning/training/early-stopping.ts';

const own = 'metrics.error';

test.each([
  [{ patience: 2 }, [5, 4, 4, 3, 3, 9, 0], [6, 'patience', 4]],
  [{ patience: 2, minDelta: 1 }, [5, 4, 3, 2.5, 2, 0], [5, 'patience', 3]],
  [{ metric: 'accuracy', patience: 1 }, [0.5, 0.6, 0.4], [3, 'patience', 2]],
  [{ metric: 'accuracy', target: 0.7 }, [0.69, 0.7], [2, 'target', 2]],
  [{ metric: 'loss', target: 0, patience: 1, minDelta: 9 }, [1, 0], [2, 'target', 1]],
  [{ metric: own, better: 'lower', patience: 1 }, [2, 1, 3], [3, 'patience', 2]],
  [{ metric: own, better: 'higher', patience: 1 }, [2, 1, 3], [2, 'patience', 1]],
])('%j with the scores %j gives the last round, the reason and the best round %j', (options, scores, expected) => {
  let progress = {};
  let round = 0;
  while (progress.earlyEnd === undefined && round < scores.length) {
    progress = progressOf(options, progress.best, round + 1, scores[round]);
    round += 1;
  }
  expect([round, progress.earlyEnd, progress.best.round]).toEqual(expected);
});

test('the best score of another metric does not count', () => {
  const before = { metric: 'loss', round: 1, score: 5 };
  const progress = progressAfter({ metric: 'accuracy', patience: 1 }, before, 9, { accuracy: 0.5, loss: 7 });
  expect(progress).toEqual({ best: { metric: 'accuracy', round: 9, score: 0.5 } });
});
