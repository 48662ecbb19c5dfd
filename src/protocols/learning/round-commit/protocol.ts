/** The round-commit protocol: a committee decides on one model per round, as long as a majority is up. */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { factOf, satisfied, violated, type Property } from '../../../kernel/properties.ts';
import { raftInvariants, raftObservations, raftPhrases } from '../../raft/invariants.ts';
import { membershipObservations, membershipPhrases } from '../../raft/membership-properties.ts';
import { committeeRecoveryMeasures } from '../../raft/recovery.ts';
import { roundCommitMessages } from './messages.ts';
import { committeeSection } from './options.ts';
import { versionBySize } from './sizes.ts';

export const noResultDisputed: Property<null> = {
  name: 'no member disputes a result',
  kind: 'always',
  watches: ['result-disputed', 'entry-committed'],
  start: () => null,
  observe(_, observation) {
    if (observation.kind === 'entry-committed') return satisfied;
    const { round, leader, reason } = observation.data;
    return violated(
      `${observation.node} recomputed round ${String(round)} of ${String(leader)}`,
      factOf(observation, String(reason)),
    );
  },
};
export const roundCommitProtocol = defineProtocol({
  name: 'round-commit',
  about: 'A committee of aggregators decides one model a round (Raft).',
  ...versionBySize,
  transport: 'stream',
  tolerates: {
    crash: 'fewer than half of the members dead, paused, cut off or forgetful at one time',
    byzantine: 'none: a Byzantine aggregator breaks it',
  },
  messages: roundCommitMessages,
  records: {
    ...raftObservations,
    ...membershipObservations,
    'result-disputed': 'a member recomputed what a leader proposed and found something else',
  },
  section: committeeSection,
  invariants: [...raftInvariants, noResultDisputed],
  phrases: [...raftPhrases, ...membershipPhrases],
  measures: committeeRecoveryMeasures('aggregator'),
});
