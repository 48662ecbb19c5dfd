/** The ledger's rules for data products and their leases. */
import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { fromBigInt } from '../../../../src/kernel/numbers/integers.ts';
import type { DataCall } from '../../../../src/protocols/market/data-leases/calls.ts';
import {
  dataLeaseIdOf,
  endedLeasesKey,
  productIdOf,
  productKey,
  productsKey,
} from '../../../../src/protocols/market/data-leases/entries.ts';
import { digest, TestChain } from '../../chain/ledger/test-chain.ts';
import { confirm, deliver, genesis, lease, movesTo, offer, product, request, TestLeases } from './test-leases.ts';

type Stage = keyof typeof movesTo;

const cancel = { type: 'cancel-lease', lease } as const;
const stop = { type: 'end-lease', lease, reason: 'consentRevoked' } as const;
const withdraw = { type: 'withdraw-product', product } as const;
const delivering = (text: string): DataCall => ({
  type: 'deliver-round',
  lease,
  artifact: [new TextEncoder().encode(text)],
});
const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);

test('the hash of the last artifact settles a lease', () => {
  const chain = new TestLeases(movesTo.settled);
  const model = digest('model 2');
  const artifact = createHash('sha256')
    .update(`{"job":"${lease}","model":{"sha256":"${model}"},"rounds":2}`)
    .digest('hex');
  expect(chain.lease()).toMatchObject({ status: 'settled', escrow: 0, confirmed: { artifact, model } });
  expect([chain.gain('owner'), chain.gain('requester')]).toEqual([202, -202]);
});

test.each<[Stage, 'owner' | 'requester' | 'deadline', string, number]>([
  ['requested', 'owner', 'refused', 0],
  ['requested', 'requester', 'cancelled', 0],
  ['requested', 'deadline', 'expired', 0],
  ['running', 'owner', 'stopped', 0],
  ['running', 'requester', 'cancelled', 50],
  ['running', 'deadline', 'expired', 0],
  ['delivered', 'owner', 'stopped', 0],
  ['delivered', 'requester', 'cancelled', 101],
  ['delivered', 'deadline', 'expired', 101],
  ['paid', 'owner', 'stopped', 101],
  ['paid', 'requester', 'cancelled', 151],
  ['paid', 'deadline', 'expired', 101],
  ['lastDelivered', 'requester', 'cancelled', 202],
  ['lastDelivered', 'deadline', 'expired', 202],
])('a %s lease that the %s ends is %s, pays %i, and refunds the rest', (stage, by, status, pay) => {
  const chain = new TestLeases(movesTo[stage]);
  if (by === 'deadline') chain.until(chain.height + offer.turnBlocks);
  else chain.call(by, by === 'owner' ? stop : cancel);
  expect(chain.lease()).toMatchObject({ status, escrow: 0, spent: pay });
  expect([chain.gain('owner'), chain.gain('requester')]).toEqual([pay, 0 - pay]);
  expect(chain.violations()).toEqual([]);
});

test('the block of a deadline still takes the move', () => {
  const chain = new TestLeases(movesTo.delivered);
  chain.until(chain.lease().deadline - 1);
  chain.call('requester', confirm(1));
  expect(chain.lease().status).toBe('running');
});

test.each<[string, Stage, string, DataCall]>([
  ['zeroAmount', 'offered', 'owner', { ...offer, price: 0 }],
  ['malformed', 'offered', 'owner', { ...offer, about: 'ε'.repeat(600) }],
  ['notOwner', 'offered', 'stranger', withdraw],
  ['unknownProduct', 'offered', 'owner', { ...withdraw, product: lease }],
  ['unknownProduct', 'offered', 'requester', { ...request, product: lease }],
  ['insufficientFunds', 'offered', 'requester', { ...request, rounds: 1_000 }],
  ['priceChanged', 'offered', 'requester', { ...request, price: 100 }],
  ['manifestsChanged', 'offered', 'requester', { ...request, manifests: lease }],
  ['tooFewRounds', 'offered', 'requester', { ...request, rounds: 1 }],
  ['unknownLease', 'offered', 'requester', cancel],
  ['wrongNumber', 'settled', 'requester', request],
  ['wrongLeaseState', 'requested', 'owner', deliver(1)],
  ['wrongLeaseState', 'running', 'requester', confirm(1)],
  ['wrongLeaseState', 'delivered', 'owner', deliver(2)],
  ['wrongLeaseState', 'delivered', 'owner', { type: 'accept-lease', lease }],
  ['artifactOfOtherLease', 'running', 'owner', deliver(1, lease, dataLeaseIdOf(digest('requester'), 1))],
  ['invalidArtifact', 'running', 'owner', delivering('{"job":')],
  ['invalidArtifact', 'running', 'owner', delivering('null')],
  ['artifactOfEarlierRound', 'paid', 'owner', deliver(1)],
  ['wrongArtifact', 'lastDelivered', 'requester', confirm(1)],
  ['notRequester', 'delivered', 'owner', confirm(1)],
  ['notRequester', 'running', 'owner', cancel],
  ['notOwner', 'running', 'stranger', deliver(1)],
  ['notOwner', 'delivered', 'requester', stop],
  ['leaseEnded', 'settled', 'requester', cancel],
])('%s: at the stage %s, a call of the %s is refused', (reason, stage, name, call) => {
  expect(new TestLeases(movesTo[stage]).refusalOf(name, call)).toBe(reason);
});

test('an escrow beyond 256 bits is refused', () => {
  const chain = new TestLeases();
  const price = fromBigInt(1n << 255n)!;
  chain.call('owner', { ...offer, price });
  expect(chain.refusalOf('requester', { ...request, price })).toBe('insufficientFunds');
});

test('a market of the first rules has no data leases', () => {
  const chain = new TestChain({ ...genesis, market: {} });
  expect(chain.refusal('owner', { type: 'market', call: offer })).toBe('noDataLeases');
});

test('a lease keeps its price when the product is changed and withdrawn, which then goes with the lease', () => {
  const chain = new TestLeases(movesTo.lastDelivered);
  chain.callAll('owner', [{ ...offer, price: 999 }, withdraw]);
  expect(chain.refusalOf('stranger', { ...request, price: 999 })).toBe('unknownProduct');
  chain.call('requester', confirm(2));
  expect([chain.gain('owner'), chain.entry(productKey(product))]).toEqual([202, undefined]);
});

test('a product has four open leases, and the state keeps 256 ended ones', () => {
  const chain = new TestLeases(movesTo.offered);
  const idOf = (number: number): string => dataLeaseIdOf(digest('requester'), number);
  const calls = upTo(257).flatMap((number) => [
    { ...request, number },
    { ...cancel, lease: idOf(number) },
  ]);
  while (calls.length > 0) expect(chain.callAll('requester', calls.splice(0, 60))).toEqual([]);
  expect([chain.entry(endedLeasesKey).length, chain.lease(), chain.lease(idOf(1)).status]).toEqual([
    256,
    undefined,
    'cancelled',
  ]);
  expect(
    chain.callAll(
      'stranger',
      upTo(5).map((number) => ({ ...request, number })),
    ),
  ).toEqual(['productBusy']);
});

test('in a full market a new product displaces the oldest that is not leased', () => {
  const chain = new TestLeases(movesTo.requested);
  const offers = upTo(128).map((index) => ({ ...offer, name: `p${index}` }));
  while (offers.length > 0) expect(chain.callAll('stranger', offers.splice(0, 60))).toEqual([]);
  expect(chain.entry(productsKey)).toHaveLength(128);
  const displaced = { product: productIdOf(digest('stranger'), 'p0'), reason: 'displaced' };
  expect(chain.events('product-withdrawn')).toMatchObject([displaced]);
});

test("under rules 3 one requester cannot take all of a product's places", () => {
  const chain = new TestLeases(movesTo.offered, 3);
  const requests = upTo(4).map((number) => ({ ...request, number }));

  expect(chain.callAll('stranger', requests)).toEqual(['productBusy']);
  expect(chain.refusalOf('requester', request)).toBeUndefined();
});
