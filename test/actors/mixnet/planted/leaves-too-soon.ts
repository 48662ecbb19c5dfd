/** A planted bug: a packet leaves while its tag is still on the way to the disk. */
import { mixSteps, mixWith } from '../../../../src/actors/mixnet/mix.ts';

export const mix = mixWith({
  ...mixSteps,
  written(step, event) {
    const { saving, unsaved } = step.state;
    step.set({ saving: [...saving, ...unsaved], unsaved: [] });
    mixSteps.written(step, event);
  },
});
