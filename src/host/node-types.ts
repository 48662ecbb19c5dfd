/** What a hosted node is made from, and the forms in which it holds messages. */
import type { Wrapping } from '../authoring/actors/adversaries/define.ts';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { InputEvent, Message } from '../kernel/contract.ts';
import type { Edition } from '../kernel/editions.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { DeclaredKey, MessageType } from './frames.ts';

export interface NodeSpecification {
  /** For a role that `followsRoster`: the keys of all nodes of the scenario, also of those that join later. */
  readonly publicKeyOf?: (node: NodeId) => Uint8Array;
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
  /** Makes an adversary of the node. */
  readonly wrapping?: Wrapping;
  /** Whether the role is a user's, whose commands are checked and whose data are copied (own-commands.ts). */
  readonly isOwn?: boolean;
  /** In a branch of a search: the messages and saves of `role`, which has checked and frozen them, are not copied. */
  readonly trustsHandlers?: boolean;
  /** The scenario's edition; 1 by default. */
  readonly draws?: Edition | undefined;
  /** The same node in the other versions of its role, which upgrades bring. */
  readonly versions?: readonly NodeSpecification[];
  /** For a simulated node that its steward configures again for each piece of work: the node for one of them. */
  readonly assign?: (assignment: ValueMap) => NodeSpecification;
  /** What `assign` has made it from. Its `id` names the piece of work, and the event `start` records it. */
  readonly assignment?: ValueMap;
}

/** What all frames of one message have in common. A step that sends it to many receivers works this out once. */
export interface Content {
  readonly message: Message;
  readonly word: MessageType;
  readonly key: DeclaredKey;
  readonly bytes: Uint8Array;
  readonly blobBytes: number;
  readonly urgent: boolean;
  /**
   * Whether its schema accepts it and its blobs are there; false where receivers are not of this process, and check it
   * themselves.
   */
  readonly isSound: boolean;
  /** As of a `Frame`. */
  readonly isData: boolean;
}

/** A sealed frame at its turn: the event of its message with that message's bytes, or `openFailed` with the reason. */
export interface Opened {
  readonly event: InputEvent;
  readonly bytes?: Uint8Array;
  readonly refusal?: string;
}
