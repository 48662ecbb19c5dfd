/** Holds one end of a tunnel against the published rules of Betanet 1.1 and of the draft of 1.2. */
import { parseAddress } from '../carriers/carrier.ts';
import type { TunnelConfiguration } from '../configuration.ts';
import { innerRules } from './inner-rules.ts';
import { outerRules } from './outer-rules.ts';
import {
  inapplicable,
  strongest,
  textOf,
  type Finding,
  type LintedRoute,
  type Outcome,
  type Rule,
  type Subject,
} from './rule.ts';
import { timingRules } from './timing-rules.ts';

export const rules: readonly Rule[] = [...outerRules, ...innerRules, ...timingRules];

export interface RuleResult extends Pick<Rule, 'id' | 'demands'> {
  /** Such as `1.1 §5.2`; null if the profile's text lacks the rule. */
  readonly source: string | null;
  readonly outcome: Outcome;
  readonly findings: readonly Finding[];
}

export function lintedRoutes({ routes }: TunnelConfiguration): LintedRoute[] {
  return routes.map((route, index) => ({
    index,
    name: route.name,
    address: parseAddress(route.address),
    shaping: route.shaping,
    looksLike: 'looksLike' in route ? route.looksLike : undefined,
  }));
}

export function lint(subject: Subject): RuleResult[] {
  const text = textOf(subject.configuration.profile);
  return rules.map(({ id, betanetSections, demands, check }) => {
    const section = betanetSections[text];
    const findings = section === undefined ? [inapplicable(`not a rule of ${text}`)] : check(subject);
    const outcome = strongest(findings)?.outcome ?? 'not observable';
    return { id, source: section === undefined ? null : `${text} §${section}`, demands, outcome, findings };
  });
}
