/**
 * The half of a peer that asks for a group. It has one request under way, and takes an answer only from the peer that
 * it asked.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { GroupFormed, GroupRefused, Profile } from './messages.ts';
import { leastMembers, shortfallOf } from './options.ts';
import { peersOf } from './rules.ts';
import type { MatchmakingSetup, Search, Turn } from './state.ts';

/** Unanswered repeats after which a leader counts as silent. One lost message then changes no leader. */
const repeatsMax = 2;

function ask(turn: Turn, search: Omit<Search, 'repeatAt'>): void {
  const { ticket, step, profile, asked, silent, repeats } = search;
  turn.set({
    search: { ...search, repeatAt: asked === turn.setup.self ? null : turn.mono + turn.setup.requestTimeout },
  });
  turn.send(asked, { kind: 'GroupAsked', ticket, step, profile, silent, again: repeats > 0 });
}

export function seek(turn: Turn, step: number, profile: Profile, candidates: readonly NodeId[] | undefined): void {
  withdraw(turn);
  if (candidates !== undefined) {
    const expected = turn.ordered([...candidates, turn.setup.self]);
    turn.set({ expected, leader: expected[0]! });
  }
  const { leader, searches } = turn.state;
  const { peers } = turn.setup;
  const silent = candidates === undefined ? [] : peers.slice(0, peers.indexOf(leader));
  turn.set({ searches: searches + 1 });
  ask(turn, { ticket: `${turn.setup.incarnation}.${searches}`, step, profile, asked: leader, silent, repeats: 0 });
}

export function withdraw(turn: Turn): void {
  const { search } = turn.state;
  if (search === null) return;
  turn.send(search.asked, { kind: 'GroupWithdrawn', ticket: search.ticket });
  turn.set({ search: null });
}

export function repeatOrMoveOn(turn: Turn, search: Search): void {
  if (search.repeats < repeatsMax) return ask(turn, { ...search, repeats: search.repeats + 1 });
  withdraw(turn);
  const silent = [...search.silent, search.asked];
  const expected = turn.state.expected.filter((peer) => peer !== search.asked);
  const leader = turn.ordered([...expected, turn.setup.self]).find((peer) => !silent.includes(peer))!;
  turn.set({ leader, expected });
  turn.observe('group-leader-silent', { step: search.step, leader: search.asked, next: leader });
  ask(turn, { ...search, asked: leader, silent, repeats: 0 });
}

/** A redirection leads to an earlier peer that has not been silent, so every chain of them ends. */
export function followRedirection(turn: Turn, search: Search, leader: NodeId): void {
  if (!turn.precedes(leader, search.asked) || search.silent.includes(leader)) {
    return turn.reject('groupRedirectionInvalid', search.asked);
  }
  turn.set({ leader });
  ask(turn, { ...search, asked: leader, repeats: 0 });
}

export function join(turn: Turn, search: Search, { group, others }: GroupFormed): void {
  const { setup } = turn;
  const members = peersOf(group.members);
  const fits = members.length >= leastMembers(setup) && members.length <= setup.maxGroup;
  const isValid =
    fits &&
    group.step === search.step &&
    members.includes(setup.self) &&
    turn.ordered(members).length === members.length;
  if (!isValid) return turn.reject('groupInvalid', search.asked);
  turn.set({ search: null });
  if (search.asked !== setup.self) {
    turn.set({
      latest: { step: group.step, members },
      late: [],
      expected: turn.ordered([...members, ...group.behind, ...others]),
    });
  }
  turn.observe('group-joined', {
    group: group.id,
    step: group.step,
    ticket: search.ticket,
    leader: search.asked,
    members,
  });
  turn.outcome = { type: 'formed', group };
}

function listed(peers: readonly NodeId[]): string {
  return peers.length > 4 ? `${peers.slice(0, 4).join(', ')} and ${peers.length - 4} more` : peers.join(', ');
}

function wordsOf(setup: MatchmakingSetup, search: Search, { reason, step, ready, missing }: GroupRefused): string {
  if (reason === 'behind') return `this peer is behind: take the state for step ${step} from ${listed(ready)}`;
  const count = `${counted(ready.length, 'peer')} ready (${listed(ready)})`;
  if (reason === 'full') {
    return `${count}, and groups of ${leastMembers(setup)} to ${setup.maxGroup} leave no place for this one`;
  }
  const absent = [...new Set([...search.silent, ...missing])];
  return `only ${count}, but ${shortfallOf(setup, ready.length)}${absent.length === 0 ? '' : `; nothing came from ${listed(absent)}`}`;
}

export function giveUp(turn: Turn, search: Search, refusal: GroupRefused): void {
  const words = `no group for step ${search.step}: ${wordsOf(turn.setup, search, refusal)}`;
  turn.set({ search: null });
  turn.observe('group-not-formed', { step: search.step, reason: refusal.reason, words });
  turn.outcome = { type: refusal.reason, step: refusal.step, peers: turn.ordered(refusal.ready), words };
}
