import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  evaluationOf,
  joinPools,
  poolOf,
  shownEvaluation,
} from '../../../../src/protocols/learning/training/site-figures.ts';

it('gives the mean over all samples, however the sites are divided among members', async () => {
  const site = fc.record({ samples: fc.integer({ min: 1, max: 9 }), loss: fc.integer({ min: 0, max: 99 }) });
  const members = fc.array(fc.array(site, { minLength: 1 }), { minLength: 1 });
  await fc.assert(
    fc.property(members, (all) => {
      const pool = joinPools(all.map((sites) => joinPools(sites.map((test) => poolOf({ test })))));
      const losses = all.flat().flatMap(({ samples, loss }) => Array<number>(samples).fill(loss));
      expect(shownEvaluation(evaluationOf(1, pool)).loss).toBe(losses.reduce((a, b) => a + b) / losses.length);
    }),
  );
});

it('keeps the names that most sites report, and weighs each by those sites alone', () => {
  const metrics = Object.fromEntries(Array.from({ length: 32 }, (_, index) => [`a${index}`, 1]));
  const inventive = { test: { samples: 99, metrics }, training: { samples: 99, metrics } };
  const honest = [1, 3].map((samples) => ({ training: { samples, metrics: { z: samples } } }));
  const { means } = evaluationOf(1, joinPools([inventive, ...honest].map(poolOf)));
  expect(means).toHaveLength(40);
  expect(means).toContainEqual({ name: 'train.z', mean: 2.5 });
});
