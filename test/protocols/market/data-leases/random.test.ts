/** Random histories of data leases, in which any account makes any call. `TestChain` audits the supply in each block. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { entriesOf } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import type { DataCall } from '../../../../src/protocols/market/data-leases/calls.ts';
import {
  isOpen,
  productIdOf,
  productKey,
  type DataLease,
} from '../../../../src/protocols/market/data-leases/entries.ts';
import { digest } from '../../chain/ledger/test-chain.ts';
import { confirm, deliver, movesTo, names, offer, request, TestLeases, type Move } from './test-leases.ts';

const nameOf = (account: string): string => names.find((name) => digest(name) === account)!;

function dueMove({ id, status, owner, requester, done }: DataLease): Move {
  if (status === 'delivered') return [nameOf(requester), confirm(done + 1, id)];
  return [nameOf(owner), status === 'running' ? deliver(done + 1, id) : { type: 'accept-lease', lease: id }];
}

function moveOf(chain: TestLeases, [kind, name, draw]: [number, string, number]): Move {
  const open = chain
    .events('data-lease-requested')
    .map(({ lease }) => chain.lease(lease))
    .filter(({ status }) => isOpen(status));
  const lease = open[draw % open.length];
  const product = productIdOf(digest(names[draw % 2]!), offer.name);
  const price = chain.entry(productKey(product))?.price ?? 1;
  const leasing = { ...request, product, price, number: chain.nextNumber(name), rounds: 2 + (draw % 3) };
  const calls: DataCall[] = [{ ...offer, price: 1 + draw }, { type: 'withdraw-product', product }, leasing, leasing];
  if (lease === undefined) return [name, calls[kind % calls.length]!];
  const due = dueMove(lease);
  calls.push(
    { type: 'cancel-lease', lease: lease.id },
    { type: 'end-lease', lease: lease.id, reason: 'budgetSpent' },
    due[1],
  );
  return kind < calls.length ? [name, calls[kind]!] : due;
}

test('in any history, no model is below its price, owners gain what requesters lose, and silence unlocks everything', async () => {
  const choice = fc.tuple(fc.nat(15), fc.constantFrom(...names), fc.nat(40_000));
  const blocks = fc.array(fc.array(choice, { maxLength: 3 }), { minLength: 40, maxLength: 40 });
  const property = fc.property(fc.noBias(blocks), (history) => {
    const chain = new TestLeases(movesTo.requested);
    for (const choices of history) {
      const moves = choices.map((one) => moveOf(chain, one));
      chain.block(moves.map(([name, call]) => chain.transaction(name, { type: 'market', call })));
    }
    chain.until(chain.height + offer.turnBlocks);

    const ended = chain.events('data-lease-ended');
    const sumFor = (party: 'owner' | 'requester', name: string): number =>
      ended.filter((one) => one[party] === digest(name)).reduce((sum, { spent }) => sum + Number(spent), 0);
    expect(chain.violations()).toEqual([]);
    expect(ended).toHaveLength(chain.events('data-lease-requested').length);
    for (const { lease, spent, status } of ended) {
      const price = Number(chain.lease(lease).price);
      const models = chain.events('data-round-delivered').filter((one) => one.lease === lease).length;
      // Only the owner's own end gives a model away.
      const paid = status === 'stopped' ? chain.lease(lease).done : models;
      expect(Number(spent)).toBeGreaterThanOrEqual(paid * price);
      expect(Number(spent)).toBeLessThanOrEqual((chain.lease(lease).done + 1) * price);
    }
    for (const name of names) expect(chain.gain(name)).toBe(sumFor('owner', name) - sumFor('requester', name));
    expect(chain.events('ledger-audited').at(-1)!.locks).toBe(0);
    expect(entriesOf(chain.ledger.state).filter(([key]) => key.startsWith('market/data-due'))).toEqual([]);
  });
  await fc.assert(property, { numRuns: 8 });
});
