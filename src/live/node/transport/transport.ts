/**
 * The interface between a live node and the transport of its frames.
 *
 * One node has one transport. It knows peers by name and key: the peer that proves a key on a connection is
 * the node with that key, so a frame need not name its sender. Frames of one sender and protocol arrive in
 * the order in which they were sent. When a connection breaks, an unknown number of the last frames is lost,
 * and they are not sent again. A transport does not deal with actors, faults and records.
 */
import type { BlobBounds, Frame } from '../../../host/frames.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Message } from '../../../kernel/contract.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';

/** A node as its peers know it. */
export interface Peer extends KeyedNode {
  /** The multiaddrs that are known in advance. If the list is empty, as it often is, they are looked up. */
  readonly addresses: readonly string[];
}

/** A received frame. Its `bytes` are unchecked. */
export interface ArrivedFrame extends Pick<
  Frame,
  'from' | 'incarnation' | 'protocol' | 'key' | 'occurrence' | 'bytes' | 'signature' | 'isData'
> {
  /** The number, in the sender's journal, of the input that caused the frame. */
  readonly cause: number;
  /** Set only by a transport that builds the message itself. `bytes` are then used only to count the size. */
  readonly decoded?: Message;
}

export interface Transport {
  /** The multiaddrs, including this node's peer id, at which peers reach this node. */
  readonly addresses: readonly string[];
  /** Peers with a connection to this node. */
  readonly connected: readonly NodeId[];
  /** The connected peers whose connection leads through a relay. */
  readonly relayed: readonly NodeId[];
  /** Called when the actor has started and can take events. */
  begin?(): void;
  /** Called before the node shuts down. If a promise is returned, the actor keeps running until it has resolved. */
  windDown?(): Promise<void> | undefined;
  /** Sends a frame to a peer, and connects first where necessary. Never throws. */
  send(frame: Frame): void;
  /**
   * Fetches the blobs that a peer named into the store, which checks their digests. Rejects with
   * `BlobsMissing` where the peer no longer has them, is gone, or takes too long.
   */
  fetch(peer: NodeId, blobs: readonly BlobRef[]): Promise<void>;
  /**
   * Sends a question that the peer handles by its option `answers`, and connects first if necessary. Rejects without an
   * answer.
   */
  ask?(peer: NodeId, name: string, question: Value, signal?: AbortSignal): Promise<Value>;
  /**
   * Reports that the host has refused a peer's frame. Resolves when the peer's next frame may be checked, or when
   * `gone` signals the end of the link.
   */
  blame?(peer: NodeId, reason: string, gone: AbortSignal): Promise<void>;
  /** Whether this node has sent a frame to a stranger of an open network. */
  hasAddressed?(stranger: NodeId): boolean;
  /** Aborts the connection to a peer; frames in transit are lost, and both ends get `linkDown`. */
  disconnect(peer: NodeId): void;
  /** Acts like a stopped process: peers get no handshake and no answer, and the data that they send waits. */
  pause(): void;
  resume(): void;
  /** Sends the waiting frames, for a few seconds at most, and closes gracefully. */
  close(): Promise<void>;
  /** Drops every connection, as the end of the process would. */
  abort(): Promise<void>;
}

/** The events that a transport reports to its node. */
export interface TransportEvents {
  /**
   * A frame was received. The next frame of this sender and protocol is delivered when the promise has settled, unless
   * that frame is urgent.
   */
  arrived(frame: ArrivedFrame, gone: AbortSignal): Promise<void>;
  /** Whether a frame may overtake earlier frames of its protocol that wait for their blobs. By default no frame may. */
  isUrgent?(frame: ArrivedFrame): boolean;
  /**
   * Runs `receive` once there is memory for a large message. Resolves to false if the link is `gone` first, or if the
   * node accepts no message of that size. Without this function the node accepts no large messages.
   */
  withRoom?(peer: NodeId, bytes: number, gone: AbortSignal, receive: () => Promise<void>): Promise<boolean>;
  /** There is a connection to a peer, dialed by either side. */
  linkUp(peer: NodeId): void;
  /**
   * A connection has ended, or none could be made for a waiting frame. The reasons, which the simulator uses too:
   *
   * - `closed`: the peer shut down gracefully; `reset`: it did not.
   * - `broken`: `disconnect` was called.
   * - `keepAlive`: the peer was silent; `stalled`: it read nothing.
   * - `replaced`: the peer has reconnected.
   * - `refused`, `unreachable`, `timeout`: the dial failed.
   * - `version`, only in live runs: the peer has another major version of a protocol.
   */
  linkDown(peer: NodeId, reason: string): void;
  /**
   * A frame was not accepted: `queueFull`, `unknownPeer`, or `unknownProtocol` where this node does not speak
   * the protocol.
   */
  refused(frame: Frame, reason: string): void;
  /**
   * A connection or frame was rejected. The reasons:
   *
   * - `stranger`: the key is not in the roster.
   * - `handshake`: no key was proved in time; `evicted`: the handshake had to make room for another.
   * - `malformed`, `tooLarge`, `version`: a peer's frame was invalid, too large, or of another version.
   * - `flood`: a rate was exceeded; `greylisted`: there were too many offences.
   * - A `ProxyFailure`: the proxy has failed.
   */
  turnedAway(reason: string, peer: NodeId | undefined): void;
}

/** The node itself, for a transport that needs more than its frames. */
export interface TransportHost {
  readonly specification: NodeSpecification;
  blobsOf(kind: string): BlobBounds;
  operate(name: string, input: ValueMap, privateFields: readonly string[]): Promise<OperationOutcome>;
  /** Journals an observation of the world about the node. */
  observed(kind: `world-${string}`, data: ValueMap): void;
}

/** Whether there may be a connection to a peer now: a partition forbids it, in both directions. */
export type MayTalk = (peer: NodeId) => boolean;

/** Transport events that can be muted, so that a node that has stopped or died receives no more. */
export interface HushedEvents extends TransportEvents {
  hush(): void;
}

/** Wraps a transport's events so that they can be switched off. */
export function hushable(events: TransportEvents): HushedEvents {
  let isHushed = false;
  return {
    arrived: (frame, gone) => (isHushed ? Promise.resolve() : events.arrived(frame, gone)),
    isUrgent: (frame) => events.isUrgent?.(frame) === true,
    withRoom: async (...request) => events.withRoom?.(...request) ?? false,
    linkUp: (peer) => void (isHushed || events.linkUp(peer)),
    linkDown: (peer, reason) => void (isHushed || events.linkDown(peer, reason)),
    refused: (frame, reason) => void (isHushed || events.refused(frame, reason)),
    turnedAway: (reason, peer) => void (isHushed || events.turnedAway(reason, peer)),
    hush: () => void (isHushed = true),
  };
}
