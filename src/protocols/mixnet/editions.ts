/**
 * What each edition changes in a mixnet. A scenario's *edition* selects its defaults and behaviours, so that earlier
 * runs stay reproducible (kernel/editions.ts).
 */
import { defineBehaviours } from '../../kernel/editions.ts';

/** The behaviours of a mixnet. */
export const { behaviours, isEnabled } = defineBehaviours({
  mixesRenewKeys: {
    since: 6,
    about:
      '`mixnet` has `renewKeys: true`: a mix [replaces a key](../systems/mixnet/README.md#load) that is half full. ' +
      'In earlier editions, a full key refuses all packets until the next epoch.',
  },
});
