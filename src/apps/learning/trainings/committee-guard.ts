/**
 * Keeps the registrar from removing a node that the committee of a running training needs.
 *
 * A removed node is cut off at once, so the others must commit its removal without it. The roster does not tell whether
 * they can, because a successor votes only once it has caught up. So the registrar asks them.
 */
import { once } from 'node:events';
import * as Schema from 'effect/Schema';
import type { CommitteeView } from '../../../actors/role-definition.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Membership } from '../../../live/service/membership/membership.ts';
import type { ExchangeParts } from './training-exchange.ts';
import { hasBegun } from './training-list.ts';
import { roleOf } from './training-queue.ts';

/** Well within the time that a client of the control API waits. */
const answerMsMax = 5_000;

const isView = Schema.is(
  Schema.Struct({
    commitIndex: Schema.Int,
    configurations: Schema.Array(Schema.Struct({ members: Schema.Array(Schema.String), quorum: Schema.Int })),
  }),
);

interface GuardParts extends Pick<ExchangeParts, 'list' | 'links'> {
  readonly membership: Pick<Membership, 'peers'>;
  readonly committee: string | undefined;
}

/** Why the running training needs a node, and what to do; undefined if it does not. */
export async function whyTrainingNeeds(leaving: NodeId, parts: GuardParts): Promise<string | undefined> {
  const { list, links, membership, committee } = parts;
  const training = list.current;
  const asked = membership.peers.map(({ id }) => id).filter((id) => roleOf(id) === committee);
  if (training === undefined || !hasBegun(training) || !asked.includes(leaving)) return undefined;
  const views = new Map<NodeId, CommitteeView>();
  const late = AbortSignal.timeout(answerMsMax);
  const questions = asked.map(async (node) => {
    const answer = await links()?.ask?.(node, 'committee', training.id, late);
    if (isView(answer)) views.set(node, answer);
  });
  // The signal does not end the attempt to reach a lost machine.
  await Promise.race([Promise.allSettled(questions), once(late, 'abort')]);
  const shortage = shortageWithout(leaving, views);
  if (shortage === undefined) return undefined;
  const remedy = `Try again when another ${committee} votes, or end the training first`;
  return `${training.name} ${shortage}. ${remedy}: orrery node training stop ${training.name} --force`;
}

/** What a training would lack without a node; undefined if nothing. `views` has the nodes that answered. */
export function shortageWithout(leaving: NodeId, views: ReadonlyMap<NodeId, CommitteeView>): string | undefined {
  if (views.size === 0) return 'has no member that answers';
  const commitIndex = Math.max(...[...views.values()].map((view) => view.commitIndex));
  const newest = [...views.values()].filter((view) => view.commitIndex === commitIndex);
  for (const { members, quorum } of newest.flatMap((view) => view.configurations)) {
    // The leader may make a running learner a member before it hears of the removal.
    const voters = views.has(leaving) && !members.includes(leaving) ? [...members, leaving] : members;
    const needed = Math.max(quorum, Math.floor(voters.length / 2) + 1);
    const staying = voters.filter((node) => node !== leaving && views.has(node));
    if (staying.length >= needed) continue;
    const left = staying.length === 0 ? 'none' : `only ${staying.join(', ')}`;
    return `needs ${needed} of ${voters.join(', ')}, and ${left} would answer`;
  }
  return undefined;
}
