/** A member that is restored from a backup has lost promises, so it starts as a `returning` one (returning.ts). */
import type { Measure } from '../../authoring/protocols/define.ts';
import {
  recoveryMeasures,
  recoveryProperties,
  type SequenceDefinition,
} from '../../authoring/protocols/recovery-properties.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import type { Property } from '../../kernel/properties.ts';
import { withoutPrefixes, type RecoveryRule } from '../../kernel/storage/recovery.ts';
import { isVoteKey } from './disk-records.ts';
import { majorityOf } from './rules.ts';

export const raftRecovery: RecoveryRule = {
  about: 'neither votes nor acknowledges until the other members have told it their terms and logs',
  atOnceMax: (members) => members - majorityOf(members),
  asksIfDiskIsUnused: true,
  amend({ records, vault }) {
    const votes = Object.entries(records).filter(([key]) => isVoteKey(key));
    // Without any record of this protocol, a member that has run before is returning too.
    if (votes.length === 0) {
      return { records: withoutPrefixes(records, ['log/', 'checkpoint-even/', 'checkpoint-odd/']), vault };
    }
    const marked = votes.map(([key, vote]) => [key, { ...(vote as ValueMap), returning: true }]);
    return { records: { ...records, ...Object.fromEntries(marked) }, vault };
  },
};

const entries: SequenceDefinition = {
  record: 'entry',
  node: 'member',
  acknowledged: 'entry-committed',
  position: 'index',
  // An entry is identified by its index and term (Log Matching).
  identity: 'term',
  abstains: { from: 'member-restored', when: (data) => data['returning'] === true, until: 'member-returned' },
};

export const raftRecoveryPhrases: readonly Property[] = recoveryProperties(entries);

/** `committeeRpo` and `committeeRto`, of a committee whose members have this role. */
export const committeeRecoveryMeasures = (role: string): readonly Measure[] =>
  recoveryMeasures('committee', role, entries);
