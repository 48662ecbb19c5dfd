/** Which nodes a training needs: to begin, and to go on without a member of its committee. */
import * as Schema from 'effect/Schema';
import {
  listedIdsOf,
  memberIdsOf,
  roleOf,
  workingRoleOf,
  type SignedRoster,
} from '../../../authoring/protocols/roster/signed-roster.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { PlayResult } from './supervision.ts';

export const isAggregator = (id: NodeId): boolean => roleOf({ id }) === 'aggregator';

/** Aggregators and bootstraps fetch no results. */
export const wantsModels = (id: NodeId): boolean => !isAggregator(id) && roleOf({ id }) !== 'bootstrap';

/** Whether the registrar's node is one of the learners, as in a swarm. */
export const isAmongPeers = (roster: Pick<SignedRoster, 'registrar' | 'roles'>): boolean =>
  workingRoleOf(roster) === roleOf({ id: roster.registrar });

/** The members that train in a network without a client. */
export const learnersIn = (roster: SignedRoster): NodeId[] =>
  memberIdsOf(roster).filter((id) => roleOf({ id }) === workingRoleOf(roster));

/** Without a client, the learners of a training are fixed when it is submitted. Any other declines it for this reason. */
export const invitedTooLateReason =
  'it was invited after this training was submitted, and takes part from the next one';

/**
 * The peers' result that enters the signed list: the registrar's own, or else the first with the most common model.
 * Results of peers that stopped early are ignored if at least half of the peers have finished.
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

  if (isAmongPeers(roster)) {
    const willing = learnersIn(roster).filter((id) => nodes.includes(id) && isWilling(id));
    if (willing.length < 2) return 'fewer than two of its peers take part';

    const absent = nodes.filter((id) => !isWilling(id) || !listedIdsOf(roster).includes(id));
    return absent.length > absentMax ? `too few peers are left for a group without ${absent.join(', ')}` : undefined;
  }
  const workingRole = workingRoleOf(roster);
  if (workingRole !== undefined) return willingRoles.has(workingRole) ? undefined : `it has no ${workingRole}`;

  const committee = nodes.filter(isAggregator);
  const listed = listedIdsOf(roster).filter((id) => committee.includes(id));
  if (2 * listed.length <= committee.length) return 'too many of its aggregators were removed: submit it again';
  return 2 * listed.filter(isWilling).length <= committee.length ? 'too many aggregators have declined it' : undefined;
}

/** Who decides in a committee, as one of its nodes knows it. */
export const CommitteeView = Schema.Struct({
  commitIndex: Schema.Int,
  /** The committed members, and those of each change that is under way. */
  configurations: Schema.Array(Schema.Struct({ members: Schema.Array(Schema.String), quorum: Schema.Int })),
});
export type CommitteeView = typeof CommitteeView.Type;

/** What a training would lack without some nodes; undefined if nothing. `views` has the nodes that answered. */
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
