/** A follower that uses the registrar's new key at once, and forgets to save it. A restart then brings the old key back. */
import { adoptRoster } from '../../../src/authoring/actors/roster/changes.ts';
import { keyNumberOf } from '../../../src/authoring/protocols/roster/signed-roster.ts';
import { plant } from './plant.ts';

export default plant('worker-follower', (step) => {
  const { roster, rosterChanges } = step.state;
  const [change] = rosterChanges;
  if (change?.phase !== 'decided' || roster === null) return;
  if (keyNumberOf(change.decision.roster!) === keyNumberOf(roster)) return;

  adoptRoster(step, change.decision.roster!, { isSaved: true });
  step.set({ rosterChanges: rosterChanges.with(0, { ...change, phase: 'done' }) });
});
