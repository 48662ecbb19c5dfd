/** How a leader divides the requests that it holds into groups, and how it answers each request. */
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

/**
 * Everything that the answers to one batch of requests depend on. A leader keeps its last decision, so that it can
 * repeat a lost answer.
 */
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

/** Groups the requests by step and digest into cohorts: the highest step first, then the largest cohort. */
function cohortsOf(requests: readonly Request[]): Request[][] {
  const firstRequests = requests.filter((request) => requests.find(matches(request)) === request);
  return firstRequests
    .map((first) => requests.filter(matches(first)))
    .sort((a, b) => b[0]!.step - a[0]!.step || b.length - a.length);
}

/** The first cohort that is large enough, so that a peer that ran ahead alone does not hold up the other peers. */
export function readyOf(sizes: GroupSizes, requests: readonly Request[]): Request[] | undefined {
  return cohortsOf(requests).find((cohort) => cohort.length >= leastMembers(sizes));
}

/**
 * Divides peers into the fewest groups, of nearly equal size. Peers are left out only if groups with all of them would
 * be too small. The boundaries move with the step, so that groups mix and a different peer is left out each time.
 */
export function divided<Item>(sizes: GroupSizes, ready: readonly Item[], step: number): Item[][] {
  const { length } = ready;
  const groupsNeeded = Math.ceil(length / sizes.maxGroup);
  const count = Math.floor(length / groupsNeeded) >= leastMembers(sizes) ? groupsNeeded : groupsNeeded - 1;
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
  const makeRefusal = (reason: GroupRefused['reason'], reference: Request): GroupRefused => ({
    kind: 'GroupRefused',
    ticket,
    reason,
    step: reference.step,
    ready: peersOf(requests.filter(matches(reference))),
    missing,
  });
  const readyRequests = readyOf(sizes, requests);
  if (readyRequests === undefined) {
    const leadingRequest = cohortsOf(requests).find(({ length }) => length > byzantineOf(sizes))?.[0];
    if (leadingRequest !== undefined && leadingRequest.step >= request.step && !matches(leadingRequest)(request)) {
      return makeRefusal('behind', leadingRequest);
    }
    const isLate = latest !== null && request.step <= latest.step && !latest.members.includes(peer);
    return isLate ? behindAnswer(ticket, latest) : makeRefusal('tooFew', request);
  }
  const formedStep = readyRequests[0]!.step;
  if (request.step > formedStep) return makeRefusal('tooFew', request);
  if (!matches(readyRequests[0]!)(request)) {
    return behindAnswer(ticket, { step: formedStep, members: peersOf(readyRequests) });
  }
  const groups = divided(sizes, readyRequests, formedStep);
  const index = groups.findIndex((group) => peersOf(group).includes(peer));
  if (index < 0) return makeRefusal('full', request);
  const members = groups[index]!.map((member) => ({ ...member.profile, peer: member.peer }));
  const askers = peersOf(requests);
  const overtakenRequests = requests.filter((other) => other.step <= formedStep && !matches(readyRequests[0]!)(other));
  const behind = [...peersOf(overtakenRequests), ...late.filter((latePeer) => !askers.includes(latePeer))];
  const namedPeers = new Set([...peersOf(members), ...behind]);
  const group = { id: `${decision.id}.${index}`, step: formedStep, members, behind };
  return { kind: 'GroupFormed', ticket, group, others: askers.filter((asker) => !namedPeers.has(asker)) };
}
