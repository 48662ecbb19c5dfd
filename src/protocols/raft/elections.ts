/**
 * Elections (§5.2, §5.4.1), with a pre-vote phase (dissertation §9.6).
 *
 * Term and vote are on disk before a request or a granted vote is sent, so that no member votes twice in one term, even
 * after a crash.
 */
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { isEligible, isQuorum, observedMembers } from './configurations.ts';
import { storeVote } from './disk-records.ts';
import { appendEntry } from './leading.ts';
import type { LogPosition, RaftOptions, RaftState } from './member.ts';
import type { PreVoteAnswered, PreVoteRequested, VoteAnswered, VoteRequested } from './messages.ts';
import { awaitsDisk, isAtLeastAsAdvanced, lastOf, storedIndex, verifiedIndex, voteIsStored } from './rules.ts';
import { change, note, say, sayToOthers, type RaftStep } from './step.ts';
import { enterTerm } from './terms.ts';

/**
 * Whether this member may request pre-votes and become a candidate. It may not while it waits for its disk or lacks
 * entries that it may have acknowledged and lost.
 *
 * Without this rule, a member whose disk hangs or is full keeps entering higher terms that it cannot save. Its replies
 * spread these terms, the others abandon their candidacies, and a healthy majority stays leaderless. With the rule, a
 * member starts at most one term between two responses of its disk.
 *
 * Safety: campaigning less often only removes behaviours (§5.2 lets a server wait for any time). Liveness: a healthy
 * member has everything on disk soon after it last heard from a leader, since only leaders and candidates give it more
 * to save. So all members of a healthy majority may campaign, the one with the most up-to-date log gets the votes of
 * the others (§5.4.1), and randomized time-outs eventually let it go first (§5.2). This requires disks that respond
 * well within an election time-out (§5.6).
 */
export function mayStand(state: RaftState): boolean {
  if (!isEligible(state)) return false;
  return (
    state.standing !== 'leader' && state.standing !== 'returning' && state.mustReach === null && !awaitsDisk(state)
  );
}

/**
 * Starts a pre-vote after an election time-out without a leader's message or an election result. A candidate whose vote
 * is not yet on disk keeps waiting.
 */
export function electionTimedOut(step: RaftStep): void {
  const { state } = step;
  if (state.standing === 'leader' || state.standing === 'returning') return;
  if (!mayStand(state)) return change(step, { leader: null });
  const attempt = state.attempt + 1;
  change(step, { standing: 'asking', leader: null, attempt, grantedBy: [state.self] });
  if (isQuorum(state, [state.self])) return standForElection(step);
  sayToOthers(step, { kind: 'PreVoteRequested', term: state.term + 1, attempt, ...lastOf(state) });
}

/**
 * Whether this member would vote for a log (§5.4.1), also considering entries that it may have acknowledged and lost.
 */
function mayLead(state: RaftState, candidate: LogPosition): boolean {
  const { mustReach } = state;
  return (
    isAtLeastAsAdvanced(candidate, lastOf(state)) && (mustReach === null || isAtLeastAsAdvanced(candidate, mustReach))
  );
}

/** Answers whether a vote would be granted; refused if a leader was heard from recently (dissertation §4.2.3, §9.6). */
export function hearPreVoteRequest(
  step: RaftStep,
  from: NodeId,
  { term, attempt, lastIndex, lastTerm }: PreVoteRequested,
  { electionTimeout }: Pick<RaftOptions, 'electionTimeout'>,
  nowUs: Micros,
): void {
  const { state } = step;
  const hearsLeader = state.leader !== null && nowUs - state.heardLeaderUs < electionTimeout;
  const granted =
    state.standing !== 'leader' && !hearsLeader && term > state.term && mayLead(state, { lastIndex, lastTerm });
  say(step, from, { kind: 'PreVoteAnswered', term, attempt, currentTerm: state.term, granted });
}

export function hearPreVote(step: RaftStep, from: NodeId, { term, attempt, granted }: PreVoteAnswered): void {
  const { state } = step;
  if (state.standing !== 'asking' || attempt !== state.attempt || term !== state.term + 1 || !granted) return;
  change(step, { grantedBy: inIdOrder(new Set([...state.grantedBy, from])) });
  if (isQuorum(state, step.state.grantedBy) && mayStand(step.state)) standForElection(step);
}

/** Figure 2, Candidates 1: increment currentTerm, vote for self; requests follow once both are on disk. */
export function standForElection(step: RaftStep): void {
  enterTerm(step, step.state.term + 1, step.state.self, 'candidate');
  step.heard = true;
}

/** RequestVote RPC. */
export function hearVoteRequest(step: RaftStep, from: NodeId, { term, lastIndex, lastTerm }: VoteRequested): void {
  const { state } = step;
  const deserved = mayLead(state, { lastIndex, lastTerm });
  if (term > state.term) {
    enterTerm(step, term, deserved ? from : null);
  } else if (term === state.term && state.votedFor === null && deserved) {
    // Receiver 2: if votedFor is null and candidate's log is at least as up-to-date, grant vote.
    change(step, { votedFor: from });
    storeVote(step);
  }
  // Receiver 1: reply false if term < currentTerm. A vote that was granted before is granted again.
  if (term < state.term || step.state.votedFor !== from) {
    say(step, from, { kind: 'VoteAnswered', term: step.state.term, granted: false, crashVector: state.crashVector });
    return;
  }
  step.heard = true;
  change(step, { voteOwed: from });
  payVote(step);
}

/** Sends the granted vote that a candidate waits for, once it is on disk. */
function payVote(step: RaftStep): void {
  const { voteOwed, term, crashVector } = step.state;
  if (voteOwed === null || !voteIsStored(step.state)) return;
  change(step, { voteOwed: null });
  note(step, 'vote-granted', { term, candidate: voteOwed });
  say(step, voteOwed, { kind: 'VoteAnswered', term, granted: true, crashVector });
}

/** Term and vote are on disk: a granted vote may be sent, and a candidate may request votes. */
export function takeStoredVote(step: RaftStep, nowUs: Micros): void {
  payVote(step);
  const { standing, self, term, grantedBy } = step.state;
  if (standing !== 'candidate' || grantedBy.includes(self)) return;
  note(step, 'vote-granted', { term, candidate: self });
  countVote(step, self, nowUs);
  if (step.state.standing === 'candidate') sayToOthers(step, { kind: 'VoteRequested', term, ...lastOf(step.state) });
}

export function hearVote(step: RaftStep, from: NodeId, { term, granted }: VoteAnswered, nowUs: Micros): void {
  if (step.state.standing === 'candidate' && term === step.state.term && granted) countVote(step, from, nowUs);
}

/** Candidates 2: if votes received from majority of servers, become leader. */
function countVote(step: RaftStep, from: NodeId, nowUs: Micros): void {
  const { grantedBy } = step.state;
  change(step, { grantedBy: inIdOrder(new Set([...grantedBy, from])) });
  if (isQuorum(step.state, step.state.grantedBy)) lead(step, nowUs);
}

/**
 * Becomes leader and appends a no-op entry, whose commit also commits all earlier entries (§8). The entry is sent once
 * it is on disk; until then the user's announcement, or else the next heartbeat, identifies the leader (Leaders 1).
 * Entries that the member never verified are not part of its log.
 */
function lead(step: RaftStep, nowUs: Micros): void {
  const { term, grantedBy, self } = step.state;
  const last = verifiedIndex(step.state);
  const nextIndex = storedIndex(step.state) + 1;
  change(step, {
    standing: 'leader',
    leader: self,
    grantedBy: [],
    log: step.state.log.filter(({ index }) => index <= last),
    followers: step.state.followers.map(({ node }) => ({
      node,
      nextIndex,
      matchIndex: 0,
      answeredUs: nowUs,
      repairSequence: 0,
    })),
  });
  note(step, 'leader-elected', { term, votes: grantedBy, ...observedMembers(step.state) });
  appendEntry(step, step.contents.nothing);
}
