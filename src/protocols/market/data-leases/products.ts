/** How owners offer and withdraw data products. */
import type { Draft, Refusal } from '../../chain/ledger/draft.ts';
import type { Key } from '../../chain/ledger/entries.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { marketKey, memberKey } from '../entries.ts';
import { hasRules4 } from '../parameters.ts';
import type { DataCalls } from './calls.ts';
import { productIdOf, productKey, productsKey, type Product } from './entries.ts';
import { dataLeaseLimits } from './fields.ts';

export const except = (ids: readonly Digest[], id: Digest): Digest[] => ids.filter((other) => other !== id);

export function removeFrom(draft: Draft, list: Key<readonly Digest[]>, id: Digest): void {
  draft.setList(list, except(draft.get(list) ?? [], id));
}

export function putLast(draft: Draft, list: Key<readonly Digest[]>, id: Digest): void {
  draft.set(list, [...except(draft.get(list) ?? [], id), id]);
}

/** Deletes a product that is neither offered nor leased. */
export function putProduct(draft: Draft, product: Product): void {
  const isNeeded = product.isOffered || product.leases.length > 0;
  draft.set(productKey(product.id), isNeeded ? product : null);
  if (!isNeeded) removeFrom(draft, productsKey, product.id);
}

function withdraw(draft: Draft, product: Product, reason: 'byOwner' | 'displaced'): void {
  putProduct(draft, { ...product, isOffered: false });
  draft.emit('product-withdrawn', { product: product.id, owner: product.owner, reason });
}

/** Products of owners that have gone must not keep new ones out. */
function makeRoom(draft: Draft): Refusal {
  const ids = draft.get(productsKey) ?? [];
  if (ids.length < dataLeaseLimits.products) return undefined;
  const idle = ids.find((id) => draft.need(productKey(id)).leases.length === 0);
  if (idle === undefined) return 'tooManyProducts';
  withdraw(draft, draft.need(productKey(idle)), 'displaced');
  return undefined;
}

/** Under version 4 of the rules only an active member offers products and accepts leases. */
export function lacksStake(draft: Draft, owner: string): boolean {
  if (!hasRules4(draft.need(marketKey))) return false;

  const member = draft.get(memberKey(owner));
  return member?.role !== 'owner' || member.standing !== 'active';
}

export function offerProduct(draft: Draft, owner: string, call: DataCalls['offer-product']): Refusal {
  const { type: _, ...listing } = call;
  const { name, purpose, price, manifests } = listing;
  if (price === 0) return 'zeroAmount';
  if (lacksStake(draft, owner)) return 'ownerNotStaked';
  const id = productIdOf(owner, name);
  const before = draft.get(productKey(id));
  const refusal = before === undefined ? makeRoom(draft) : undefined;
  if (refusal !== undefined) return refusal;
  putProduct(draft, { ...listing, id, owner, isOffered: true, leases: before?.leases ?? [] });
  putLast(draft, productsKey, id);
  draft.emit('product-offered', { product: id, owner, name, purpose, price, manifests });
  return undefined;
}

/** Stops offering a product. The product's open leases go on. */
export function withdrawProduct(draft: Draft, from: string, call: DataCalls['withdraw-product']): Refusal {
  const product = draft.get(productKey(call.product));
  if (product?.isOffered !== true) return 'unknownProduct';
  if (from !== product.owner) return 'notOwner';
  withdraw(draft, product, 'byOwner');
  return undefined;
}
