import { expect, it } from 'vitest';
import { asynchronousSection } from '../../../src/protocols/asynchronous/options.ts';
import { asynchronousRun } from '../../support/learning/asynchronous-runs.ts';

it.each([
  [
    { aggregate: 'krum', byzantine: 1 },
    'the buffer is too small for Krum with 1 Byzantine worker among 3 updates: it needs 2 · 1 + 3 = 5; raise buffer to 5',
  ],
  [
    { aggregate: 'median', buffer: 5 },
    'under median a buffer takes one update of each worker, so 4 workers never fill one of 5',
  ],
  [{ strategy: 'scaffold' }, 'strategy scaffold needs rounds: it exchanges a second vector with its workers'],
  [{ strategy: 'fedadma' }, 'did you mean fedadam?'],
  [{ retryAfter: '0s' }, 'retryAfter must be at least 1ms'],
  [{ aggregate: 'monna', trustedWorker: 'async-worker-00' }, 'trustedWorker'],
])('%j is refused', async (asynchronous, words) => {
  await expect(asynchronousRun({ asynchronous })).rejects.toThrow(words);
});

it('two servers are refused', async () => {
  const run = asynchronousRun({ nodes: { 'parameter-server': 2, 'async-worker': 3 } });
  await expect(run).rejects.toThrow('needs one parameter-server, and the scenario has 2');
});

it('warns where most updates would be discarded, or would push the model too far', () => {
  const words = {
    model: 'bowl',
    rate: 'auto',
    momentum: 0,
    aggregate: 'mean',
    byzantine: 0,
    buffer: 1,
    stalenessMax: 20,
  };
  const advice = (more: object): readonly string[] =>
    asynchronousSection.advise!({ ...words, ...more }, { 'async-worker': 50 });
  expect(advice({ serverRate: 0.1 })).toEqual([
    expect.stringContaining('lags by about 49 versions, so asynchronous.stalenessMax 20'),
  ]);
  expect(advice({ concurrency: 10 })).toEqual([expect.stringContaining('may diverge')]);
  expect(advice({ concurrency: 4 })).toEqual([]);
});
