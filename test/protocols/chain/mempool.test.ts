import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import { decode, encode } from '../../../src/kernel/codec.ts';
import { fromBigInt, toBigInt, type Unsigned } from '../../../src/kernel/numbers/integers.ts';
import { transactionId, transactionSize, type Transaction } from '../../../src/protocols/chain/ledger/transactions.ts';
import {
  candidatesOf,
  emptyMempool,
  holds,
  refusalOf,
  sizeOf,
  withoutIds,
  withoutStale,
  withTransaction,
  type Mempool,
} from '../../../src/protocols/chain/mempool.ts';

const accountOf = (sender: number): string => sender.toString(16).padStart(64, '0');

function transfer(sender: number, nonce: number, fee: Unsigned, amount: Unsigned = 1): Transaction {
  return {
    from: accountOf(sender),
    nonce,
    fee,
    action: { type: 'transfer', to: accountOf(0), amount },
    signature: new Uint8Array(64),
  };
}

const poolOf = (capacity: number, transactions: readonly Transaction[]): Mempool =>
  transactions.reduce((pool, one) => withTransaction(pool, one, capacity, 0), emptyMempool);

const byPrice = (a: Transaction, b: Transaction): number =>
  Number(toBigInt(a.fee) * BigInt(transactionSize(b)) - toBigInt(b.fee) * BigInt(transactionSize(a)));
const byAccount = (a: Transaction, b: Transaction): number => Number(a.from > b.from) - Number(a.from < b.from);

/** The rules over one plain list. */
class Model {
  held: Transaction[] = [];
  readonly nonces = new Map<string, number>();
  readonly nonceOf = (account: string): number => this.nonces.get(account) ?? 0;

  #isGapped({ from, nonce }: Transaction): number {
    return Number(
      this.held.filter((one) => one.from === from && one.nonce < nonce).length < nonce - this.nonceOf(from),
    );
  }

  add(given: Transaction, capacity: number): string | undefined {
    if (given.nonce < this.nonceOf(given.from)) return 'staleNonce';
    let leaving = this.held.find(({ from, nonce }) => from === given.from && nonce === given.nonce);
    if (leaving !== undefined) {
      if (transactionId(leaving) === transactionId(given)) return 'duplicate';
      if (given.fee === 0 || toBigInt(given.fee) * 10n < toBigInt(leaving.fee) * 11n) return 'underpriced';
    } else if (given.nonce >= this.nonceOf(given.from) + 64) return 'tooManyPending';
    else if (this.held.length >= capacity) {
      const rank = (a: Transaction, b: Transaction): number => this.#isGapped(b) - this.#isGapped(a) || byPrice(a, b);
      const tails = this.held.filter(
        (one) => ![...this.held, given].some(({ from, nonce }) => from === one.from && nonce > one.nonce),
      );
      [leaving] = tails.toSorted((a, b) => rank(a, b) || byAccount(a, b));
      if (leaving === undefined || rank(given, leaving) <= 0) return 'mempoolFull';
    }
    this.held = [...this.held.filter((one) => one !== leaving), given];
    return undefined;
  }

  candidates(nonceOf: (account: string) => number): Transaction[] {
    const [next, taken] = [new Map<string, number>(), [] as Transaction[]];
    for (;;) {
      const heads = this.held.filter(({ from, nonce }) => nonce === (next.get(from) ?? nonceOf(from)));
      const [best] = heads.toSorted((a, b) => byPrice(b, a) || byAccount(a, b));
      if (best === undefined) return taken;
      next.set(best.from, best.nonce + 1);
      taken.push(best);
    }
  }
}

const anyFee = fc.oneof(
  { arbitrary: fc.nat(25), weight: 5 },
  fc.constantFrom(Number.MAX_SAFE_INTEGER, fromBigInt(1n << 200n)!),
);
const anySubmission = fc.tuple(
  fc.nat(4),
  fc.constantFrom(0, 0, 1, 1, 2, 3, 4, 63, 64),
  anyFee,
  fc.constantFrom(1, fromBigInt(1n << 99n)!),
);
const anyStep = fc.oneof(
  { arbitrary: fc.record({ submit: anySubmission }), weight: 8 },
  fc.record({ advance: fc.nat(4) }),
  fc.record({ drop: fc.nat() }),
);

test('the pool behaves as a plain list with the same rules', async () => {
  const reasons = new Set<string | undefined>();
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 12 }),
      fc.array(anyStep, { maxLength: 70, size: 'max' }),
      (capacity, steps) => {
        const model = new Model();
        let pool = emptyMempool;
        const submit = (given: Transaction): void => {
          const [nonce, reason] = [model.nonceOf(given.from), model.add(given, capacity)];
          reasons.add(reason);
          expect(refusalOf(pool, given, capacity, nonce)).toBe(reason);
          pool = withTransaction(pool, given, capacity, nonce);
          expect(holds(pool, given)).toBe(reason === undefined || reason === 'duplicate');
        };
        for (const step of steps) {
          if ('submit' in step) submit(transfer(...step.submit));
          else if ('advance' in step) {
            const account = accountOf(step.advance);
            model.nonces.set(account, model.nonceOf(account) + 1);
            model.held = model.held.filter(({ from, nonce }) => nonce >= model.nonceOf(from));
            pool = withoutStale(pool, [account, accountOf(9)], model.nonceOf);
          } else {
            pool = withoutIds(
              pool,
              model.held.splice(step.drop % (model.held.length + 1), 1).map((one) => transactionId(one)),
            );
          }
          expect([sizeOf(pool), model.held.every((one) => holds(pool, one))]).toEqual([model.held.length, true]);
        }
        const restored = decode(encode(pool)) as Mempool;
        for (const nonceOf of [model.nonceOf, (account: string) => model.nonceOf(account) + 1]) {
          expect(Array.from(candidatesOf(restored, nonceOf), (one) => transactionId(one))).toEqual(
            model.candidates(nonceOf).map((one) => transactionId(one)),
          );
        }
      },
    ),
    { numRuns: 100 },
  );
  expect(reasons).toEqual(
    new Set([undefined, 'staleNonce', 'duplicate', 'underpriced', 'tooManyPending', 'mempoolFull']),
  );
});

test('transactions behind a gap leave first, however much they offer, and evict no other', () => {
  const [squatter, honest] = [transfer(1, 1, 1_000_000), transfer(2, 0, 1)];
  const pool = poolOf(1, [squatter, honest]);
  expect([holds(pool, squatter), holds(pool, honest)]).toEqual([false, true]);
  expect(refusalOf(pool, squatter, 1, 0)).toBe('mempoolFull');
  expect(withTransaction(pool, squatter, 1, 0)).toBe(pool);
});

test('a copy with another signature is a duplicate, and is not held', () => {
  const [pool, copy] = [
    poolOf(5, [transfer(1, 0, 5)]),
    { ...transfer(1, 0, 5), signature: new Uint8Array(64).fill(1) },
  ];
  expect([holds(pool, copy), refusalOf(pool, copy, 5, 0)]).toEqual([false, 'duplicate']);
});

test('a sender with every later nonce pending can still fill its gap', () => {
  const later = Array.from({ length: 70 }, (_, index) => transfer(1, index + 1, 5));
  expect([...candidatesOf(poolOf(100, later), () => 0)]).toEqual([]);
  expect([...candidatesOf(poolOf(100, [...later, transfer(1, 0, 5)]), () => 0)]).toHaveLength(64);
});

test('a pool of many senders keeps the best paying, and touches few of them for a change or a first candidate', () => {
  const all = Array.from({ length: 1_500 }, (_, index) =>
    transfer((index * 577) % 1_500, 0, 1_000 + ((index * 739) % 1_500)),
  );
  const best = all.toSorted((a, b) => byPrice(b, a)).slice(0, 1_000);
  const pool = poolOf(1_000, all);
  expect([...candidatesOf(pool, () => 0)].every((one, index) => one === best[index])).toBe(true);
  expect(sizeOf(pool)).toBe(1_000);
  const nonceOf = vi.fn<() => number>(() => 0);
  const [first] = candidatesOf(pool, nonceOf);
  expect([first, nonceOf.mock.calls.length]).toEqual([best[0], 1]);
  const changed = withTransaction(pool, transfer(7_000, 0, 9_000), 1_000, 0);
  expect(pool.pages.length).toBeGreaterThan(7);
  expect(changed.pages.filter((page) => !pool.pages.includes(page)).length).toBeLessThanOrEqual(3);
  const few = withoutStale(
    pool,
    best.slice(20).map(({ from }) => from),
    () => 1,
  );
  expect([...candidatesOf(few, () => 0)]).toEqual(best.slice(0, 20));
  expect(few.pages.length).toBeLessThanOrEqual(2);
  expect(
    withoutIds(
      few,
      best.map((one) => transactionId(one)),
    ),
  ).toEqual(emptyMempool);
});
