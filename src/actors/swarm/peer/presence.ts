/** Sends and takes heartbeats, from which a peer knows which others are alive, and which state each of them holds. */
import type { NodeId } from '../../../kernel/ids.ts';
import { leaveTraining } from '../../../protocols/learning/learner/attendance.ts';
import { judgeSilence, silentBeatsMax } from '../../../protocols/learning/learner/silence.ts';
import type { PeerStatus } from '../../../protocols/swarm/messages.ts';
import { compareRanks, missesMax } from '../../../protocols/swarm/rules.ts';
import { activeGroupOf } from './grace.ts';
import { isLeftOut, noteSiteStatus, owesFigures, siteStatusOf } from './site.ts';
import { holdsLastState, rankOf, type HeardStatus, type Peer, type PeerStep } from './step.ts';

export const othersOf = ({ self, setup }: Peer): NodeId[] => setup.peers.filter((other) => other !== self);

/**
 * How many of the peer's requests for a state count as failed. The first two do not, because a newcomer needs them
 * without any fault: one to get near the others, and one for the state after their next step.
 */
export const missesOf = ({ catchUps }: Peer): number => Math.max(0, Math.min(missesMax, catchUps - 2));

/** Sends the peer's status, by default to all peers that it hears. */
export function sendStatus(
  step: PeerStep,
  receivers = step.state.heard.map((one) => one.peer),
  wantsReply = false,
): void {
  const peer = step.state;
  const { held, phase, speed, saved, site } = peer;
  if (held === null) return;
  const isResting = phase === 'resting' || phase === 'done' || isLeftOut(peer);
  const hasFinished = saved?.blob === held.state.blob && !owesFigures(peer);
  const group = activeGroupOf(peer);
  const status: PeerStatus = {
    ...rankOf(held),
    round: held.round,
    isResting,
    hasFinished,
    speed,
    misses: isLeftOut(peer) ? 0 : missesOf(peer),
    ...(site && { site: siteStatusOf(peer) }),
    ...(group !== undefined && { group }),
  };
  const message = { kind: 'SwarmStanding', standing: status, wantsReply } as const;
  for (const to of receivers) step.send(to, message);
}

/**
 * Ends this peer's training until its next start. It then joins no groups, and follows the others' state. They hear
 * `reason`, so it must quote nothing of the rows.
 */
export function leaveOut(step: PeerStep, { reason }: { readonly reason: string }): void {
  const peer = step.state;
  leaveTraining(step, { round: (peer.held?.round ?? 0) + 1, to: othersOf(peer), reason, hasTrained: peer.speed > 0 });
  step.set({ update: null, failures: 0 });
  sendStatus(step, othersOf(peer));
}

/** Records another peer's status. A peer that is new, or that asks for a reply, gets this peer's status at once. */
export function noteStatus(step: PeerStep, from: NodeId, status: PeerStatus, wantsReply: boolean): void {
  const peer = step.state;
  const others = peer.heard.filter((one) => one.peer !== from);
  if (wantsReply || others.length === peer.heard.length) sendStatus(step, [from]);
  step.set({ heard: [...others, { ...status, peer: from, heardAt: step.mono }] });
  if (peer.unheard.includes(from)) step.set({ unheard: peer.unheard.filter((other) => other !== from) });
  if (status.site !== undefined) noteSiteStatus(step, from, status.site);
  if (status.hasFinished) step.set({ finishers: { ...peer.finishers, [from]: status.digest } });
  else if (from in peer.finishers) {
    step.set({ finishers: Object.fromEntries(Object.entries(peer.finishers).filter(([other]) => other !== from)) });
  }
}

export function silentPeers(step: PeerStep): NodeId[] {
  const { heard, unheard, options } = step.state;
  const rule = { silentFrom: silentBeatsMax * options.heartbeatEvery + 1 };
  const silent = heard.filter(({ heardAt }) => judgeSilence(rule, step.mono - heardAt) === 'silent');
  const isStartOverdue = step.mono >= silentBeatsMax * options.heartbeatEvery;
  return [...silent.map(({ peer }) => peer), ...(isStartOverdue ? unheard : [])];
}

export function forgetPeer(step: PeerStep, gone: NodeId): void {
  step.set({
    heard: step.state.heard.filter((one) => one.peer !== gone),
    unheard: step.state.unheard.filter((other) => other !== gone),
  });
}

/**
 * The peers that the next group should have, in id order. Peers that are behind are among them, because they would
 * never catch up with a group that does not wait.
 */
export function candidatesOf({ self, setup, heard, unheard }: Peer): NodeId[] {
  const present = new Set([self, ...heard.filter(({ isResting }) => !isResting).map(({ peer }) => peer), ...unheard]);
  return setup.peers.filter((peer) => present.has(peer));
}

/**
 * Whether more than `byzantine` peers hold a state, so that one of them is honest. No failure waives this condition,
 * since a Byzantine peer can cause failures.
 */
export const isVouchedFor = ({ options: { byzantine }, heard }: Peer, digest: string): boolean =>
  byzantine === 0 || heard.filter((one) => one.digest === digest).length > byzantine;

/**
 * Whether enough peers claim the same round, samples and digest. The digest alone would not do, because a Byzantine
 * peer could state a false rank beside the digest of an honest state.
 */
export const isCredible = ({ options: { byzantine }, heard }: Peer, claim: PeerStatus): boolean =>
  heard.filter((one) => one.round === claim.round && compareRanks(one, claim) === 0).length > byzantine;

/**
 * Whether the peer gives up its last state for the one with this digest, whatever their ranks. It does so if enough
 * peers have finished with the other state, while its own has too few holders for any peer to adopt it.
 */
export function yieldsTo(peer: Peer, digest: string): boolean {
  const { heard, held } = peer;
  const { byzantine } = peer.options;
  if (byzantine === 0 || !holdsLastState(peer)) return false;
  const holders = 1 + heard.filter((one) => one.digest === held!.state.blob).length;
  return holders <= byzantine && heard.filter((one) => one.hasFinished && one.digest === digest).length > byzantine;
}

/** The peers that claim a better state. */
export function peersAhead(step: PeerStep): HeardStatus[] {
  const { heard, held, trustsFrom } = step.state;
  if (held === null || step.mono < trustsFrom) return [];
  return heard.filter((one) =>
    compareRanks(one, rankOf(held)) > 0 ? isCredible(step.state, one) : yieldsTo(step.state, one.digest),
  );
}
