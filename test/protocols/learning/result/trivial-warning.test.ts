/** When a model counts as no better than the trivial predictor, from both sides of each limit. */
import { expect, test } from 'vitest';
import { warnOfTrivialModel } from '../../../../src/protocols/learning/result/trivial-warning.ts';

/** Of 100 rows, 20 are positive. Guessing then has an AUC of 0.5 ± 0.0725, so two deviations end at 0.645. */
const curves = {
  samples: 100,
  calibration: [
    { observed: 0.1, samples: 50 },
    { observed: 0.3, samples: 50 },
  ],
};
const rare = { accuracy: 0.9 };

const warn = (figures, trivial) =>
  warnOfTrivialModel({
    samples: 100,
    accuracy: 0.6,
    curves,
    ...figures,
    trivial: { accuracy: 0.6, samples: 100, loss: 1, ...trivial },
  });

test.each([
  [{ accuracy: 0.61, loss: 2 }, {}],
  [{}, { samples: 90 }],
  [{ loss: 0.989 }, {}],
  [{ accuracy: 0.9, auc: 0.65 }, rare],
  [{ accuracy: 0.91 }, rare],
])('the figures %j beside the trivial %j get no warning', (figures, trivial) => {
  expect(warn(figures, trivial)).toEqual([]);
});

test.each([
  [{ accuracy: 0.6 + 1e-12 }, {}, 'The model is no better'],
  [{ loss: 0.99 }, {}, 'The model is no better'],
  [{ auc: 0.64 }, {}, 'The model is no better'],
  [{ auc: 0.65 }, {}, 'but its accuracy is no better'],
  [{ auc: 0.65, loss: 1 }, {}, 'but its loss is no better'],
  [{ accuracy: 0.91, loss: 1 }, rare, 'By its loss'],
  [{ accuracy: 0.91, auc: 0.64 }, rare, 'By its AUC'],
  [{ accuracy: 0.9 }, rare, 'says little of a rare outcome'],
  [{ accuracy: 0.55, accuracyMargin: 0.03 }, { margin: 0.03 }, 'The noise hides'],
  [{ accuracy: 0.53, accuracyMargin: 0.03 }, { margin: 0.03 }, 'The model is no better'],
])('the figures %j beside the trivial %j get the warning "%s"', (figures, trivial, words) => {
  expect(warn(figures, trivial)).toEqual([expect.stringContaining(words)]);
});
