/** What a hunt of either kind says about the known failures of a scenario. */
import type { CountedKnownFailure } from '../../analysis/results/known-failures.ts';
import { amount, type DigestFact } from './digest.ts';

function describeCount({ runs, firstSeed, because }: CountedKnownFailure): string {
  if (runs === 0) return `in no run, so it may be mended or misspelled: ${because}`;
  return `in ${amount(runs, 'run')}${firstSeed === undefined ? '' : `, first with seed ${firstSeed}`}: ${because}`;
}

/** A line for each entry that the user has written, and for each built-in one that some run has met. */
export function listKnownFacts(knownFailures: readonly CountedKnownFailure[] = []): DigestFact[] {
  const parts = knownFailures.filter(({ runs, isBuiltIn }) => runs > 0 || isBuiltIn !== true).map(describeCount);
  return parts.length === 0
    ? []
    : [{ label: 'known', parts, isList: true, isWhole: true, isShownBesideFailures: true }];
}

/** How a headline begins if the hunt has no find. */
export function describeNoFailure(knownFailures: readonly CountedKnownFailure[] = []): string {
  return knownFailures.some(({ runs }) => runs > 0) ? 'only known failures' : 'no failure';
}
