/** Makes the event by which an actor learns who belongs to its network. All worlds use it. */
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { RosterChanged, RosterState } from '../kernel/contract.ts';
import { toHex } from '../kernel/encoding/bytes.ts';
import { parseNodeId, type NodeId } from '../kernel/ids.ts';

/** Builds the `rosterChanged` event for a role. Returns undefined if the role does not follow the roster. */
export function rosterEventFor(
  { followsRoster, knowsKeysOf = [] }: RoleDefinition,
  { version, nodes, removed, decliners }: RosterState,
  publicKeyOf: (node: NodeId) => Uint8Array,
): RosterChanged | undefined {
  if (followsRoster !== true) return undefined;
  const withKeys = nodes.filter((node) => knowsKeysOf.includes(parseNodeId(node)!.role));
  const publicKeys = Object.fromEntries(withKeys.map((node) => [node, toHex(publicKeyOf(node))]));
  return { type: 'rosterChanged', version, nodes, removed, publicKeys, ...(decliners && { decliners }) };
}

/** Whether a role follows the roster that the faults `join` and `leave` change. */
export const followsFaults = ({ followsRoster, followsOnlySignedRoster }: RoleDefinition): boolean =>
  followsRoster === true && followsOnlySignedRoster !== true;
