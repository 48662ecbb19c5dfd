/** The key `siteRules`, by which simulations from before the policies of sites keep their results. */
import type { SiteRules } from '../authoring/protocols/sections/sites.ts';
import { isEnabled } from '../kernel/editions.ts';
import { youngerKey, type Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';

/** Whether a scenario has sites, and may be older than their policies. Simulated invitations came later. */
export function mayPredatePolicies({ draws, invite, sections }: ResolvedScenario, registry: Registry): boolean {
  if (isEnabled('defaultSitePolicy', draws) || invite !== undefined) return false;
  return Object.entries(sections).some(([key, section]) => registry.sections.get(key)?.takesSiteRules?.(section));
}

/** The scenario of a run with the rules that its file names, or else with `lenient` for such a simulation. */
export function withSiteRules(
  scenario: ResolvedScenario,
  words: Readonly<Record<string, unknown>>,
  registry: Registry,
  isSimulated: boolean,
): ResolvedScenario {
  const written = words[youngerKey('siteRules', registry)] as SiteRules | undefined;
  if (written !== undefined) return { ...scenario, siteRules: written };
  return isSimulated && mayPredatePolicies(scenario, registry) ? { ...scenario, siteRules: 'lenient' } : scenario;
}
