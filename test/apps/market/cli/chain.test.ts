/** `orrery chain market` shows the proved state of a market whose participants a test moves. */
import { expect, it } from 'vitest';
import { digest } from '../../../protocols/chain/ledger/test-chain.ts';
import { TestMarket } from '../../../protocols/market/test-market.ts';
import { ServedLedger } from '../../chain/cli/served-ledger.ts';
import { serve } from './served-market.ts';

const servedMarket = (parameters: object) => serve(new TestMarket(parameters));

it('shows the members, and a job from its audit to its deletion', async () => {
  const { market, served, publish } = await servedMarket({ probationLeases: 1, sweepBlocks: 4 });
  const job = market.revealed();
  publish();
  const worker = {
    account: digest('wen'),
    node: 'provider-00',
    standing: 'active',
    stake: '100000',
    work: { speed: 16_000_000 },
  };
  expect((await served.chain('market')).json).toMatchObject({
    baseFee: '8',
    beacon: { round: 1, deadline: null },
    workers: [worker],
    auditors: [{ stake: '20000' }, { stake: '20000' }],
    jobs: [{ job, status: 'revealed', done: 0, steps: 16, deadline: market.job(job).deadline }],
    height: market.height,
  });
  expect((await served.chain('market', 'wen')).json).toMatchObject({ member: worker, sponsor: null, jobs: [{ job }] });
  const { model } = (await served.chain('market', job)).json;
  expect(await served.chain('model', job)).toMatchObject({ exitCode: 0, json: { job, model } });
  expect((await served.chain('model', job, '--round', '1')).json).toMatchObject({ reason: 'unknownRound' });
  expect((await served.inWords('market', job)).out).toMatch(
    /leased to .*16 steps for 1600\nauditor +auditor-00: no finding yet/u,
  );
  expect((await served.inWords('account', 'wen')).out).toContain('100000, of which 8000 is locked; worker, active');
  expect((await served.chain('prove', 'market/member/wen', served.file('proof.json'))).json).toMatchObject({
    value: { role: 'worker' },
  });

  market.calls(market.seated(job).map((name) => [name, { type: 'attest', job, lease: 1, finding: 'sound' }]));
  market.call('sponsor', { type: 'approve', job, lease: 1 });
  publish();
  for (const words of [[], ['sponsor']]) {
    expect((await served.inWords('market', ...words)).out).toMatch(/settled +16 of 16 +ended in/u);
  }

  for (let blocks = 0; blocks < 8; blocks += 1) publish();
  expect((await served.chain('market', 'sponsor')).json).toMatchObject({ sponsor: { drafted: 1, open: 0 }, jobs: [] });
  expect(await served.chain('market', job)).toMatchObject({ exitCode: 20, json: { reason: 'notInMarket' } });
  expect((await served.chain('model', job)).words).toContain('The ledger deletes a job');
});

it('refuses an entry that its proof does not show', async () => {
  const { served, publish } = await servedMarket({});
  publish();
  served.forgeries['chain.prove'] = (result) => (result.key === 'market/workers' ? { ...result, value: [] } : result);
  expect(await served.chain('market')).toMatchObject({ exitCode: 20, json: { error: 'notVerified' } });
});

it('refuses a chain without a market, and a name that the folder does not know', async () => {
  const served = await ServedLedger.open();
  expect(await served.chain('market')).toMatchObject({ exitCode: 20, json: { reason: 'noMarket' } });
  expect(await served.chain('market', 'carol')).toMatchObject({
    exitCode: 2,
    words: expect.stringContaining('`ledger.keys`'),
  });
});

it("lists the market's rules as a parameter, and writes an order that raises them", async () => {
  const { served, publish } = await servedMarket({ rules: 2 });
  publish();
  const schedule = (change: string) => served.chain('council', 'schedule', served.file('order.json'), 'Turns', change);

  expect((await served.chain('parameters')).json).toMatchObject({ parameters: { marketRules: '2' } });
  expect((await schedule('marketRules=4')).words).toContain('out of range: write 3');
  expect((await schedule('marketRules=3')).json).toMatchObject({ order: { changes: [{ value: 3 }] } });
});
