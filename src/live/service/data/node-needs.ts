/** Which of a scenario's data files and programs a deployed node needs. */
import type { SummaryUse } from '../../../authoring/protocols/define.ts';
import type { ShareUse } from '../../../authoring/protocols/sections/section-supplies.ts';
import { present } from '../../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Loaded } from '../../../scenario/load.ts';
import { amongRoles } from '../../../scenario/registry.ts';

export type LoadedScenario = Extract<Loaded, { kind: 'loaded' }> & {
  /** Set where the code came with the scenario, and was not installed by the node's owner. */
  readonly hasSubmittedCode?: boolean;
};

export interface SectionNeed {
  readonly key: string;
  /** Whether the node's role is configured with the section. If not, it needs nothing of it. */
  readonly isUsed: boolean;
  /** The files from which the node would prepare the section. */
  readonly files: readonly string[];
  readonly hasProgram: boolean;
  /** Set if a summary (data-summary.ts) can replace those files. */
  readonly summary: SummaryUse | undefined;
  /** Set if a deployment gives the node a share (node-shares.ts) in place of those files. */
  readonly share: ShareUse | undefined;
}

/** The keys of the sections with which a node's role is configured. */
export function listUsedSections({ scenario, registry }: LoadedScenario, node: NodeId): string[] {
  const role = registry.roles.get(parseNodeId(node)?.role ?? '');
  if (role === undefined) return [];
  const { protocols } = amongRoles(role, new Set(Object.keys(scenario.nodes)));
  return [...protocols, role].flatMap(({ section }) => section?.key ?? []);
}

/** One entry for each section that names files, a program or modules for sites, or that has shares. */
export function needsOf(loaded: LoadedScenario, node: NodeId): SectionNeed[] {
  const { scenario, registry } = loaded;
  const role = registry.roles.get(parseNodeId(node)?.role ?? '');
  if (role === undefined) return [];
  const used = listUsedSections(loaded, node);
  // A user's role or an adversary may read any blob of its sections.
  const isBuiltIn = !registry.own.has(role.name) && !scenario.wrap.some(({ nodes }) => nodes.includes(node));
  return Object.entries(scenario.sections).flatMap(([key, section]) => {
    const definition = present(registry.sections.get(key), `the section "${key}"`);
    const files = definition.filesOfNode?.(section, node, scenario.nodes) ?? definition.files?.(section) ?? [];
    const hasProgram = definition.program?.(section) !== undefined;
    const shares = definition.shares?.(section, scenario.nodes);
    const isUsed = used.includes(key);
    const summary = isUsed && isBuiltIn ? definition.summaryFor?.(section, node, scenario.nodes) : undefined;
    // A site's owner reads in the summary what a module will release, before that module is loaded.
    const describesModules = summary?.isBinding === true && (definition.modules?.(section).length ?? 0) > 0;
    if (files.length === 0 && !hasProgram && shares === undefined && !describesModules) return [];
    const share = isUsed ? shares?.useOf(node) : undefined;
    return [{ key, isUsed, files, hasProgram, summary, share }];
  });
}
