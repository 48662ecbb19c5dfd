/**
 * The price of room in the state, from version 3 of the ledger's rules on.
 *
 * The state has a limit, and most entries stay for good, so at the price of a fee anybody could fill it. Its first half
 * is free. The price of the rest rises so that all of it costs all tokens, on a chain of any supply.
 */
import { present } from '../../../kernel/assert.ts';
import { fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Draft } from './draft.ts';
import { supplyKey } from './entries.ts';
import { stateBytesMax, stateLimits } from './state-tree.ts';
import { rulesOf } from './vote-keys.ts';

const pricingRules = 3;

const freeBytes = stateBytesMax / 2;
const pricedBytes = stateLimits.entries - freeBytes;

/** Growth up to this size is free: a balance that gains digits stays below it, and every new entry exceeds it. */
const freeGrowthBytes = 40;

const cubeOf = (value: bigint): bigint => value * value * value;

/** To fill the share x of the priced room costs x³ of the supply. */
function priceUpTo(minted: Unsigned, bytes: number): bigint {
  const used = Math.min(Math.max(bytes - freeBytes, 0), pricedBytes);
  return (toBigInt(minted) * cubeOf(BigInt(used))) / cubeOf(BigInt(pricedBytes));
}

export const priceOfGrowth = (minted: Unsigned, fromBytes: number, toBytes: number): Unsigned =>
  present(fromBigInt(priceUpTo(minted, toBytes) - priceUpTo(minted, fromBytes)), 'a price within the supply');

/** The price of what the state has grown by since it had `fromBytes`. */
export function priceSince(draft: Draft, fromBytes: number): Unsigned {
  if (draft.bytes <= freeBytes || draft.bytes - fromBytes <= freeGrowthBytes) return 0;
  if (rulesOf(draft) < pricingRules) return 0;
  return priceOfGrowth(draft.need(supplyKey).minted, fromBytes, draft.bytes);
}
