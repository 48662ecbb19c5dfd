/** Reputation: pay raises it, a slash lowers it, and it decays with height alone. */
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Draft } from './draft.ts';
import { reputationKey, type ReputationEntry } from './entries.ts';
import type { Parameters } from './parameters.ts';

export const reputationMax = 1_000;

/**
 * Returns the reputation after its decay up to `height`. Periods begin at fixed heights, not at an account's last
 * change, so no activity delays a decay.
 */
export function decayed({ score, at }: ReputationEntry, height: number, parameters: Parameters): ReputationEntry {
  const { reputationPeriodBlocks: period, reputationDecay } = parameters;
  const periods = Math.floor(height / period) - Math.floor(at / period);
  return { score: Math.max(0, score - Math.min(periods, reputationMax) * reputationDecay), at: height };
}

function pointsFor(amount: Unsigned, { reputationTier }: Parameters): number {
  const tiers = toBigInt(amount) / toBigInt(reputationTier);
  return tiers < 1n ? 25 : tiers < 10n ? 50 : 100;
}

/** `sign` is 1 for pay and −1 for a slash. */
export function moveReputation(draft: Draft, account: string, sign: 1 | -1, amount: Unsigned): void {
  if (amount === 0) return;
  const { height, parameters } = draft;
  const before = decayed(draft.get(reputationKey(account)) ?? { score: 0, at: height }, height, parameters).score;
  const score = Math.max(0, Math.min(reputationMax, before + sign * pointsFor(amount, parameters)));
  if (score === before) return;
  draft.set(reputationKey(account), score === 0 ? null : { score, at: height });
  draft.emit('reputation-changed', { account, score });
}
