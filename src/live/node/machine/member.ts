/** A running node, as the other parts of its machine know it. */
import type { SignerPort } from '../../../host/ports.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TransportHost } from '../transport/transport.ts';
import type { InnerLink } from './inner-link.ts';

export interface Member {
  readonly id: NodeId;
  readonly host: TransportHost;
  /** Signs and checks its pieces. Unlike the signatures of its actor, these are bound to no fence. */
  readonly signer: SignerPort;
  /** How long its frames wait for a member that is not up. */
  readonly dialTimeoutMs: number;
  /** Whether one of its carried links is full. */
  readonly isFull: boolean;
  /** Set once it has begun to shut down; settles when it has sent its last frame. */
  readonly leaving: Promise<void> | undefined;
  linkTo(peer: NodeId): InnerLink;
  /** Counts a piece among its refusals. */
  count(reason: string): void;
  /** Another member of the machine has started. */
  mateJoined(mate: NodeId): void;
  /** Rejects if it takes no such question. */
  answer(peer: NodeId, name: string, question: Value): Promise<Value>;
}

/** The members of a machine that are up. */
export type Members = ReadonlyMap<NodeId, Member>;
