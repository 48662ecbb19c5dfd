/**
 * What each edition changes in the work of peers. A scenario's *edition* selects its defaults and behaviours, so that
 * earlier runs stay reproducible (kernel/editions.ts).
 */
import { defineBehaviours } from '../../kernel/editions.ts';

/** The behaviours of the work of peers. */
export const { behaviours, isEnabled } = defineBehaviours({
  peersStateResults: {
    since: 5,
    about: "`peerWork` has `result: full`: a coordinator counts each peer's share, and gives a result with its model.",
  },
});
