/** What a block costs in messages and in virtual time. */
import { expect, test } from 'vitest';
import { hopsOfBlocks, messagesOfBlock } from '../../../tools/bench/consensus.ts';
import { observedRun } from '../../../tools/bench/scenario-runs.ts';
import { spreadOf } from '../../../tools/bench/spread.ts';

test.each([4, 7])(
  '%i validators send at most (n − 1)(2n + 1) proposals and votes a block, and 2n(n − 1) certificates',
  async (n) => {
    const { votes, certificates } = await messagesOfBlock(n);
    expect(votes).toBeGreaterThan(1.9 * n * (n - 1));
    expect(votes).toBeLessThanOrEqual((n - 1) * (2 * n + 1));
    expect(certificates).toBeLessThanOrEqual(2 * n * (n - 1));
  },
);

test.each([
  [4, 20],
  [16, 20],
  [4, 100],
])('%i validators on links of %i ms: a block every two hops, final after three', async (n, ms) => {
  const { interval, finality } = await hopsOfBlocks(n, ms);
  expect(spreadOf(interval).median / 2).toSatisfy((ratio: number) => ratio >= 1 && ratio <= 1.2);
  expect(spreadOf(finality).median / 3).toSatisfy((ratio: number) => ratio >= 1 && ratio <= 1.2);
});

test('a distant validator keeps its turns', async () => {
  const { observations } = await observedRun(new URL('distant.yaml', import.meta.url), []);
  expect(observations.filter(({ kind, data }) => kind === 'vote-cast' && data['vote'] === 'nullify')).toEqual([]);
  expect(observations.some(({ kind, data }) => kind === 'block-finalized' && data['proposer'] === 'validator-04')).toBe(
    true,
  );
});
