/** Which aggregators a committee begins with, and how it follows the roster (protocols/raft/changing-members.ts). */
import type { CommitteeView } from '../../../authoring/actors/role-definition.ts';
import type { RosterChanged, StartInput } from '../../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import {
  firstMember,
  wishMembers,
  type Outcome,
  type RoundCommitState,
} from '../../../protocols/learning/round-commit/committee.ts';
import { committeeOptionsOf } from '../../../protocols/learning/round-commit/options.ts';
import { configurationAt, foundersOf, quorumAmong } from '../../../protocols/raft/configurations.ts';
import { entriesAfter, heldIndex, majorityOf } from '../../../protocols/raft/rules.ts';

/** What a network that runs several trainings says of this one. */
type TrainingRun = {
  /** The founders. They are in the signed submission, so all nodes agree on them. */
  readonly committee?: readonly NodeId[];
  /** The incarnation in which this node begins the training, if it is certain never to have run it before. */
  readonly firstIncarnation?: number;
};

/** An aggregator's Raft state before it has read its disk. */
export function firstAgreement({ self, incarnation, config }: StartInput): RoundCommitState {
  const { aggregator: declared = [] } = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const { committee: founders = declared, firstIncarnation } = (config['trainingRun'] ?? {}) as TrainingRun;
  // Only in its first life does a member take an empty disk for a sound one.
  const life = incarnation === firstIncarnation ? 0 : incarnation;
  const beyondMajority = committeeOptionsOf(config).quorum - majorityOf(declared.length);
  const quorum = Math.min(founders.length, majorityOf(founders.length) + beyondMajority);
  return { ...firstMember(self, founders, life), quorum };
}

/** Wishes for the roster's aggregators as members. A founder stays one while it has yet to redeem its invitation. */
export function membersAfterRoster(agreement: RoundCommitState, { version, nodes, removed }: RosterChanged): Outcome {
  const aggregators = nodes.filter((node) => parseNodeId(node)?.role === 'aggregator');
  const members = [...new Set([...foundersOf(agreement), ...aggregators])].filter((node) => !removed.includes(node));
  return wishMembers(agreement, { version, members });
}

export function committeeViewOf(agreement: RoundCommitState): CommitteeView | null {
  if (agreement.standing === 'returning') return null;
  const { commitIndex } = agreement;
  const uncommitted = entriesAfter(agreement, commitIndex, heldIndex(agreement));
  const all = [configurationAt(agreement, commitIndex), ...uncommitted.flatMap((entry) => entry.configuration ?? [])];
  const configurations = all.map(({ members }) => ({ members, quorum: quorumAmong(agreement, members) }));
  return { commitIndex, configurations };
}
