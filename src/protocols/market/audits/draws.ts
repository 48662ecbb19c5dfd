/** Draws from a seed that all validators share. A seed has 256 bits, so a remainder of it is as good as uniform. */
import { toBigInt } from '../../../kernel/numbers/integers.ts';
import { digestOf } from '../../chain/ledger/blocks.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import type { Candidate } from '../entries.ts';

export const drawBelow = (seed: Digest, purpose: string, bound: bigint): bigint =>
  BigInt(`0x${digestOf('market-draw', [seed, purpose])}`) % bound;

/** The index of one weight, with a chance in proportion to it; −1 if all are 0. */
export function drawWeighted(seed: Digest, purpose: string, weights: readonly bigint[]): number {
  const total = weights.reduce((sum, weight) => sum + weight, 0n);
  if (total === 0n) return -1;
  let rest = drawBelow(seed, purpose, total);
  return weights.findIndex((weight) => (rest -= weight) < 0n);
}

/** `count` different indices, or all that have a weight. */
export function drawDistinct(seed: Digest, purpose: string, weights: readonly bigint[], count: number): number[] {
  const left = [...weights];
  const drawn = [] as number[];
  while (drawn.length < count) {
    const index = drawWeighted(seed, `${purpose} ${drawn.length}`, left);
    if (index < 0) break;
    drawn.push(index);
    left[index] = 0n;
  }
  return drawn;
}

export const drawAuditors = (seed: Digest, candidates: readonly Candidate[], count: number): string[] =>
  drawDistinct(
    seed,
    'auditor',
    candidates.map(({ stake }) => toBigInt(stake)),
    count,
  ).map((index) => candidates[index]!.account);
