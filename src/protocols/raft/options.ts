/**
 * What a scenario may set of Raft, for the section of a protocol that replicates a log. Durations decode to
 * microseconds.
 */
import * as Schema from 'effect/Schema';
import { DurationUs, withDefault } from '../../authoring/protocols/schemas/quantities.ts';

const about = (text: string) => ({ description: text });

/** Fields of the section's schema; what they decode to is RaftOptions. */
export const raftOptionFields = {
  electionTimeout: withDefault(DurationUs, '800ms').annotateKey(
    about('Silence of the leader after which a member asks for votes; by chance up to twice as long.'),
  ),
  heartbeatEvery: withDefault(DurationUs, '200ms').annotateKey(about('How often a leader says that it leads.')),
  trustDisk: withDefault(Schema.Boolean, true).annotateKey(
    about('Whether disks keep what they acknowledged; without trust a restarted member asks the others first.'),
  ),
};
