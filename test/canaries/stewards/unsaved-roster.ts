/** A registrar that uses a new roster while it is still saving it. A crash then takes the version back. */
import { adoptRoster } from '../../../src/authoring/actors/roster/changes.ts';
import { plant } from './plant.ts';

export default plant('registrar', (step) => {
  const [change] = step.state.rosterChanges;
  if (change?.phase === 'decided') adoptRoster(step, change.decision.roster!, { isSaved: false });
});
