/**
 * The life of a data lease.
 *
 * The ledger cannot see whether a model has arrived, so models and pay are exchanged one round at a time. An owner
 * gives out a model once the ledger has its artifact. From then on the round costs its whole price, however the
 * requester ends the lease. So no model is cheaper than its price. Before version 4 of the rules, an owner that
 * withholds one gains a single round. Under version 4 the requester disputes that round (disputes.ts).
 */
import { checkedScale, compareUnsigned, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { minus, plus, shareOf } from '../../chain/ledger/amounts.ts';
import type { Draft, Refusal } from '../../chain/ledger/draft.ts';
import { moveReputation } from '../../chain/ledger/reputation.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { marketKey } from '../entries.ts';
import { hasRules3 } from '../parameters.ts';
import { bondOwner, clearDispute, releaseOwner } from './bonds.ts';
import type { DataCalls } from './calls.ts';
import {
  dataLeaseIdOf,
  dataLeaseKey,
  dueLeasesKey,
  endedLeasesKey,
  isDisputed,
  isOpen,
  lesseeKey,
  noLessee,
  productKey,
  productsKey,
  type DataLease,
} from './entries.ts';
import { dataLeaseLimits, type DataLeaseEnd, type OpenStatus } from './fields.ts';
import { except, lacksStake, putLast, putProduct, removeFrom } from './products.ts';
import { statedArtifactOf } from './stated-artifact.ts';
import { storeUntil } from './turns.ts';

type Ending = { readonly status: DataLeaseEnd; readonly reason: string; readonly by: string | null };

/** The escrow for all rounds of a lease; undefined if no account could hold that amount. */
export const escrowOf = (price: Unsigned, rounds: number): Unsigned | undefined => checkedScale(price, rounds, 1);

function beginTurn(draft: Draft, lease: DataLease, status: OpenStatus): void {
  const confirmBlocks = lease.recourse?.confirmBlocks ?? lease.turnBlocks;
  storeUntil(draft, { ...lease, status }, draft.height + (status === 'delivered' ? confirmBlocks : lease.turnBlocks));
}

/** The caller stores the result. */
export function payOwner(draft: Draft, lease: DataLease, amount: Unsigned): DataLease {
  draft.credit(lease.owner, amount);
  return { ...lease, escrow: minus(lease.escrow, amount), spent: plus(lease.spent, amount) };
}

/** What the round under way costs a requester that cancels. Half pays for the work on a model that it never gets. */
const priceOfCancelling = ({ status, price }: DataLease): Unsigned =>
  status === 'delivered' ? price : shareOf(price, 1, 2);

function listAsEnded(draft: Draft, lease: DataLease): void {
  const product = draft.need(productKey(lease.product));
  putProduct(draft, { ...product, leases: except(product.leases, lease.id) });
  const lessee = draft.need(lesseeKey(lease.requester));
  draft.set(lesseeKey(lease.requester), { ...lessee, leases: except(lessee.leases, lease.id) });
  removeFrom(draft, dueLeasesKey(lease.deadline), lease.id);
  const ended = [...(draft.get(endedLeasesKey) ?? []), lease.id];
  if (ended.length > dataLeaseLimits.ended) draft.set(dataLeaseKey(ended.shift()!), null);
  draft.set(endedLeasesKey, ended);
}

/** Refunds what is left of the escrow. */
export function closeLease(draft: Draft, lease: DataLease, ending: Ending): void {
  const { id, owner, requester, escrow: refund, spent, done, rounds } = lease;
  const { status, reason } = ending;
  listAsEnded(draft, lease);
  releaseOwner(draft, lease);
  draft.set(dataLeaseKey(id), { ...clearDispute(draft, lease), status, reason, escrow: 0, deadline: draft.height });
  draft.credit(requester, refund);
  draft.emit('lock-ended', { lock: id, purpose: 'escrow', account: requester, returned: refund, spent });
  const artifact = lease.confirmed?.artifact ?? null;
  draft.emit('data-lease-ended', { ...ending, lease: id, owner, requester, done, rounds, artifact, spent, refund });
}

/** The open and undisputed lease, if the sender is that party of it; otherwise the reason. */
function findLeaseOfParty(draft: Draft, id: Digest, party: 'owner' | 'requester', from: string): DataLease | string {
  const lease = draft.get(dataLeaseKey(id));
  if (lease === undefined) return 'unknownLease';
  if (from !== lease[party]) return party === 'owner' ? 'notOwner' : 'notRequester';
  if (isDisputed(lease)) return 'roundDisputed';
  return isOpen(lease.status) ? lease : 'leaseEnded';
}

export function leaseData(draft: Draft, requester: string, call: DataCalls['lease-data']): Refusal {
  const { number, node, price, manifests, terms, rounds } = call;
  const lessee = draft.get(lesseeKey(requester)) ?? noLessee;
  if (number !== lessee.count) return 'wrongNumber';
  const product = draft.get(productKey(call.product));
  if (product?.isOffered !== true) return 'unknownProduct';
  if (compareUnsigned(price, product.price) !== 0) return 'priceChanged';
  if (manifests !== product.manifests) return 'manifestsChanged';
  if (rounds < product.roundsMin) return 'tooFewRounds';
  // Under version 3 of the rules a product's last place is for a requester that has none of the others.
  const reserved = hasRules3(draft.need(marketKey)) && product.leases.some((id) => lessee.leases.includes(id)) ? 1 : 0;
  if (product.leases.length + reserved >= dataLeaseLimits.openOfProduct) return 'productBusy';
  if (lessee.leases.length >= dataLeaseLimits.openOfRequester) return 'tooManyLeases';
  const escrow = escrowOf(price, rounds);
  if (escrow === undefined) return 'insufficientFunds';
  const refusal = draft.debit(requester, escrow);
  if (refusal !== undefined) return refusal;

  const id = dataLeaseIdOf(requester, number);
  const { owner, node: ownerNode, name, purpose, turnBlocks } = product;
  const agreed = { product: product.id, owner, requester, manifests, terms, price, rounds, turnBlocks };
  const unbegun = { status: 'requested', done: 0, spent: 0, reason: null, delivered: null, confirmed: null } as const;
  const lease = { ...agreed, ...unbegun, id, node, ownerNode, name, purpose, escrow, deadline: draft.height };
  beginTurn(draft, lease, 'requested');
  putProduct(draft, { ...product, leases: [...product.leases, id] });
  draft.set(lesseeKey(requester), { count: number + 1, leases: [...lessee.leases, id] });
  draft.emit('lock-opened', { lock: id, purpose: 'escrow', account: requester, amount: escrow });
  draft.emit('data-lease-requested', { ...agreed, lease: id });
  return undefined;
}

export function acceptLease(draft: Draft, by: string, call: DataCalls['accept-lease']): Refusal {
  const lease = findLeaseOfParty(draft, call.lease, 'owner', by);
  if (typeof lease === 'string') return lease;
  if (lease.status !== 'requested') return 'wrongLeaseState';
  if (lacksStake(draft, by)) return 'ownerNotStaked';
  beginTurn(draft, bondOwner(draft, lease), 'running');
  draft.emit('data-lease-accepted', { lease: lease.id, by });
  return undefined;
}

/** An artifact may account for more rounds than were delivered: a round that is trained again is charged again. */
export function deliverRound(draft: Draft, by: string, call: DataCalls['deliver-round']): Refusal {
  const lease = findLeaseOfParty(draft, call.lease, 'owner', by);
  if (typeof lease === 'string') return lease;
  if (lease.status !== 'running') return 'wrongLeaseState';
  const stated = statedArtifactOf(call.artifact);
  if (stated === undefined) return 'invalidArtifact';
  if (stated.job !== lease.id) return 'artifactOfOtherLease';
  const round = lease.done + 1;
  if (stated.rounds < round || stated.hash === lease.confirmed?.artifact) return 'artifactOfEarlierRound';
  const delivered = { artifact: stated.hash, model: stated.model.sha256 };
  beginTurn(draft, { ...lease, delivered }, 'delivered');
  draft.emit('data-round-delivered', { ...delivered, lease: lease.id, by, round, artifactOf: stated.job });
  return undefined;
}

export function confirmRound(draft: Draft, by: string, { lease: id, artifact }: DataCalls['confirm-round']): Refusal {
  const lease = findLeaseOfParty(draft, id, 'requester', by);
  if (typeof lease === 'string') return lease;
  const { delivered, owner, price } = lease;
  if (delivered === null) return 'wrongLeaseState';
  if (artifact !== delivered.artifact) return 'wrongArtifact';
  const round = lease.done + 1;
  const paid = {
    ...payOwner(draft, clearDispute(draft, lease), price),
    done: round,
    delivered: null,
    confirmed: delivered,
  };
  if (lease.recourse !== undefined) moveReputation(draft, owner, 1, price);
  putLast(draft, productsKey, lease.product);
  draft.emit('data-round-paid', { lease: id, by, round, artifact, owner, amount: price });
  if (round < lease.rounds) beginTurn(draft, paid, 'running');
  else closeLease(draft, paid, { status: 'settled', reason: 'allRounds', by });
  return undefined;
}

/** The owner may always stop, since a consent may be revoked at any time. It gets nothing for the round under way. */
export function endLease(draft: Draft, by: string, { lease: id, reason }: DataCalls['end-lease']): Refusal {
  const lease = findLeaseOfParty(draft, id, 'owner', by);
  if (typeof lease === 'string') return lease;
  closeLease(draft, lease, { status: lease.status === 'requested' ? 'refused' : 'stopped', reason, by });
  return undefined;
}

export function cancelLease(draft: Draft, by: string, call: DataCalls['cancel-lease']): Refusal {
  const lease = findLeaseOfParty(draft, call.lease, 'requester', by);
  if (typeof lease === 'string') return lease;
  const paid = lease.status === 'requested' ? lease : payOwner(draft, lease, priceOfCancelling(lease));
  closeLease(draft, paid, { status: 'cancelled', reason: 'byRequester', by });
  return undefined;
}

/** Ends the leases whose deadline is this block, without a call of either party. */
export function expireLeases(draft: Draft): void {
  for (const id of draft.get(dueLeasesKey(draft.height)) ?? []) {
    const lease = draft.need(dataLeaseKey(id));
    const isDelivered = lease.status === 'delivered';
    const paid = isDelivered ? payOwner(draft, lease, lease.price) : lease;
    closeLease(draft, paid, { status: 'expired', reason: isDelivered ? 'notConfirmed' : 'ownerSilent', by: null });
  }
}
