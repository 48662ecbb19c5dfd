/**
 * The half of a peer that gathers requests. It works whether or not the peer is ready itself, so a slow leader delays
 * no group.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { GroupAsked } from './messages.ts';
import { byzantineOf } from './options.ts';
import { answerOf, behindAnswer, peersOf, readyOf, type Request } from './rules.ts';
import type { Turn } from './state.ts';

export function hearRequest(turn: Turn, peer: NodeId, { ticket, step, profile, silent, again }: GroupAsked): void {
  const { leader, decision, latest, expected, late, requests } = turn.state;
  const answered = decision?.requests.find((request) => request.peer === peer && request.ticket === ticket);
  if (decision !== null && answered !== undefined) return turn.send(peer, answerOf(turn.setup, decision, answered));
  const isHeld = requests.some((request) => request.peer === peer && request.ticket === ticket);
  if (!isHeld && leader !== turn.setup.self && !silent.includes(leader)) {
    return turn.send(peer, { kind: 'GroupRedirected', ticket, leader });
  }
  if (!expected.includes(peer)) {
    turn.set({ expected: turn.ordered([...expected, peer]) });
    // A newcomer learns at once where the others are, and the next group waits for it.
    if (latest !== null && step <= latest.step) {
      turn.set({ late: turn.ordered([...late, peer]) });
      return turn.send(peer, behindAnswer(ticket, latest));
    }
  }
  if (again) turn.send(peer, { kind: 'GroupPending', ticket });
  hold(turn, { peer, ticket, step, profile, silent });
}

function hold(turn: Turn, request: Request): void {
  const before = turn.state.requests;
  const others = before.filter(({ peer }) => peer !== request.peer);
  const requests = [...others, request].sort((a, b) => (turn.precedes(a.peer, b.peer) ? -1 : 1));
  turn.set({ requests });
  // Requests for other steps, and false ones, must not use up the wait of this step. But nothing puts off a group that
  // can form.
  const alike = peersOf(before.filter(({ step }) => step === request.step));
  const waitsAgain =
    alike.length <= byzantineOf(turn.setup) &&
    !alike.includes(request.peer) &&
    readyOf(turn.setup, before) === undefined;
  if (waitsAgain) turn.set({ closeAt: turn.mono + turn.setup.groupWait });
  if (before.length === 0) offer(turn);
  closeIfComplete(turn);
}

/** Looks for peers that may follow another leader, as they do after a partition or a restart of this one. */
function offer(turn: Turn): void {
  const {
    setup,
    mono,
    state: { expected, latest, decision, requests, offerAt },
  } = turn;
  if (mono < offerAt) return;
  const isSettled = latest !== null && (decision === null || readyOf(setup, decision.requests) !== undefined);
  const found = isSettled ? expected : peersOf(requests);
  const missed = setup.peers.filter((peer) => turn.precedes(setup.self, peer) && !found.includes(peer));
  for (const peer of missed) turn.send(peer, { kind: 'GroupOffered' });
  if (missed.length > 0) turn.set({ offerAt: mono + setup.groupWait });
}

/** The earlier of two leaders takes over. Only the leader releases a request, so no peer is left in its list. */
export function hearOffer(turn: Turn, leader: NodeId): void {
  if (!turn.precedes(leader, turn.state.leader)) return;
  turn.set({ leader });
  const released = turn.state.requests.filter(({ silent }) => !silent.includes(leader));
  for (const { peer, ticket } of released) {
    release(turn, peer, ticket);
    turn.send(peer, { kind: 'GroupRedirected', ticket, leader });
  }
}

export function release(turn: Turn, peer: NodeId, ticket: string): void {
  const requests = turn.state.requests.filter((request) => request.peer !== peer || request.ticket !== ticket);
  turn.set({ requests, closeAt: requests.length === 0 ? null : turn.state.closeAt });
}

function missingOf({ state: { expected, requests } }: Turn): NodeId[] {
  const asked = new Set(peersOf(requests));
  return expected.filter((peer) => !asked.has(peer));
}

/** Too few peers of one step wait for more, so that they do not search in a tight loop. */
function closeIfComplete(turn: Turn): void {
  const { requests } = turn.state;
  if (missingOf(turn).length > 0) return;
  if (readyOf(turn.setup, requests) !== undefined) close(turn);
}

export function close(turn: Turn): void {
  const {
    setup,
    state: { requests, late, latest, decisions },
  } = turn;
  const decision = {
    id: `${setup.self}.${setup.incarnation}.${decisions}`,
    requests,
    late,
    missing: missingOf(turn),
    latest,
  };
  turn.set({ requests: [], closeAt: null, decision, decisions: decisions + 1 });
  for (const request of requests) turn.send(request.peer, answerOf(setup, decision, request));
  const ready = readyOf(setup, requests);
  if (ready === undefined) return;
  const expected = turn.ordered([...peersOf(requests), ...late]);
  turn.set({ leader: setup.self, latest: { step: ready[0]!.step, members: peersOf(ready) }, late: [], expected });
}
