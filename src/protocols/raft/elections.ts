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
import { enterTerm } from './terms.ts';
import { change, note, say, sayToOthers, type Turn } from './turn.ts';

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
export function electionTimedOut(turn: Turn): void {
  const { state } = turn;
  if (state.standing === 'leader' || state.standing === 'returning') return;
  if (!mayStand(state)) return change(turn, { leader: null });
  const attempt = state.attempt + 1;
  change(turn, { standing: 'asking', leader: null, attempt, grantedBy: [state.self] });
  if (isQuorum(state, [state.self])) return standForElection(turn);
  sayToOthers(turn, { kind: 'PreVoteRequested', term: state.term + 1, attempt, ...lastOf(state) });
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
  turn: Turn,
  from: NodeId,
  { term, attempt, lastIndex, lastTerm }: PreVoteRequested,
  { electionTimeout }: Pick<RaftOptions, 'electionTimeout'>,
  nowUs: Micros,
): void {
  const { state } = turn;
  const hearsLeader = state.leader !== null && nowUs - state.heardLeaderUs < electionTimeout;
  const granted =
    state.standing !== 'leader' && !hearsLeader && term > state.term && mayLead(state, { lastIndex, lastTerm });
  say(turn, from, { kind: 'PreVoteAnswered', term, attempt, currentTerm: state.term, granted });
}

export function hearPreVote(turn: Turn, from: NodeId, { term, attempt, granted }: PreVoteAnswered): void {
  const { state } = turn;
  if (state.standing !== 'asking' || attempt !== state.attempt || term !== state.term + 1 || !granted) return;
  change(turn, { grantedBy: inIdOrder(new Set([...state.grantedBy, from])) });
  if (isQuorum(state, turn.state.grantedBy) && mayStand(turn.state)) standForElection(turn);
}

/** Figure 2, Candidates 1: increment currentTerm, vote for self; requests follow once both are on disk. */
export function standForElection(turn: Turn): void {
  enterTerm(turn, turn.state.term + 1, turn.state.self, 'candidate');
  turn.heard = true;
}

/** RequestVote RPC. */
export function hearVoteRequest(turn: Turn, from: NodeId, { term, lastIndex, lastTerm }: VoteRequested): void {
  const { state } = turn;
  const deserved = mayLead(state, { lastIndex, lastTerm });
  if (term > state.term) {
    enterTerm(turn, term, deserved ? from : null);
  } else if (term === state.term && state.votedFor === null && deserved) {
    // Receiver 2: if votedFor is null and candidate's log is at least as up-to-date, grant vote.
    change(turn, { votedFor: from });
    storeVote(turn);
  }
  // Receiver 1: reply false if term < currentTerm. A vote that was granted before is granted again.
  if (term < state.term || turn.state.votedFor !== from) {
    say(turn, from, { kind: 'VoteAnswered', term: turn.state.term, granted: false, crashVector: state.crashVector });
    return;
  }
  turn.heard = true;
  change(turn, { voteOwed: from });
  payVote(turn);
}

/** Sends the granted vote that a candidate waits for, once it is on disk. */
function payVote(turn: Turn): void {
  const { voteOwed, term, crashVector } = turn.state;
  if (voteOwed === null || !voteIsStored(turn.state)) return;
  change(turn, { voteOwed: null });
  note(turn, 'vote-granted', { term, candidate: voteOwed });
  say(turn, voteOwed, { kind: 'VoteAnswered', term, granted: true, crashVector });
}

/** Term and vote are on disk: a granted vote may be sent, and a candidate may request votes. */
export function takeStoredVote(turn: Turn, nowUs: Micros): void {
  payVote(turn);
  const { standing, self, term, grantedBy } = turn.state;
  if (standing !== 'candidate' || grantedBy.includes(self)) return;
  note(turn, 'vote-granted', { term, candidate: self });
  countVote(turn, self, nowUs);
  if (turn.state.standing === 'candidate') sayToOthers(turn, { kind: 'VoteRequested', term, ...lastOf(turn.state) });
}

export function hearVote(turn: Turn, from: NodeId, { term, granted }: VoteAnswered, nowUs: Micros): void {
  if (turn.state.standing === 'candidate' && term === turn.state.term && granted) countVote(turn, from, nowUs);
}

/** Candidates 2: if votes received from majority of servers, become leader. */
function countVote(turn: Turn, from: NodeId, nowUs: Micros): void {
  const { grantedBy } = turn.state;
  change(turn, { grantedBy: inIdOrder(new Set([...grantedBy, from])) });
  if (isQuorum(turn.state, turn.state.grantedBy)) lead(turn, nowUs);
}

/**
 * Becomes leader and appends a no-op entry, whose commit also commits all earlier entries (§8). The entry is sent once
 * it is on disk; until then the user's announcement, or else the next heartbeat, identifies the leader (Leaders 1).
 * Entries that the member never verified are not part of its log.
 */
function lead(turn: Turn, nowUs: Micros): void {
  const { term, grantedBy, self } = turn.state;
  const last = verifiedIndex(turn.state);
  const nextIndex = storedIndex(turn.state) + 1;
  change(turn, {
    standing: 'leader',
    leader: self,
    grantedBy: [],
    log: turn.state.log.filter(({ index }) => index <= last),
    followers: turn.state.followers.map(({ node }) => ({
      node,
      nextIndex,
      matchIndex: 0,
      answeredUs: nowUs,
      repairSequence: 0,
    })),
  });
  note(turn, 'leader-elected', { term, votes: grantedBy, ...observedMembers(turn.state) });
  appendEntry(turn, turn.contents.nothing);
}
