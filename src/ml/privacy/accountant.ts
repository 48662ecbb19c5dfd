/** The privacy loss of a training, and the noise that keeps it within a budget. */
import { assert } from '../../kernel/assert.ts';
import { lossDistributionEpsilon } from './loss-distribution.ts';
import { accountingRanges, type Mechanism } from './mechanism.ts';
import { renyiCurve, renyiEpsilon } from './renyi.ts';

export type Accountant = 'pld' | 'rdp';

export interface PrivacyLoss {
  readonly epsilon: number;
  /** The one that gave the bound. `pld` falls back to `rdp` where that is tighter. */
  readonly accountant: Accountant;
}

/** An upper bound on ε, against an observer who does not learn which records were sampled. */
export function privacyLoss(mechanism: Mechanism, delta: number, accountant: Accountant): PrivacyLoss {
  const given: Readonly<Record<string, number>> = { ...mechanism, delta };
  for (const [name, [min, max]] of Object.entries(accountingRanges)) {
    assert(given[name]! >= min && given[name]! <= max, `${name} must be from ${min} to ${max}, and is ${given[name]}`);
  }
  assert(Number.isInteger(mechanism.steps), `steps must be a whole number, and is ${mechanism.steps}`);
  const curve = renyiCurve(mechanism);
  const rdp = renyiEpsilon(curve, delta);
  const pld = accountant === 'pld' ? lossDistributionEpsilon(mechanism, curve, delta) : Infinity;
  return pld <= rdp ? { epsilon: pld, accountant: 'pld' } : { epsilon: rdp, accountant: 'rdp' };
}

/**
 * An upper bound on the ε of several mechanisms on the same records. Unequal ones are composed by their Rényi
 * divergences.
 */
export function composedEpsilon(mechanisms: readonly Mechanism[], delta: number): number {
  if (mechanisms.length <= 1) return mechanisms.length === 0 ? 0 : privacyLoss(mechanisms[0]!, delta, 'pld').epsilon;
  const curve = mechanisms
    .map((mechanism) => renyiCurve(mechanism))
    .reduce((sum, next) =>
      sum.map(({ order, divergence }, index) => ({ order, divergence: divergence + next[index]!.divergence })),
    );
  return renyiEpsilon(curve, delta);
}

/** The least noise multiplier of four significant digits that keeps the budget; undefined if none in the range does. */
export function noiseFor(
  schedule: Omit<Mechanism, 'noiseMultiplier'>,
  budget: { readonly epsilon: number; readonly delta: number },
  accountant: Accountant,
): number | undefined {
  const suffices = (noiseMultiplier: number): boolean =>
    privacyLoss({ ...schedule, noiseMultiplier }, budget.delta, accountant).epsilon <= budget.epsilon;
  return leastSufficientNoise(suffices, accountingRanges.noiseMultiplier);
}

/** The least noise multiplier of four significant digits that suffices; undefined if none in the range does. */
export function leastSufficientNoise(
  suffices: (noiseMultiplier: number) => boolean,
  range: readonly [number, number],
): number | undefined {
  let [low, high] = range;
  if (!suffices(high)) return undefined;
  for (;;) {
    const middle = Number(Math.sqrt(low * high).toPrecision(4));
    if (middle === low || middle === high) return suffices(low) ? low : high;
    if (suffices(middle)) high = middle;
    else low = middle;
  }
}
