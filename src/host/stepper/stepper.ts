/**
 * What takes the steps of one chart.
 *
 * There are two: the reference is xstate itself, and the compiled one takes the same steps from tables that
 * it makes of the same chart. Snapshots are xstate's own under both, so that either goes on from what the other
 * has left, and no trace, checkpoint or journal shows which of them was at work.
 */
import type { AnyMachineSnapshot } from 'xstate';
import type { AdversaryCommand } from '../../authoring/actors/adversaries/define.ts';
import type { InputEvent, Stamp, StartInput } from '../../kernel/contract.ts';

export type Snapshot = AnyMachineSnapshot;

/**
 * What a step asks for, in order: what a chart may, or an adversary. The host turns `arm` into a command with a
 * generation.
 */
export type StepCommand = AdversaryCommand;

/** An event as it reaches a chart. */
export type StampedEvent = InputEvent & Stamp;

export interface Stepper {
  /** Enters the initial states. */
  start(input: StartInput): Snapshot;
  /** Folds one event into an active snapshot. An event that no state awaits gives the same snapshot. */
  step(snapshot: Snapshot, event: StampedEvent): Snapshot;
}

export type StepperName = 'compiled' | 'reference';
