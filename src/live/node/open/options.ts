/** What the transport of a node in an open network is told, and its limits for strangers. */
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
  /** Whether it dials every address that a stranger announces (announced.ts). */
  readonly dialsAnywhere?: boolean;
  /** The roster's nodes that a peer has named, not the owner. Each is dialed like a stranger met in these ranges. */
  readonly learned?: ReadonlyMap<NodeId, ReadonlySet<AddressRange>>;
}

export interface OpenLimits {
  /** A further stranger takes the place of another. */
  readonly strangersMax: number;
  /** What all strangers together may cause, in units of `workOf`. Beyond it they wait in turn. */
  readonly workOfStrangers: TokenRate;
  /** Maximum number of frames that wait for one stranger. */
  readonly strangerQueueFramesMax: number;
  /** What all strangers together may hold in streams and queues. Beyond it, those that hold most lose their places. */
  readonly bufferBytesOfStrangersMax: number;
}

export const openLimits: OpenLimits = {
  strangersMax: 256,
  workOfStrangers: { perSecond: 2_000, burst: 4_000 },
  strangerQueueFramesMax: 1_024,
  bufferBytesOfStrangersMax: 128 * 1_024 * 1_024,
};

export const workOf = { frame: 1, request: 4, change: 64, byte: 1 / 2_048 } as const;
