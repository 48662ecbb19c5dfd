/** What a peer with sites, consents or noise tells the others of its site, and knows of theirs. */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { siteRefused } from '../../../protocols/learning/learner/delivery.ts';
import type { LocalStep } from '../../../protocols/learning/learner/local-learner.ts';
import { addReport } from '../../../protocols/learning/learner/pooling.ts';
import { joinCounts, replaceSpending } from '../../../protocols/learning/private-training/spending.ts';
import { addReasons, failingReason, type Lineage } from '../../../protocols/learning/training/contributions.ts';
import { hasFullResult, sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { leastMembers } from '../../../protocols/swarm/matchmaking/options.ts';
import type { SiteStanding } from '../../../protocols/swarm/messages.ts';
import type { Peer, SiteState, Turn } from './turn.ts';

/** Of a peer that has just started. */
export const firstSiteState: SiteState = {
  leftOut: {},
  stepsCharged: 0,
  chargedFailures: 0,
  reports: {},
  pools: [],
  tooFewSince: null,
  stopped: null,
};

/** A turn as the local learner takes it. */
export const localStep = ({ peer, commands, at }: Turn): LocalStep => ({ state: peer, commands, at });

/** Replaces some fields of `peer.site`. */
export function changeSite({ peer }: Turn, changes: Partial<SiteState>): void {
  peer.site = { ...present(peer.site, 'the state of a site'), ...changes };
}

/** Whether a peer, by default this one, has said that it trains no more. */
export const isLeftOut = ({ site, self }: Peer, node: NodeId = self): boolean => site?.leftOut[node] !== undefined;

/** The peers, present or not, that are not left out. */
export const ablePeersOf = (peer: Peer): NodeId[] => peer.setup.peers.filter((node) => !isLeftOut(peer, node));

/** Whether so many are left out that no group can form, even if all others come. */
export const areTooFewAble = (peer: Peer): boolean =>
  peer.site !== undefined && ablePeersOf(peer).length < leastMembers(peer.setup);

/** A peer that has stopped may still have taken the state of the last round from another. */
export function stoppedField({ site, held, options }: Peer): { readonly stopped?: string } {
  return typeof site?.stopped === 'string' && held!.round < options.rounds ? { stopped: site.stopped } : {};
}

/** Under `result: full`: what has made the state that the peer holds. */
export function lineageField({ self, site, held }: Peer): { readonly lineage?: Lineage } {
  const { contributions, weights } = held!;
  if (contributions === undefined) return {};
  const lineage = { hasMoved: weights.blob !== site!.firstDigest, sites: contributions };
  const failing = [...(site!.failing ?? []), ...(site!.chargedFailures > 0 ? [self] : [])];
  const reasons = [...failing.map((node) => [node, failingReason] as const), ...Object.entries(site!.leftOut)];
  return { lineage: addReasons(lineage, reasons) };
}

/** All spending that the peer knows of, also in rounds whose state was given up. */
export const knownSpending = ({ site, local, held }: Peer) => joinCounts([site, local, held]);

/** Whether the others should stay for figures that this site is still computing. */
export const owesFigures = ({ options, evaluations }: Peer): boolean =>
  options.sites !== undefined && sharesMetrics(options) && Object.keys(evaluations).length > 0;

/** What a site adds to its heartbeats. */
export function siteStandingOf(peer: Peer, { leftOut, reports, chargedFailures }: SiteState): SiteStanding {
  const reason = leftOut[peer.self];
  const evaluated = reports[peer.self]?.at(-1);
  return {
    ...knownSpending(peer),
    ...(reason !== undefined && { leftOut: reason }),
    ...(evaluated && { evaluated }),
    ...(hasFullResult(peer.options) && chargedFailures > 0 && { isFailing: true }),
  };
}

/** Notes what another site says of itself. No peer can leave another one out. */
export function noteSiteStanding(turn: Turn, from: NodeId, standing: SiteStanding): void {
  const { site, options } = turn.peer;
  if (site === undefined) return;
  turn.peer.site = replaceSpending(site, joinCounts([site, standing]));
  if (standing.evaluated !== undefined && options.sites !== undefined) {
    changeSite(turn, { reports: addReport(site.reports, from, standing.evaluated, options.sites) });
  }

  if (hasFullResult(options)) {
    const failing = (site.failing ?? []).filter((node) => node !== from);
    changeSite(turn, { failing: standing.isFailing === true ? [...failing, from] : failing });
  }

  const { [from]: known, ...others } = site.leftOut;
  if (standing.leftOut === undefined) return changeSite(turn, { leftOut: others });
  if (known !== undefined) return;

  const reason = printable(standing.leftOut);
  changeSite(turn, { leftOut: { ...others, [from]: reason } });
  turn.commands.push(siteRefused(from, reason));
}
