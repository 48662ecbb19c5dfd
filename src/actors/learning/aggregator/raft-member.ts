/**
 * Connects the aggregator to Raft (protocols/learning/round-commit): passes it messages, timers and saves, and acts on
 * the entries that it commits. An entry's `decree` is its command, and its `evidence` lets members recompute its model.
 *
 * An entry is applied in the step that commits it: the ledger advances, the next round opens, and a checkpoint is taken
 * if one is due.
 */
import { buggify } from '../../../kernel/node/buggify.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { namePersonalScore } from '../../../ml/training/personal-scores.ts';
import { needsTrainerOutputs } from '../../../protocols/learning/learner/observations.ts';
import { defined, serverStateOf, type ServerState } from '../../../protocols/learning/round-commit/carried.ts';
import {
  askStandings,
  electionTimedOut,
  giveUpLead,
  heartbeatDue,
  isRoundCommitKind,
  offerEvidence,
  proposeLogCommand,
  receive,
  restoreMember,
  saveAgain,
  saveCheckpoint,
  takeSaved,
  takeSaveFailed,
  type CommitteeEntry,
  type CommitteeOutcome,
} from '../../../protocols/learning/round-commit/committee.ts';
import { applyEntry, changedWorkers } from '../../../protocols/learning/round-commit/ledger.ts';
import type {
  CheckpointState,
  LogCommand,
  MergeEvidence,
  RoundCommitMessage,
} from '../../../protocols/learning/round-commit/messages.ts';
import { workersPerCheckpointMax } from '../../../protocols/learning/round-commit/sizes.ts';
import { committedAfter, entriesAfter, heldIndex } from '../../../protocols/raft/rules.ts';
import { reportEvaluation } from './assessing.ts';
import { openNextRound, reassignWorkers } from './assigning-workers.ts';
import {
  hasAllRounds,
  hasLargeModel,
  isLargeTraining,
  leads,
  seat,
  type AggregatorArguments,
  type AggregatorContext,
} from './context.ts';
import { fetchUpdates, releaseOldUpdates } from './fetching-updates.ts';
import { ledgerLags, storeListResult, readCheckpointList, readCohort, writeCheckpointList } from './list-tasks.ts';
import { beginLeading, endLeading, followMembers, recordMemberHeartbeat, prepareNextRound } from './serving-members.ts';
import {
  observeCommittedEvaluation,
  warnOfMissedReports,
  warnOfMissedUpdates,
  announceSiteRequest,
} from './site-requests.ts';
import { storeRaftOutcome, type AggregatorStep, type EventOf } from './step.ts';

/** The sum of a round's updates stays in the log until the next checkpoint if it is smaller than this. */
const heldTotalBytesMax = 4 * 1024 * 1024;

/** Stores the outcome of a Raft step, and acts on changes of the leader or members and on new commits. */
export function applyRaftOutcome(step: AggregatorStep, outcome: CommitteeOutcome): void {
  const before = step.state;
  storeRaftOutcome(step, outcome);
  followLeadership(step, before);
  if (step.state.agreement.members !== before.agreement.members) followMembers(step);
  followCommits(step, before);
}

/** Applies committed entries to the ledger, then updates the served workers and the open round to match. */
function followCommits(step: AggregatorStep, before: AggregatorContext): void {
  applyCommittedEntries(step);
  readCohort(step);
  reassignWorkers(step, before);
  // If nothing changed, this only resends overdue messages, which a large training leaves to heartbeats and to
  // the periodic check.
  const { ledger, workers } = step.state;
  if (!isLargeTraining(before) || ledger !== before.ledger || workers !== before.workers) openNextRound(step);
  announceSiteRequest(step);
  fetchUpdates(step);
}

/** Begins or ends this member's work as the leader, if a Raft step has changed its role. */
function followLeadership(step: AggregatorStep, before: AggregatorContext): void {
  const { leader, self } = step.state.agreement;
  if (leader !== null && leader !== self && leader !== before.lastLeader) step.set({ lastLeader: leader });
  const wasLeader = leads(before);
  const isLeader = leads(step.state);
  if (wasLeader && isLeader && before.agreement.term === step.state.agreement.term) return;
  if (wasLeader) endLeading(step);
  if (!isLeader) return;
  // A new leader may lack the evidence for entries of earlier leaders, so it offers their models in its place.
  let { agreement } = step.state;
  for (const entry of agreement.log) {
    const { index, model, evidence } = entry;
    if (model !== null && evidence === null) {
      agreement = offerEvidence(agreement, index, { kind: 'model', model, ...serverStateOf(entry) });
    }
  }
  step.set({ agreement });
  beginLeading(step);
}

/** Applies newly committed entries in order. */
function applyCommittedEntries(step: AggregatorStep): void {
  const { checkpoint } = step.state.agreement;
  if (ledgerLags(step.state)) {
    if (checkpoint.list !== undefined) return readCheckpointList(step);
    step.set({ ledger: checkpoint });
  }
  for (const entry of committedAfter(step.state.agreement, step.state.ledger.index)) applyCommittedEntry(step, entry);
}

function applyCommittedEntry(step: AggregatorStep, entry: CommitteeEntry): void {
  const before = step.state.ledger;
  const ledger = applyEntry(before, entry);
  step.set({ ledger });
  observeClosedRound(step, entry, before);
  observeWorkerChanges(step, before);
  // An entry of an earlier term was proposed before the present requests, so no site has been late for it.
  const isOfThisTerm = entry.term === step.state.agreement.term;
  if (ledger.evaluation !== before.evaluation) {
    observeCommittedEvaluation(step);
    if (isOfThisTerm) warnOfMissedReports(step);
  }
  if (entry.decree.kind === 'roundClosed' && ledger.round > before.round) {
    if (isOfThisTerm) warnOfMissedUpdates(step);
    finishRound(step);
  }
  releaseTotal(step, entry);
}

/**
 * Frees the large sum in a committed entry's evidence. The entry is sent with its model from now on, and a late claim
 * is compared only with the digests of the updates.
 */
function releaseTotal(step: AggregatorStep, { index, evidence }: CommitteeEntry): void {
  if (evidence?.kind !== 'sums' || evidence.total.bytes < heldTotalBytesMax) return;
  step.set({
    agreement: offerEvidence(step.state.agreement, index, { kind: 'updates', updates: evidence.counted }),
  });
}

function observeClosedRound(step: AggregatorStep, { term, decree }: CommitteeEntry, before: CheckpointState): void {
  if (decree.kind !== 'roundClosed' || decree.round !== before.round + 1) return;
  const { round, attendance, admitted, model, evaluation } = decree;
  const optional = defined({ selected: before.selection?.count, carried: step.state.ledger.carried });
  step.observe('round-closed', {
    round,
    term,
    attendance,
    admitted,
    weights: model.digest,
    ...optional,
    ...namePersonalScore(decree.personal),
  });
  if (evaluation === undefined || !leads(step.state)) return;
  // The committed evaluation has only a loss and an accuracy. If the result also needs the outputs of a trainer, the
  // last model is not marked as evaluated, so that the leader evaluates it once more.
  if (needsTrainerOutputs(step.state.options) && hasAllRounds(step.state)) return;
  step.set({ evaluated: round });
  reportEvaluation(step, round, evaluation);
}

/** Emits an observation for each worker that was admitted or removed. */
function observeWorkerChanges(step: AggregatorStep, before: CheckpointState): void {
  const { ledger } = step.state;
  if (ledger.workers === before.workers) return;
  for (const { worker, removed } of changedWorkers(before, ledger)) {
    if (removed === '') step.observe('worker-admitted', { worker });
    else step.observe('worker-removed', { worker, reason: removed });
  }
}

/** After a round is committed, releases old updates, takes a checkpoint if due, and prepares the next round. */
function finishRound(step: AggregatorStep): void {
  releaseOldUpdates(step);
  const { ledger, agreement, committee } = step.state;
  // The log holds the model of each round since the last checkpoint, so a large model needs a checkpoint every round.
  const roundsPerCheckpoint = hasLargeModel(step.state) ? 1 : committee.checkpointEvery;
  const isCheckpointDue = ledger.round % roundsPerCheckpoint === 0 || buggify(step.dice, 'checkpoint each round');
  if (isCheckpointDue && agreement.savingCheckpoint === null) {
    if (isLargeTraining(step.state) || ledger.workers.length > workersPerCheckpointMax) writeCheckpointList(step);
    else storeRaftOutcome(step, saveCheckpoint(agreement, ledger));
  }
  if (leads(step.state)) prepareNextRound(step);
}

/** What a log entry holds besides its command, if that command sets a new model. */
interface ProposedModel {
  readonly model?: BlobRef | null;
  /** The inputs from which the other members recompute the model. */
  readonly evidence?: MergeEvidence | null;
  /** The state of the strategy's server that goes with the model. */
  readonly server?: ServerState;
}

/** Proposes a command, while this member leads. */
export function proposeCommand(
  step: AggregatorStep,
  command: LogCommand,
  { model = null, evidence = null, server = {} }: ProposedModel = {},
): void {
  applyRaftOutcome(step, proposeLogCommand(step.state.agreement, command, evidence, model, server));
}

/** Whether a command that matches is in the log and not applied yet. */
export function isProposed(
  { agreement, ledger }: AggregatorContext,
  matches: (command: LogCommand) => boolean,
): boolean {
  return entriesAfter(agreement, ledger.index, heldIndex(agreement)).some(({ decree }) => matches(decree));
}

// Actions of the chart.

/** Restores the Raft member from disk. */
function restoreRaftState(step: AggregatorStep, { records, damaged, isDiskUnused }: EventOf<'restored'>): void {
  const { agreement, committee } = step.state;
  applyRaftOutcome(step, restoreMember(agreement, records, damaged, { ...committee, isDiskUnused }, step.mono));
}

/** Passes a message of another member to Raft. */
function receiveRaftMessage(step: AggregatorStep, { from, type, message }: EventOf<RoundCommitMessage['kind']>): void {
  const { agreement, committee } = step.state;
  recordMemberHeartbeat(step, from, type);
  applyRaftOutcome(step, receive(agreement, from, message, committee, step.mono));
}

/** Starts an election, unless this member has just handed over its lead (bypassing-members.ts). */
function standForElection(step: AggregatorStep): void {
  const { agreement, abstainsUntilUs = 0 } = step.state;
  if (step.mono >= abstainsUntilUs) applyRaftOutcome(step, electionTimedOut(agreement));
}

/** Asks the other members for their terms and logs, which a member that may have lost its records needs to rejoin. */
function requestRecoveryState(step: AggregatorStep): void {
  applyRaftOutcome(step, askStandings(step.state.agreement));
}

/** The chance per heartbeat that a leader steps down under buggify. It is low because heartbeats are frequent. */
const stepDownChance = 0.01;

/** Sends the leader's Raft heartbeats. */
function sendLeaderHeartbeats(step: AggregatorStep): void {
  if (buggify(step.dice, 'lead given up', stepDownChance)) {
    return applyRaftOutcome(step, giveUpLead(step.state.agreement, 'buggify'));
  }
  const { agreement, committee } = step.state;
  applyRaftOutcome(step, heartbeatDue(agreement, committee, step.mono));
}

/** Tells Raft that one of its records has reached the disk. */
function confirmRaftSave(step: AggregatorStep, { key, ticket }: EventOf<'saved'>): void {
  applyRaftOutcome(step, takeSaved(step.state.agreement, key, ticket, step.mono));
}

/** A task has written or read a list of workers, so entries that waited for the list can be applied. */
function applyListResult(step: AggregatorStep, { key, result }: EventOf<'computed'>): void {
  const before = step.state;
  storeListResult(step, key, result);
  followCommits(step, before);
}

function recordFailedSave(step: AggregatorStep, { key, ticket }: EventOf<'saveFailed'>): void {
  step.set({ failedSaves: step.state.failedSaves + 1 });
  applyRaftOutcome(step, takeSaveFailed(step.state.agreement, key, ticket));
}

function retryFailedSaves(step: AggregatorStep): void {
  applyRaftOutcome(step, saveAgain(step.state.agreement));
}

// Guards of the chart.

export const { stands, isCommitteeSave } = seat;

/** Whether a message of the committee restarts the election timer (the Raft paper, Figure 2). */
export const restartsElectionWait = ({ context, event }: AggregatorArguments): boolean => {
  if (!('from' in event) || !isRoundCommitKind(event.type)) return false;
  const { agreement, committee } = context;
  return receive(agreement, event.from, event.message as RoundCommitMessage, committee, event.mono).heard === true;
};

/** The actions of this file. Most keys are the names that the regions of ../../raft/seat.ts expect of every role. */
export const raftHandlers = {
  restoreSeat: restoreRaftState,
  hearCommittee: receiveRaftMessage,
  standForElection,
  askWhereAllStand: requestRecoveryState,
  beatAsLeader: sendLeaderHeartbeats,
  confirmRaftSave,
  applyListResult,
  noteFailedSave: recordFailedSave,
  tryToSaveAgain: retryFailedSaves,
};
