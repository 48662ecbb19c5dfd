/**
 * Plants a bug in the real registrar or follower of a network with invitations. A scenario's role with the name of a
 * steward takes its place, and `steward.planted: false` is the sound twin.
 */
import { trainingQueue } from '../../../src/actors/learning/queue/queue.ts';
import type { QueueStep } from '../../../src/actors/learning/queue/step.ts';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { defineSteward } from '../../../src/authoring/actors/roster/steward.ts';
import { switchOf } from '../stage.ts';

/** The steward of this name. `bug` runs after each input, before the steward's own parts advance. */
export function plant(name: string, bug: (step: QueueStep) => void): RoleDefinition {
  const advance = (step: QueueStep): void => {
    if ((step.state.config as { readonly planted?: boolean }).planted === true) bug(step);
  };
  const steward = defineSteward(name, { ...trainingQueue, parts: [{ advance }, ...trainingQueue.parts] });
  return { ...steward, section: switchOf('steward', 'Whether the steward has its bug.') };
}
