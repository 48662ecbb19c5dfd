/** What a job, a lease and a dispute cost. The ledger, the estimates and the participants share this arithmetic. */
import { checkedAdd, checkedScale, fromBigInt, toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import { isLess, minus, shareOf, wholeBps } from '../../chain/ledger/amounts.ts';
import type { MarketJob } from '../entries.ts';
import { witnessBounds, type MarketParameters } from '../parameters.ts';
import { witnessLimitOf } from '../work-proof/referee.ts';
import type { Span } from '../work-proof/terms.ts';

/** Steps and gas are bounded so that their product is a safe integer. */
export const unitsOf = (steps: number, stepGas: number, { gasPerUnit }: MarketParameters): number =>
  Number((BigInt(steps * stepGas) + BigInt(gasPerUnit - 1)) / BigInt(gasPerUnit));

/** The reward for one unit. */
export const priceOf = ({ reward, steps, terms }: MarketJob, parameters: MarketParameters): Unsigned =>
  shareOf(reward, 1, unitsOf(steps, terms.stepGas, parameters));

/** The reward, and the pay of a panel for every lease. Undefined beyond the largest amount. */
export function escrowOf(reward: Unsigned, { auditPayBps, panel }: MarketParameters): Unsigned | undefined {
  const audits = checkedScale(reward, auditPayBps * panel, wholeBps);
  return audits === undefined ? undefined : checkedAdd(reward, audits);
}

/** The pays of all spans of a job add up to its reward exactly. */
export const payOf = (
  { reward, steps: all }: { readonly reward: Unsigned; readonly steps: number },
  { first, steps }: Span,
): Unsigned => minus(shareOf(reward, first + steps, all), shareOf(reward, first, all));

/**
 * The stake that this pay requires; undefined beyond the largest amount. It is rounded up, so that no pay is too small
 * to need stake.
 */
export const stakeFor = (pay: Unsigned, { stakeBps }: MarketParameters): Unsigned | undefined =>
  fromBigInt((toBigInt(pay) * BigInt(stakeBps) + BigInt(wholeBps - 1)) / BigInt(wholeBps));

export const auditPayFor = (pay: Unsigned, { auditPayBps }: MarketParameters): Unsigned => shareOf(pay, auditPayBps);

export function depositFor(pay: Unsigned, { depositBps, depositMin }: MarketParameters): Unsigned {
  const deposit = shareOf(pay, depositBps);
  return isLess(deposit, depositMin) ? depositMin : deposit;
}

/**
 * The deposit of a dispute about a job's lease. The least deposit pays for the defender's upload, and `depositMin` is
 * that of a witness of 256 KiB, so it grows in proportion to a larger limit.
 */
export function leaseDepositFor(pay: Unsigned, parameters: MarketParameters): Unsigned {
  const deposit = depositFor(pay, parameters);
  const forUpload = shareOf(parameters.depositMin, witnessLimitOf(parameters), witnessBounds.beforeRules5);
  return isLess(deposit, forUpload) ? forUpload : deposit;
}

/** The steps that a worker of this speed does in half the time of a lease; at least one. */
export const stepsFor = (speed: number, stepGas: number, { leaseBlocks }: MarketParameters): number =>
  Math.max(1, Number((BigInt(speed) * BigInt(leaseBlocks)) / BigInt(2 * stepGas)));
