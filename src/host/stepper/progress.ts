/** How far a step has come: what its actions and guards are given, and what they leave. */
import type { Configuration } from './configuration.ts';
import type { RaisedEvent } from './rehearsal.ts';
import type { Snapshot } from './stepper.ts';

export class Progress {
  configuration: Configuration;
  context: object;
  /** The event of the microstep that is under way. */
  event: RaisedEvent;
  /** Events that wait for their turn within the step. */
  readonly raised: RaisedEvent[] = [];
  /** Whether the microstep that is under way has changed anything. */
  changed = false;

  constructor(configuration: Configuration, context: object, event: RaisedEvent) {
    this.configuration = configuration;
    this.context = context;
    this.event = event;
  }

  /** The snapshot as it would be if the step ended here. */
  snapshot(): Snapshot {
    return this.configuration.snapshotWith(this.context);
  }
}
