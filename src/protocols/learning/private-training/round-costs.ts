/** What the rounds of a private training cost, and how many its budget allows. */
import { epsilonOf } from '../../personal-data/budget.ts';
import { chargeOf, withEarlierRounds, type PrivacyOptions } from './options.ts';

/**
 * The ε of so many rounds and of those before a resume, whether or not a budget allows them. `persons` is as in
 * `chargeOf`.
 */
export function epsilonOfRounds(privacy: PrivacyOptions, persons: number, rounds: number): number {
  const charges = rounds === 0 ? [] : [chargeOf({ ...privacy, steps: privacy.steps * rounds }, persons)];
  return epsilonOf(withEarlierRounds(privacy, persons, charges), privacy.delta);
}

/** In how many rounds, up to `most`, a person can take part whom only this training has charged. */
export function roundsWithinBudget(privacy: PrivacyOptions, persons: number, most: number): number {
  const fits = (rounds: number): boolean => epsilonOfRounds(privacy, persons, rounds) <= privacy.epsilon;
  if (fits(most)) return most;
  let low = 0;
  let high = most;
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (fits(middle)) low = middle;
    else high = middle;
  }
  return low;
}

/** How many of the claimed rounds one budget can pay for. */
export function payableRounds(privacy: PrivacyOptions, claimed: number): number {
  if (privacy.mock === true) return claimed;

  // Accounting for an absurd count would take seconds, so the search begins at small ones.
  let bound = 16;
  while (bound < claimed && epsilonOfRounds(privacy, 1, bound) <= privacy.epsilon) bound *= 4;
  return roundsWithinBudget(privacy, 1, Math.min(claimed, bound));
}
