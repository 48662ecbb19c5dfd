/**
 * Ends a run when it is restarted. A fault restarts it at an observation, so that a live test waits for an event and
 * not for a time.
 */
import { protocol, role } from 'orrery';

export const stopwatch = role('stopwatch', {
  protocol: protocol('stopwatch', { messages: {} }),
  concludes: true,
  start: (node) => (node.incarnation > 0 ? node.finish() : undefined),
});
