/** A planted bug: the tags of a key end with its epoch, although the key is accepted for the overlap too. */
import { mixSteps, mixWith } from '../../../../src/actors/mixnet/mix.ts';
import { keyName } from '../../../../src/protocols/mixnet/key-acts.ts';
import { keepKeys } from '../../../../src/protocols/mixnet/tag-log.ts';

export const mix = mixWith({
  ...mixSteps,
  answered(step, event) {
    const { context } = step;
    const before = context.own;
    mixSteps.answered(step, event);
    const current = context.own.filter((key) => key.epoch >= context.epoch);
    if (context.own !== before) context.tags = keepKeys(context.tags, current.map(keyName)).log;
  },
});
