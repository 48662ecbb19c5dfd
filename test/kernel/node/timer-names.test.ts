import { expect, it } from 'vitest';
import { withTimerNames } from '../../../src/kernel/node/timer-names.ts';

it.each([
  ['xstate.after.lease.keeper.granted', 'timer lease of granted'],
  ['xstate.after.retry.(machine).up.asking', 'timer retry of up.asking'],
  ['xstate.after.tick.(machine)', 'timer tick'],
  ['xstate.after.0.5.ring-member.idle', 'timer 0.5 of idle'],
  ['It threw at xstate.after.500.ownId. Next', 'It threw at timer 500 of ownId. Next'],
  ['At xstate.after.beat.replica.running. Next', 'At timer beat. Next'],
  ['xstate.after.beat.replica.running.fast', 'timer beat of running.fast'],
  ['xstate.after.beat.replica.runningLate', 'timer beat of runningLate'],
  ['TokenPassed', 'TokenPassed'],
])('shows %s as %s', (id, name) => {
  expect(withTimerNames(id)).toBe(name);
});
