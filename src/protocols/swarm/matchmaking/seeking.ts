/**
 * How a peer asks for a group. leading.ts has the side that answers. The peer has one request under way, and takes an
 * answer only from the peer that it asked.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { GroupFormed, GroupRefused, Profile } from './messages.ts';
import { leastMembers, shortfallOf } from './options.ts';
import { peersOf } from './rules.ts';
import type { MatchmakingSetup, Search, MatchmakingStep } from './state.ts';

/** Unanswered repeats after which a leader counts as silent. One lost message then changes no leader. */
const repeatsMax = 2;

function ask(step: MatchmakingStep, search: Omit<Search, 'repeatAt'>): void {
  const { ticket, step: round, profile, asked, silent, repeats } = search;
  step.set({
    search: { ...search, repeatAt: asked === step.setup.self ? null : step.mono + step.setup.requestTimeout },
  });
  step.send(asked, { kind: 'GroupAsked', ticket, step: round, profile, silent, again: repeats > 0 });
}

export function beginSearch(
  step: MatchmakingStep,
  round: number,
  profile: Profile,
  candidates: readonly NodeId[] | undefined,
): void {
  withdrawRequest(step);
  if (candidates !== undefined) {
    const expected = step.ordered([...candidates, step.setup.self]);
    step.set({ expected, leader: expected[0]! });
  }
  const { leader, searches } = step.state;
  const { peers } = step.setup;
  const silent = candidates === undefined ? [] : peers.slice(0, peers.indexOf(leader));
  step.set({ searches: searches + 1 });
  ask(step, {
    ticket: `${step.setup.incarnation}.${searches}`,
    step: round,
    profile,
    asked: leader,
    silent,
    repeats: 0,
  });
}

export function withdrawRequest(step: MatchmakingStep): void {
  const { search } = step.state;
  if (search === null) return;
  step.send(search.asked, { kind: 'GroupWithdrawn', ticket: search.ticket });
  step.set({ search: null });
}

/** Repeats an unanswered request. After `repeatsMax` repetitions, asks the first peer that has not been silent. */
export function repeatOrMoveOn(step: MatchmakingStep, search: Search): void {
  if (search.repeats < repeatsMax) return ask(step, { ...search, repeats: search.repeats + 1 });
  withdrawRequest(step);
  const silent = [...search.silent, search.asked];
  const expected = step.state.expected.filter((peer) => peer !== search.asked);
  const leader = step.ordered([...expected, step.setup.self]).find((peer) => !silent.includes(peer))!;
  step.set({ leader, expected });
  step.observe('group-leader-silent', { step: search.step, leader: search.asked, next: leader });
  ask(step, { ...search, asked: leader, silent, repeats: 0 });
}

/** A redirection leads to an earlier peer that has not been silent, so every chain of them ends. */
export function followRedirection(step: MatchmakingStep, search: Search, leader: NodeId): void {
  if (!step.precedes(leader, search.asked) || search.silent.includes(leader)) {
    return step.reject('groupRedirectionInvalid', search.asked);
  }
  step.set({ leader });
  ask(step, { ...search, asked: leader, repeats: 0 });
}

export function joinGroup(step: MatchmakingStep, search: Search, { group, others }: GroupFormed): void {
  const { setup } = step;
  const members = peersOf(group.members);
  const fits = members.length >= leastMembers(setup) && members.length <= setup.maxGroup;
  const isValid =
    fits &&
    group.step === search.step &&
    members.includes(setup.self) &&
    step.ordered(members).length === members.length;
  if (!isValid) return step.reject('groupInvalid', search.asked);
  step.set({ search: null });
  if (search.asked !== setup.self) {
    step.set({
      latest: { step: group.step, members },
      late: [],
      expected: step.ordered([...members, ...group.behind, ...others]),
    });
  }
  step.observe('group-joined', {
    group: group.id,
    step: group.step,
    ticket: search.ticket,
    leader: search.asked,
    members,
  });
  step.outcome = { type: 'formed', group };
}

function listPeers(peers: readonly NodeId[]): string {
  return peers.length > 4 ? `${peers.slice(0, 4).join(', ')} and ${peers.length - 4} more` : peers.join(', ');
}

function describeRefusal(
  setup: MatchmakingSetup,
  search: Search,
  { reason, step, ready, missing }: GroupRefused,
): string {
  if (reason === 'behind') return `this peer is behind: take the state for step ${step} from ${listPeers(ready)}`;
  const count = `${counted(ready.length, 'peer')} ready (${listPeers(ready)})`;
  if (reason === 'full') {
    return `${count}, and groups of ${leastMembers(setup)} to ${setup.maxGroup} leave no place for this one`;
  }
  const absent = [...new Set([...search.silent, ...missing])];
  const absentNote = absent.length === 0 ? '' : `; nothing came from ${listPeers(absent)}`;
  return `only ${count}, but ${shortfallOf(setup, ready.length)}${absentNote}`;
}

export function takeGroupRefusal(step: MatchmakingStep, search: Search, refusal: GroupRefused): void {
  const words = `no group for step ${search.step}: ${describeRefusal(step.setup, search, refusal)}`;
  step.set({ search: null });
  step.observe('group-not-formed', { step: search.step, reason: refusal.reason, words });
  step.outcome = { type: refusal.reason, step: refusal.step, peers: step.ordered(refusal.ready), words };
}
