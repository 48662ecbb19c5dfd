/**
 * The transactions that wait for a block: an immutable plain value of bounded size.
 *
 * Each sender has a queue in nonce order. Queues are sorted by account and kept in pages, and a page knows its best
 * price and its first victim. So a change copies one queue, one page and the list of pages. A price is a fee per byte.
 */
import { partitionPoint } from '../../kernel/collections/binary-search.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { toBigInt, type Unsigned } from '../../kernel/numbers/integers.ts';
import { transactionId, transactionSize, type Transaction } from './ledger/transactions.ts';

/** A transaction's nonce is less than this far ahead of its account's, so a sender always has room to fill a gap. */
const pendingPerSenderMax = 64;
const pageQueuesMax = 128;

type Price = { readonly fee: Unsigned; readonly size: number };
type Entry = Price & { readonly id: string; readonly transaction: Transaction };
/** The last entry of a queue, which alone may be evicted. It is `gapped` if a nonce before it is missing. */
type Tail = Price & { readonly account: string; readonly gapped: boolean };
/** `nonce` is the account's next one, as last told. */
type Queue = {
  readonly account: string;
  readonly nonce: number;
  readonly entries: readonly Entry[];
  readonly best: Price;
  readonly tail: Tail;
};
type Page = { readonly queues: readonly Queue[]; readonly best: Price; readonly victim: Tail };

export type Mempool = { readonly size: number; readonly pages: readonly Page[] };

export const emptyMempool: Mempool = { size: 0, pages: [] };

export const sizeOf = (pool: Mempool): number => pool.size;

function comparePrices(a: Price, b: Price): number {
  if (typeof a.fee === 'number' && typeof b.fee === 'number') {
    const left = a.fee * b.size;
    const right = b.fee * a.size;
    if (left <= Number.MAX_SAFE_INTEGER && right <= Number.MAX_SAFE_INTEGER) return left - right;
  }
  return Number(toBigInt(a.fee) * BigInt(b.size) - toBigInt(b.fee) * BigInt(a.size));
}

/** Negative if `a` is evicted before `b`. */
const compareTails = (a: Tail, b: Tail): number => Number(b.gapped) - Number(a.gapped) || comparePrices(a, b);
const firstVictim = (tails: readonly Tail[]): Tail =>
  tails.reduce((first, tail) => (compareTails(tail, first) < 0 ? tail : first));
const bestPrice = (prices: readonly Price[]): Price =>
  prices.reduce((best, price) => (comparePrices(price, best) > 0 ? price : best));

function queueOf(account: string, nonce: number, entries: readonly Entry[]): Queue {
  const { fee, size, transaction } = entries.at(-1)!;
  const best = bestPrice(entries);
  const tail = { account, fee, size, gapped: transaction.nonce - nonce >= entries.length };
  return { account, nonce, entries, best: { fee: best.fee, size: best.size }, tail };
}

const pageOf = (queues: readonly Queue[]): Page => ({
  queues,
  best: bestPrice(queues.map(({ best }) => best)),
  victim: firstVictim(queues.map(({ tail }) => tail)),
});

function pagesOf(queues: readonly Queue[]): Page[] {
  if (queues.length <= pageQueuesMax) return queues.length === 0 ? [] : [pageOf(queues)];
  return [pageOf(queues.slice(0, queues.length >> 1)), pageOf(queues.slice(queues.length >> 1))];
}

/** The index of the first item that `isBefore` denies. */
function boundaryIn<Item>(items: readonly Item[], isBefore: (item: Item) => boolean): number {
  return partitionPoint(items.length, (index) => isBefore(items[index]!));
}

/** Where the account's queue is, or belongs. */
function placeOf({ pages }: Mempool, account: string): { page: number; index: number; queue: Queue | undefined } {
  const page = Math.max(0, boundaryIn(pages, ({ queues }) => queues[0]!.account <= account) - 1);
  const queues = pages[page]?.queues ?? [];
  const index = boundaryIn(queues, (queue) => queue.account < account);
  return { page, index, queue: queues[index]?.account === account ? queues[index] : undefined };
}

function withQueue(pool: Mempool, account: string, nonce: number, entries: readonly Entry[]): Mempool {
  const { page, index, queue } = placeOf(pool, account);
  const added = entries.length === 0 ? [] : [queueOf(account, nonce, entries)];
  const queues = (pool.pages[page]?.queues ?? []).toSpliced(index, queue === undefined ? 0 : 1, ...added);
  // A small page joins the next one, so the number of pages stays proportional to the number of senders.
  const next = queues.length < pageQueuesMax / 4 ? pool.pages[page + 1] : undefined;
  const pages = pool.pages.toSpliced(
    page,
    next === undefined ? 1 : 2,
    ...pagesOf([...queues, ...(next?.queues ?? [])]),
  );
  return { size: pool.size + entries.length - (queue?.entries.length ?? 0), pages };
}

const entriesOfAccount = (pool: Mempool, account: string): readonly Entry[] =>
  placeOf(pool, account).queue?.entries ?? [];

/**
 * Whether the pool holds this very transaction. It also compares the signature, which an id leaves out, so such a
 * transaction needs no second verification.
 */
export function holds(pool: Mempool, transaction: Transaction): boolean {
  const entry = entriesOfAccount(pool, transaction.from).find((held) => held.transaction.nonce === transaction.nonce);
  return (
    entry !== undefined &&
    entry.id === transactionId(transaction) &&
    equalBytes(entry.transaction.signature, transaction.signature)
  );
}

/** Drops the transactions whose nonces these accounts have used. */
export function withoutStale(pool: Mempool, accounts: Iterable<string>, nonceOf: (account: string) => number): Mempool {
  let rest = pool;
  for (const account of accounts) {
    const { queue } = placeOf(rest, account);
    if (queue === undefined) continue;
    const nonce = nonceOf(account);
    if (nonce === queue.nonce) continue;
    rest = withQueue(
      rest,
      account,
      nonce,
      queue.entries.filter(({ transaction }) => transaction.nonce >= nonce),
    );
  }
  return rest;
}

export function withoutIds(pool: Mempool, ids: Iterable<string>): Mempool {
  const dropped = new Set(ids);
  if (dropped.size === 0) return pool;
  let rest = pool;
  for (const { account, nonce, entries } of pool.pages.flatMap(({ queues }) => queues)) {
    if (entries.some(({ id }) => dropped.has(id))) {
      rest = withQueue(
        rest,
        account,
        nonce,
        entries.filter(({ id }) => !dropped.has(id)),
      );
    }
  }
  return rest;
}

/** The tail to evict first, leaving out that of `spared`. */
function victimIn({ pages }: Mempool, spared: string | undefined): Tail | undefined {
  const tails = pages.flatMap(({ queues, victim }) =>
    victim.account === spared ? queues.filter(({ account }) => account !== spared).map(({ tail }) => tail) : victim,
  );
  return tails.length === 0 ? undefined : firstVictim(tails);
}

/** The reason to refuse a transaction, or else the pool with room for it. */
function makeRoomOrRefuse(given: Mempool, transaction: Transaction, capacity: number, nonce: number): Mempool | string {
  const { from: account, fee } = transaction;
  if (transaction.nonce < nonce) return 'staleNonce';
  const pool = withoutStale(given, [account], () => nonce);
  const entries = entriesOfAccount(pool, account);
  const index = boundaryIn(entries, (entry) => entry.transaction.nonce < transaction.nonce);
  const rival = entries[index];
  if (rival !== undefined && rival.transaction.nonce === transaction.nonce) {
    if (rival.id === transactionId(transaction)) return 'duplicate';
    const offered = toBigInt(fee);
    const paid = toBigInt(rival.fee);
    return offered > paid && 10n * offered >= 11n * paid ? pool : 'underpriced';
  }
  if (transaction.nonce - nonce >= pendingPerSenderMax || entries.length >= pendingPerSenderMax) {
    return 'tooManyPending';
  }
  if (pool.size < capacity) return pool;
  // A transaction does not evict one that it has to follow.
  const victim = victimIn(pool, index === entries.length ? account : undefined);
  const offer = { account, fee, size: transactionSize(transaction), gapped: transaction.nonce - nonce > index };
  if (victim === undefined || compareTails(offer, victim) <= 0) return 'mempoolFull';
  const queue = placeOf(pool, victim.account).queue!;
  return withQueue(pool, queue.account, queue.nonce, queue.entries.slice(0, -1));
}

/**
 * Why the pool does not take a transaction: `staleNonce`, `duplicate`, `underpriced` (a replacement must pay 10 %
 * more), `tooManyPending` or `mempoolFull`. `nonce` is the next one of its account. The signature is not looked at.
 */
export function refusalOf(
  pool: Mempool,
  transaction: Transaction,
  capacity: number,
  nonce: number,
): string | undefined {
  const room = makeRoomOrRefuse(pool, transaction, capacity, nonce);
  return typeof room === 'string' ? room : undefined;
}

/**
 * Returns `pool` itself if it refuses the transaction. A full pool evicts the cheapest tail behind a nonce gap, or else
 * the cheapest tail. A transaction behind a gap evicts only its like.
 */
export function withTransaction(pool: Mempool, transaction: Transaction, capacity: number, nonce: number): Mempool {
  const room = makeRoomOrRefuse(pool, transaction, capacity, nonce);
  if (typeof room === 'string') return pool;
  const entry = {
    id: transactionId(transaction),
    fee: transaction.fee,
    size: transactionSize(transaction),
    transaction,
  };
  const others = entriesOfAccount(room, transaction.from).filter(
    (held) => held.transaction.nonce !== transaction.nonce,
  );
  const index = boundaryIn(others, (held) => held.transaction.nonce < transaction.nonce);
  return withQueue(room, transaction.from, nonce, others.toSpliced(index, 0, entry));
}

/**
 * A page or queue that is not opened yet, at the best price in it, or a queue's next entry. `account` is the first in
 * it.
 */
type Offer = { readonly price: Price; readonly account: string } & (
  | { readonly page: Page }
  | { readonly queue: Queue; readonly index?: number }
);

/** By price, then by account. Each sender's transactions come in nonce order, from `nonceOf` up to the first gap. */
export function* candidatesOf(pool: Mempool, nonceOf: (account: string) => number): Iterable<Transaction> {
  const offers: Offer[] = [];
  const add = (offer: Offer): void => {
    const isWorse = ({ price, account }: Offer): boolean =>
      (comparePrices(price, offer.price) || (account > offer.account ? -1 : 1)) < 0;
    offers.splice(boundaryIn(offers, isWorse), 0, offer);
  };
  const addEntry = (queue: Queue, nonce: number): void => {
    const index = queue.entries.findIndex(({ transaction }) => transaction.nonce === nonce);
    if (index >= 0) add({ price: queue.entries[index]!, account: queue.account, queue, index });
  };
  for (const page of pool.pages) add({ price: page.best, account: page.queues[0]!.account, page });
  for (let offer = offers.pop(); offer !== undefined; offer = offers.pop()) {
    if ('page' in offer) {
      for (const queue of offer.page.queues) add({ price: queue.best, account: queue.account, queue });
    } else if (offer.index === undefined) addEntry(offer.queue, nonceOf(offer.account));
    else {
      const { transaction } = offer.queue.entries[offer.index]!;
      yield transaction;
      addEntry(offer.queue, transaction.nonce + 1);
    }
  }
}
