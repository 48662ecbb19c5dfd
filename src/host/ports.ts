/**
 * The ports: the interfaces through which a hosted node reaches its world's network, timers, disk and processors. The
 * simulator and live nodes implement the same ports. An actor never sees them.
 */
import type { Vault } from '../crypto/vault.ts';
import type { Value } from '../kernel/codec.ts';
import type { ComputeCommand, Input, RejectCommand, RecordCommand, SaveCommand } from '../kernel/contract.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { BlobRef } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import type { Frame, Vocabulary } from './frames.ts';
import type { OperationOutcome } from './operations.ts';
import type { HostedCommand } from './stepper/stepper.ts';
import type { Timer } from './timers.ts';

/** A node of a world that has all its nodes in one process. */
export interface LocalPeer {
  /** Its place among the nodes, in id order. */
  readonly index: number;
  readonly vocabulary: Vocabulary;
}

/** Carries frames. A frame that the transport will not take comes back as `sendRefused`. */
export interface TransportPort {
  /** Asked once for each receiver and kind; undefined where there is no such node. */
  peerOf?(node: NodeId): LocalPeer | undefined;
  send(frame: Frame): void;
  /** Tells the sending actor, as an input of its own, why its frame was not taken. */
  refuse(frame: Frame, reason: string): void;
}

/** Wakes a node when a timer is due on its monotonic clock. */
export interface TimerPort {
  /** Replaces the timer that the id had before. */
  arm(node: NodeId, timer: Timer, delayUs: Micros): void;
  cancel(node: NodeId, id: string): void;
}

/** Stores records by key, and acknowledges saves in order. */
export interface StorePort {
  save(node: NodeId, command: SaveCommand): void;
}

/** Runs tasks; answers in virtual or real time. */
export interface ComputePort {
  compute(node: NodeId, command: ComputeCommand): void;
  /** Ends the node's tasks as `deviceFailed`, and clears the variables of its program. */
  clear?(node: NodeId): void;
}

/** Is told of every input, command and observation, to write the trace and to judge the run. */
export interface ObserverPort {
  /** Returns false when the observation triggered a fault that stopped this very node. */
  record(node: NodeId, command: RecordCommand): boolean;
  reject(node: NodeId, command: RejectCommand): void;
  /**
   * An adversary has deviated from its role. `wrapping` is the id of the scenario's entry that made it an adversary.
   */
  acted(node: NodeId, wrapping: string, what: string): void;
  /**
   * Records an input before the actor gets it, and returns its number in the trace. `bytes` encode its message, if any.
   */
  input(node: NodeId, input: Input, bytes: Uint8Array | undefined): number;
  /** Records a command before it is carried out. `generation` belongs to an `arm`, and `frame` to a `send`. */
  command(node: NodeId, command: HostedCommand, generation: number, frame: Frame | undefined): void;
}

export interface BlobPort {
  has(ref: BlobRef): boolean;
}

/** Signs with the keys of the nodes that it hosts, and knows the public keys of all. */
export interface SignerPort {
  /** The Ed25519 signature of a hosted node over some bytes: 64 bytes, the same for the same bytes. */
  sign(node: NodeId, bytes: Uint8Array): Uint8Array;
  /** Whether 64 bytes are the signature of a node over some bytes; false for a node without a known key. */
  verify(node: NodeId, bytes: Uint8Array, signature: Uint8Array): boolean;
}

export interface HostPorts {
  readonly transport: TransportPort;
  readonly timers: TimerPort;
  readonly store: StorePort;
  readonly compute: ComputePort;
  readonly observer: ObserverPort;
  readonly blobs: BlobPort;
  readonly signer: SignerPort;
  /** Absent if the role has no vault, and in the replay of a journal, whose inputs include the vault's answers. */
  readonly vault?: Vault | undefined;
  /** Receives the outcomes of operations. `shown` is a result with its references to private content. */
  readonly owner?: { answered(id: string, outcome: OperationOutcome, shown?: Value): void };
}
