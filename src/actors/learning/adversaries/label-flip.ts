/**
 * Label flip: a worker trains on flipped labels, y → classes − 1 − y (V. Tolpegin et al., "Data Poisoning Attacks Against
 * Federated Learning Systems", ESORICS 2020). Only the data are poisoned: the worker sends their true update.
 */
import { defineAdversary } from '../../../authoring/actors/adversaries/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { findRequestedTraining } from './own-training.ts';

export const labelFlip = defineAdversary<null>({
  name: 'label-flip',
  about: 'Trains on flipped labels.',
  roles: ['worker'],
  tap: 'own',
  overhears: [],
  copies: 1,
  reads: {},
  refuses({ training }) {
    return training?.['model'] === 'bowl'
      ? 'the quadratic model has no labels to flip: use another model or adversary'
      : undefined;
  },
  start: () => null,
  speak(_, command) {
    if (command.type !== 'compute' || findRequestedTraining(command) === undefined) return undefined;
    const input = { ...(command.input as ValueMap), labels: 'flipped' };
    return {
      say: [
        { ...command, input },
        { type: 'act', what: 'flipped labels' },
      ],
    };
  },
});
