/**
 * Raft: members that replicate one log, and go on as long as a majority of them is up.
 *
 * D. Ongaro, J. Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014, Figure 2 and
 * Figure 13. Rules of the figures are cited where they are carried out. What differs: pre-votes, a leader that resigns
 * without a majority, members that count commits for themselves, entries that wait until the user has verified them,
 * and members that recover from lost state. changing-members.ts adds and removes members.
 *
 * `raftOf` gives the inputs that a member takes: each is a pure function from a state to the next state and commands. A
 * role's chart calls them, as actors/raft/replica.ts does; `contents` says what is replicated.
 */
import { assert, unreachable } from '../../kernel/assert.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { changeMembers, wishMembers } from './changing-members.ts';
import { saveCheckpoint } from './checkpoints.ts';
import { advanceCommit } from './commitment.ts';
import { isPeer } from './configurations.ts';
import type { FieldsOf, LogContents } from './contents.ts';
import { isWellFormed, lifeIn } from './crash-vectors.ts';
import { electionTimedOut, hearPreVote, hearPreVoteRequest, hearVote, hearVoteRequest } from './elections.ts';
import { hearCheckpoint, hearEntries } from './following.ts';
import { appendEntry, giveUpLead, hearAnswer, heartbeatDue } from './leading.ts';
import { firstState, type Outcome, type RaftOptions, type RaftState } from './member.ts';
import type { EntriesStored, RaftMessage } from './messages.ts';
import { askStandings, hearStanding, hearStandingRequest, learnCrashes } from './returning.ts';
import { heldIndex, withFollower } from './rules.ts';
import { change, refuse, type RaftStep } from './step.ts';
import { restoreMember, saveAgain, takeSaved, takeSaveFailed } from './storage.ts';
import { enterTerm, watchDisk } from './terms.ts';

/**
 * All inputs of a member for a log with these contents. Times are relative to the start of the member's incarnation.
 */
export function raftOf<State extends RaftState>(contents: LogContents<State>) {
  /** Runs `write` on a new step and returns the outcome. */
  const runStep = (state: State, write: (step: RaftStep<State>) => void): Outcome<State> => {
    const step: RaftStep<State> = { state, commands: [], heard: false, contents };
    write(step);
    const { state: next, commands, heard } = step;
    // Figure 2, State: term and commit index increase monotonically. A member commits only entries that it holds.
    assert(next.term >= state.term, 'a member went back to an earlier term');
    assert(next.commitIndex >= state.commitIndex, 'a member took back what was decided');
    assert(next.commitIndex <= heldIndex(next), 'a member knows more to be decided than it holds');
    return { state: next, commands, heard };
  };
  const input =
    <Given extends readonly unknown[]>(take: (step: RaftStep, ...given: Given) => void) =>
    (state: State, ...given: Given): Outcome<State> =>
      runStep(state, (step) => take(step, ...given));
  const takeMessage = input(receive);
  let latest: { readonly given: Parameters<typeof takeMessage>; readonly outcome: Outcome<State> } | undefined;
  return {
    contents,
    turnOf: runStep,
    /** A member's state at startup, before it has read its disk. */
    firstMember: (self: NodeId, members: readonly NodeId[], life: number): State =>
      ({ ...firstState(self, members, life, contents.first), ...contents.beside }) as unknown as State,
    restoreMember: input(restoreMember),
    /**
     * Caches the last result: a chart first asks whether a message restarts the election timer, then handles the same
     * message.
     */
    receive: (...given: Parameters<typeof takeMessage>): Outcome<State> => {
      const isSame = latest !== undefined && latest.given.every((one, index) => one === given[index]);
      if (!isSame) latest = { given, outcome: takeMessage(...given) };
      return latest!.outcome;
    },
    electionTimedOut: input(electionTimedOut),
    heartbeatDue: input((step, options: RaftOptions, nowUs: Micros) => {
      heartbeatDue(step, options, nowUs);
      changeMembers(step, options, nowUs);
    }),
    wishMembers: input(wishMembers),
    askStandings: input(askStandings),
    giveUpLead: input(giveUpLead),
    /** Proposes an entry with these fields, while this member leads. */
    propose: (state: State, fields: FieldsOf<State['log'][number]>) =>
      runStep(state, (step) => {
        if (state.standing === 'leader') appendEntry(step, fields);
      }),
    saveCheckpoint: input(saveCheckpoint),
    takeSaved: input(takeSaved),
    takeSaveFailed: input(takeSaveFailed),
    saveAgain: input(saveAgain),
  };
}

/** Takes a message that `from` sent. */
function receive(step: RaftStep, from: NodeId, message: RaftMessage, options: RaftOptions, nowUs: Micros): void {
  const { state } = step;
  if (from === state.self || !isPeer(state, from)) return refuse(step, 'foreignMember', { from });
  watchDisk(step, options, nowUs);
  if ('crashVector' in message) {
    if (!isWellFormed(state, message.crashVector)) return refuse(step, 'malformedCrashVector', { from });
    // A message of a former incarnation, which its sender has forgotten.
    if (lifeIn(state, message.crashVector, from) < lifeIn(state, state.crashVector, from)) return;
    learnCrashes(step, message.crashVector);
  }
  if (step.state.standing !== 'returning') hear(step, from, message, options, nowUs);
  else if (message.kind === 'StandingRequested') hearStandingRequest(step, from, message);
  else if (message.kind === 'StandingTold') hearStanding(step, from, message);
}

/** The term that the sender is in; undefined where a message does not tell. */
function termOf(message: RaftMessage): number | undefined {
  if (message.kind === 'PreVoteAnswered') return message.currentTerm;
  // A pre-vote asks about a term that no member has entered, and a returning member may hear of any.
  const tellsNone =
    message.kind === 'PreVoteRequested' || message.kind === 'StandingRequested' || message.kind === 'StandingTold';
  return tellsNone ? undefined : message.term;
}

function hear(step: RaftStep, from: NodeId, message: RaftMessage, options: RaftOptions, nowUs: Micros): void {
  // A request for a vote enters its term together with the vote, which takes one save instead of two.
  if (message.kind === 'VoteRequested') return hearVoteRequest(step, from, message);
  // Figure 2, All Servers 2: if the message contains term T > currentTerm, set currentTerm = T.
  const term = termOf(message);
  if (term !== undefined && term > step.state.term) enterTerm(step, term, null);
  switch (message.kind) {
    case 'PreVoteRequested':
      return hearPreVoteRequest(step, from, message, options, nowUs);
    case 'PreVoteAnswered':
      return hearPreVote(step, from, message);
    case 'VoteAnswered':
      return hearVote(step, from, message, nowUs);
    case 'EntriesAppended':
      return hearEntries(step, from, message, nowUs);
    case 'CheckpointSent':
      return hearCheckpoint(step, from, message, nowUs);
    case 'EntriesAnswered':
      return hearAnswer(step, from, message, nowUs);
    case 'EntriesStored':
      return hearStored(step, from, message);
    case 'StandingRequested':
      return hearStandingRequest(step, from, message);
    case 'StandingTold':
      return;
    default:
      return unreachable(message, 'kind of message');
  }
}

/** Another follower stored entries of this term. */
function hearStored(step: RaftStep, from: NodeId, { term, index }: EntriesStored): void {
  const { standing, followers } = step.state;
  if (term !== step.state.term || standing === 'leader') return;
  const matchIndex = Math.max(index, followers.find(({ node }) => node === from)?.matchIndex ?? 0);
  change(step, { followers: withFollower(followers, from, { matchIndex }) });
  advanceCommit(step);
}
