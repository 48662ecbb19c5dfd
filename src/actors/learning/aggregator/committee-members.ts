/**
 * Determines the members of the committee: first its founders, and later the aggregators on the roster. Raft then
 * changes its membership to match (protocols/raft/changing-members.ts).
 */
import type { CommitteeMembership } from '../../../authoring/actors/role-definition.ts';
import type { RosterChanged, StartInput } from '../../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import {
  firstMember,
  wishMembers,
  type CommitteeOutcome,
  type RoundCommitState,
} from '../../../protocols/learning/round-commit/committee.ts';
import { committeeOptionsOf } from '../../../protocols/learning/round-commit/options.ts';
import { configurationAt, foundersOf, quorumAmong } from '../../../protocols/raft/configurations.ts';
import { entriesAfter, heldIndex, majorityOf } from '../../../protocols/raft/rules.ts';

/** The configuration that a network with several trainings gives to the nodes of this training. */
type TrainingRun = {
  /** The founders. They are in the signed submission, so all nodes agree on them. */
  readonly committee?: readonly NodeId[];
  /** The incarnation in which this node begins the training, if it is certain never to have run it before. */
  readonly firstIncarnation?: number;
};

/** An aggregator's Raft state before it has read its disk. */
export function initialRaftState({ self, incarnation, config }: StartInput): RoundCommitState {
  const { aggregator: declaredAggregators = [] } = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const { committee: founders = declaredAggregators, firstIncarnation } = (config['trainingRun'] ?? {}) as TrainingRun;
  // `life` is 0 only at a member's first start, when an empty disk is expected. At a later start, an empty disk means
  // that records were lost.
  const life = incarnation === firstIncarnation ? 0 : incarnation;
  // A scenario may ask for a quorum above the majority. The founders keep that margin.
  const beyondMajority = committeeOptionsOf(config).quorum - majorityOf(declaredAggregators.length);
  const quorum = Math.min(founders.length, majorityOf(founders.length) + beyondMajority);
  return { ...firstMember(self, founders, life), quorum };
}

/**
 * Asks Raft to make the roster's aggregators the members. A founder stays a member until the roster removes it, even if
 * it has yet to redeem its invitation.
 */
export function requestMembersOfRoster(
  agreement: RoundCommitState,
  { version, nodes, removed }: RosterChanged,
): CommitteeOutcome {
  const aggregators = nodes.filter((node) => parseNodeId(node)?.role === 'aggregator');
  const members = [...new Set([...foundersOf(agreement), ...aggregators])].filter((node) => !removed.includes(node));
  return wishMembers(agreement, { version, members });
}

/**
 * The committed configuration and the proposed configurations, each with its quorum; null while the member recovers its
 * records.
 */
export function committeeViewOf(agreement: RoundCommitState): CommitteeMembership | null {
  if (agreement.standing === 'returning') return null;
  const { commitIndex } = agreement;
  const uncommittedEntries = entriesAfter(agreement, commitIndex, heldIndex(agreement));
  const logConfigurations = [
    configurationAt(agreement, commitIndex),
    ...uncommittedEntries.flatMap((entry) => entry.configuration ?? []),
  ];
  const configurations = logConfigurations.map(({ members }) => ({ members, quorum: quorumAmong(agreement, members) }));
  return { commitIndex, configurations };
}
