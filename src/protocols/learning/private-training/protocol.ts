/** What workers and aggregators add to a training with secure aggregation, differential privacy or consent. */
import { defineProtocol, type Measure } from '../../../authoring/protocols/define.ts';
import { secureSumMessages } from '../secure-sum/messages.ts';
import { largestOfSecureSum } from '../training/blob-sizes.ts';
import {
  chargedBeforeRelease,
  neverBothShares,
  nothingBelowThreshold,
  oneSumPerUpdate,
  onlyWithConsent,
  repeatedWorkIsCharged,
  unmaskedAfterDropouts,
} from './invariants.ts';
import { isPrivate } from './options.ts';

/** What every local learner observes of its consents and budgets. */
export const rowAccessRecords = {
  'rows-opened': 'a worker decrypted the rows of these persons for a round',
  'budget-charged': 'a worker charged a round to its persons; epsilon is the most that one of them has spent',
  'release-refused': 'a worker releases nothing in a round, and why',
  'consent-revoked': 'persons of a worker revoked their consent',
  'rows-deleted': 'a worker destroyed the keys of persons',
} as const;

/** The most budget that is spent at any node. */
export const epsilonMeasure: Measure = {
  name: 'epsilon',
  about: 'The ε that a person has spent, against all who see updates.',
  bounds: { min: 0 },
  kind: 'budget-charged',
  field: 'epsilon',
  roundField: 'round',
  summary: 'largest',
};

export const privateTrainingProtocol = defineProtocol({
  name: 'private-training',
  about: 'Workers mask their updates, add noise within a budget, and train only on rows that a consent covers.',
  version: 1,
  isUsed: isPrivate,
  transport: 'stream',
  tolerates: {
    crash: 'workers down to the threshold; below it a round is skipped, and nothing is revealed',
    byzantine:
      'secrets withstand all aggregators with secureAggregation.colluders workers; one worker can spoil the sum of its group',
    liars: ['worker', 'aggregator'],
  },
  messages: secureSumMessages(largestOfSecureSum),
  records: {
    'sum-step-begun': 'the leader began a step of a secure sum: keys, shares, deliver, mask, confirm or unmask',
    'sum-declined': 'a worker refused a step of a secure sum, and why',
    'update-masked': 'a worker masked its update',
    'shares-revealed': 'a worker revealed its shares for one list of survivors',
    'sum-unmasked': 'the leader unmasked the sums of so many groups',
    'sum-postponed': 'too few workers exchanged keys for the threshold or the quorum, and the leader tries again',
    'round-skipped': 'a round ends with the model as it was, and why',
    ...rowAccessRecords,
    'weight-limited': 'a worker has more enrolled rows than its update may weigh',
    'clip-adapted': 'the leader moved the clipping norm',
  },
  invariants: [
    neverBothShares,
    oneSumPerUpdate,
    nothingBelowThreshold,
    chargedBeforeRelease,
    onlyWithConsent,
    repeatedWorkIsCharged,
  ],
  phrases: [unmaskedAfterDropouts],
  measures: [
    epsilonMeasure,
    {
      name: 'clip',
      about: 'The adaptive clipping norm.',
      bounds: { min: 0 },
      kind: 'clip-adapted',
      field: 'clip',
      roundField: 'round',
    },
  ],
});
