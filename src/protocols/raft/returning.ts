/**
 * Recovery of a member whose disk may have lost votes or acknowledged entries (together: its promises).
 *
 * Of n = 2f + 1 members, at most f are crashed, partitioned or have lost state at one time. A recovering (`returning`)
 * member promises nothing until f + 1 others that are not recovering have reported their term and log position (B.
 * Liskov, J. Cowling, VRR §4.3). It then adopts the highest term, treats its vote in that term as cast, and votes only
 * for logs at least as up-to-date as the most up-to-date of those reported and its own.
 *
 * Why that suffices. Take any majority of f + 1 that elected a leader in term T or stored an entry, and that includes
 * the member's former incarnation. It has f other members, and f + 1 of the 2f others have reported, so at least one,
 * Y, is in both sets. If Y promised before it reported, it reported at least T, or a log with that entry; so the member
 * cannot vote in T again, nor for a candidate whose log lacks the entry. If Y promised after it reported, the crash
 * vector of its promise shows that the member lost state, and the member that counts the majority discards the
 * forgotten promise. Y reports only after recording the requester's incarnation on disk, and its report includes its
 * own `mustReach` if it has recovered before.
 *
 * Once all others have reported, recovering or not, the state of every disk is known. As long as fewer than a majority
 * have lost state, the most up-to-date disk has every committed entry, the highest term covers every election, and the
 * crash vectors void all old promises. So a whole committee can restart from its disks.
 *
 * VRR has no crash vectors, so a vote or acknowledgement of the former incarnation that is still in flight could
 * complete a majority without the member's knowledge. E. Michael, D. Ports, N. Sharma, A. Szekeres, "Recovering Shared
 * Objects Without Stable Storage", DISC 2017, show this defect in VRR and other protocols and give the fix used here:
 * track for each member the incarnation in which it last lost state. A member saves that incarnation before it answers
 * the recovering one, and every promise carries its sender's vector.
 *
 * Where members change, the member may also have forgotten configurations. So each report names its log's
 * configuration, and only the reports of the members in the most up-to-date log count. As in an election, a majority of
 * them intersects every majority that can have decided anything which that log lacks.
 */
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import {
  changedConfigurationAt,
  firstConfiguration,
  nodesOf,
  quorumAmong,
  withConfiguration,
} from './configurations.ts';
import { lifeIn, nodesIn, withLife } from './crash-vectors.ts';
import { storeVote } from './disk-records.ts';
import type { Configuration, CrashVector, LogEnd, RaftState } from './member.ts';
import type { StandingRequested, StandingTold } from './messages.ts';
import { isAtLeastAsAdvanced, lastOf, lastPromisedOf, voteIsStored, withFollower } from './rules.ts';
import { change, note, say, type RaftStep } from './step.ts';

/**
 * Merges another member's crash vector, and discards the votes and acknowledgements of members that have since lost
 * state.
 */
export function learnCrashes(step: RaftStep, reportedVector: CrashVector): void {
  const { self, crashVector } = step.state;
  if (reportedVector.every((number, place) => number === crashVector[place])) return;
  for (const node of nodesIn(step.state, reportedVector)) {
    const life = lifeIn(step.state, reportedVector, node);
    if (node === self || life <= lifeIn(step.state, crashVector, node)) continue;
    change(step, {
      crashVector: withLife(step.state, node, life),
      grantedBy: step.state.grantedBy.filter((granter) => granter !== node),
      followers: withFollower(step.state.followers, node, { matchIndex: 0 }),
    });
  }
}

/** Asks all other members for their term and log position. Call it repeatedly while this member is recovering. */
export function askStandings(step: RaftStep): void {
  const { standing, life } = step.state;
  if (standing !== 'returning') return;
  const attempt = step.state.attempt + 1;
  change(step, { attempt });
  for (const node of possibleMembers(step.state)) say(step, node, { kind: 'StandingRequested', life, attempt });
  concludeReturn(step);
}

/** The other nodes that may be members. The members that this member's disk names may all have been replaced. */
function possibleMembers(state: RaftState): readonly NodeId[] {
  const knownNodes = state.followers.map(({ node }) => node);
  const reportedNodes = [promisedLog(state), ...state.told].flatMap((log) => nodesOf(configurationOf(state, log)));
  const desiredMembers = state.membership?.wish?.members ?? [];
  return inIdOrder(new Set([...knownNodes, ...reportedNodes, ...desiredMembers])).filter((node) => node !== state.self);
}

const configurationOf = (state: RaftState, log: LogEnd): Configuration =>
  log.configuration ?? firstConfiguration(state);

/** Records on disk that another member lost state, and answers after that. */
export function hearStandingRequest(step: RaftStep, node: NodeId, { life, attempt }: StandingRequested): void {
  const knownLife = lifeIn(step.state, step.state.crashVector, node);
  if (life < knownLife) return;
  if (life > knownLife) {
    learnCrashes(step, withLife(step.state, node, life));
    storeVote(step);
  }
  const otherRequests = step.state.standingsOwed.filter((owed) => owed.node !== node);
  change(step, { standingsOwed: [...otherRequests, { node, life, attempt }] });
  payStandings(step);
}

/** Answers pending recovery requests, once the requesters' loss of state is recorded on disk. */
export function payStandings(step: RaftStep): void {
  if (!voteIsStored(step.state)) return;
  const { standingsOwed, term, standing, crashVector } = step.state;
  change(step, { standingsOwed: [] });
  const returning = standing === 'returning';
  for (const { node, life, attempt } of standingsOwed) {
    say(step, node, { kind: 'StandingTold', life, attempt, term, ...promisedLog(step.state), returning, crashVector });
  }
}

/** The furthest log position that this member may have acknowledged: in its present log, or before it lost state. */
function promisedLog(state: RaftState): LogEnd {
  const last = lastPromisedOf(state);
  const { mustReach } = state;
  if (mustReach !== null && isAtLeastAsAdvanced(mustReach, last)) return mustReach;
  return withConfiguration(last, changedConfigurationAt(state, last.lastIndex));
}

export function hearStanding(step: RaftStep, node: NodeId, message: StandingTold): void {
  const { standing, life, told } = step.state;
  if (standing !== 'returning' || message.life !== life) return;
  const { term, lastIndex, lastTerm, returning } = message;
  const report = withConfiguration({ node, term, lastIndex, lastTerm, returning }, message.configuration);
  change(step, { told: [...told.filter((other) => other.node !== node), report] });
  concludeReturn(step);
}

/** Lists a configuration, and the configurations that its members have reported. */
function configurationsAround(state: RaftState, configuration: Configuration): readonly Configuration[] {
  const reports = state.told.filter(({ node }) => configuration.members.includes(node));
  return [configuration, ...reports.map((report) => configurationOf(state, report))];
}

/** Whether enough members of a configuration have reported: a majority that is not recovering, or all other members. */
function haveEnoughReported(state: RaftState, configuration: Configuration): boolean {
  const { self, told } = state;
  const { members } = configuration;
  const intactReports = told.filter(({ node, returning }) => members.includes(node) && !returning);
  if (intactReports.length >= quorumAmong(state, members)) return true;
  // In a configuration of two, this member may have formed a majority without the other member, together with a third
  // node that was being added or removed.
  const awaitedNodes = members.length > 2 ? members : configurationsAround(state, configuration).flatMap(nodesOf);
  return awaitedNodes.every((node) => node === self || told.some((report) => report.node === node));
}

/** The most up-to-date log among `logs` and this member's own. */
function furthestOf(state: RaftState, logs: readonly LogEnd[]): LogEnd {
  return logs.reduce(
    (furthestLog, log) => (isAtLeastAsAdvanced(furthestLog, log) ? furthestLog : log),
    promisedLog(state),
  );
}

/** Ends recovery once enough members have answered. */
function concludeReturn(step: RaftStep): void {
  const { state } = step;
  const { told } = state;
  const configuration = configurationOf(state, furthestOf(state, told));
  if (!haveEnoughReported(state, configuration)) return;
  const term = told.reduce((latest, other) => Math.max(latest, other.term), state.term);
  // An entry that only a learner holds is not committed, and no candidate could offer it, so learners' reports are
  // ignored. If the configuration has a single member, such an entry is committed, and they count.
  const voters = new Set(configurationsAround(state, configuration).flatMap(({ members }) => members));
  const bindingReports = told.filter(({ node }) => voters.has(node) || configuration.members.length === 1);
  const furthest = furthestOf(state, bindingReports);
  const { lastIndex, lastTerm } = furthest;
  const end = withConfiguration({ lastIndex, lastTerm }, furthest.configuration);
  const mustReach = isAtLeastAsAdvanced(lastOf(state), furthest) ? null : end;
  // This member may already have voted in that term; a candidate always campaigns in a later one.
  change(step, { standing: 'follower', term, votedFor: state.self, told: [], mustReach });
  storeVote(step);
  note(step, 'member-returned', { term, lastIndex });
}
