import { expect, it } from 'vitest';
import { compressionOf } from '../../../src/protocols/learning/compression-options.ts';

it('gives error feedback to the biased methods', () => {
  const names = ['off', 'top-k', 'qsgd', 'sign', 'int8', 'ternary'] as const;
  expect([compressionOf({}), ...names.map((compression) => compressionOf({ compression }))]).toEqual([
    null,
    null,
    { name: 'top-k', keep: 0.01, errorFeedback: true },
    { name: 'qsgd', levels: 7, errorFeedback: false },
    { name: 'sign', errorFeedback: true },
    { name: 'int8', errorFeedback: false },
    { name: 'ternary', errorFeedback: true },
  ]);
});

it.each([
  [{ name: 'int8', keep: 0.1 }, 'keep is an option of top-k, and int8 has no use for it'],
  [{ name: 'sign', levels: 3 }, 'levels is an option of qsgd'],
  [{ name: 'top-k', keep: 0 }, 'more than 0% of the coordinates'],
  [{ name: 'top-k', keep: 1.5 }, 'at most 100%'],
] as const)('refuses %o', (compression, words) => {
  expect(() => compressionOf({ compression })).toThrow(words);
});
