/** Adds the roles of the stewards to the registry of a scenario with `invite`. */
import * as Schema from 'effect/Schema';
import type { OperationDefinitions, RoleDefinition } from '../../actors/define.ts';
import { defineSteward, type StewardExtension } from '../../actors/roster/steward.ts';
import { makeNodeId } from '../../kernel/ids.ts';
import { registrarSteward, stewardOf } from '../../protocols/roster/messages.ts';
import { joiningOperations, rosterOperations } from '../../protocols/roster/operations.ts';
import { Id, roleOf } from '../../protocols/roster/signed-roster.ts';
import { withRoles, type Registry } from '../registry.ts';
import { nodeAt, plainValue, type SourceNode } from '../source.ts';
import { systemServices } from '../system-services.ts';
import { checkInvitations, listStewards } from './check.ts';
import type { Inlined, QueuedWork } from './stewardship.ts';

/** A scenario names an invitation by its node, and the world hands the secret over. */
const operationsOfRoster: OperationDefinitions = {
  ...rosterOperations,
  'roster.join': {
    ...joiningOperations['roster.join'],
    input: Schema.Struct({ invitation: Schema.optionalKey(Id) }),
    privateFields: [],
  },
};

/** A chart is compiled once for each role. */
const definedStewards = new Map<string, RoleDefinition>();

function stewardNamed(name: string, extension: StewardExtension | undefined): RoleDefinition {
  const key = `${name} ${extension !== undefined}`;
  if (!definedStewards.has(key)) definedStewards.set(key, defineSteward(name, extension));
  return definedStewards.get(key)!;
}

/** The queue of the built-in role that asks for work, if that has nodes. */
async function loadQueue({ systems, own }: Registry, roles: readonly string[]): Promise<QueuedWork | undefined> {
  const asker = systems.find(({ work }) => work !== undefined)?.work!.asker.role;
  if (asker === undefined || own.has(asker) || !roles.includes(asker)) return undefined;
  return systemServices.find(({ queue }) => queue !== undefined)?.queue!();
}

/** `nodes` has counts or indices. A scenario's own role with the name of a steward takes its place. */
export async function withStewards(
  registry: Registry,
  nodes: Readonly<Record<string, unknown>>,
  isDeployed: boolean = false,
): Promise<Registry> {
  const hasNodes = (role: string): boolean => (Array.isArray(nodes[role]) ? nodes[role].length > 0 : nodes[role] !== 0);
  const present = Object.keys(nodes).filter((role) => registry.roles.has(role) && hasNodes(role));
  const queue = await loadQueue(registry, present);
  const ids = [registrarSteward, ...present.map((role) => stewardOf(makeNodeId(role, 0), ''))];
  const stewards = ids.map((id) => stewardNamed(roleOf({ id }), queue?.extension));
  const added = stewards.filter(({ name }) => !registry.roles.has(name));
  if (added.length === 0 && registry.stewardship !== undefined) return registry;

  const stewardship = {
    roles: [...new Set([...(registry.stewardship?.roles ?? []), ...stewards.map(({ name }) => name)])],
    operations: { ...operationsOfRoster, ...queue?.operations },
    listStewards,
    check: checkInvitations,
    ...(!isDeployed && { cast: (await import('./cast.ts')).castStewards, work: await queue?.simulate() }),
  };
  return withRoles({ ...registry, stewardship }, (roles) => [...roles, ...added]);
}

/** The registry of an opened file with its stewards, and the file with the scenarios that it submits. */
export async function openInvited(
  plain: Registry,
  root: SourceNode,
  request: { readonly file: string; readonly isDeployed?: boolean; readonly isUnjudged?: boolean },
): Promise<{ readonly registry: Registry; readonly opened: Inlined }> {
  const nodes = nodeAt(root, ['nodes']);
  const counts = nodes?.kind === 'map' ? (plainValue(nodes) as Record<string, unknown>) : {};
  const registry = await withStewards(plain, counts, request.isDeployed === true || request.isUnjudged === true);
  const opened = await registry.stewardship!.work?.inline(root, request.file, registry);
  return { registry, opened: opened ?? { kind: 'opened', root } };
}
