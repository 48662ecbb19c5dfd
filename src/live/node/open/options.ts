/**
 * The options of a node's transport in an open network, and its limits for *strangers*, the peers that are not in the
 * roster.
 */
import type { OperationDefinitions } from '../../../authoring/actors/role-definition.ts';
import type { NetworkOpening } from '../../../authoring/protocols/define.ts';
import type { OperationOutcome } from '../../../host/operations.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { AddressRange } from '../../../kernel/network/address-ranges.ts';
import type { TokenRate } from '../../../kernel/network/token-bucket.ts';

export interface PublicOperations {
  readonly definitions: OperationDefinitions;
  readonly operate: (name: string, input: ValueMap, signal: AbortSignal) => Promise<OperationOutcome>;
}

export interface OpenOptions extends NetworkOpening {
  /** The node's folder, where the addresses of the roster's nodes are remembered. */
  readonly folder?: string | undefined;
  readonly operations?: PublicOperations | undefined;
  /** Whether the node dials every address that a stranger announces (announced.ts). */
  readonly dialsAnywhere?: boolean;
  /**
   * The roster's nodes whose addresses came from a peer, not from the owner. Each is dialed like a stranger that was
   * seen in these ranges.
   */
  readonly learned?: ReadonlyMap<NodeId, ReadonlySet<AddressRange>>;
}

export interface OpenLimits {
  /** The most connected strangers. A further stranger displaces another stranger. */
  readonly strangersMax: number;
  /** The rate of work that all strangers together may cause, in units of `workOf`. Beyond it, they wait in turn. */
  readonly workOfStrangers: TokenRate;
  /** Maximum number of frames that wait for one stranger. */
  readonly strangerQueueFramesMax: number;
  /**
   * The bytes that all strangers together may hold in streams and queues. Beyond that, the strangers that hold most are
   * dropped.
   */
  readonly bufferBytesOfStrangersMax: number;
}

export const openLimits: OpenLimits = {
  strangersMax: 256,
  workOfStrangers: { perSecond: 2_000, burst: 4_000 },
  strangerQueueFramesMax: 1_024,
  bufferBytesOfStrangersMax: 128 * 1_024 * 1_024,
};

export const workOf = { frame: 1, request: 4, change: 64, byte: 1 / 2_048 } as const;
