/**
 * Helpers for starting a deployed node in an *open network*. Besides the nodes of its roster, such a network admits
 * *strangers*, whose ids follow from their keys (live/node/open/stranger-keys.ts).
 */
import type { RoleDefinition } from '../../../authoring/actors/define.ts';
import { isStrangerId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { openingOf } from '../../../scenario/machines/joining-refusals.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { PublicOperations } from '../../node/open/options.ts';
import { strangerWithKey } from '../../node/open/stranger-keys.ts';
import { openIdentity } from '../../node/storage/identity.ts';
import { IdentityRefused } from '../../node/storage/refused.ts';
import type { Peer } from '../../node/transport/transport.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { LoadedScenario } from '../data/node-needs.ts';

/** Undefined for a node of a roster. */
export const strangerRoleOf = (id: NodeId): string | undefined =>
  isStrangerId(id) ? parseNodeId(id)!.role : undefined;

/** The stranger that a configuration names, with the key in its folder. */
export function strangerIn({ id, data, scenario }: NodeConfiguration, loaded: LoadedScenario): Peer | Problem {
  const problem = (file: string, message: string): Problem => ({ at: { file }, path: '', message });
  const opening = openingOf(loaded);
  const role = strangerRoleOf(id)!;
  if (opening === undefined) return problem(scenario, `is not open to strangers such as ${id}: ask its founders`);
  if (!opening.roles.includes(role) || !loaded.registry.roles.has(role)) {
    return problem(scenario, `admits no stranger as ${role}: its open roles are ${opening.roles.join(', ')}`);
  }
  try {
    const { publicKey } = ed25519Node.signerOf(openIdentity(data, {}, { hasLived: true }));
    if (strangerWithKey([role], publicKey) === id) return { id, publicKey, addresses: [] };
    return problem(data, `does not hold the key of ${id}: name the folder of that node`);
  } catch (error) {
    if (error instanceof IdentityRefused) return problem(data, error.message);
    throw error;
  }
}

export function publicOperationsOf(role: RoleDefinition, operate: PublicOperations['operate']): PublicOperations {
  const served = Object.entries(role.operations ?? {}).filter(([name]) => role.publicOperations?.includes(name));
  return { definitions: Object.fromEntries(served), operate };
}
