/** The warnings of drift and of an early end, and the earlier figures by which every node can give them. */
import { readFileSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { warnOfConvergence } from '../../../../src/protocols/learning/result/convergence.ts';
import { keepEarlier } from '../../../../src/protocols/learning/training/earlier-figures.ts';
import { PooledEvaluationSchema } from '../../../../src/protocols/learning/training/site-figures.ts';

const rounds = { sites: { format: 'csv' }, aggregate: { name: 'mean' }, model: { name: 'mlp' } };

function warn(figures: object, section: object = {}, earlier?: object, result: object = {}): string {
  const evaluation = { round: 20, sites: 4, samples: 200, loss: 1, accuracy: 0.6, ...figures };
  const before = earlier && { round: 8, samples: 200, loss: 1, accuracy: 0.6, ...earlier };
  const all = { format: 1, round: 20, evaluation, ...result } as const;
  return warnOfConvergence(all, before, { ...rounds, ...section }, 'training').join('\n');
}

describe('at a constant rate', () => {
  const drifting = { metrics: { 'train.loss': 0.6 } };

  test('a low training loss names SCAFFOLD', () => {
    expect(warn(drifting)).toMatch(/drift.*0\.600.*1\.000.*training\.strategy: \{ name: scaffold.*\}\.$/u);
    expect(warn(drifting, { optimizer: 'adam', trainer: 'python3 train.py' })).toMatch(/and optimizer: sgd\.$/u);
  });

  test('a linear model is suspect sooner', () => {
    const figures = { metrics: { 'train.loss': 0.75 } };
    expect([warn(figures), warn(figures, { model: { name: 'softmax' } })]).toEqual([
      '',
      expect.stringMatching('drift'),
    ]);
  });

  test('a small difference of two small losses does not count, whatever the unit of a regression is', () => {
    const small = { loss: 0.02, metrics: { 'train.loss': 0.01 } };
    expect(warn(small)).toBe('');
    expect(warn({ ...small, isRegression: true, accuracy: 0.5 })).toContain('drift');
    expect(warn({ loss: 200, metrics: { 'train.loss': 100 }, isRegression: true, accuracy: 0.99 })).toBe('');
  });

  test.each([
    { strategy: { name: 'scaffold' } },
    { strategy: { name: 'fedavg', personal: ['layer2.bias'] } },
    { rateSchedule: 'cosine' },
    { localSteps: 1 },
    { aggregate: { name: 'median' } },
    { selection: { workers: 2 } },
    { trainer: 'flower:client:Client' },
    { sites: { format: 'images' } },
  ])('nothing is said where SCAFFOLD is no remedy: %j', (section) => {
    expect(warn(drifting, section)).toBe('');
  });

  test('nothing is said of few rows, few rounds or a stopped training', () => {
    expect(warn({ ...drifting, samples: 49 })).toBe('');
    expect(warn(drifting, {}, undefined, { round: 9 })).toBe('');
    expect(warn(drifting, {}, undefined, { stopped: 'asked' })).toBe('');
  });
});

describe('late progress', () => {
  const cosine = { rateSchedule: 'cosine' };
  const [fast, slight] = [
    { loss: 1.2, accuracy: 0.58 },
    { loss: 1.04, accuracy: 0.55 },
  ];

  test('asks for more rounds, and names drift where a falling rate would have ended it', () => {
    const advice = 'Its score rose by 0.020 after round 8: raise training.rounds, for example to 80.';
    expect(warn({}, {}, fast)).toBe(`The model may not have converged. ${advice}`);
    expect(warn({}, cosine, fast)).toContain(`or the sites drift towards their own rows. ${advice}`);
    expect(warn({}, { ...cosine, strategy: { name: 'scaffold' } }, fast)).toBe(warn({}, {}, fast));
  });

  test('counts a slight fall of the loss only as drift', () => {
    expect([warn({}, {}, slight), warn({}, cosine, slight)]).toEqual(['', expect.stringMatching('drift')]);
  });

  test.each([{ ...fast, samples: 150 }, { loss: 1.2 }, { accuracy: 0.5 }])('is not shown by %j', (earlier) => {
    expect(warn({}, cosine, earlier)).toBe('');
  });
});

test('the figures before the last quarter are kept, and only with figures: all', () => {
  const options = { dataset: 'sites', figures: 'all', rounds: 20 } as const;
  const means = ['loss', 'accuracy'].map((name) => ({ name, mean: 0.5 }));
  const evaluationOf = (round: number) => ({ round, sites: 4, samples: 200, failed: 0, means });
  const { earlier } = keepEarlier(options, undefined, evaluationOf(15));
  const lowest = { round: 15, samples: 200, loss: 0.5 };
  expect(earlier).toEqual({ ...lowest, accuracy: 0.5, lowest });

  for (const later of [evaluationOf(16), { ...evaluationOf(3), means: [] }, undefined]) {
    expect(keepEarlier(options, earlier, later)).toEqual({ earlier });
  }
  expect(keepEarlier({ ...options, rateSchedule: 'cosine' }, undefined, evaluationOf(9))).toEqual({});
  expect(keepEarlier({ ...options, figures: 'basic' }, undefined, evaluationOf(3))).toEqual({});
});

test('a stored evaluation keeps its earlier figures', () => {
  const stored = readFileSync(new URL('../../../compatibility/stored/pooled-evaluation.json', import.meta.url), 'utf8');
  const { earlier } = Schema.decodeUnknownSync(PooledEvaluationSchema)(JSON.parse(stored));
  expect(earlier).toEqual({ round: 16, samples: 550, loss: 0.4, accuracy: 0.6 });
});
