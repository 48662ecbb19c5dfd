/** What a hosted node is made from. */
import type { AdversaryWrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';

/** A node's identity, role and configuration, as a scenario or a live configuration gives them. */
export interface NodeSpecification {
  /** For a role that `followsRoster`: the keys of all nodes of the scenario, also of those that join later. */
  readonly publicKeyOf?: (node: NodeId) => Uint8Array;
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  /** If present, the node is an adversary that wraps the role. */
  readonly wrapping?: AdversaryWrapping;
  /** Whether the role is a user's, whose commands are checked and whose data are copied (own-commands.ts). */
  readonly isOwn?: boolean;
  /**
   * Set in the branches of a search. The messages and saves of handlers are then not copied, because `role()` has
   * already checked and frozen them.
   */
  readonly trustsHandlers?: boolean;
  /** The same node in the other versions of its role, which upgrades bring. */
  readonly versions?: readonly NodeSpecification[];
  /** For a simulated node that gets a new configuration for each job: returns the specification for one job. */
  readonly assign?: (assignment: ValueMap) => NodeSpecification;
  /**
   * The argument of `assign` that gave this specification. Its `id` names the job, and the event `start` records it.
   */
  readonly assignment?: ValueMap;
}
