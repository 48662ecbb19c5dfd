/** A planted bug: the mix starts without the tags on its disk. */
import { mixSteps, mixWith } from '../../../../src/actors/mixnet/mix.ts';

export const mix = mixWith({
  ...mixSteps,
  restore: (step, event) => mixSteps.restore(step, { ...event, records: {} }),
});
