/**
 * A swarm of sites stops before its last round if too few can train. Each peer decides that by itself, and then ends as
 * after the last round. Until it closes, it goes on if enough sites return.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { describeMissingSites } from '../../../protocols/learning/learner/coordinator.ts';
import { judgeSilence } from '../../../protocols/learning/learner/silence.ts';
import { changeSiteTable, listSites, stopTraining } from '../../../protocols/learning/learner/site-table.ts';
import { leastMembers } from '../../../protocols/swarm/matchmaking/options.ts';
import { sendStatus } from './presence.ts';
import { proceed } from './rounds.ts';
import { ablePeersOf, areTooFewAble, changeSite } from './site.ts';
import { saveAndEvaluateIfLast, lastStateKey } from './states.ts';
import { isIdle, type Peer, type PeerStep } from './step.ts';

/** The default of `awaitSites`, in times of `linger`. */
const absenceLingers = 8;

/** Stops or resumes the training, if what the peer knows of the others calls for it. */
export function reviseStop(step: PeerStep): void {
  const peer = step.state;
  const { site, setup, options, held } = peer;
  if (site === undefined || !isIdle(peer) || held!.round >= options.rounds) return;

  const able = ablePeersOf(peer);
  const present = able.filter((node) => node === peer.self || peer.heard.some((one) => one.peer === node));
  if (present.length >= leastMembers(setup)) return resumeIfStopped(step);
  if (peer.siteTable!.stopped !== null) return;

  // While no site has ended its training, the absent ones are awaited without a limit, as in any swarm.
  const hasAnyEnded = able.length < setup.peers.length || Object.keys(peer.finishers).length > 0;
  if (!hasAnyEnded) return changeSite(step, { tooFewSince: null });

  const tooFewSince = site.tooFewSince ?? step.mono;
  changeSite(step, { tooFewSince });
  const rule = { absentFrom: options.awaitSites ?? absenceLingers * options.linger };
  if (areTooFewAble(peer)) stop(step, able);
  else if (judgeSilence(rule, step.mono - tooFewSince) === 'absent') stop(step, present);
}

function stop(step: PeerStep, remaining: readonly NodeId[]): void {
  const { round } = step.state.held!;
  stopTraining(step, describeShortage(step.state, remaining));
  const reason = step.state.siteTable!.stopped!;
  step.observe('swarm-stopped', { round, reason, warning: `the swarm stops after round ${round}: ${reason}` });

  saveAndEvaluateIfLast(step);
  proceed(step);
}

function resumeIfStopped(step: PeerStep): void {
  changeSite(step, { tooFewSince: null });
  if (step.state.siteTable!.stopped === null) return;

  changeSiteTable(step, { stopped: null });
  step.set({ saved: null, lingers: 0 });
  // A later start must take the newest checkpoint, and not the state at which the peer had stopped.
  step.save(lastStateKey, null, 'resumed');
  proceed(step);
  sendStatus(step);
}

function describeShortage(peer: Peer, remaining: readonly NodeId[]): string {
  const sites = listSites(peer).sort((a, b) => compareNodeIds(a.site, b.site));
  const missing = describeMissingSites(sites.filter(({ site }) => !remaining.includes(site)));
  return `${remaining.length} of ${sites.length} sites can train, and a group needs ${leastMembers(peer.setup)}. ${missing}`;
}
