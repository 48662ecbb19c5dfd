/**
 * The rules by which the registrar decides about a submitted training: whether it can begin, whether its committee can
 * go on without some nodes, and which peer's result counts.
 *
 * The *registrar* is the node that signs the network's roster and its list of trainings. There are three kinds of
 * network:
 * - With a committee: the registrar is the client, and aggregators lead the rounds.
 * - Without a client: the nodes of one role train (`workingRoleOf`), and are called *learners*.
 * - Among peers: a network without a client in which the registrar is itself a learner, as in a swarm.
 */
import * as Schema from 'effect/Schema';
import {
  memberOrInvitedIdsOf,
  memberIdsOf,
  roleOf,
  workingRoleOf,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { PlayResult } from './supervision.ts';

export const isAggregator = (id: NodeId): boolean => roleOf({ id }) === 'aggregator';

/** Whether a node fetches the results of ended trainings. Aggregators and bootstraps do not. */
export const wantsModels = (id: NodeId): boolean => !isAggregator(id) && roleOf({ id }) !== 'bootstrap';

/** Whether the network trains among peers, which means that the registrar's node is one of the learners. */
export const isAmongPeers = (roster: Pick<SignedRoster, 'registrar' | 'roles'>): boolean =>
  workingRoleOf(roster) === roleOf({ id: roster.registrar });

/** The members that train in a network without a client. */
export const learnersIn = (roster: SignedRoster): NodeId[] =>
  memberIdsOf(roster).filter((id) => roleOf({ id }) === workingRoleOf(roster));

/**
 * In a network without a client, the learners of a training are fixed when it is submitted. A learner that was invited
 * later declines the training with this reason.
 */
export const invitedTooLateReason =
  'it was invited after this training was submitted, and takes part from the next one';

/** The reason of a site that declines a training because of the code that it brings. */
export const takesNoCode = (site: NodeId): string =>
  `${site} takes no submitted code: its owner can write submittedCode: ask in its policy.yaml`;

/**
 * Chooses which peer's result the registrar records in the list of trainings: its own, or else the first one with the
 * most common model. Results of peers that stopped early are ignored if at least half of the peers have finished.
 */
export function chooseResult(results: ReadonlyMap<NodeId, PlayResult>, registrar: NodeId): PlayResult | undefined {
  const finished = new Map([...results].filter(([, { how }]) => how === 'finished'));
  const candidates = 2 * finished.size >= results.size ? finished : results;
  const byModel = Map.groupBy(candidates.values(), ({ files }) => files[0]?.sha256);
  const [commonest] = [...byModel.values()].sort((a, b) => b.length - a.length);
  return candidates.get(registrar) ?? commonest?.[0];
}

/** Why a training that was submitted for `nodes` cannot begin; undefined if it can. */
export function whyCannotBegin(
  nodes: readonly NodeId[],
  decliners: readonly NodeId[],
  roster: SignedRoster,
  absentMax: number = Infinity,
): string | undefined {
  const isWilling = (id: NodeId): boolean => !decliners.includes(id);
  const willingRoles = new Set(
    memberIdsOf(roster)
      .filter(isWilling)
      .map((id) => roleOf({ id })),
  );
  const missingRole = decliners.map((id) => roleOf({ id })).find((role) => !willingRoles.has(role));
  if (missingRole !== undefined) return `every ${missingRole} has declined it`;

  if (isAmongPeers(roster)) return whyPeersCannotBegin(nodes, isWilling, roster, absentMax);

  const learnerRole = workingRoleOf(roster);
  if (learnerRole === undefined) return whyCommitteeCannotBegin(nodes.filter(isAggregator), isWilling, roster);
  // Any other network without a client needs only one willing learner.
  return willingRoles.has(learnerRole) ? undefined : `it has no ${learnerRole}`;
}

/** Peers need two willing members, and at most `absentMax` of the `nodes` may have declined or been removed. */
function whyPeersCannotBegin(
  nodes: readonly NodeId[],
  isWilling: (id: NodeId) => boolean,
  roster: SignedRoster,
  absentMax: number,
): string | undefined {
  const willing = learnersIn(roster).filter((id) => nodes.includes(id) && isWilling(id));
  if (willing.length < 2) return 'fewer than two of its peers take part';

  const absent = nodes.filter((id) => !isWilling(id) || !memberOrInvitedIdsOf(roster).includes(id));
  return absent.length > absentMax ? `too few peers are left for a group without ${absent.join(', ')}` : undefined;
}

/** A majority of the committee must neither have been removed nor have declined. */
function whyCommitteeCannotBegin(
  committee: readonly NodeId[],
  isWilling: (id: NodeId) => boolean,
  roster: SignedRoster,
): string | undefined {
  const remaining = memberOrInvitedIdsOf(roster).filter((id) => committee.includes(id));
  if (2 * remaining.length <= committee.length) return 'too many of its aggregators were removed: submit it again';
  const willing = remaining.filter(isWilling);
  return 2 * willing.length <= committee.length ? 'too many aggregators have declined it' : undefined;
}

/** Who decides in a committee, as one of its nodes knows it. */
export const CommitteeView = Schema.Struct({
  commitIndex: Schema.Int,
  /** The committed members, and those of each change that is under way. */
  configurations: Schema.Array(Schema.Struct({ members: Schema.Array(Schema.String), quorum: Schema.Int })),
});
export type CommitteeView = typeof CommitteeView.Type;

/**
 * Says why the committee would have no quorum without the `leaving` nodes; undefined if it would have one. `views` has
 * the view of each member that has answered the registrar.
 */
export function shortageWithout(
  leaving: readonly NodeId[],
  views: ReadonlyMap<NodeId, CommitteeView>,
): string | undefined {
  if (views.size === 0) return 'has no member that answers';
  const commitIndex = Math.max(...[...views.values()].map((view) => view.commitIndex));
  const newest = [...views.values()].filter((view) => view.commitIndex === commitIndex);
  for (const { members, quorum } of newest.flatMap((view) => view.configurations)) {
    // A leaving node that answers counts as a voter: Raft's leader may still promote it before hearing of the removal.
    const voters = [...new Set([...members, ...leaving.filter((node) => views.has(node))])];
    const needed = Math.max(quorum, Math.floor(voters.length / 2) + 1);
    const staying = voters.filter((node) => !leaving.includes(node) && views.has(node));
    if (staying.length >= needed) continue;
    const left = staying.length === 0 ? 'none' : `only ${staying.join(', ')}`;
    return `needs ${needed} of ${voters.join(', ')}, and ${left} would answer`;
  }
  return undefined;
}
