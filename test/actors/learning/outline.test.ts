/** The reference rule of a training, and the report's figures on compression. */
import { expect, test } from 'vitest';
import { withCompressionReport } from '../../../src/actors/learning/compression-report.ts';
import { learningOutline } from '../../../src/actors/learning/outline.ts';

test.each([
  [{ aggregate: 'krum', aggregateOptions: {} }, 0, { aggregate: 'mean' }],
  [{ aggregate: 'krum' }, 1, { aggregate: 'median' }],
  [{ aggregate: 'median', preAggregate: 'nnm' }, 1, { aggregate: 'median' }],
  [{ aggregate: 'median', byzantine: 1 }, 2, { aggregate: 'multi-krum', byzantine: 2 }],
  [{ aggregate: 'median', byzantine: 3 }, 2, { aggregate: 'multi-krum', byzantine: 3 }],
])('the reference of %j under %i attackers is %j', (swarm, attackers, reference) => {
  expect(learningOutline.findReferenceRule({ swarm }, attackers).sections).toEqual({ swarm: reference });
});

test('the report adds up compressed updates, and counts only the refusals of unreadable ones', () => {
  const reader = withCompressionReport({ read: () => ({ observation() {}, tables: () => ({}) }) }).read();
  for (const round of [1, 2]) {
    reader.observation({ kind: 'update-compressed', data: { method: 'top-k', bytes: 10 * round, plainBytes: 100 } });
    reader.observation({ kind: 'update-refused', data: { worker: 'a', round, detail: 'short' } });
    reader.observation({ kind: 'update-refused', data: { worker: 'b', round } });
    reader.observation({ kind: 'round-evaluated', data: { accuracy: round / 3 } });
  }
  expect(reader.tables()['compressed-updates'].rows).toEqual([['top-k', 2, 30, 200, 6.7, 0.6667]]);
  expect(reader.tables()['unreadable-updates'].rows).toEqual([['a', 2, 2, 'short']]);
});
