/** The calls that the ready checkers judge, and the order in which their writes are known to take effect. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Fact } from '../../kernel/properties.ts';
import type { Verb } from './mapping.ts';

/**
 * A call's index in `History.calls`. A checker's state holds indexes and not calls, because a checkpoint would turn one
 * shared object into several copies.
 */
export type CallIndex = number;
/** Counts the observations of a history from 1, and so orders the beginnings and ends of its calls. */
export type Tick = number;

/** One call of a mapped operation. */
export interface Call {
  readonly index: CallIndex;
  readonly client: string;
  /** The node that was called. After the call has ended, this is the node of its last attempt. */
  node: NodeId;
  readonly verb: Verb;
  /** The tokens of the call's key, and of its item, value or amount. Each is empty if the call has no such argument. */
  readonly key: string;
  readonly value: string;
  /** The fact of the call's beginning, whose `words` are the operation with its arguments. */
  readonly called: Fact;
  readonly beginTick: Tick;
  /** An `open` call has ended without saying whether it takes effect. */
  status: 'pending' | 'acknowledged' | 'declined' | 'open';
  /** 0 while the call is pending. */
  endTick: Tick;
  /** The fact of the call's end, whose `words` are the result where that matters. */
  ended: Fact | null;
  /** If an attempt had an unknown outcome and the call was retried: why the first such attempt failed. */
  retryReason?: string;
  /** For a write: the tick at which a read at each node first returned its value. */
  seenTicks?: Map<NodeId, Tick>;
}

/** The calls of a run, which the checks of all keys share. */
export interface History {
  readonly calls: Call[];
  /** The tick of `world-settled`; 0 before it. */
  settledTick: Tick;
}

/** A violation: the call whose answer is wrong, and the calls that prove this, the most important first. */
export interface Anomaly {
  readonly because: string;
  readonly wrong: Call;
  readonly related: readonly Call[];
}

/** Whether a call began after the system had settled. */
export const isFinal = (call: Call, { settledTick }: History): boolean =>
  settledTick > 0 && call.beginTick > settledTick;

/** Whether a call was acknowledged before a tick. */
export const isAcknowledgedBy = (call: Call, tick: Tick): boolean =>
  call.status === 'acknowledged' && call.endTick < tick;

/** Whether a read may return a write's value. */
export const mayShow = (read: Call, write: Call): boolean =>
  write.status !== 'declined' && write.beginTick < read.endTick;

/** Which of two writes that do not overlap must win: see `supersedes`. */
export type WriteOrder = 'per-node' | 'real-time';

/**
 * Whether a later write must win over an earlier write. Replicas without a common order may let either win, as an
 * observed-remove set or Lamport clocks do, unless the node of the later write had accepted or returned the earlier
 * write.
 */
export function supersedes(later: Call, earlier: Call, order: WriteOrder): boolean {
  if (!isAcknowledgedBy(earlier, later.beginTick)) return false;
  if (order === 'real-time' || earlier.node === later.node) return true;
  return (earlier.seenTicks?.get(later.node) ?? Infinity) < later.beginTick;
}

/**
 * Records that the node of a read has seen a write. `writes` are the writes that could explain the read's result.
 * Nothing is recorded unless there is exactly one.
 */
export function noteSeen(read: Call, writes: readonly CallIndex[], { calls }: History): void {
  if (writes.length !== 1) return;
  const seenTicks = (calls[writes[0]!]!.seenTicks ??= new Map());
  if (!seenTicks.has(read.node)) seenTicks.set(read.node, read.endTick);
}
