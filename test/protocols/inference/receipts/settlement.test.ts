import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { scenarioKey } from '../../../../src/crypto/scenario-keys.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { reputationKey, supplyKey, tabKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { signatureChecksOf, type Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { passesCheck } from '../../../../src/protocols/chain/simplex/signatures.ts';
import { accept, convict } from '../../../../src/protocols/inference/receipts/dues.ts';
import {
  hasCredit,
  nextToSettle,
  settlementEnded,
  stepAgeMax,
  unpaidPositions,
  writeOffSmall,
} from '../../../../src/protocols/inference/receipts/earnings.ts';
import {
  allSettled,
  paidOnce,
  receiptInvariants,
  settledInTheEnd,
} from '../../../../src/protocols/inference/receipts/invariants.ts';
import { serverStatus } from '../../../../src/protocols/inference/receipts/operations.ts';
import { digestOf } from '../../../../src/protocols/inference/receipts/receipt.ts';
import { serialsKept } from '../../../../src/protocols/inference/receipts/settlement.ts';
import { cheque as chequeOf, digest, signature, TestChain, violationsOf } from '../../chain/ledger/test-chain.ts';
import { client, counts, Pair, request, second, server } from './pair.ts';

const cheque = (serial: number, amount: number, payer = client): Action => chequeOf(payer, serial, amount);

describe('the ledger', () => {
  it('pays what a receipt adds to those before, and burns a twentieth', () => {
    const chain = new TestChain({}, counts);
    for (const action of [cheque(5, 100), cheque(5, 300), cheque(4, 100)]) chain.send(server, action);
    expect([chain.balance(client), chain.balance(server), chain.entry(supplyKey).burned]).toEqual([
      999_600,
      1_000_000 + 380 - 3,
      20,
    ]);
    const refused = [
      cheque(5, 300),
      cheque(5, 100),
      cheque(6, 0),
      cheque(6, 999_601),
      cheque(6, 1, 'stranger'),
      cheque(6, 1, server),
    ];
    expect(refused.map((action) => chain.refusal(server, action))).toEqual([
      'alreadySettled',
      'alreadySettled',
      'alreadySettled',
      'insufficientFunds',
      'insufficientFunds',
      'selfPayment',
    ]);
  });

  it('keeps a window of serial numbers for a pair, and refuses what has left it', () => {
    const chain = new TestChain({}, counts);
    chain.block(
      Array.from({ length: serialsKept + 2 }, (_, index) => chain.transaction(server, cheque(10 * index, 1), index)),
    );
    expect(chain.entry(tabKey(digest(client), digest(server))).serials).toHaveLength(serialsKept);
    expect(
      [cheque(0, 1), cheque(10, 2), cheque(11, 1), cheque(20, 1)].map((action) => chain.refusal(server, action)),
    ).toEqual(['receiptExpired', 'receiptExpired', undefined, 'alreadySettled']);
    expect(chain.entry(supplyKey).burned).toBeGreaterThanOrEqual(1);
  });

  it('raises a reputation by the sum paid, not by the number of receipts, and four times at most for one payer', () => {
    const chain = new TestChain({}, counts);
    const score = (): number | undefined => chain.entry(reputationKey(digest(server)))?.score;
    for (let serial = 0; serial < 5; serial += 1) chain.send(server, cheque(serial, 199));
    expect(score()).toBeUndefined();
    for (let serial = 5; serial < 11; serial += 1) chain.send(server, cheque(serial, 50_000));
    expect(score()).toBe(200);
    chain.send(server, cheque(0, 1_000, 'inference-client-01'));
    expect(score()).toBe(250);
  });

  it('takes a countersignature only for its receipt, its payee and its chain', () => {
    const pair = new Pair({ keys: {} });
    pair.work(4);
    pair.flush();
    const accountOf = (name: string): string =>
      toHex(primitivesNode.verifyingKey(scenarioKey(primitivesNode, `${name} for its account`)));
    const { receipt, countersignature, payer } = pair.earnings.held[0]!;
    const passes = (chain: string, payee: string, amount: number): boolean => {
      const action = {
        type: 'settle-receipt',
        payer: payer!,
        receipt: { ...receipt, amount },
        countersignature,
      } as const;
      const [, check] = signatureChecksOf(chain, { from: accountOf(payee), nonce: 0, fee: 1, action, signature });
      return passesCheck(primitivesNode, 'ed25519', check!);
    };
    expect([
      passes(pair.chain, server, 120),
      passes(pair.chain, server, 121),
      passes(pair.chain, 'layer-server-01', 120),
    ]).toEqual([true, false, false]);
    expect(passes(digestOf('another chain'), server, 120)).toBe(false);
  });
});

/** A pair whose server settles on a chain without consensus. */
class Paid extends Pair {
  readonly ledger: TestChain;

  constructor(words: object = {}) {
    super({ keys: {} }, words);
    this.ledger = new TestChain(words, counts);
    this.observe(client, 'inference-begun', { request });
  }

  /** Returns false if no receipt is due. Without `isTold`, the server does not learn the outcome. */
  settle(isTold = true): boolean {
    const held = nextToSettle(this.earnings, this.now, () => true);
    if (held === undefined) return false;
    const { receipt, countersignature } = held;
    const action = { type: 'settle-receipt', payer: digest(client), receipt, countersignature } as const;
    const reason = this.ledger.refusal(server, action) ?? null;
    if (reason === null) {
      this.ledger.send(server, action);
      const event = this.ledger.events('receipt-settled').at(-1)!;
      for (const validator of ['validator-00', 'validator-01']) this.observe(validator, 'receipt-settled', event);
    }
    if (isTold) this.onServer((turn) => settlementEnded(turn, receipt, reason));
    return true;
  }

  finish(): void {
    this.end();
    for (let round = 0; round < 3; round += 1) {
      this.wait(second);
      this.flush();
    }
    while (this.settle());
  }

  broken(): string[] {
    return [...receiptInvariants, paidOnce]
      .filter((one) => violationsOf(one, this.observations).length > 0)
      .map(({ name }) => name);
  }

  isAllSettled(): boolean {
    const state = allSettled.start();
    return this.observations
      .filter(({ kind }) => allSettled.watches.includes(kind))
      .map((one) => allSettled.observe(state, one).holds)
      .at(-1)!;
  }
}

describe('the property that every receipt is paid', () => {
  function withUnpaidReceipt(): Paid {
    const pair = new Paid();
    pair.finish();
    pair.observe(client, 'inference-begun', { request: 'next' });
    pair.observe(client, 'receipt-countersigned', { request: 'next', server, serial: 1, amount: 10 });
    return pair;
  }

  it('has a form for the end of a run, which an earlier paid request does not fulfil', () => {
    const paid = new Paid();
    paid.finish();

    const verdicts = [paid, withUnpaidReceipt(), new Paid()].map((pair) => {
      pair.observe(client, 'world-run-ended', {});
      const state = settledInTheEnd.start();
      return pair.observations
        .filter(({ kind }) => settledInTheEnd.watches.includes(kind))
        .some((one) => settledInTheEnd.observe(state, one).holds);
    });
    expect(verdicts).toEqual([true, false, false]);
  });

  it('does not wait for a request that its client has lost in a crash', () => {
    const pair = withUnpaidReceipt();
    pair.observe(server, 'world-killed', {});
    expect(pair.isAllSettled()).toBe(false);
    pair.observe(client, 'world-killed', {});
    expect(pair.isAllSettled()).toBe(true);
  });

  it('waits for the receipts of a finished request, unless a block is unreported', () => {
    const pair = withUnpaidReceipt();
    pair.observe(client, 'request-receipted', { request: 'next' });
    pair.observe(client, 'world-killed', {});
    pair.observe('validator-00', 'block-finalized', { height: 1 });
    expect(pair.isAllSettled()).toBe(false);
    pair.observe('validator-00', 'block-finalized', { height: 3 });
    expect(pair.isAllSettled()).toBe(true);
  });
});

it('a client without funds gets its credit and no more, and its receipts are paid once it has them', () => {
  const pair = new Paid({ balances: { [client]: 10 } });
  let served = 0;
  for (; hasCredit(pair.earnings, client); served += 4) {
    pair.work(4);
    pair.flush();
    pair.wait(second);
    pair.settle();
  }
  expect([served, pair.of('receipt-bounced').length, serverStatus(pair.earnings).receipts[0]?.state]).toEqual([
    40,
    1,
    'bounced',
  ]);
  pair.ledger.send('validator-00', { type: 'transfer', to: digest(client), amount: 2_000 });
  pair.wait(3_600 * second);
  expect([serverStatus(pair.earnings).receipts[0]?.state, pair.isAllSettled()]).toEqual(['waiting', false]);
  pair.finish();
  expect(serverStatus(pair.earnings)).toMatchObject({
    paid: 1_200,
    clients: [{ hasCredit: true }],
    receipts: [{ state: 'settled' }],
  });
  expect(pair.isAllSettled()).toBe(true);
});

it('a long share is paid in full, although many later ones pass through the window of the ledger', () => {
  const pair = new Paid();
  for (let index = 0; index < serialsKept + 4; index += 1) {
    pair.work(4, `short-${index}`);
    if (index % 12 === 0) pair.work(4, 'long');
    pair.flush();
    pair.wait(second);
    while (pair.settle());
  }
  pair.work(4, 'long');
  pair.finish();
  expect([pair.of('receipt-bounced'), 1_000_000 - Number(pair.ledger.balance(client))]).toEqual([
    [],
    (serialsKept + 8) * 120,
  ]);
});

it('a client that holds a countersignature back until the ledger takes it no more still owes the work', () => {
  const pair = new Paid();
  pair.work(32, 'late');
  const late = pair.intercept('ReceiptCountersigned');
  for (let index = 0; index <= serialsKept; index += 1) {
    pair.work(4, `short-${index}`);
    pair.flush();
    pair.now += second;
    pair.settle();
  }
  pair.deliver(late);
  pair.finish();
  expect([pair.of('receipt-bounced'), unpaidPositions(pair.earnings, client)]).toMatchObject([
    [{ reason: 'receiptExpired' }],
    32,
  ]);
});

it('receipts that are not worth their fee do not use up the credit for ever', () => {
  const pair = new Paid();
  const writeOff = (): void => pair.onServer((turn) => writeOffSmall(turn, (amount) => amount > 120));
  for (let index = 0; hasCredit(pair.earnings, client); index += 1) {
    pair.work(index === 0 ? 8 : 4, `session-${index}`);
    pair.flush();
    writeOff();
  }
  expect(pair.of('receipt-bounced')).toEqual([]);
  pair.wait(stepAgeMax);
  writeOff();
  expect([pair.of('receipt-bounced').length, unpaidPositions(pair.earnings, client)]).toEqual([8, 40]);
  pair.wait(3_600 * second);
  pair.restartServer();
  expect([unpaidPositions(pair.earnings, client), pair.earnings.totals.paid]).toEqual([8, 0]);
});

const moves: Record<string, (pair: Paid, pick: number) => void> = {
  work: (pair, pick) => pair.work(1 + (pick % 5), `session-${pick % 2}`),
  deliver: (pair, pick) => pair.wire.length > 0 && pair.deliver(pair.wire.splice(pick % pair.wire.length, 1)[0]!),
  flush: (pair) => pair.flush(),
  repeat: (pair, pick) => pair.wire.length > 0 && pair.deliver(pair.wire[pick % pair.wire.length]!),
  lose: (pair) => pair.wire.shift(),
  wait: (pair) => pair.wait(second),
  settle: (pair) => pair.settle(),
  settleUnnoticed: (pair) => pair.settle(false),
  // A restart takes time. With a wall clock that stood still, the server would offer a serial number twice.
  restart(pair) {
    pair.wait(1_000);
    pair.restartServer();
  },
};
const histories = fc.array(fc.tuple(fc.constantFrom('work', ...Object.keys(moves)), fc.nat(20)), {
  minLength: 10,
  maxLength: 30,
});

it('under losses, repetitions and restarts the client pays what the server holds, once, and no more than it accepted', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      const pair = new Paid();
      for (const [move, pick] of history) moves[move]!(pair, pick);
      pair.finish();
      const accepted = pair
        .of('work-accepted')
        .flatMap(({ units }) => units as number[])
        .reduce((sum, units) => sum + units, 0);
      const paid = 1_000_000 - Number(pair.ledger.balance(client));
      expect([pair.broken(), pair.dues.shares, pair.of('receipt-refused')]).toEqual([[], [], []]);
      expect([paid, pair.earnings.totals.paid]).toEqual([10 * pair.earnings.totals.units, paid]);
      expect(paid).toBeLessThanOrEqual(10 * accepted);
      const isUndisturbed = pair.now < 5 * second && history.every(([move]) => move !== 'restart');
      expect(isUndisturbed ? [10 * accepted - paid, unpaidPositions(pair.earnings, client)] : [0, 0]).toEqual([0, 0]);
    }),
    { numRuns: 25 },
  );
});

describe('the properties find a planted bug', () => {
  const [receipted, convicted] = receiptInvariants.map(({ name }) => name);
  const withShares = (pair: Paid, changes: object): void => {
    pair.dues = { ...pair.dues, shares: pair.dues.shares.map((share) => ({ ...share, ...changes })) };
  };

  it.each<[string, string | undefined, (pair: Paid) => void]>([
    ['a client forgets the last steps of a request', receipted, (pair) => withShares(pair, { accepted: [] })],
    [
      'a client countersigns for steps that it has not verified',
      receipted,
      (pair) => {
        pair.compute(2);
        withShares(pair, { accepted: [...pair.dues.shares[0]!.accepted, ...pair.dues.shares[0]!.seen] });
      },
    ],
    [
      'a conviction leaves the false share',
      convicted,
      (pair) => {
        pair.compute(2);
        const { seen } = pair.dues.shares[0]!;
        pair.observe(client, 'inference-convicted', { request, server });
        pair.onClient((turn) => convict(turn, server));
        withShares(pair, { seen });
        pair.onClient((turn) => accept(turn, request, () => true));
      },
    ],
    [
      'the ledger forgets what it has paid',
      paidOnce.name,
      (pair) => {
        const { ledger } = pair.ledger;
        pair.ledger.ledger = {
          ...ledger,
          state: withChanges(ledger.state, new Map([[tabKey(digest(client), digest(server)), null]])),
        };
      },
    ],
  ])('%s', (_, property, plant) => {
    const brokenWith = (bug: (pair: Paid) => void): string[] => {
      const pair = new Paid();
      pair.work(4);
      pair.flush();
      pair.wait(second);
      pair.settle();
      pair.work(1);
      bug(pair);
      pair.finish();
      return pair.broken();
    };
    expect([brokenWith(() => {}), brokenWith(plant)]).toEqual([[], [property]]);
  });
});
