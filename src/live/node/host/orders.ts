/**
 * The messages between a live node and the fault injector of its run. They are plain data, because they may
 * pass between processes of one machine. A node without a fault injector gets no orders, and its reports are
 * dropped.
 */
import type { RestoreReport } from '../../../faults/backups.ts';
import type { ComputeFault, DiskFault } from '../../../faults/faults.ts';
import type { FrameRule, NamedFrame } from '../../../faults/rules.ts';
import type { OwnerOperation, OperationOutcome } from '../../../host/operations.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { RosterState } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { TaskPlacement } from '../../../kernel/node/tasks.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Abort } from '../../../kernel/verdicts/aborts.ts';

/** The current faults on frames, which apply at the sender's port. */
export interface FrameFaults {
  readonly rules: readonly FrameRule[];
  /** By frameIdentityText. */
  readonly named: readonly (readonly [frame: string, fault: NamedFrame])[];
  /** Peers that a partition separates from this node, each with the partition's id. */
  readonly cuts: readonly (readonly [peer: NodeId, fault: string])[];
}

export const noFrameFaults: FrameFaults = { rules: [], named: [], cuts: [] };

export type NodeOrder =
  | { readonly kind: 'frames'; readonly faults: FrameFaults }
  /** A fault that held frames has ended. */
  | { readonly kind: 'release'; readonly fault: string }
  /** Null ends the fault. */
  | { readonly kind: 'compute'; readonly fault: string; readonly compute: ComputeFault | null }
  | { readonly kind: 'disk'; readonly fault: string; readonly disk: DiskFault | null }
  | { readonly kind: 'clock'; readonly jumpUs: number; readonly driftPpm: number }
  | { readonly kind: 'pause' }
  | { readonly kind: 'resume' }
  | { readonly kind: 'leave' }
  | { readonly kind: 'roster'; readonly roster: RosterState }
  | { readonly kind: 'operate'; readonly operation: OwnerOperation }
  /** The fault injector has handled the observation with this number, and the node stays alive. */
  | { readonly kind: 'carryOn'; readonly number: number };

/** A node's standing orders, which it gets at its start: the faults that are in force, and what it must report. */
export interface Standing {
  /** Kinds of observations that some fault waits for: the node stops at each until it gets `carryOn`. */
  readonly awaited: readonly string[];
  /** Whether the fault injector needs the states of the node's chart. */
  readonly showsStates: boolean;
  /** Whether the run calls operations, and needs their outcomes. */
  readonly showsAnswers?: boolean;
  readonly orders: readonly NodeOrder[];
  /** Set if a fault has restored the node's folder since its last life. */
  readonly fromBackup?: RestoreReport;
  /** The version of its role that an upgrade has given it. */
  readonly version?: string;
}

/** The standing orders of a node that runs without a fault injector. */
export const unconducted: Standing = { awaited: [], showsStates: false, orders: [] };

export type NodeReport =
  | { readonly kind: 'started'; readonly incarnation: number; readonly addresses: readonly string[] }
  /** An observation of an honest node. With `awaits` the node stops until it gets `carryOn`. */
  | {
      readonly kind: 'observed';
      readonly at: Micros;
      readonly record: string;
      readonly data: ValueMap;
      readonly awaits: number | null;
    }
  /** The end of an operation. `shown` is its result with references in place of private content. */
  | {
      readonly kind: 'answered';
      readonly call: string;
      readonly outcome: OperationOutcome;
      readonly shown?: Value | undefined;
      readonly awaits: number | null;
    }
  /** Keys and tags of the states in which its chart is. */
  | { readonly kind: 'states'; readonly states: readonly string[] }
  /** For whom it has waited for some seconds; null when that wait is over. */
  | { readonly kind: 'waiting'; readonly waiting: string | null }
  /** Only of nodes that use WebGPU. */
  | { readonly kind: 'trained'; readonly placement: TaskPlacement }
  /** A crash with an `abort` is no bug: the machine lacked something, or a task took too long. */
  | {
      readonly kind: 'ended';
      readonly how: 'finished' | 'stopped' | 'crashed';
      readonly words: string;
      readonly abort?: Abort;
    };
