/** How a leader divides the requests that it holds into groups, and what it answers to each. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { GroupFormed, GroupRefused, Profile } from './messages.ts';
import { byzantineOf, leastMembers, type GroupSizes } from './options.ts';

export type Request = {
  readonly peer: NodeId;
  readonly ticket: string;
  readonly step: number;
  readonly profile: Profile;
  readonly silent: readonly NodeId[];
};

/** The last step for which a group is known to have formed, and its members. */
export type Latest = { readonly step: number; readonly members: readonly NodeId[] };

/** All that the answers of one gathering depend on. A leader keeps the last one, to repeat an answer that was lost. */
export type Decision = {
  readonly id: string;
  /** In the order of the peers. */
  readonly requests: readonly Request[];
  /** Peers that were told since the last group that they are behind. */
  readonly late: readonly NodeId[];
  readonly missing: readonly NodeId[];
  readonly latest: Latest | null;
};

export const peersOf = (items: readonly { readonly peer: NodeId }[]): NodeId[] => items.map(({ peer }) => peer);

const matches =
  (a: Request) =>
  (b: Request): boolean =>
    a.step === b.step && a.profile.digest === b.profile.digest;

/** The requests by step and digest: the highest step first, then the largest set. */
function cohortsOf(requests: readonly Request[]): Request[][] {
  const firsts = requests.filter((one) => requests.find(matches(one)) === one);
  return firsts
    .map((first) => requests.filter(matches(first)))
    .sort((a, b) => b[0]!.step - a[0]!.step || b.length - a.length);
}

/** The first cohort that is large enough, so that a peer that ran ahead alone holds up no others. */
export function readyOf(sizes: GroupSizes, requests: readonly Request[]): Request[] | undefined {
  return cohortsOf(requests).find((cohort) => cohort.length >= leastMembers(sizes));
}

/**
 * The fewest groups, of nearly equal size. Peers are left out only if groups with all of them would be too small. The
 * cuts move with the step, so that groups mix and a different peer is left out each time.
 */
export function divided<Item>(sizes: GroupSizes, ready: readonly Item[], step: number): Item[][] {
  const { length } = ready;
  const needed = Math.ceil(length / sizes.maxGroup);
  const count = Math.floor(length / needed) >= leastMembers(sizes) ? needed : needed - 1;
  const seats = Math.min(length, count * sizes.maxGroup);
  const groupAt = (index: number): number => Math.floor((((index + (step % length)) % length) * count) / seats);
  return Array.from({ length: count }, (_, group) => ready.filter((_item, index) => groupAt(index) === group));
}

/** The refusal for a peer that asks for a step whose group has already formed. */
export function behindAnswer(ticket: string, { step, members }: Latest): GroupRefused {
  return {
    kind: 'GroupRefused',
    ticket,
    reason: 'behind',
    step: Math.min(step + 1, Number.MAX_SAFE_INTEGER),
    ready: members,
    missing: [],
  };
}

/** What a leader answers to one request, once it has decided on the groups. */
export function answerOf(sizes: GroupSizes, decision: Decision, request: Request): GroupFormed | GroupRefused {
  const { requests, late, missing, latest } = decision;
  const { peer, ticket } = request;
  const refused = (reason: GroupRefused['reason'], like: Request): GroupRefused => ({
    kind: 'GroupRefused',
    ticket,
    reason,
    step: like.step,
    ready: peersOf(requests.filter(matches(like))),
    missing,
  });
  const ready = readyOf(sizes, requests);
  if (ready === undefined) {
    const first = cohortsOf(requests).find(({ length }) => length > byzantineOf(sizes))?.[0];
    if (first !== undefined && first.step >= request.step && !matches(first)(request)) return refused('behind', first);
    const isLate = latest !== null && request.step <= latest.step && !latest.members.includes(peer);
    return isLate ? behindAnswer(ticket, latest) : refused('tooFew', request);
  }
  const formed = ready[0]!.step;
  if (request.step > formed) return refused('tooFew', request);
  if (!matches(ready[0]!)(request)) return behindAnswer(ticket, { step: formed, members: peersOf(ready) });
  const groups = divided(sizes, ready, formed);
  const index = groups.findIndex((group) => peersOf(group).includes(peer));
  if (index < 0) return refused('full', request);
  const members = groups[index]!.map((member) => ({ ...member.profile, peer: member.peer }));
  const asked = peersOf(requests);
  const passed = requests.filter((one) => one.step <= formed && !matches(ready[0]!)(one));
  const behind = [...peersOf(passed), ...late.filter((one) => !asked.includes(one))];
  const named = new Set([...peersOf(members), ...behind]);
  const group = { id: `${decision.id}.${index}`, step: formed, members, behind };
  return { kind: 'GroupFormed', ticket, group, others: asked.filter((one) => !named.has(one)) };
}
