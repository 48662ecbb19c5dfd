/** What a peer of a training with sites, noise or consents tells the others of its site, and takes of theirs. */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isFailing } from '../../../protocols/learning/learner/attendance.ts';
import * as coordination from '../../../protocols/learning/learner/coordinator.ts';
import { poolsMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { leastMembers } from '../../../protocols/swarm/matchmaking/options.ts';
import type { PeerSiteStatus } from '../../../protocols/swarm/messages.ts';
import type { Peer, SiteState, PeerStep } from './step.ts';

/** Replaces some fields of `peer.site`. */
export function changeSite(step: PeerStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...present(step.state.site, 'the state of a site'), ...changes } });
}

/** Whether this peer trains no more. */
export const isLeftOut = ({ local }: Peer): boolean => local?.leftOut !== undefined;

/** The peers, present or not, that are not left out. */
export const ablePeersOf = (peer: Peer): NodeId[] =>
  coordination.namesOf(coordination.listSites(peer).filter(({ leftOut }) => leftOut === null));

/** Whether so many are left out that no group can form, even if all others come. */
export const areTooFewAble = (peer: Peer): boolean =>
  peer.site !== undefined && ablePeersOf(peer).length < leastMembers(peer.setup);

/** Whether the others should stay for figures that this site is still computing. */
export const owesFigures = ({ options, evaluations }: Peer): boolean =>
  options.sites !== undefined && poolsMetrics(options) && Object.keys(evaluations).length > 0;

/** What a site adds to its heartbeats. */
export function siteStatusOf(peer: Peer): PeerSiteStatus {
  const { leftOut } = peer.local!;
  const evaluated = peer.coordinator!.reports[peer.self]?.at(-1);
  return {
    ...coordination.knownSpending(peer, peer.held),
    ...(leftOut && { leftOut: leftOut.reason }),
    ...(evaluated && { evaluated }),
    ...(isFailing(peer) && { isFailing: true }),
  };
}

/** Notes what another site says of itself. A peer that is left out follows the others, and so gets the model. */
export function noteSiteStatus(step: PeerStep, from: NodeId, status: PeerSiteStatus): void {
  if (step.state.coordinator === undefined) return;
  const leftOut = status.leftOut === undefined ? null : { reason: status.leftOut, wantsModel: true };
  coordination.noteStatus(step, from, { leftOut, isFailing: status.isFailing === true });
  coordination.noteReport(step, from, status.evaluated);
  coordination.noteSpending(step, status);
}
