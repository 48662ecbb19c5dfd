/**
 * How a peer, as a leader, gathers other peers' requests for a group. seeking.ts has the side that asks. A peer leads
 * whether or not it is ready itself, so a slow leader delays no group.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { GroupAsked } from './messages.ts';
import { byzantineOf } from './options.ts';
import { answerOf, behindAnswer, peersOf, readyOf, type Request } from './rules.ts';
import type { MatchmakingStep } from './state.ts';

/** Handles a peer's request for a group. */
export function hearRequest(
  step: MatchmakingStep,
  peer: NodeId,
  { ticket, step: round, profile, silent, again }: GroupAsked,
): void {
  const { leader, decision, latest, expected, late, requests } = step.state;
  const answeredRequest = decision?.requests.find((request) => request.peer === peer && request.ticket === ticket);
  if (decision !== null && answeredRequest !== undefined) {
    return step.send(peer, answerOf(step.setup, decision, answeredRequest));
  }
  const isHeld = requests.some((request) => request.peer === peer && request.ticket === ticket);
  if (!isHeld && leader !== step.setup.self && !silent.includes(leader)) {
    return step.send(peer, { kind: 'GroupRedirected', ticket, leader });
  }
  if (!expected.includes(peer)) {
    step.set({ expected: step.ordered([...expected, peer]) });
    // A newcomer learns at once which step the other peers have reached, and the next group waits for it.
    if (latest !== null && round <= latest.step) {
      step.set({ late: step.ordered([...late, peer]) });
      return step.send(peer, behindAnswer(ticket, latest));
    }
  }
  if (again) step.send(peer, { kind: 'GroupPending', ticket });
  holdRequest(step, { peer, ticket, step: round, profile, silent });
}

function holdRequest(step: MatchmakingStep, request: Request): void {
  const previousRequests = step.state.requests;
  const otherRequests = previousRequests.filter(({ peer }) => peer !== request.peer);
  const requests = [...otherRequests, request].sort((a, b) => (step.precedes(a.peer, b.peer) ? -1 : 1));
  step.set({ requests });
  // Requests for other steps, and false requests, must not use up the wait for this step, so the wait restarts. It
  // never restarts once a group can form.
  const peersAtSameStep = peersOf(previousRequests.filter((other) => other.step === request.step));
  const waitsAgain =
    peersAtSameStep.length <= byzantineOf(step.setup) &&
    !peersAtSameStep.includes(request.peer) &&
    readyOf(step.setup, previousRequests) === undefined;
  if (waitsAgain) step.set({ closeAt: step.mono + step.setup.groupWait });
  if (previousRequests.length === 0) offerToLead(step);
  closeIfComplete(step);
}

/**
 * Offers to lead the peers that may follow another leader, as they do after a partition or after a restart of this
 * leader.
 */
function offerToLead(step: MatchmakingStep): void {
  const { setup } = step;
  const { expected, latest, decision, requests, offerAt } = step.state;
  if (step.mono < offerAt) return;
  const isSettled = latest !== null && (decision === null || readyOf(setup, decision.requests) !== undefined);
  const foundPeers = isSettled ? expected : peersOf(requests);
  const missingPeers = setup.peers.filter((peer) => step.precedes(setup.self, peer) && !foundPeers.includes(peer));
  for (const peer of missingPeers) step.send(peer, { kind: 'GroupOffered' });
  if (missingPeers.length > 0) step.set({ offerAt: step.mono + setup.groupWait });
}

/**
 * Handles another leader's offer: the leader that comes first in the order takes over. Only the leader releases a
 * request, so no peer is left in its list.
 */
export function hearOffer(step: MatchmakingStep, leader: NodeId): void {
  if (!step.precedes(leader, step.state.leader)) return;
  step.set({ leader });
  const releasedRequests = step.state.requests.filter(({ silent }) => !silent.includes(leader));
  for (const { peer, ticket } of releasedRequests) {
    releaseRequest(step, peer, ticket);
    step.send(peer, { kind: 'GroupRedirected', ticket, leader });
  }
}

/** Forgets a request that this leader holds. */
export function releaseRequest(step: MatchmakingStep, peer: NodeId, ticket: string): void {
  const requests = step.state.requests.filter((request) => request.peer !== peer || request.ticket !== ticket);
  step.set({ requests, closeAt: requests.length === 0 ? null : step.state.closeAt });
}

function missingOf(step: MatchmakingStep): NodeId[] {
  const { expected, requests } = step.state;
  const askers = new Set(peersOf(requests));
  return expected.filter((peer) => !askers.has(peer));
}

/**
 * Decides early if every expected peer has asked and a group can form. If too few peers are at one step, they keep
 * waiting, so that they do not search in a tight loop.
 */
function closeIfComplete(step: MatchmakingStep): void {
  const { requests } = step.state;
  if (missingOf(step).length > 0) return;
  if (readyOf(step.setup, requests) !== undefined) decideGroups(step);
}

/** Ends the wait for requests: forms the groups that can form, and answers every request. */
export function decideGroups(step: MatchmakingStep): void {
  const { setup } = step;
  const { requests, late, latest, decisions } = step.state;
  const decision = {
    id: `${setup.self}.${setup.incarnation}.${decisions}`,
    requests,
    late,
    missing: missingOf(step),
    latest,
  };
  step.set({ requests: [], closeAt: null, decision, decisions: decisions + 1 });
  for (const request of requests) step.send(request.peer, answerOf(setup, decision, request));
  const readyRequests = readyOf(setup, requests);
  if (readyRequests === undefined) return;
  const expected = step.ordered([...peersOf(requests), ...late]);
  step.set({
    leader: setup.self,
    latest: { step: readyRequests[0]!.step, members: peersOf(readyRequests) },
    late: [],
    expected,
  });
}
