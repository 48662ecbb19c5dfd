/**
 * The price of room in the state, from version 3 of the ledger's rules on.
 *
 * The state has a limit, and most entries stay for good, so at the price of a fee anybody could fill it. Its first half
 * is free. The price of the rest rises so that all of it costs all tokens, on a chain of any supply.
 */
import { present } from '../../../kernel/assert.ts';
import { fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Draft, Refusal } from './draft.ts';
import { supplyKey } from './entries.ts';
import { stateBytesMax, stateLimits } from './state-tree.ts';
import { rulesOf } from './vote-keys.ts';

const pricingRules = 3;

const freeBytes = stateBytesMax / 2;
const pricedBytes = stateLimits.entries - freeBytes;

/** A balance may grow by so many bytes, but no new entry is this small. */
const freeGrowthBytes = 40;

const cubeOf = (value: bigint): bigint => value * value * value;

/** To fill the share x of the priced room costs x³ of the supply. */
function priceUpTo(minted: Unsigned, bytes: number): bigint {
  const used = Math.min(Math.max(bytes - freeBytes, 0), pricedBytes);
  return (toBigInt(minted) * cubeOf(BigInt(used))) / cubeOf(BigInt(pricedBytes));
}

export const priceOfGrowth = (minted: Unsigned, fromBytes: number, toBytes: number): Unsigned =>
  present(fromBigInt(priceUpTo(minted, toBytes) - priceUpTo(minted, fromBytes)), 'a price within the supply');

/** Burns, from an account's balance, the price of what the state has grown by since it had `fromBytes`. */
export function chargeGrowth(draft: Draft, account: string, fromBytes: number): Refusal {
  if (draft.bytes <= freeBytes || draft.bytes - fromBytes <= freeGrowthBytes) return undefined;
  if (rulesOf(draft) < pricingRules) return undefined;
  const price = priceOfGrowth(draft.need(supplyKey).minted, fromBytes, draft.bytes);
  const refusal = draft.debit(account, price);
  if (refusal === undefined) draft.addTo('burned', price);
  return refusal;
}
