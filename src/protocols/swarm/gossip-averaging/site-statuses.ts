/**
 * How gossiping sites keep track of each other. Each site sends its status to all others, and builds the graph of
 * neighbours from the sites that take part.
 */
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { namesOf } from '../../learning/learner/coordinator.ts';
import { findOther, noteAlive, noteReport, noteStatus } from '../../learning/learner/site-table.ts';
import type { Learner, GossipStep } from './learner.ts';
import { firstLink, type Link } from './links.ts';
import type { SiteStatusSent } from './protocol.ts';
import { answerOwner, askForScore } from './scoring.ts';
import { hasSafelyEnded, isSelfExcluded, membersOf, othersOf, siteOf } from './site-state.ts';
import { neighboursOf } from './topology.ts';

/** The round of the model that the site has last sent. */
export const publicRoundOf = ({ phase, round }: Learner): number =>
  ['train', 'rest', 'sum', 'compress'].includes(phase) ? round - 1 : round;

function sendStatus(step: GossipStep, to: NodeId, wantsAnswer: boolean): void {
  const { figures } = siteOf(step.state);
  const { leftOut = null } = step.state.local!;
  const hasEnded = hasSafelyEnded(step.state);
  const round = publicRoundOf(step.state);
  step.send(to, {
    kind: 'SiteStatusSent',
    round,
    leftOut,
    hasEnded,
    wantsAnswer,
    ...(hasEnded && figures && { figures }),
    ...askForScore(step.state, to),
  });
}

/** Sends the site's status to all others. */
export function announceStatus(step: GossipStep): void {
  for (const { site, hasSpoken, presence } of othersOf(step.state)) {
    sendStatus(step, site, !hasSpoken || presence !== 'heard');
  }
}

/** Lays the graph over the sites that take part now. New neighbours exchange their whole models. */
export function relink(step: GossipStep): void {
  const { options, self, links, round, phase } = step.state;
  if (isSelfExcluded(step.state)) return step.set({ links: [] });
  const members = inIdOrder([self, ...namesOf(membersOf(step.state))]);
  const neighbours = neighboursOf(options, self, members);
  if (neighbours.join() === links.map(({ node }) => node).join()) return;

  const linkTo = (node: NodeId): Link => {
    const known = links.find((link) => link.node === node);
    if (known === undefined && phase !== 'ended') step.send(node, { kind: 'WholeModelWanted' });
    return known ?? { ...firstLink(node), name: null, wantsWhole: true };
  };
  step.set({ links: neighbours.map(linkTo) });
  step.observe('gossip-neighbours-changed', { round, neighbours });
}

/** Takes the status of another site, and asks a neighbour for a model that was lost. */
export function takeStatus(step: GossipStep, from: NodeId, status: SiteStatusSent): void {
  const other = findOther(step.state, from);
  if (other === undefined) return step.reject('gossipNotNeighbour', from);

  if (status.isHeartbeat === true) {
    noteAlive(step, other);
    return relink(step);
  }

  const { round, leftOut, hasEnded, copiesToScore } = status;
  noteStatus(step, from, { round, leftOut, hasEnded, wantsScore: copiesToScore !== undefined });
  noteReport(step, from, status.figures);
  if (status.wantsAnswer) sendStatus(step, from, false);
  if (copiesToScore !== undefined) answerOwner(step, from, round, copiesToScore);

  if (lacksModel(step.state, from, round)) step.send(from, { kind: 'WholeModelWanted' });
  relink(step);
}

function lacksModel(learner: Learner, neighbour: NodeId, round: number): boolean {
  if (learner.phase === 'ended' || siteOf(learner).early.some(({ from }) => from === neighbour)) return false;
  return learner.links.some((link) => link.node === neighbour && link.round < round);
}

/** On a slow line, statuses wait behind models for longer than a site may be silent. */
export function sendHeartbeats(step: GossipStep): void {
  const { options, round } = step.state;
  if (options.waitGraceUs === undefined) return;
  const unread = { round, leftOut: null, hasEnded: false, wantsAnswer: false };
  for (const { site } of othersOf(step.state)) {
    step.send(site, { kind: 'SiteStatusSent', ...unread, isHeartbeat: true });
  }
}
