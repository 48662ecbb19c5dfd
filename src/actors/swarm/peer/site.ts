/** What a peer of a training with sites, noise or consents tells the others of its site, and takes of theirs. */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { isFailing } from '../../../protocols/learning/learner/attendance.ts';
import { namesOf } from '../../../protocols/learning/learner/coordinator.ts';
import * as table from '../../../protocols/learning/learner/site-table.ts';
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
  namesOf(table.listSites(peer).filter(({ leftOut }) => leftOut === null));

/** Whether so many are left out that no group can form, even if all others come. */
export const areTooFewAble = (peer: Peer): boolean =>
  peer.site !== undefined && ablePeersOf(peer).length < leastMembers(peer.setup);

/** Whether the others should stay for figures that this site is still computing. */
export const owesFigures = ({ options, evaluations }: Peer): boolean =>
  options.sites !== undefined && poolsMetrics(options) && Object.keys(evaluations).length > 0;

/** What a site adds to its heartbeats. */
export function siteStatusOf(peer: Peer): PeerSiteStatus {
  const { leftOut } = peer.local!;
  const evaluated = peer.siteTable!.reports[peer.self]?.at(-1);
  return {
    ...table.knownSpending(peer, peer.held),
    ...(leftOut && { leftOut: leftOut.reason }),
    ...(evaluated && { evaluated }),
    ...(isFailing(peer) && { isFailing: true }),
  };
}

/** Notes what another site says of itself. A peer that is left out follows the others, and so gets the model. */
export function noteSiteStatus(step: PeerStep, from: NodeId, status: PeerSiteStatus): void {
  if (step.state.siteTable === undefined) return;
  const leftOut = status.leftOut === undefined ? null : { reason: status.leftOut, wantsModel: true };
  table.noteStatus(step, from, { leftOut, isFailing: status.isFailing === true });
  table.noteReport(step, from, status.evaluated);
  table.noteSpending(step, status);
}
