/** What a hunt of either kind says about the worst case of a scenario's rule. */
import type { HuntedWorstCase } from '../../analysis/hunt/plan.ts';
import type { HuntScenario } from '../../analysis/hunt/work.ts';
import { maskKnown } from '../../platform/masking.ts';
import { commandLine, type DigestFact, type DigestFailure, type ScenarioDigest } from './digest.ts';

/** One entry for each scenario of a hunt; undefined where it has no `as: any`. */
export type WorstCases = readonly (HuntedWorstCase | undefined)[];

/** A number, or `unbounded`. Undefined if the rule was not searched. */
function readKappa(hunted: HuntedWorstCase | undefined): number | 'unbounded' | undefined {
  if (hunted === undefined || typeof hunted.found === 'string') return undefined;
  return hunted.found.kappa === Infinity ? 'unbounded' : hunted.found.kappa;
}

/** Whether forgeries move the rule's result without bound. The hunt has then found a failure. */
export const isUnbounded = (hunted: HuntedWorstCase | undefined): boolean => readKappa(hunted) === 'unbounded';

/** The failure of a rule without a bound, for a hunt in which no run has failed. */
const unboundedFailure: Pick<DigestFailure, 'verdict' | 'property' | 'shape' | 'message'> = {
  verdict: 'fail',
  property: 'the rule is robust',
  shape: 'fail: the rule is robust',
  message: 'κ is unbounded: the larger the forgeries, the farther they move the result of the rule',
};

type HuntedScenario = Pick<HuntScenario, 'file' | 'overrides' | 'givenOverrides'>;

/** Every hunt with `as: any` searches the worst case first, so the shortest one finds it again. */
function makeSearchCommand({ file, overrides, givenOverrides = overrides }: HuntedScenario): string {
  return commandLine(['hunt', file, '--seeds', '1'], givenOverrides);
}

type RuleFailure = typeof unboundedFailure & { readonly runs: 0; readonly command: string };

/** The failure of a rule without a bound, as hunt.json lists it. There is none if a run has failed. */
export function listRuleFailures(
  hunted: HuntedWorstCase | undefined,
  scenario: HuntedScenario,
  ofRuns: readonly unknown[],
): RuleFailure[] {
  if (ofRuns.length > 0 || !isUnbounded(hunted)) return [];
  return [{ ...unboundedFailure, runs: 0, command: maskKnown(makeSearchCommand(scenario)) }];
}

/** The field of a result line. It has a value for each scenario, which is `none` if that has no κ. */
export function makeKappaField(worstCases: WorstCases = []): { readonly kappa?: string } {
  const values = worstCases.map(readKappa);
  if (values.every((value) => value === undefined)) return {};
  return { kappa: values.map((value) => value ?? 'none').join(',') };
}

/** The highest κ of all scenarios, for the top of hunt.json. */
export function makeKappaJson(worstCases: WorstCases = []): Record<string, unknown> {
  const values = worstCases.flatMap((hunted) => readKappa(hunted) ?? []);
  if (values.length === 0) return {};
  return { kappa: values.includes('unbounded') ? 'unbounded' : Math.max(...(values as number[])) };
}

/** The fields of one scenario in hunt.json. JSON has no Infinity, so κ is written as in the result line. */
export function makeWorstCaseJson(hunted: HuntedWorstCase | undefined): Record<string, unknown> {
  if (hunted === undefined) return {};
  if (typeof hunted.found === 'string') return { worstCase: { notSearched: hunted.found } };
  const kappa = readKappa(hunted);
  return { kappa, worstCase: { ...hunted.found, kappa } };
}

const playedWords: Readonly<Record<HuntedWorstCase['played'], readonly string[]>> = {
  found: ['The attack worst-case plays this flaw, aimed against the honest mean.'],
  notUsable: [
    'The attack worst-case cannot play this flaw here, because these attackers do not see the honest updates.',
  ],
  none: [],
};

export const worstCaseLabel: string = 'worst case';

/** The sentences for the terminal and the page. */
function makeWorstCaseFact({ found, played }: HuntedWorstCase): DigestFact {
  const parts = typeof found === 'string' ? [`not searched: ${found}`] : [...found.summary, ...playedWords[played]];
  return { label: worstCaseLabel, parts, isList: true, isWhole: true, isShownBesideFailures: true };
}

/**
 * Adds the worst case to a digest. If no run has failed, an unbounded κ becomes the failure of the hunt, and a smaller
 * flaw goes into the headline.
 */
export function addWorstCase(
  digest: ScenarioDigest,
  hunted: HuntedWorstCase | undefined,
  scenario: HuntedScenario,
): ScenarioDigest {
  if (hunted === undefined) return digest;
  const facts = [makeWorstCaseFact(hunted), ...digest.facts];
  if (isUnbounded(hunted) && digest.failures.length === 0) {
    const origin = 'found by the search for the worst case';
    const failures = [{ ...unboundedFailure, origin, commands: [makeSearchCommand(scenario)] }];
    return { ...digest, facts, failures, verdict: 'found', headline: 'the rule is not robust, although no run failed' };
  }

  const isFlawed = typeof hunted.found !== 'string' && hunted.found.aimedPlan !== undefined;
  if (!isFlawed || digest.verdict !== 'clean') return { ...digest, facts };
  return {
    ...digest,
    facts,
    headline: `${digest.headline}. The rule is not robust, though: its κ is at least ${readKappa(hunted)}`,
    next: 'mend the rule; the forgery under "worst case" shows its flaw, although no run failed by it',
  };
}
