/** What the rounds of a private training cost, and how many its budget allows. */
import { epsilonOf, type Charge } from '../../personal-data/budget.ts';
import { chargeOf, type PrivacyOptions } from './options.ts';

/** The ε of a given number of rounds, whether or not a budget allows them. */
export const epsilonOfRounds = (charge: Charge, rounds: number, delta: number): number =>
  rounds === 0 ? 0 : epsilonOf([{ ...charge, steps: charge.steps * rounds }], delta);

/** In how many rounds, up to `most`, a person with a fresh budget can take part. */
export function roundsWithinBudget(privacy: PrivacyOptions, persons: number, most: number): number {
  const fits = (rounds: number): boolean =>
    epsilonOfRounds(chargeOf(privacy, persons), rounds, privacy.delta) <= privacy.epsilon;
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
  while (bound < claimed && epsilonOfRounds(chargeOf(privacy), bound, privacy.delta) <= privacy.epsilon) bound *= 4;
  return roundsWithinBudget(privacy, 1, Math.min(claimed, bound));
}
