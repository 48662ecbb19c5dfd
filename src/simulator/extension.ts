/** The interface of the optional parts of a simulated world, such as its radio or its calls of operations. */
import type { OperationOutcome } from '../host/operations.ts';
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';

/**
 * A part that only some worlds have. The world calls each hook on all extensions that have it, in the order in which
 * assembly.ts lists them.
 */
export interface WorldExtension {
  /** The key of the extension's state in checkpoints. It is stored, so it must not change. */
  readonly name: string;

  /** Queues the extension's first events. A world that was restored from a checkpoint does not call it. */
  begin?(): void;
  /** An honest node has made an observation. */
  observed?(kind: string, data: ValueMap, node: NodeId): void;
  /** A node has answered or declined an operation. `shown` is the result without its private content. */
  answered?(node: NodeId, operation: string, outcome: OperationOutcome, shown?: Value): void;
  /** The event that starts a node has been handled. */
  nodeStarted?(node: NodeId): void;
  /** A node has stopped, and the network has closed its connections. */
  nodeStopped?(node: NodeId): void;
  /** Makes the extension's last observations. It is called each time that `advance` finds the run to be over. */
  finish?(): void;

  // These three are required, so that the author of a new extension cannot forget them.

  /** The values that the extension holds and that may name blobs. The world frees every blob that no root names. */
  roots(): Iterable<Value>;
  /** Returns the extension's state as a plain value, which nothing changes afterwards. */
  save(): Value;
  load(saved: Value): void;
}
