/** A planted bug: the tags of a key end with its epoch, although the key is accepted for the overlap too. */
import { mixSteps, mixWith } from '../../../../src/actors/mixnet/mix.ts';
import { keyName } from '../../../../src/protocols/mixnet/key-acts.ts';
import { keepKeys } from '../../../../src/protocols/mixnet/tag-log.ts';

export const mix = mixWith({
  ...mixSteps,
  answered(step, event) {
    const { state } = step;
    const before = state.own;
    mixSteps.answered(step, event);
    const current = state.own.filter((key) => key.epoch >= state.epoch);
    if (state.own !== before) step.set({ tags: keepKeys(state.tags, current.map(keyName)).log });
  },
});
