/** What a scenario may expect of a log whose members change. Raft's own properties (invariants.ts) hold there, too. */
import type { NodeId } from '../../kernel/ids.ts';
import { factOf, irrelevant, observing, satisfied, violated, type Property } from '../../kernel/properties.ts';
import { changedMembers } from './changing-members.ts';
import type { RaftData } from './observations.ts';

const { property } = observing<RaftData>();

/** The latest change that is committed anywhere, and all nodes that were removed up to it. */
type Changes = { index: number; members: readonly NodeId[]; learners: readonly NodeId[]; removed: readonly NodeId[] };

const noChanges = (): Changes => ({ index: 0, members: [], learners: [], removed: [] });

function changesAfter(changes: Changes, { index, before, members, learners }: RaftData['members-changed']): Changes {
  if (index <= changes.index) return changes;
  const removed = before.filter((node) => !members.includes(node));
  return { index, members, learners, removed: [...changes.removed, ...removed] };
}

/** This property also requires that a new member was a learner before. */
export const membersChangeSingly: Property<{ changes: Changes }> = property({
  name: 'members change one at a time',
  kind: 'always',
  watches: ['members-changed'],
  start: () => ({ changes: noChanges() }),
  observe(state, observation) {
    const { changes } = state;
    const { index, members } = observation.data;
    if (index <= changes.index) return irrelevant;
    state.changes = changesAfter(changes, observation.data);
    const before = changes.index === 0 ? observation.data.before : changes.members;
    const fact = factOf(observation, `the members were ${before.join(', ')}, and are ${members.join(', ')}`);
    if (changedMembers(before, members).length > 1) return violated(`entry ${index} changes several members`, fact);
    const hasty = members.find((node) => !before.includes(node) && !changes.learners.includes(node));
    return hasty === undefined ? satisfied : violated(`${hasty} became a member, and was no learner`, fact);
  },
});

/**
 * The first node to commit an entry, and a leader of a later term than that entry's, hold all committed entries. So
 * they count the committed members, but for one change that is under way.
 */
export const latestMembersCount: Property<{ changes: Changes; index: number; term: number }> = property({
  name: 'majorities are counted among the latest members',
  kind: 'always',
  watches: ['members-changed', 'entry-committed', 'leader-elected'],
  start: () => ({ changes: noChanges(), index: 0, term: 0 }),
  observe(state, observation) {
    const { kind, data, node } = observation;
    if (kind === 'members-changed') {
      state.changes = changesAfter(state.changes, data);
      return irrelevant;
    }
    const isStale = kind === 'entry-committed' ? data.index <= state.index : data.term <= state.term;
    if (isStale) return irrelevant;
    if (kind === 'entry-committed') Object.assign(state, { index: data.index, term: data.term });
    const { index, members, removed } = state.changes;
    if (index === 0) return irrelevant;
    const { voters = [] } = data;
    const countsRemoved = voters.some((voter) => removed.includes(voter));
    if (!countsRemoved && changedMembers(members, voters).length <= 1) return satisfied;
    const said = `counts ${voters.join(', ') || 'the founders'}, and entry ${index} names ${members.join(', ')}`;
    return violated(`${node} uses a former configuration`, factOf(observation, said));
  },
});

function memberWas(how: 'added' | 'removed'): Property<null> {
  return property({
    name: `a member was ${how}`,
    kind: 'sometimes',
    watches: ['members-changed'],
    start: () => null,
    observe: (_, { data }) => (data[how] === null ? irrelevant : satisfied),
  });
}

export const membershipObservations = {
  'members-changed': 'a member learned that a change of the members or learners is decided',
} as const;

export const membershipPhrases: readonly Property[] = [
  membersChangeSingly,
  latestMembersCount,
  memberWas('added'),
  memberWas('removed'),
];
