/**
 * What a peer tells the others of its site, and knows of theirs. Only runs with own data at each site, with consents or
 * with differential privacy have this state. *Spending* is the used privacy budget, and *figures* are a site's metrics.
 */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { siteRefused } from '../../../protocols/learning/learner/delivery.ts';
import { addSiteReport } from '../../../protocols/learning/learner/pooling.ts';
import { joinCounts, replaceSpending } from '../../../protocols/learning/private-training/spending.ts';
import { addReasons, failingReason, type ModelLineage } from '../../../protocols/learning/training/contributions.ts';
import { trainsAtSites, poolsMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { leastMembers } from '../../../protocols/swarm/matchmaking/options.ts';
import type { PeerSiteStatus } from '../../../protocols/swarm/messages.ts';
import type { Peer, SiteState, PeerStep } from './step.ts';

/** What a peer knows of the sites when it has just started. */
export const firstSiteState: SiteState = {
  leftOut: {},
  stepsCharged: 0,
  chargedFailures: 0,
  reports: {},
  pools: [],
  tooFewSince: null,
  stopped: null,
};

/** Replaces some fields of `peer.site`. */
export function changeSite(step: PeerStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...present(step.state.site, 'the state of a site'), ...changes } });
}

/** Whether a peer, by default this one, has said that it trains no more. */
export const isLeftOut = ({ site, self }: Peer, node: NodeId = self): boolean => site?.leftOut[node] !== undefined;

/** The peers, present or not, that are not left out. */
export const ablePeersOf = (peer: Peer): NodeId[] => peer.setup.peers.filter((node) => !isLeftOut(peer, node));

/** Whether so many are left out that no group can form, even if all others come. */
export const areTooFewAble = (peer: Peer): boolean =>
  peer.site !== undefined && ablePeersOf(peer).length < leastMembers(peer.setup);

/**
 * Why the training ended early, if it did. A peer that has stopped may still have taken the state of the last round
 * from another peer, and then reports no early end.
 */
export function stoppedField({ site, held, options }: Peer): { readonly stopped?: string } {
  return typeof site?.stopped === 'string' && held!.round < options.rounds ? { stopped: site.stopped } : {};
}

/** At sites: the sites that have contributed to the peer's model, and why others fail or are left out. */
export function lineageField({ self, site, held }: Peer): { readonly lineage?: ModelLineage } {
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
  options.sites !== undefined && poolsMetrics(options) && Object.keys(evaluations).length > 0;

/** What a site adds to its heartbeats. */
export function siteStatusOf(peer: Peer, { leftOut, reports, chargedFailures }: SiteState): PeerSiteStatus {
  const reason = leftOut[peer.self];
  const evaluated = reports[peer.self]?.at(-1);
  return {
    ...knownSpending(peer),
    ...(reason !== undefined && { leftOut: reason }),
    ...(evaluated && { evaluated }),
    ...(trainsAtSites(peer.options) && chargedFailures > 0 && { isFailing: true }),
  };
}

/** Notes what another site says of itself. No peer can leave another one out. */
export function noteSiteStatus(step: PeerStep, from: NodeId, status: PeerSiteStatus): void {
  const { site, options } = step.state;
  if (site === undefined) return;
  step.set({ site: replaceSpending(site, joinCounts([site, status])) });
  if (status.evaluated !== undefined && options.sites !== undefined) {
    changeSite(step, { reports: addSiteReport(site.reports, from, status.evaluated, options.sites) });
  }

  if (trainsAtSites(options)) {
    const failing = (site.failing ?? []).filter((node) => node !== from);
    changeSite(step, { failing: status.isFailing === true ? [...failing, from] : failing });
  }

  const { [from]: known, ...others } = site.leftOut;
  if (status.leftOut === undefined) return changeSite(step, { leftOut: others });
  if (known !== undefined) return;

  const reason = printable(status.leftOut);
  changeSite(step, { leftOut: { ...others, [from]: reason } });
  step.issue(siteRefused(from, reason));
}
