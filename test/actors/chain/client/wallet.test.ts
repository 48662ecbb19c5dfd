/** A wallet against restarts, censors and false refusals. */
import { expect, test } from 'vitest';
import { transactionId, type Transaction } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { keyOf, Stage, validators, type Lie } from './stage.ts';

const paying = (count: number, inFlight = 1) => ({
  lightClients: { transfers: { payers: 1, count, inFlight, every: '0s' } },
});
const noncesIn = ({ chain }: Stage) => chain.included.map(({ nonce }) => nonce);
const censor: Lie = (asked, honest) => (asked.kind === 'TransactionSubmitted' ? undefined : honest);
const refusing =
  (reason: string): Lie =>
  (asked, honest) =>
    asked.kind === 'TransactionSubmitted'
      ? { kind: 'TransactionRefused', id: transactionId(asked['transaction'] as Transaction), reason }
      : honest;

test.each(['lost', 'executed'])('a restart pays once if the transactions were %s meanwhile', (fate) => {
  const stage = new Stage(paying(3, 2)).begin();
  const sent = stage.pool.splice(0);
  expect(sent.map(({ nonce }) => nonce)).toEqual([0, 1]);
  stage.chain.grow(1, fate === 'lost' ? [] : sent);
  stage.act((client) => client.restart()).run(6);
  expect(noncesIn(stage)).toEqual([0, 1, 2]);
  expect(stage.of('order-confirmed').map(({ order }) => order)).toEqual([0, 1, 2]);
  expect(stage.of('transfers-finished')).toEqual([{ count: 3, refused: 0, payers: 1 }]);
});

test('nothing is sent while the vault cannot write', () => {
  const stage = new Stage(paying(1));
  stage.client.failVaultWrites();
  expect(
    stage
      .begin()
      .run(2)
      .sent.filter(({ message }) => message.kind === 'TransactionSubmitted'),
  ).toEqual([]);
  stage.client.failVaultWrites(null);
  expect(noncesIn(stage.run(3))).toEqual([0]);
});

test.each([
  ['drop', censor],
  ['refuse', refusing('insufficientFunds')],
] as const)('two validators %s in vain', (_, lie) => {
  const stage = new Stage(paying(2));
  for (const node of stage.context.follower.survey!.asked.slice(0, 2)) stage.lies[node] = lie;
  stage.begin().run(12);
  expect([noncesIn(stage), stage.of('order-refused')]).toEqual([[0, 1], []]);
});

test('a transaction that a quorum refused may still take its nonce, and the next order then gets another', () => {
  const script = [
    { account: 'alice', do: { stake: 500 }, refused: 'insufficientFunds' },
    { account: 'alice', do: { stake: 7 } },
  ];
  const stage = new Stage({ ledger: { balances: { alice: 100 } }, lightClients: { script } }).begin();
  expect(stage.of('order-refused')).toMatchObject([{ order: 0, reason: 'insufficientFunds' }]);
  const refused = stage.sent.find(({ message }) => message.kind === 'TransactionSubmitted')!.message[
    'transaction'
  ] as Transaction;
  stage
    .block([stage.chain.transaction(validators[0], { type: 'transfer', to: keyOf('alice'), amount: 1_000 }), refused])
    .run(2);
  expect(stage.of('order-confirmed')).toMatchObject([
    { order: 0, nonce: 0 },
    { order: 1, nonce: 1 },
  ]);
  expect(stage.chain.included.slice(1).map(({ action }) => action)).toMatchObject([{ amount: 500 }, { amount: 7 }]);
});

test('pending payments are signed again under their nonces once a proof shows a higher fee', () => {
  const stage = new Stage({ ...paying(2, 2), ledger: { timelockBlocks: 1 } });
  const order = { type: 'schedule', title: '', changes: [{ parameter: 'minimumFee', value: 9 }] } as const;
  const approvals = ['a', 'b', 'c'].map((name) => ({
    signer: keyOf(`council-${name}`),
    signature: new Uint8Array(64),
  }));
  stage.chain.grow(2, [stage.chain.transaction(validators[0], { type: 'council', nonce: 0, order, approvals })]);
  stage.act().run(3);
  expect(stage.chain.included.slice(1).map(({ nonce, fee }) => [nonce, fee])).toEqual([
    [0, 9],
    [1, 9],
  ]);
  expect(stage.of('transfers-finished')).toMatchObject([{ refused: 0 }]);
});
