/** The state of the compiled stepper within one step: the active states, the context, and the events raised so far. */
import type { StateConfiguration } from './configuration.ts';
import type { RaisedEvent } from './microstep-recorder.ts';
import type { ChartSnapshot } from './stepper.ts';

/** The argument of guards, delays and actions. All of them share one until its context or event changes. */
export interface ActionArguments {
  readonly context: object;
  /** The event of the microstep that is under way. */
  readonly event: RaisedEvent;
}

export interface StepProgress {
  configuration: StateConfiguration;
  given: ActionArguments;
  /** Events that wait for their turn within the step; most steps raise none. */
  raised: RaisedEvent[] | undefined;
  /** Whether the microstep that is under way has changed anything. */
  changed: boolean;
}

export const firstProgress = (
  configuration: StateConfiguration,
  context: object,
  event: RaisedEvent,
): StepProgress => ({
  configuration,
  given: { context, event },
  raised: undefined,
  changed: false,
});

export function changeContext(progress: StepProgress, context: object): void {
  progress.given = { context, event: progress.given.event };
  progress.changed = true;
}

/** The list of the events that a step has raised. It is created at its first use. */
export const raisedIn = (progress: StepProgress): RaisedEvent[] => (progress.raised ??= []);

/** The snapshot as it would be if the step ended here. */
export const snapshotOf = ({ configuration, given }: StepProgress): ChartSnapshot =>
  configuration.snapshotWith(given.context);
