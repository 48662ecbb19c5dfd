/** How far a step has come: what its actions and guards are given, and what they leave. */
import type { Configuration } from './configuration.ts';
import type { RaisedEvent } from './rehearsal.ts';
import type { Snapshot } from './stepper.ts';

/** The argument of guards, delays and actions. All of them share one until its context or event changes. */
export interface Given {
  readonly context: object;
  /** The event of the microstep that is under way. */
  readonly event: RaisedEvent;
}

export interface Progress {
  configuration: Configuration;
  given: Given;
  /** Events that wait for their turn within the step; most steps raise none. */
  raised: RaisedEvent[] | undefined;
  /** Whether the microstep that is under way has changed anything. */
  changed: boolean;
}

export const firstProgress = (configuration: Configuration, context: object, event: RaisedEvent): Progress => ({
  configuration,
  given: { context, event },
  raised: undefined,
  changed: false,
});

export function changeContext(progress: Progress, context: object): void {
  progress.given = { context, event: progress.given.event };
  progress.changed = true;
}

export const raisedIn = (progress: Progress): RaisedEvent[] => (progress.raised ??= []);

/** The snapshot as it would be if the step ended here. */
export const snapshotOf = ({ configuration, given }: Progress): Snapshot => configuration.snapshotWith(given.context);
