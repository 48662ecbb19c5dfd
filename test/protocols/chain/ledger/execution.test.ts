/** Blocks hold only what succeeds and fits, and every altered block is refused. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fromBigInt, toBigInt } from '../../../../src/kernel/numbers/integers.ts';
import { applyTransaction } from '../../../../src/protocols/chain/ledger/actions.ts';
import { blockBytesMax, bodyRoot, type Block, type Header } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { Draft } from '../../../../src/protocols/chain/ledger/draft.ts';
import { accountKey, supplyKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import {
  admissionRefusal,
  attemptsMax,
  buildBlock,
  executeBlock,
  nonceGapMax,
} from '../../../../src/protocols/chain/ledger/execution.ts';
import { priceOfGrowth } from '../../../../src/protocols/chain/ledger/state-price.ts';
import { stateLimits, bytesOf, withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import {
  ActionSchema,
  transactionId,
  transactionSize,
  type Action,
} from '../../../../src/protocols/chain/ledger/transactions.ts';
import { viewMax } from '../../../../src/protocols/chain/simplex/votes.ts';
import { valuesOf } from '../../../../src/testing/schema-arbitrary.ts';
import { copyOf, digest, doubleVote, stake, TestChain, transfer, unstake, v0, v1, v2, v3 } from './test-chain.ts';

const people = { balances: { alice: 1_000, bob: 10 } };

test('a transfer moves its amount, and its fee is burned, kept and paid to the proposer', () => {
  const chain = new TestChain({ ...people, blockReward: 5 });
  const transaction = chain.transaction('alice', transfer('carol', 300), 0, 101);
  chain.block([transaction]);
  expect(chain.entry(accountKey(digest('alice')))).toEqual({
    balance: 599,
    nonce: 1,
    last: transactionId(transaction),
  });
  expect([chain.balance('carol'), chain.balance(v0)]).toEqual([300, 1_000_000 + 73 + 5]);
  expect(chain.entry(supplyKey)).toMatchObject({ minted: 4_041_015, burned: 20, treasury: 8 });
  expect(chain.events('balance-changed')).toHaveLength(3);
  expect(chain.events('transaction-finalized')).toMatchObject([
    { type: 'transfer', to: digest('carol'), amount: 300, fee: 101 },
  ]);
});

test('an empty block changes no state and reports nothing', () => {
  const chain = new TestChain();
  const { state } = chain.ledger.header;
  expect(chain.block().executed).toMatchObject({ header: { state }, events: [] });
});

test('amounts have 256 bits, and minting stops before the supply overflows', () => {
  const rest = 2n ** 256n - 1n - 4_040_000n - 15n;
  const chain = new TestChain({ balances: { alice: `${rest}` }, blockReward: 10 });
  chain.send('alice', transfer('bob', fromBigInt(rest - 100n)!));
  chain.until(3);
  expect(toBigInt(chain.entry(supplyKey).minted)).toBe(2n ** 256n - 6n);
  const reward = fromBigInt(rest)!;
  expect(chain.refusal('bob', { type: 'post-job', model: digest('m'), rounds: 2, reward, deadline: 9 })).toBe(
    'overflow',
  );
});

test('a mempool is told why a transaction is useless', () => {
  const chain = new TestChain(people);
  chain.send('alice', transfer('bob', 1));
  const good = chain.transaction('bob', transfer('alice', 10));
  const why = (change: object) => admissionRefusal(chain.ledger, { ...good, ...change });
  expect(why({})).toBeUndefined();
  expect(why({ from: digest('carol') })).toBe('unknownAccount');
  expect(why({ from: digest('alice') })).toBe('staleNonce');
  expect([why({ nonce: nonceGapMax }), why({ nonce: nonceGapMax + 1 })]).toEqual([undefined, 'nonceTooFar']);
  expect([why({ fee: 0 }), why({ fee: 2 }), why({ fee: 12 })]).toEqual([
    'feeTooLow',
    'insufficientFunds',
    'feeUnaffordable',
  ]);
  expect(why({ action: transfer('alice', 0) })).toBe('zeroAmount');
  for (const change of [
    { memo: 'unsigned' },
    { action: { ...good.action, memo: 1 } },
    { fee: new Uint8Array(32) },
    { fee: 1.5 },
  ]) {
    expect(why(change)).toBe('malformed');
  }
});

test('a builder reports failures, leaves no trace of them, and passes over nonces that are used or ahead', () => {
  const chain = new TestChain(people);
  const first = chain.transaction('alice', transfer('bob', 900));
  const spentTwice = chain.transaction('alice', transfer('carol', 900));
  const tooMuch = chain.transaction(
    'alice',
    { type: 'post-job', model: digest('m'), rounds: 1, reward: 100, deadline: 9 },
    1,
  );
  const waiting = chain.transaction('alice', transfer('bob', 1), 2);
  const funded = chain.transaction('bob', transfer('carol', 905));
  const clean = buildBlock(chain.ledger, 1, [first, funded], []);
  const built = chain.block([first, first, spentTwice, tooMuch, waiting, funded]);
  expect(built.refused).toEqual([{ id: transactionId(tooMuch), reason: 'insufficientFunds' }]);
  expect(built.executed).toEqual(clean.executed);
});

test('a block ends at its size, and its builder at a number of attempts', () => {
  const chain = new TestChain();
  const many = Array.from({ length: 300 }, (_, nonce) => chain.transaction(v0, transfer(v1, 1), nonce));
  const { block, refused } = buildBlock(chain.ledger, 1, many, []);
  const bytes = block.transactions.reduce((sum, one) => sum + transactionSize(one), 0);
  expect([refused, bytes <= blockBytesMax, bytes + transactionSize(many.at(-1)!) > blockBytesMax]).toEqual([
    [],
    true,
    true,
  ]);
  expect(executeBlock(chain.ledger, { ...block, transactions: many })).toEqual({ refusal: 'blockTooLarge' });
  const failing = chain.transaction('stranger', transfer(v1, 1));
  expect(
    buildBlock(
      chain.ledger,
      1,
      Array.from({ length: 2 * attemptsMax }, () => failing),
      [],
    ).refused,
  ).toHaveLength(attemptsMax);
});

test('every altered header or body is refused', () => {
  const chain = new TestChain({ ...people, epochBlocks: 2 });
  chain.block([], [], 3);
  const parent = chain.ledger;
  const [first, second] = [chain.transaction('alice', transfer('bob', 5)), chain.transaction('alice', stake(5), 1)];
  const { block, executed } = chain.block([first, second], [doubleVote(v3, 0)]);
  const withHeader = (change: Partial<Header>): Block => ({ ...block, header: { ...block.header, ...change } });
  const withBody = (change: Partial<Block>): Block => ({
    ...withHeader({ body: bodyRoot({ ...block, ...change }) }),
    ...change,
  });
  const cases: [Block, string][] = [
    [withHeader({ height: 3 }), 'wrongHeight'],
    [withHeader({ epoch: 1 }), 'wrongEpoch'],
    [withHeader({ view: 3 }), 'wrongView'],
    [withHeader({ view: 5 }), 'wrongState'],
    [withHeader({ view: viewMax }), 'wrongState'],
    [withHeader({ parent: digest('x') }), 'wrongParent'],
    [withHeader({ body: digest('x') }), 'wrongBody'],
    [withHeader({ state: digest('x') }), 'wrongState'],
    [withHeader({ next: null }), 'wrongNext'],
    [withHeader({ next: digest('x') }), 'wrongNext'],
    [withHeader({ memo: 1 } as Partial<Header>), 'malformed'],
    [{ ...block, transactions: [first] }, 'wrongBody'],
    [withBody({ transactions: [first] }), 'wrongState'],
    [withBody({ transactions: [second, first] }), 'nonceAhead'],
    [withBody({ transactions: [first, first] }), 'staleNonce'],
    [withBody({ transactions: [{ ...first, action: transfer('bob', 1_000) }] }), 'insufficientFunds'],
    [withBody({ evidence: [] }), 'wrongState'],
    [withBody({ evidence: [doubleVote(v3, 0), doubleVote(v3, 0, 2)] }), 'alreadySlashed'],
  ];
  expect(cases.map(([altered]) => executeBlock(parent, altered))).toEqual(cases.map(([, refusal]) => ({ refusal })));
  expect(executeBlock(parent, block)).toEqual(executed);
  expect(executeBlock(parent, block)).toBe(executeBlock(parent, block));
  expect(executeBlock(executed, block)).toEqual({ refusal: 'wrongParent' });
  expect(copyOf(executed)).toEqual(executed);
  expect(chain.block([], [], 1).block.header).toMatchObject({ epoch: 1, view: 1 });
});

test('any action that passes its schema is executed or refused in one word', async () => {
  const chain = new TestChain({ balance: `${2n ** 250n}` });
  await fc.assert(
    fc.property(valuesOf(ActionSchema), (action) => {
      const transaction = chain.transaction(v2, action);
      const refusal = admissionRefusal(chain.ledger, transaction);
      const { block, refused } = buildBlock(chain.ledger, 1, [transaction], []);
      expect([block.transactions.length, refused[0]?.reason]).toEqual([refusal === undefined ? 1 : 0, refusal]);
      expect(refusal ?? 'none').toMatch(/^[a-z][A-Za-z]+$/u);
    }),
    { numRuns: 100 },
  );
});

/** Only the size that the tree reports matters here, and hashing megabytes would be slow. */
function fill(chain: TestChain, bytes: number): void {
  const state = withChanges(chain.ledger.state, []);
  chain.ledger = { ...chain.ledger, state: [{ ...state[0], bytes }, ...state.slice(1)] };
  expect(bytesOf(chain.ledger.state)).toBe(bytes);
}

const mebibyte = 1024 * 1024;

/** What an action of validator 0 burns in a state of this size, before the block hands out the rest of its fee. */
function burnedBy(action: Action, bytes: number, rules = 3): number {
  const chain = new TestChain({ ...people, rules });
  fill(chain, bytes);
  const draft = new Draft(chain.ledger);
  expect(applyTransaction(draft, chain.transaction(v0, action, 0, 1_000))).toBeUndefined();
  return Number(draft.need(supplyKey).burned);
}

test.each<Action>([
  transfer('carol', 1),
  { type: 'propose', title: '', changes: [{ parameter: 'minimumFee', value: 2 }] },
  { type: 'post-job', model: digest('model'), rounds: 1, reward: 1, deadline: 500 },
])('a $type that adds an entry pays for it beyond 4 MiB, but not under earlier rules', (action) => {
  const [free, early, late] = [3.9, 5, 6].map((size) => burnedBy(action, Math.round(size * mebibyte)));
  expect(free).toBe(0);
  expect(late! / early!).toBeCloseTo(4, 0);
  expect([1, 2].map((rules) => burnedBy(action, 6 * mebibyte, rules))).toEqual([0, 0]);
});

test('a payment to an existing account and an unstake pay for no room', () => {
  expect([transfer('bob', 900_000), unstake(1)].map((action) => burnedBy(action, 6 * mebibyte))).toEqual([0, 0]);
});

test('filling the state costs all tokens', () => {
  expect(priceOfGrowth(4_041_010, 0, stateLimits.entries)).toBe(4_041_010);
});

test('room is paid from the signed fee alone, and the proposer gets none of its price', () => {
  const chain = new TestChain({ ...people, rules: 3, feeBurnBps: 0, feeTreasuryBps: 0, blockReward: 0 });
  const payment = transfer('carol', 1);
  const price = burnedBy(payment, 6 * mebibyte);
  fill(chain, 6 * mebibyte);
  const offers = [1, price - 1, price + 5].map((fee) => chain.transaction('alice', payment, 0, fee));
  const { executed, refused } = buildBlock(chain.ledger, 1, offers, []);
  expect(refused.map(({ reason }) => reason)).toEqual(['roomUnpaid', 'roomUnpaid']);
  const gains = executed.events
    .filter(({ kind }) => kind === 'balance-changed')
    .map(({ data }) => Number(data['balance']) - Number(data['before']));
  expect(gains.toSorted((a, b) => a - b)).toEqual([-(price + 5 + 1), 1, 5]);
  expect(new Draft(executed).need(supplyKey).burned).toBe(price);
});

test('a full state takes no new entry, but tokens still move and stake still leaves', () => {
  const chain = new TestChain({ ...people, epochBlocks: 1, unbondingBlocks: 1 });
  chain.send('alice', stake(100));
  chain.send('alice', transfer('dora', 50));
  fill(chain, stateLimits.entries);
  expect(
    [transfer('carol', 1), transfer('bob', 1), unstake(1)].map((action) => chain.refusal('alice', action)),
  ).toEqual(['stateFull', undefined, undefined]);
  fill(chain, stateLimits.growth);
  expect([transfer('bob', 1), unstake(1)].map((action) => chain.refusal('alice', action))).toEqual([
    undefined,
    'stateFull',
  ]);
  expect(chain.refusal('dora', transfer('bob', 1))).toBeUndefined();
  fill(chain, stateLimits.elections + 1_000);
  expect(buildBlock(chain.ledger, 3, [], [doubleVote(v3, 0)]).block).toMatchObject({
    header: { next: null },
    evidence: [{}],
  });
});
