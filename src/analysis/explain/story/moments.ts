/**
 * The entries of a failure's story (story.ts), called *moments*, and the reasons that decide which are shown first when
 * space is short.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';

/** Why a moment is shown, the strongest reason first. */
export const reasons = [
  'fact',
  'fault',
  'call',
  /**
   * A restart after a needed fault, the step after which that fault struck, or the arrival of a message that it
   * delayed. For programs, also the counterpart of a violation.
   */
  'effect',
  /** A node gains, loses or ignores a disputed value, or sends before a save. */
  'value',
  /** A step that led directly to a moment with one of the reasons above. */
  'cause',
  /** A rare observation, such as an election. */
  'milestone',
  'other fault',
  /** A disputed value moves within a node, or another value of the facts moves. */
  'related',
  'background',
] as const;

export type Reason = (typeof reasons)[number];

/** A stronger reason has a lower rank. */
export const rankOf = (reason: Reason): number => reasons.indexOf(reason);

/** A likely mistake of a step, such as `IGNORES "x"`. It is a reason to show that step. */
export interface StepRemark {
  readonly sequence: number;
  readonly reason: Reason;
  readonly words: string;
}

export interface Moment {
  readonly at: Micros;
  /** The number of the step in the trace; null for a fault, a call or a lost message. */
  readonly event: number | null;
  readonly mark: '*' | '!' | '>' | '-' | ' ';
  readonly node: NodeId;
  readonly reason: Reason;
  readonly words: string;
  /** The effects of the moment, the most informative first. */
  readonly effects: readonly string[];
  /** The id of the fault that the moment describes. */
  readonly fault?: string;
}
