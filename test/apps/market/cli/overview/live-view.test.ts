/** What `orrery ui` reads of a live chain, on a clock that the test moves. */
import { expect, it } from 'vitest';
import { liveChainView } from '../../../../../src/apps/market/cli/overview/live-view.ts';
import { LiveReadings } from '../../../../../src/explorer/live-view.ts';
import { Query } from '../../../../../src/explorer/query.ts';
import type { Surroundings } from '../../../../../src/terminal/surroundings.ts';
import { digest, TestChain } from '../../../../protocols/chain/ledger/test-chain.ts';
import { patiently } from '../../../../support/patience.ts';
import { command } from '../../../chain/cli/served-ledger.ts';
import { serve } from '../served-market.ts';

it('shows a chain without a market, and says when it stands still or another one answers', async () => {
  const { served, publish } = await serve(new TestChain({ balances: { wen: 77 } }));
  publish();
  let clockMs = 0;
  const terminal = { nowMs: () => clockMs, environment: {}, interrupted: new AbortController().signal };
  const view = await liveChainView(served.folder, { checkpoint: served.file('genesis.json') }, {
    terminal,
  } as Surroundings);
  const readings = new LiveReadings(view, terminal.nowMs);
  const answers = async (page: string, expected: object): Promise<void> => {
    await expect
      .poll(() => readings.answer(new Query(new URLSearchParams({ page }))), patiently)
      .toMatchObject(expected);
  };
  const page = `account/${digest('wen')}`;
  const shown = { title: 'Account wen', facts: expect.arrayContaining([['free', 77]]) };
  await answers(page, {
    problem: null,
    reading: { shown, source: expect.stringContaining('genesis.json') },
  });
  await answers('job/none', { reading: { shown: null } });

  clockMs = 31_000;
  await answers(page, { problem: 'The chain has shown no new block for 31 s.' });
  served.forgeries['chain.status'] = (real) => ({ ...real, chain: digest('another') });
  clockMs = 40_000;
  await answers(page, {
    problem: expect.stringContaining('is on the chain'),
    reading: { shown, ageMs: 9_000 },
  });

  expect(await command(['ui', served.folder, '--set', 'a=1'])).toMatchObject({ exitCode: 2 });
  expect((await command(['ui', '--checkpoint', 'mine.json'])).words).toContain('requires the folder of a network');
});
