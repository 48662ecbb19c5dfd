/** A running node must not go on with a data set in which a consent has lapsed. */
import { afterEach, expect, test, vi } from 'vitest';
import { watchConsentsOfDataSet } from '../../../../src/apps/learning/node/outdated-rows.ts';
import { NodeRefused } from '../../../../src/live/service/node-refused.ts';

afterEach(() => void vi.useRealTimers());

test('the first step on the day of a lapse ends the node', () => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2030-01-30T23:59:59Z') });
  const watch = vi.fn<(watcher: { wrote: () => void }) => void>();
  watchConsentsOfDataSet({ watch }, { training: { modelProvenance: { consentsChangeOn: '2030-01-31' } } });
  const [watcher] = watch.mock.lastCall!;
  expect(watcher.wrote).not.toThrow();

  vi.setSystemTime(new Date('2030-01-31T00:00:00Z'));
  expect(watcher.wrote).toThrow(NodeRefused);
});
