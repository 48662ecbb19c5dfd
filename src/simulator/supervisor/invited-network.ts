/**
 * The types that describe a network with invitations to the simulator's supervisor (supervisor.ts), and the interface
 * by which a system adds its own orders. The *registrar* is the node that signs the roster. A node's *mates* are the
 * other nodes on its machine.
 */
import type { OperationDefinitions } from '../../authoring/actors/define.ts';
import type { RoleTerms } from '../../authoring/protocols/roster/signed-roster.ts';
import type { Primitives } from '../../crypto/primitives.ts';
import type { FaultEngine } from '../../faults/fault-engine.ts';
import type { OwnerOperation, OperationOutcome } from '../../host/operations.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { ComputeCommand } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Placing } from '../../kernel/network/machines.ts';
import type { BlobStore } from '../../kernel/storage/blobs.ts';
import type { SimCalls } from '../faults/calls.ts';
import type { SimNetwork } from '../network/network.ts';
import type { LifecycleParts } from '../node/lifecycle.ts';
import type { SimSupervisor } from './supervisor.ts';

/** A machine that joins by one invitation. */
export interface InvitedSite {
  readonly node: NodeId;
  readonly mates: readonly NodeId[];
}

/** Version 1 of a roster, without keys and addresses. It lacks the nodes that `operate` invites later. */
export interface FirstRoster {
  readonly registrar: NodeId;
  /** The nodes that get their keys from the coordinator. */
  readonly founders: readonly NodeId[];
  readonly invited: readonly InvitedSite[];
  readonly roles: Readonly<Record<string, RoleTerms>>;
}

/** A scenario's network with `invite`. Its `placing` includes the stewards. */
export interface InvitedNetwork extends FirstRoster {
  readonly placing: Placing;
  /** What the first roster says of a founder's machine. */
  readonly placeOf: (founder: NodeId) => { readonly isDialled: boolean; readonly beside?: NodeId };
  /** The sites of `invited`, and the sites that are invited later. */
  readonly sites: readonly InvitedSite[];
  /** The sites that wait for a call of `roster.join`. Every other site joins as soon as it has an invitation. */
  readonly joinsOnCall: readonly NodeId[];
  /** Carriers, their relays and proxies. They run before their site has joined, and the roster stops none of their frames. */
  readonly relays: ReadonlySet<NodeId>;
  /** The operations that a scenario may call at any node. */
  readonly operations: OperationDefinitions;
  readonly superviseWork?: ((supervisor: SimSupervisor) => SupervisedWork) | undefined;
}

export interface SupervisorParts extends LifecycleParts {
  readonly blobs: BlobStore;
  readonly primitives: Primitives;
  /** The parts of the world that are built after the supervisor. */
  later(): {
    readonly network: SimNetwork;
    readonly faults: FaultEngine;
    readonly calls: SimCalls | undefined;
    readonly world: { observed(kind: string, data: ValueMap, node: NodeId): void };
  };
}

/**
 * The supervisor's side of a `StewardExtension`, such as the queue of trainings. It takes the ids of nodes, not of
 * their stewards.
 */
export interface SupervisedWork {
  /** Whether the registrar has work left. */
  readonly isPending: boolean;
  /** Whether this extension alone starts the node. */
  controls(node: NodeId): boolean;
  /** Whether an order takes time, so that later orders may overtake it. */
  isSlow(task: string): boolean;
  /** Whether an operation has the same effect if it is called twice. */
  isRepeatable(operation: string): boolean;
  /** Gives the result of an order, or undefined to answer it later. */
  carryOut(node: NodeId, order: ComputeCommand): Value | undefined;
  /** Answers a call that is meant for a node's owner. Returns undefined if the call is meant for the steward. */
  callOwner(node: NodeId, operation: OwnerOperation): OperationOutcome | undefined;
  /** Called when a new incarnation of the node's steward begins, before it has given any order. */
  stewardStarts(node: NodeId): void;
  /** The decliners that the event `rosterChanged` reports to the node's actor, if any. */
  declinersFor(node: NodeId): readonly NodeId[] | undefined;
  /** Called when a node or its steward has made an observation. */
  observed(node: NodeId, kind: string, data: ValueMap): void;
  /** Called when the node's actor has finished. */
  finished(node: NodeId): void;
  backUp(node: NodeId, fault: string): void;
  restore(node: NodeId, fault: string): void;
  /**
   * The nodes that are awaited until a deadline. Each comes with a value that keeps changing, so that the run does not
   * count as stalled.
   */
  listTimedWaits(): (readonly [NodeId, ValueMap])[];
  /** What a running member still lacks, as the end of a sentence; undefined if it lacks nothing. */
  describeLag(node: NodeId): string | undefined;
  save(): Value;
  load(saved: Value): void;
}
