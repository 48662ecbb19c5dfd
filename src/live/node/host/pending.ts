/** An input that a live node has yet to handle, with the step that caused it. */
import type { Frame } from '../../../host/frames.ts';
import type { InputEvent } from '../../../kernel/contract.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { SealedMessage } from '../../../kernel/vault.ts';
import type { StepName } from './journal-entry.ts';

/** The fields that identify a frame among those with its sender, receiver and kind. */
export type FrameUse = Pick<Frame, 'incarnation' | 'key' | 'occurrence'>;

export interface PendingTimer {
  readonly kind: 'timer';
  readonly id: string;
  readonly generation: number;
  readonly cause: StepName | null;
}

export interface PendingEvent {
  readonly kind: 'host';
  readonly event: InputEvent;
  readonly cause: StepName | null;
}

export interface PendingMessage {
  readonly kind: 'message';
  readonly event: InputEvent;
  readonly frame: FrameUse;
  /** Set if the message has yet to be opened. */
  readonly sealed?: SealedMessage | undefined;
  readonly cause: StepName | null;
}

/** The origin of an input, and the time in its stamp. */
export interface Origin {
  readonly at: Micros;
  readonly cause: StepName | null;
  readonly frame: FrameUse | undefined;
}

export type Pending = { readonly kind: 'start' } | PendingTimer | PendingEvent | PendingMessage;

/** Passes an event of the node's own host to its actor. */
export type Inform = (event: InputEvent, cause: StepName | null) => void;
