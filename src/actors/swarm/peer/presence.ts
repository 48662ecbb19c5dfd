/** Heartbeats: which peers live, and which state each holds. */
import { send } from '../../../authoring/actors/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { judgeSilence, silentBeatsMax } from '../../../protocols/learning/learner/silence.ts';
import type { Standing } from '../../../protocols/swarm/messages.ts';
import { compareRanks, missesMax } from '../../../protocols/swarm/rules.ts';
import { activeGroupOf } from './grace.ts';
import { isLeftOut, noteSiteStanding, owesFigures, siteStandingOf } from './site.ts';
import { isLast, rankOf, type Heard, type Peer, type Turn } from './turn.ts';

export const othersOf = ({ self, setup }: Peer): NodeId[] => setup.peers.filter((other) => other !== self);

/**
 * A newcomer needs up to two requests without any fault: one to get near the others, and one for the state after their
 * step.
 */
export const missesOf = ({ catchUps }: Peer): number => Math.max(0, Math.min(missesMax, catchUps - 2));

export function announce(
  { peer, commands }: Turn,
  receivers = peer.heard.map((one) => one.peer),
  wantsReply = false,
): void {
  const { held, phase, speed, saved, site } = peer;
  if (held === null) return;
  const isResting = phase === 'resting' || phase === 'done' || isLeftOut(peer);
  const hasFinished = saved?.blob === held.state.blob && !owesFigures(peer);
  const group = activeGroupOf(peer);
  const standing: Standing = {
    ...rankOf(held),
    round: held.round,
    isResting,
    hasFinished,
    speed,
    misses: isLeftOut(peer) ? 0 : missesOf(peer),
    ...(site && { site: siteStandingOf(peer, site) }),
    ...(group !== undefined && { group }),
  };
  const message = { kind: 'SwarmStanding', standing, wantsReply };
  for (const to of receivers) commands.push(send(to, message));
}

export function noteStanding(turn: Turn, from: NodeId, standing: Standing, wantsReply: boolean): void {
  const { peer, now } = turn;
  const others = peer.heard.filter((one) => one.peer !== from);
  if (wantsReply || others.length === peer.heard.length) announce(turn, [from]);
  peer.heard = [...others, { ...standing, peer: from, heardAt: now }];
  if (peer.unheard.includes(from)) peer.unheard = peer.unheard.filter((other) => other !== from);
  if (standing.site !== undefined) noteSiteStanding(turn, from, standing.site);
  if (standing.hasFinished) peer.finishers = { ...peer.finishers, [from]: standing.digest };
  else if (from in peer.finishers) {
    peer.finishers = Object.fromEntries(Object.entries(peer.finishers).filter(([other]) => other !== from));
  }
}

export function silentPeers({ peer: { heard, unheard, options }, now }: Turn): NodeId[] {
  const rule = { silentFrom: silentBeatsMax * options.heartbeatEvery + 1 };
  const silent = heard.filter(({ heardAt }) => judgeSilence(rule, now - heardAt) === 'silent');
  const isStartOverdue = now >= silentBeatsMax * options.heartbeatEvery;
  return [...silent.map(({ peer }) => peer), ...(isStartOverdue ? unheard : [])];
}

export function forget({ peer }: Turn, gone: NodeId): void {
  peer.heard = peer.heard.filter((one) => one.peer !== gone);
  peer.unheard = peer.unheard.filter((other) => other !== gone);
}

/** The next group, in id order. A peer that is behind is in it: it would never catch up with a group that runs on. */
export function candidatesOf({ self, setup, heard, unheard }: Peer): NodeId[] {
  const present = new Set([self, ...heard.filter(({ isResting }) => !isResting).map(({ peer }) => peer), ...unheard]);
  return setup.peers.filter((peer) => present.has(peer));
}

/**
 * One of more than `byzantine` holders is honest. No failure waives this, since a Byzantine peer can cause failures.
 */
export const isVouchedFor = ({ options: { byzantine }, heard }: Peer, digest: string): boolean =>
  byzantine === 0 || heard.filter((one) => one.digest === digest).length > byzantine;

/** Enough peers agree in the whole claim, so it is not a false rank beside the digest of an honest state. */
export const isCredible = ({ options: { byzantine }, heard }: Peer, claim: Standing): boolean =>
  heard.filter((one) => one.round === claim.round && compareRanks(one, claim) === 0).length > byzantine;

/**
 * The others would not take a last state that lacks vouchers, so its holder yields to one with which enough of them
 * have finished.
 */
export function yieldsTo(peer: Peer, digest: string): boolean {
  const { heard, held } = peer;
  const { byzantine } = peer.options;
  if (byzantine === 0 || !isLast(peer)) return false;
  const holders = 1 + heard.filter((one) => one.digest === held!.state.blob).length;
  return holders <= byzantine && heard.filter((one) => one.hasFinished && one.digest === digest).length > byzantine;
}

/** The peers that claim a better state. */
export function peersAhead({ peer, now }: Turn): Heard[] {
  const { heard, held, trustsFrom } = peer;
  if (held === null || now < trustsFrom) return [];
  return heard.filter((one) =>
    compareRanks(one, rankOf(held)) > 0 ? isCredible(peer, one) : yieldsTo(peer, one.digest),
  );
}
