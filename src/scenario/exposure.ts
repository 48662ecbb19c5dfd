/** Says what other nodes see of the updates of a scenario's nodes. */
import type { ValueMap } from '../kernel/codec.ts';
import type { Registry } from './registry.ts';
import type { ResolvedScenario } from './resolved.ts';

/** A sentence for each section whose nodes train on data of their own; with `onlyRole`, only for the nodes of that role. */
export function describeExposure(
  { scenario, registry }: { readonly scenario: ResolvedScenario; readonly registry: Registry },
  prepared: Readonly<Record<string, ValueMap>>,
  onlyRole?: string,
): string[] {
  return Object.entries(scenario.sections).flatMap(([key, section]) => {
    const exposure = registry.sections.get(key)?.exposure;
    if (exposure === undefined || exposure.role !== (onlyRole ?? exposure.role)) return [];
    const count = scenario.nodes[exposure.role]?.length ?? 0;
    if (count === 0) return [];
    const hasAttackers = scenario.wrap.some(({ role }) => role === exposure.role);
    return exposure.describe(section, prepared[key] ?? {}, { count, hasAttackers }) ?? [];
  });
}
