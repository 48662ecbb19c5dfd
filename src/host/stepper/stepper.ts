/**
 * The interface of a stepper, which takes the steps of one chart.
 *
 * There are two. The reference stepper is xstate's interpreter. The compiled stepper is faster, and takes the same
 * steps from tables that it builds from the chart. Both use xstate's snapshots, so either can continue where the other
 * stopped, and no trace, checkpoint or journal shows which one ran.
 */
import type { AnyMachineSnapshot } from 'xstate';
import type { AdversaryCommand } from '../../authoring/actors/adversaries/define.ts';
import type { InputEvent, Stamp, StartInput } from '../../kernel/contract.ts';

export type ChartSnapshot = AnyMachineSnapshot;

/** A command of a chart or of an adversary. The host gives each `arm` its generation. */
export type HostedCommand = AdversaryCommand;

/** An event as it reaches a chart. */
export type StampedEvent = InputEvent & Stamp;

export interface Stepper {
  /** Enters the initial states. */
  start(input: StartInput): ChartSnapshot;
  /** Folds one event into an active snapshot. An event that no state awaits gives the same snapshot. */
  step(snapshot: ChartSnapshot, event: StampedEvent): ChartSnapshot;
}

export type StepperName = 'compiled' | 'reference';
