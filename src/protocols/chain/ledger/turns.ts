/**
 * With `ledger.turns`, each election shares out the turns as proposer by stake and by the useful work since the last
 * one. The shares are part of the validator set, so a node that knows an epoch's set knows its leaders.
 */
import { toBigInt, type Unsigned } from '../../../kernel/numbers/integers.ts';
import type { Member } from '../simplex/votes.ts';
import { wholeBps } from './amounts.ts';

export type TurnRules = { readonly workBps: number; readonly capBps: number };

/** `all` includes the work that is credited to no validator. */
export type UsefulWork = { readonly all: Unsigned; readonly credited: { readonly [account: string]: Unsigned } };

export const noWork: UsefulWork = { all: 0, credited: {} };

/**
 * The share of each member in basis points, rounded down, and at least 1. With the share s of the power and w of the
 * work, a member weighs min(s + work · w, cap · s). The weights add up to 1 or more, so no share exceeds cap · s.
 */
export function turnsOf(members: readonly Member[], work: UsefulWork, { workBps, capBps }: TurnRules): number[] {
  const whole = BigInt(wholeBps);
  const allPower = members.reduce((sum, { power }) => sum + BigInt(power), 0n);
  const allWork = work.all === 0 ? 1n : toBigInt(work.all);
  const weights = members.map(({ account, power }) => {
    const powerShare = BigInt(power) * allWork;
    const workShare = toBigInt(work.credited[account] ?? 0) * allPower;
    const earned = whole * powerShare + BigInt(workBps) * workShare;
    const cap = BigInt(capBps) * powerShare;
    return earned < cap ? earned : cap;
  });
  const allWeight = weights.reduce((sum, weight) => sum + weight);
  return weights.map((weight) => Math.max(1, Number((whole * weight) / allWeight)));
}
