/** A party shares its account with its owner's wallet, pays on request, leaves, and comes back from a backup. */
import { expect, test } from 'vitest';
import { auditor } from '../../../src/actors/market/auditor.ts';
import { keyOf, Stage } from '../chain/client/stage.ts';
import { settles, smallMarket, story } from './stories.ts';

const self = 'auditor-00';
const auditorStage = (): Stage =>
  new Stage({ ledger: { market: {}, balances: { [self]: 1_000_000 } } }, auditor, { auditor: 1 }).begin();

/** The owner's transfers, each in a block of which the node hears nothing. */
function spend({ chain }: Stage, count: number): void {
  for (let sent = 0; sent < count; sent += 1) {
    chain.grow(1, [chain.transaction(self, { type: 'transfer', to: keyOf('shop'), amount: 5 })]);
  }
}

const executed = ({ chain }: Stage) =>
  chain.included.map(({ action }) => ('call' in action ? action.call.type : 'amount' in action && action.amount));

const races = [0, 1, 2, 3].flatMap((transfers) =>
  [true, false].flatMap((isFirst) => [true, false].map((isKilled) => ({ transfers, isFirst, isKilled }))),
);

test.each(races)("a call is executed once beside the owner's wallet: %j", ({ transfers, isFirst, isKilled }) => {
  const stage = auditorStage();
  const sent = stage.pool.splice(0);
  expect(sent).toHaveLength(1);
  if (isFirst) stage.chain.grow(1, sent);
  spend(stage, transfers);
  if (isKilled) stage.act((client) => client.restart());
  const paid = Array.from({ length: transfers }, () => 5);
  expect(executed(stage.run(5))).toEqual(isFirst ? ['join', ...paid] : [...paid, 'join']);
  for (const { nonce } of stage.of('order-confirmed')) expect(executed(stage)[Number(nonce)]).toBe('join');
});

test.each([
  { before: 3, meanwhile: 0, payments: 1, reasons: [] },
  { before: 0, meanwhile: 1, payments: 1, reasons: [] },
  { before: 0, meanwhile: 2, payments: 0, reasons: ['outcomeUnknown'] },
])('a payment is made once, or reported as unknown: %j', ({ before, meanwhile, payments, reasons }) => {
  const stage = auditorStage().run(2);
  spend(stage, before);
  stage.block().act((client) => client.operate('wallet.transfer', { to: 'bob', amount: 77 }));
  spend(stage, meanwhile);
  expect(executed(stage.run(4)).filter((amount) => amount === 77)).toHaveLength(payments);
  expect(stage.of('order-confirmed')).toHaveLength(1 + payments);
  expect(stage.of('order-refused').map(({ reason }) => reason)).toEqual(reasons);
});

test('a restored provider works, pays, leaves with its stake, stays out after a restart, and returns', async () => {
  const call = (name: string, more: object = {}) => ({ node: 'provider-00', name, expect: 'answered', ...more });
  const { seen, seed } = await story({
    ledger: { market: { ...smallMarket.ledger.market, leaveBlocks: 2 } },
    faults: [
      { id: 'loss', at: '300ms', for: '1s', restore: { nodes: { id: 'provider-00' }, down: '100ms' } },
      { id: 'kill', at: '11s', kill: { id: 'provider-00' }, restart: '100ms' },
    ],
    operate: [
      call('wallet.transfer', { at: '7s', input: { to: 'bob', amount: 77 } }),
      call('wallet.transfer', { input: { to: 'bob', amount: 1e9 }, expect: { declined: 'insufficientFunds' } }),
      call('market.leave'),
      call('market.standing', { at: '12s' }),
      call('market.join', { at: '13s' }),
    ],
    limits: { virtualTime: '15s' },
    expect: [settles, { always: 'nothing is lost or doubled' }],
  });
  const [first, second, ...more] = seen('member-joined').filter(({ role }) => role === 'worker');
  const [withdrawal] = seen('member-withdrew');
  expect([withdrawal?.['amount'], more], seed).toEqual([first!['stake'], []]);
  expect(Number(second!['height']) - Number(withdrawal!['height']), seed).toBeGreaterThan(12);
  expect(
    seen('balance-changed').filter(({ before }) => before === 0),
    seed,
  ).toMatchObject([{ balance: 77 }]);
});
