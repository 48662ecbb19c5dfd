/**
 * What each edition changes in tunnels. A scenario's *edition* selects its defaults and behaviours, so that earlier
 * runs stay reproducible (kernel/editions.ts).
 */
import { defineBehaviours } from '../../kernel/editions.ts';

/** The behaviours of tunnels. */
export const { behaviours, isEnabled } = defineBehaviours({
  tunnelQueuesAreShort: {
    since: 5,
    about: 'A tunnel that [carries other nodes](../guides/machines.md) adapts what it queues to the speed of its line.',
  },
  tunnelsWaitForLines: {
    since: 5,
    about: 'The defaults of `giveUpAfter`, `dialNextAfter` and `probeSlowEvery` allow for slow and far lines.',
  },
});
