/** What a hunt of either kind says about the known failures of a scenario. */
import type { CountedKnownFailure } from '../../analysis/results/known-failures.ts';
import { amount, type DigestFact } from './digest.ts';

function describeCount({ runs, firstSeed, because }: CountedKnownFailure): string {
  if (runs === 0) return `in no run, so it may be mended or misspelled: ${because}`;
  return `in ${amount(runs, 'run')}${firstSeed === undefined ? '' : `, first with seed ${firstSeed}`}: ${because}`;
}

/** A hunt lists each entry that the user has written, and each built-in one that some run has met. */
const isListed = ({ runs, isBuiltIn }: CountedKnownFailure): boolean => runs > 0 || isBuiltIn !== true;

/** The runs with a known failure, summed over all scenarios and entries: `known` in a hunt's last line. */
export function countKnown(
  scenarios: readonly { readonly knownFailures?: readonly CountedKnownFailure[] | undefined }[],
): number {
  return scenarios.flatMap(({ knownFailures = [] }) => knownFailures).reduce((sum, { runs }) => sum + runs, 0);
}

/** A line for each listed entry. */
export function listKnownFacts(knownFailures: readonly CountedKnownFailure[] = []): DigestFact[] {
  const parts = knownFailures.filter(isListed).map(describeCount);
  return parts.length === 0
    ? []
    : [{ label: 'known', parts, isList: true, isWhole: true, isShownBesideFailures: true }];
}

/** How a headline begins if the hunt has no find. */
export function describeNoFailure(knownFailures: readonly CountedKnownFailure[] = []): string {
  return knownFailures.some(({ runs }) => runs > 0) ? 'only known failures' : 'no failure';
}
