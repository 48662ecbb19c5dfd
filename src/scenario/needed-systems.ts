import type { SystemDefinition } from '../actors/system.ts';
/** Loads the roles and adversaries of the systems that a scenario needs. The other systems stay outlines. */
import { isModulePath } from '../kernel/modules.ts';
import type { openInvited } from './invitations/stewards.ts';
import { withDefaults } from './overrides.ts';
import { youngerKey, type Registry } from './registry.ts';
import { nodeAt, plainValue, type SourceNode } from './source.ts';

/** An outline in the place of its system. It has no roles, adversaries or view. */
export interface UnloadedSystem extends SystemDefinition {
  readonly roleNames: readonly string[];
  readonly load: () => Promise<SystemDefinition>;
}

export const isUnloaded = (system: SystemDefinition): system is UnloadedSystem => 'load' in system;

/** The same list, in which each system with one of these roles is whole. Without names, every system is. */
export async function loadSystems(
  systems: readonly SystemDefinition[],
  roleNames?: readonly string[],
): Promise<readonly SystemDefinition[]> {
  const isNeeded = (name: string): boolean => roleNames?.includes(name) ?? true;
  return Promise.all(
    systems.map((system) => (isUnloaded(system) && system.roleNames.some(isNeeded) ? system.load() : system)),
  );
}

/** The roles that a scenario file has nodes of, or replaces by files. */
export function roleNamesIn(root: SourceNode): string[] {
  return ['nodes', 'roles'].flatMap((key) => {
    const listed = nodeAt(root, [key]);
    return listed?.kind === 'map' ? [...listed.entries.keys()] : [];
  });
}

/** The system whose kind of project a scenario names. With roles of the user, a section of that name may be theirs. */
export function findProjectSystem(
  root: SourceNode,
  systems: readonly SystemDefinition[],
): SystemDefinition | undefined {
  const roles = nodeAt(root, ['roles']);
  if (roles?.kind === 'map' && [...roles.entries.keys()].some((name) => !isModulePath(name))) return undefined;
  return systems.find(({ projectKind }) => projectKind && nodeAt(root, [projectKind.section]));
}

/** The scenario with the defaults for the project that it names, if any. `chaos` may then be true or false. */
export function withProjectDefaults(root: SourceNode, { systems, own }: Registry): SourceNode {
  const defaults = own.size === 0 ? findProjectSystem(root, systems)?.projectDefaults : undefined;
  if (defaults === undefined || root.kind !== 'map') return root;

  const entries = new Map(root.entries);
  const written = entries.get('chaos');
  const chaos = written === undefined ? false : plainValue(written.node);
  if (typeof chaos === 'boolean') entries.delete('chaos');
  return withDefaults({ ...root, entries }, { ...defaults.words, ...(chaos !== false && { chaos: defaults.chaos }) });
}

/** Adds what the key `invite` needs, if an opened file has it. */
export async function loadStewards(
  ...[registry, root, request]: Parameters<typeof openInvited>
): ReturnType<typeof openInvited> {
  const invite = nodeAt(root, [youngerKey('invite', registry)]);
  if (invite === undefined || [plainValue(invite)].flat().length === 0) {
    return { registry, opened: { kind: 'opened', root } };
  }
  return (await import('./invitations/stewards.ts')).openInvited(registry, root, request);
}
