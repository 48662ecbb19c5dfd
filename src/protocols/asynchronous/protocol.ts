/** Learning without rounds: workers train at their own pace, and one server applies their updates in buffers. */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { deliveryRecords, localLearnerOutcome } from '../learning/learner/delivery.ts';
import { learnerMeasures, learnerRecords } from '../learning/learner/observations.ts';
import type { WeighUpdates } from '../learning/result/observed-rounds.ts';
import { everySiteServed, siteRecords } from '../learning/training/site-delivery.ts';
import { asynchronousInvariants, asynchronousPhrases } from './invariants.ts';
import { asynchronousMessages } from './messages.ts';
import { asynchronousSection } from './options.ts';
import { stalenessWeight } from './rules.ts';

/** Weighs the updates of a buffer as `applyBufferTask` does without sites. */
function weighUpdates(section: Readonly<Record<string, unknown>>): WeighUpdates {
  const exponent = Number(section['stalenessExponent']);
  return (updates, round) =>
    updates.map(({ version }) => stalenessWeight(round - 1 - version!, exponent) / updates.length);
}

export const asynchronousProtocol = defineProtocol({
  name: 'asynchronous',
  about:
    'Learning without rounds: a parameter server gives out its newest model, and applies updates as they fill its buffer.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'the server if it returns; all workers but one, or under a robust rule all but as many as the buffer holds',
    byzantine:
      'as many workers as asynchronous.byzantine gives to the aggregation rule; under the mean a single one can spoil the model',
    liars: ['async-worker'],
  },
  messages: asynchronousMessages,
  records: {
    ...learnerRecords,
    ...deliveryRecords,
    'sites-absent': siteRecords['sites-absent'],
    'parameter-server-started':
      'the server began to serve, with the version and the number of buffered updates from its disk',
    'parameter-server-finished': 'the last version is saved and evaluated',
    'parameter-server-stopped':
      'the training ended early: a task of the server refused its input, all updates diverged, or too few sites can train',
    'parameter-server-waiting': 'no buffer was applied for a long time, and why',
    'assignment-taken': 'a worker began to train on a version of the model',
    'result-submitted': 'a worker sent an update for the first time',
    'result-counted': 'an update is on the disk of the server, in its buffer or its model',
    'result-discarded': 'the server refused an update, and why',
    'buffer-applied': 'the server saved the next version of the model, made of these updates',
  },
  section: asynchronousSection,
  invariants: asynchronousInvariants,
  phrases: [...asynchronousPhrases, everySiteServed],
  measures: [
    ...learnerMeasures,
    {
      name: 'staleness',
      about: 'By how many versions the updates of a buffer lag on average.',
      unit: 'versions',
      bounds: { min: 0 },
      kind: 'buffer-applied',
      field: 'staleness',
      roundField: 'round',
    },
  ],
  outcome: {
    ...localLearnerOutcome(asynchronousSection.key, { weighUpdates }),
    stopped: { kind: 'parameter-server-stopped', words: ({ words }) => String(words) },
  },
});
