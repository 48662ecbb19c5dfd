/**
 * Under version 4 of the rules an owner is a member of the market. A lease keeps its stake bonded, and raises its
 * reputation.
 */
import { assert } from '../../../kernel/assert.ts';
import type { Draft } from '../../chain/ledger/draft.ts';
import type { Books } from '../books.ts';
import { hasRules4 } from '../parameters.ts';
import { depositFor } from '../pricing/prices.ts';
import { booksOf } from '../rules.ts';
import type { DataLease } from './entries.ts';

/** The bookkeeping that data leases share with jobs. */
export function openBooks(draft: Draft): Books {
  const books = booksOf(draft, null);
  assert(books !== undefined, 'only a market has data leases');
  return books;
}

/**
 * Keeps the owner from withdrawing until the lease ends. The whole stake answers for each lease: if a lease locked a
 * part, an owner could use up its stake in leases of its own. The caller stores the result.
 */
export function bondOwner(draft: Draft, lease: DataLease): DataLease {
  const books = openBooks(draft);
  const { parameters } = books;
  if (!hasRules4(parameters)) return lease;

  // The owner chooses `turnBlocks`, and must not leave too little time for a dispute.
  const confirmBlocks = Math.max(lease.turnBlocks, parameters.moveBlocks);
  books.engage(lease.owner, lease.id, 0);
  draft.emit('data-lease-bonded', { lease: lease.id, owner: lease.owner, confirmBlocks });
  return { ...lease, recourse: { deposit: depositFor(lease.price, parameters), confirmBlocks, disputes: 0 } };
}

/** Ends the owner's part in a lease, and counts the lease if all its rounds were paid. */
export function releaseOwner(draft: Draft, { id, owner, done, rounds, recourse }: DataLease): void {
  if (recourse === undefined) return;

  const books = openBooks(draft);
  books.release(owner, id, 0);
  if (done === rounds) books.changeMember(owner, { paid: books.member(owner).paid + 1 });
}

/** Removes a decided dispute when its round ends, and releases its auditors. The caller stores the result. */
export function clearDispute(draft: Draft, { dispute, ...lease }: DataLease): DataLease {
  if (dispute === undefined) return lease;
  assert(dispute.verdict !== null && dispute.deposit === 0, 'a round ends only after the verdict of its dispute');

  const books = openBooks(draft);
  for (const { account } of dispute.seats) books.release(account, lease.id, 0);
  return lease;
}
