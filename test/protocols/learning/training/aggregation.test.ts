/**
 * What a scenario may say of the rule by which updates become one: which settings reach it, and what is refused or
 * advised.
 */
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { SectionRefused } from '../../../../src/authoring/protocols/define.ts';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { registerModule, type ModuleExports } from '../../../../src/kernel/user-code/modules.ts';
import { aggregationRuleNames, type RobustRule } from '../../../../src/ml/rules/aggregation-rule.ts';
import { excessOf } from '../../../../src/ml/rules/rule-work.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { ruleOf } from '../../../../src/protocols/learning/training/aggregation.ts';
import { trainingSection } from '../../../../src/protocols/learning/training/options.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const counts = (worker: number) => ({ bootstrap: 3, aggregator: 5, worker, client: 2 });
const prepare = (words: object, workers = 40) =>
  decodeSection(trainingSection, { model: 'bowl', ...words }, counts(workers), new BlobStore(sha256Node));
/** What a user is told of words that are allowed, with 40 workers. */
const adviceFor = (words: object): readonly string[] => {
  const learning = { model: 'bowl', dataset: 'digits', rate: 0.1, momentum: 0.9 };
  const settings = { clippingRadius: 1, clippingIterations: 3, smoothing: 1e-6, smoothingIterations: 8 };
  return trainingSection.advise!(
    { ...learning, ...settings, quorum: 0.7, aggregate: 'mean', byzantine: 0, ...words },
    counts(40),
  );
};

function refusalOf(words: object, workers = 40): SectionRefused | undefined {
  try {
    prepare(words, workers);
  } catch (error) {
    if (error instanceof SectionRefused) return error;
    throw error;
  }
  return undefined;
}

describe('the rule of a section', () => {
  it.each([
    ['mean', {}],
    ['median', { byzantine: 10, seed: 1 }],
    ['trimmed-mean', { byzantine: 10, seed: 1 }],
    ['krum', { byzantine: 10, seed: 1 }],
    ['multi-krum', { byzantine: 10, seed: 1 }],
    ['geometric-median', { byzantine: 10, seed: 1, smoothing: 0.5, smoothingIterations: 4 }],
    ['centered-clipping', { byzantine: 10, seed: 1, clippingRadius: 2, clippingIterations: 5 }],
  ])('%s is told no setting of another rule', (aggregate, told) => {
    const everything = {
      byzantine: 10,
      smoothing: 0.5,
      smoothingIterations: 4,
      clippingRadius: 2,
      clippingIterations: 5,
    };
    expect(prepare({ aggregate, ...everything })['aggregate']).toEqual({ name: aggregate, ...told });
  });

  it('is the mean unless another is named, and every rule that there is can be', () => {
    expect(prepare({})['aggregate']).toEqual({ name: 'mean' });
    for (const aggregate of aggregationRuleNames) {
      expect(prepare({ aggregate })['aggregate']).toMatchObject({ name: aggregate });
    }
    expect(() => prepare({ aggregate: 'mode' })).toThrow(/aggregate/u);
  });

  it.each([
    [{ byzantine: -1 }],
    [{ byzantine: 1.5 }],
    [{ clippingRadius: 0 }],
    [{ clippingIterations: 0 }],
    [{ smoothing: 0 }],
    [{ smoothingIterations: 0 }],
    [{ smoothing: Number.NaN }],
  ])('is told nothing like %j', (words) => {
    expect(() => prepare(words)).toThrow(new RegExp(Object.keys(words)[0]!, 'u'));
  });
});

describe('a rule that could not even serve the updates of all workers', () => {
  it.each([
    ['krum', 18, 'Krum with 18 Byzantine workers among 38 updates: it needs 2 · 18 + 3 = 39'],
    ['multi-krum', 18, 'Multi-Krum with 18 Byzantine workers among 38 updates: it needs 2 · 18 + 3 = 39'],
    ['median', 19, 'the median with 19 Byzantine workers among 38 updates: it needs 2 · 19 + 1 = 39'],
    ['trimmed-mean', 19, 'the trimmed mean with 19 Byzantine workers among 38 updates: it needs 2 · 19 + 1 = 39'],
    [
      'geometric-median',
      19,
      'the geometric median with 19 Byzantine workers among 38 updates: it needs 2 · 19 + 1 = 39',
    ],
    ['centered-clipping', 19, 'centered clipping with 19 Byzantine workers among 38 updates: it needs 2 · 19 + 1 = 39'],
  ])('%s with %i liars is refused, with the arithmetic', (aggregate, byzantine, message) => {
    const refusal = refusalOf({ aggregate, byzantine }, 38);
    expect([refusal?.message, refusal?.path]).toEqual([message, ['byzantine']]);
    expect(refusalOf({ aggregate, byzantine }, 39)).toBeUndefined();
    expect(refusalOf({ aggregate, byzantine: byzantine - 1 }, 38)).toBeUndefined();
  });

  it('is never the mean, which assumes no Byzantine workers', () => {
    expect(refusalOf({ aggregate: 'mean', byzantine: 39 }, 3)).toBeUndefined();
  });
});

describe('advice', () => {
  it('is silent about the mean', () => {
    expect(adviceFor({ aggregate: 'mean', byzantine: 10, model: 'mlp' })).toEqual([]);
  });

  it.each(['median', 'trimmed-mean', 'meamed', 'bulyan'])('says that %s can erase sparse updates', (aggregate) => {
    const adviceWith = (compression: unknown) => adviceFor({ aggregate, byzantine: 1, compression });
    expect(adviceWith('top-k')).toEqual([expect.stringContaining('the model may not change at all')]);
    expect([...adviceWith('int8'), ...adviceWith({ name: 'top-k', keep: 0.6 })]).toEqual([]);
  });

  it('asks against how many liars a rule is to hold', () => {
    expect(adviceFor({ aggregate: 'krum' })).toEqual([expect.stringMatching(/krum assumes no Byzantine workers/u)]);
  });

  it.each([
    ['krum', 12, 27],
    ['krum', 13, 29],
    ['krum', 14, 31],
    ['median', 13, 27],
    ['median', 14, 29],
  ])(
    'says of %s with %i liars that it needs more than the quorum of 28, where it does: %i',
    (aggregate, byzantine, least) => {
      const advice =
        `training.aggregate ${aggregate} with byzantine ${byzantine} closes no round of fewer than ${least} updates, ` +
        'although the quorum is 28.';
      expect(adviceFor({ aggregate, byzantine })).toEqual(least > 28 ? [advice] : []);
    },
  );
});

it.each([
  [
    { aggregate: 'bulyan', byzantine: 10 },
    40,
    'Bulyan with 10 Byzantine workers among 40 updates: it needs 4 · 10 + 3 = 43',
  ],
  [
    { aggregate: 'median', preAggregate: 'bucketing', byzantine: 10 },
    40,
    '2 · 10 + 1 = 21 buckets of 2, hence 2 · 20 + 1 = 41',
  ],
  [
    { preAggregate: 'nnm', byzantine: 20 },
    40,
    'the average after nnm with 20 Byzantine workers among 40 updates: it needs 2 · 20 + 1 = 41',
  ],
  [{ aggregate: 'dnc', dncFilter: 4, byzantine: 10 }, 40, '⌊4 · 10⌋ + 1 = 41'],
  [{ aggregate: 'mda', byzantine: 30 }, 100, 'searches 2^30 subsets'],
  [{ aggregate: 'smea', byzantine: 6 }, 25, 'tries C(25, 6) subsets a round, and the limit is 100,000: take caf'],
  [{ preAggregate: 'nnm' }, 5_001, 'distances, and the limit is'],
  [{ aggregate: 'krum' }, 5_001, 'distances, and the limit is 5,000²'],
  [{ aggregate: 'multi-krum', dimensions: 1_000_000 }, 1_000, '1.5e+12 operations a round'],
  [{ aggregate: 'geometric-median', smoothingIterations: 1_000, dimensions: 1_000_000 }, 400, '2.0e+12 operations'],
  [{ aggregate: 'bulyan', dimensions: 1_000_000 }, 1_000, '1.5e+12 operations a round'],
  [{ aggregate: 'monna', trustedWorker: 'worker-40' }, 40, 'worker-00 to worker-39'],
  [
    { aggregate: 'monna', trustedWorker: 'worker-01', preAggregate: 'bucketing' },
    40,
    'bucketing mixes the update of worker-01',
  ],
])('%j of %i workers is refused', (words, workers, message) => {
  expect(refusalOf(words, workers)?.message).toContain(message);
});

it.each(['median', 'trimmed-mean', 'krum', 'multi-krum', 'geometric-median', 'centered-clipping'])(
  '%s takes 3,597 clients with a linear model, 100 with a ResNet-18, and 20 sites with the largest model',
  (aggregate) => {
    const rule = ruleOf({
      aggregate,
      byzantine: 2,
      clippingIterations: 3,
      smoothingIterations: 8,
    } as never) as RobustRule;
    const sizes = [
      [3_597, 48_670],
      [100, 11_700_000],
      [20, 500_000_000],
    ] as const;
    expect(sizes.flatMap(([updates, weights]) => excessOf(rule, updates, weights) ?? [])).toEqual([]);
  },
);

it('FLTrust gets a root data set, and as many steps as a worker', () => {
  expect(prepare({ aggregate: 'fltrust', model: 'softmax' })['aggregate']).toMatchObject({
    root: { samples: 100, localEpochs: 4 },
  });
});

describe('a rule from a file', () => {
  const words = { model: 'bowl', dimensions: 2, aggregate: './mine.ts', byzantine: 3 };
  const section = Schema.decodeUnknownSync(trainingSection.schema)(words) as ValueMap;
  const load = (exports: ModuleExports) =>
    trainingSection.prepare!(section, {
      files: new Map(),
      counts: counts(10),
      gunzip: (bytes) => bytes,
      write: (bytes) => new BlobStore(sha256Node).put(bytes),
      module: (path) => registerModule(path, 'a', exports),
    });
  let calls = 0;

  it('is named by its digest, with the updates that it needs', () => {
    expect(trainingSection.modules!(section)).toEqual(['./mine.ts']);
    expect(load({ default: () => [0, 0], leastUpdates: (f: number) => 3 * f })['aggregate']).toMatchObject({
      module: './mine.ts#a',
      least: 9,
    });
  });

  it.each([
    ['exports merge: expected "export function aggregate', { merge: () => [0, 0] }],
    ['returned undefined', { aggregate: () => {} }],
    ['returned 3 values: expected an array of 2', { aggregate: () => [0, 0, 0] }],
    ['returned NaN at coordinate 1', { aggregate: () => [0, NaN] }],
    ['remove "async"', { aggregate: async () => [0, 0] }],
    ['threw SyntaxError', { aggregate: () => JSON.parse('') }],
    ['two results for the same updates', { aggregate: () => [0, (calls += 1)] }],
    ['it needs at least 11', { leastUpdates: () => 11 }],
    ['leastUpdates(3) of ./mine.ts gave 0.5', { leastUpdates: () => 0.5 }],
  ])('is refused: %s', (message, exports) => {
    expect(() => load(exports)).toThrow(SectionRefused);
    expect(() => load(exports)).toThrow(message);
  });
});
