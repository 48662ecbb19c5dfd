/** A Byzantine `gossip-learner`. Its models are well formed, so only a robust rule keeps them out. */
import { defineAdversary, ownPrefix } from '../../authoring/actors/adversaries/define.ts';
import { compute, send } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';

type Memory = { readonly factor: number; readonly forged: BlobRef | null; readonly count: number };

export const negatedModel = defineAdversary<Memory>({
  name: 'negated-model',
  about: 'Sends its neighbours its negated model, multiplied by `factor`.',
  roles: ['gossip-learner'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: { factor: 10 },
  start: ({ options }) => ({ factor: options.factor!, forged: null, count: 0 }),
  notice: (memory, event) =>
    event.type === 'computed'
      ? { memory: { ...memory, forged: (event['result'] as { readonly vector: BlobRef }).vector } }
      : {},
  speak(memory, command) {
    const { factor, forged, count } = memory;
    if (command.type === 'compute' && command.key === 'train') {
      const { model, weights } = command.input as ValueMap;
      const terms = [{ factor: -factor, vector: weights! }];
      const forge = compute('learning/sum-vectors', `${ownPrefix}${count}`, { model: model!, terms });
      return { memory: { ...memory, count: count + 1 }, say: [forge, command] };
    }
    if (command.type !== 'send' || command.message.kind !== 'ModelGossiped' || forged === null) return undefined;
    return {
      say: [
        send(command.to, { ...command.message, whole: forged, difference: null }),
        { type: 'act', what: 'negated its model' },
      ],
    };
  },
});
