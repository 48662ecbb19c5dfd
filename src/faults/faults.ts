/**
 * Faults as data: when something happens, to whom, and what.
 *
 * A scenario's words are resolved into these records once; simulator and live worlds carry out the
 * same records. A fault is a small rule with a verdict: on a frame, on a node, or on a disk.
 */
import type { ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { FaultEffect } from './registry.ts';

export type { FaultEffect } from './registry.ts';

/** When a fault begins. An observation trigger counts only the matches of honest nodes. */
export type Trigger =
  | { readonly kind: 'time'; readonly atUs: Micros }
  | {
      readonly kind: 'record';
      readonly record: string;
      /** Fields of the observation's data that must be equal. */
      readonly where: ValueMap;
      readonly offsetUs: Micros;
      /** Matches before this time are ignored. */
      readonly sinceUs?: Micros;
      /** Which match begins the fault, from 1; the first by default. */
      readonly occurrence?: number;
      /** Matches after this time are ignored; no limit by default. */
      readonly beforeUs?: Micros;
      readonly atOnce?: AtOnce;
    };

/**
 * The fault is skipped if it and other faults with this limit would affect more than `nodes` of a role at once. Each
 * node counts for `forUs` from the start of its fault.
 */
export interface AtOnce {
  readonly nodes: number;
  readonly forUs: Micros;
}

/**
 * Whom a fault concerns. Drawn and indexed selections are resolved to ids beforehand; a selection
 * by state is made at the instant of the fault: nodes of `role` whose chart is in a state, or has a
 * tag, of that name. With an empty `role`, it is the node that made the observation of the trigger.
 */
export type Selection =
  | { readonly kind: 'nodes'; readonly nodes: readonly NodeId[] }
  | { readonly kind: 'state'; readonly role: string; readonly state: string };

/** A chance is a probability in [0, 1]. */
export interface LinkFault {
  /** Extra loss; on a stream it delays by retransmission, on a datagram the frame is gone. */
  readonly loss?: number;
  /** Added one-way latency. */
  readonly delayUs?: Micros;
  /** Frames wait until the fault ends, the connection stays up. */
  readonly hold?: boolean;
  /** Chance a frame breaks its connection. */
  readonly break?: number;
  /** Chance a frame's content is changed above the secure channel; receivers must reject it. */
  readonly tamper?: number;
  /** Datagrams only. */
  readonly duplicate?: number;
  readonly corrupt?: number;
  readonly reorder?: number;
  /** Replaces the links' bandwidth, in bits per second. */
  readonly bandwidthBitsPerSecond?: number;
}

export interface DiskFault {
  /** A crash may tear the last unacknowledged save: its key comes back damaged. */
  readonly tornWrites?: boolean;
  /** Chance for each record to come back damaged at a restart. */
  readonly bitRot?: number;
  /** Saves fail with `diskFull`. */
  readonly full?: boolean;
  /** Acknowledged saves may be lost in a crash, and are counted. */
  readonly lyingSync?: boolean;
  /** A crash keeps any subset of the unacknowledged saves instead of a prefix. */
  readonly reorder?: boolean;
  /** Multiplies the time of each save. */
  readonly slowFactor?: number;
  /** Saves wait until the fault ends. */
  readonly stall?: boolean;
  /** The `inWrite` of a fault that waits to stop the node's program. Only the fault engine sets it. */
  readonly killPoint?: number;
}

/** A processor whose tasks fail: a GPU that falls off its bus, a kernel that is killed for memory. */
export interface ComputeFault {
  /** Chance for each task that ends while the fault lasts to bring `deviceFailed` instead of its result. */
  readonly fail: number;
}

export interface ClockFault {
  /** Moves the wall clock at once; timers do not move. May be negative. */
  readonly jumpUs?: number;
  /** Rate error in parts per million while the fault lasts. */
  readonly driftPpm?: number;
}

/** What a fault may do to a frame that it names. Only datagrams are corrupted or doubled, only streams broken. */
export type NamedFrameVerdict = 'pass' | 'drop' | 'delay' | 'break' | 'tamper' | 'corrupt' | 'duplicate';

export interface Fault {
  readonly id: string;
  readonly trigger: Trigger;
  readonly effect: FaultEffect;
  /** Drawn by chaos rather than written in the scenario: its hits are judged over a whole hunt. */
  readonly drawn: boolean;
}

/** Changes the salt of every draw whose subject is created from `atUs` on. */
export interface Reseed {
  readonly atUs: Micros;
  readonly salt: number;
}

/** A random event that affected one frame. */
export interface Strike {
  /** The fault whose rule gave the probability; empty where the environment itself did. */
  readonly fault: string;
  readonly verdict: Exclude<NamedFrameVerdict, 'pass'>;
  /** How much later than its latency the frame is sent on, delays of rules included. */
  readonly delayUs: Micros;
}

/** What a rule makes of one frame; faults/rules says which of several wins. */
export type FrameVerdict =
  | { readonly kind: 'pass' }
  | { readonly kind: 'delay'; readonly delayUs: Micros }
  | { readonly kind: 'hold' }
  | { readonly kind: 'drop' }
  | { readonly kind: 'duplicate' }
  | { readonly kind: 'corrupt' }
  | { readonly kind: 'tamper' }
  | { readonly kind: 'break' };

/** How a node is restored from a backup (kinds/restore). */
export interface RestoreFault {
  readonly down?: Micros;
  readonly how?: 'rewind' | 'plainCopy';
  readonly recoversWithin?: Micros;
}
