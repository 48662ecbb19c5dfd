import { record } from '../../../authoring/actors/define.ts';
/**
 * An aggregator as a member of the committee: what it receives, saves and proposes there, and what it does once an
 * entry is committed.
 *
 * The protocol itself is protocols/learning/round-commit. Everything committed in a step is applied in that step: the
 * ledger advances, rounds open, checkpoints are taken.
 */
import { buggify } from '../../../kernel/node/buggify.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { defined, serverStateOf, type ServerState } from '../../../protocols/learning/round-commit/carried.ts';
import {
  askStandings,
  electionTimedOut,
  giveUpLead,
  heartbeatDue,
  isRoundCommitKind,
  offerEvidence,
  propose,
  receive,
  restoreMember,
  saveAgain,
  saveCheckpoint,
  takeSaved,
  takeSaveFailed,
  type HeldEntry,
  type Outcome,
} from '../../../protocols/learning/round-commit/committee.ts';
import { applyEntry, changedWorkers } from '../../../protocols/learning/round-commit/ledger.ts';
import type {
  CheckpointState,
  LogCommand,
  Evidence,
  RoundCommitMessage,
} from '../../../protocols/learning/round-commit/messages.ts';
import { workersPerCheckpointMax } from '../../../protocols/learning/round-commit/sizes.ts';
import { committedAfter, entriesAfter, heldIndex } from '../../../protocols/raft/rules.ts';
import { reportEvaluation } from './assessing.ts';
import {
  adopt,
  hasLargeModel,
  isLarge,
  leads,
  patch,
  seat,
  step,
  type AggregatorArguments,
  type AggregatorContext,
  type Draft,
} from './context.ts';
import { openNextRound, redivide } from './dividing.ts';
import { fetchUpdates, letGoOfUpdates } from './exchanging.ts';
import { beginLeading, endLeading, followMembers, hearMember, leadOn } from './leadership.ts';
import { ledgerLags, placeList, readCheckpoint, readCohort, writeCheckpoint } from './listing.ts';
import { noteEvaluation, noteMissedUpdates, runErrand } from './site-errands.ts';

/** Smaller totals stay in the log until the next checkpoint. */
const heldTotalBytesMax = 4 * 1024 * 1024;

/** Adopts the outcome of a Raft step, then handles leadership changes and newly committed entries. */
export function settle(draft: Draft, outcome: Outcome): void {
  const before = draft.context;
  adopt(draft, outcome);
  followLeadership(draft, before);
  if (draft.context.agreement.members !== before.agreement.members) followMembers(draft);
  followDecided(draft, before);
}

/** Applies committed entries to the ledger, then updates the served workers and the open round to match. */
function followDecided(draft: Draft, before: AggregatorContext): void {
  applyDecided(draft);
  readCohort(draft);
  redivide(draft, before);
  // If nothing changed, this only resends overdue messages, which a large training leaves to heartbeats and to
  // `lookAround`.
  const { ledger, workers } = draft.context;
  if (!isLarge(before) || ledger !== before.ledger || workers !== before.workers) openNextRound(draft);
  runErrand(draft);
  fetchUpdates(draft);
}

function followLeadership(draft: Draft, before: AggregatorContext): void {
  const { leader, self } = draft.context.agreement;
  if (leader !== null && leader !== self && leader !== before.ledBy) patch(draft, { ledBy: leader });
  const led = leads(before);
  const now = leads(draft.context);
  const sameTerm = before.agreement.term === draft.context.agreement.term;
  if (led && (!now || !sameTerm)) endLeading(draft);
  if (!now || (led && sameTerm)) return;
  // This member can send others every model that it holds, also those that other members proposed.
  let { agreement } = draft.context;
  for (const entry of agreement.log) {
    const { index, model, evidence } = entry;
    if (model !== null && evidence === null) {
      agreement = offerEvidence(agreement, index, { kind: 'model', model, ...serverStateOf(entry) });
    }
  }
  patch(draft, { agreement });
  beginLeading(draft);
}

/** Applies newly committed entries in order. */
function applyDecided(draft: Draft): void {
  const { checkpoint } = draft.context.agreement;
  if (ledgerLags(draft.context)) {
    if (checkpoint.list !== undefined) return readCheckpoint(draft);
    patch(draft, { ledger: checkpoint });
  }
  for (const entry of committedAfter(draft.context.agreement, draft.context.ledger.index)) applyOne(draft, entry);
}

function applyOne(draft: Draft, entry: HeldEntry): void {
  const before = draft.context.ledger;
  const ledger = applyEntry(before, entry);
  patch(draft, { ledger });
  recordDecided(draft, entry, before);
  recordWorkers(draft, before);
  if (ledger.evaluation !== before.evaluation) noteEvaluation(draft);
  if (entry.decree.kind === 'roundClosed' && ledger.round > before.round) closeRound(draft);
  letGoOfTotal(draft, entry);
}

/** A committed entry is sent with its model, and late claims are compared only with the names of its updates. */
function letGoOfTotal(draft: Draft, { index, evidence }: HeldEntry): void {
  if (evidence?.kind !== 'sums' || evidence.total.bytes < heldTotalBytesMax) return;
  patch(draft, {
    agreement: offerEvidence(draft.context.agreement, index, { kind: 'updates', updates: evidence.counted }),
  });
}

function recordDecided(draft: Draft, { decree }: HeldEntry, before: CheckpointState): void {
  if (decree.kind !== 'roundClosed' || decree.round !== before.round + 1) return;
  const { round, attendance, admitted, model, evaluation } = decree;
  const beside = defined({ selected: before.selection?.count, carried: draft.context.ledger.carried });
  draft.commands.push(record('round-closed', { round, attendance, admitted, weights: model.digest, ...beside }));
  if (evaluation === undefined || !leads(draft.context)) return;
  patch(draft, { evaluated: round });
  reportEvaluation(draft, round, evaluation);
}

/** Emits an observation for each worker that was admitted or removed. */
function recordWorkers({ commands, context }: Draft, before: CheckpointState): void {
  const { ledger } = context;
  if (ledger.workers === before.workers) return;
  for (const { worker, removed } of changedWorkers(before, ledger)) {
    commands.push(
      removed === '' ? record('worker-admitted', { worker }) : record('worker-removed', { worker, reason: removed }),
    );
  }
}

/**
 * After a round is committed: releases old updates, takes a checkpoint if one is due, and prepares a leader for the
 * next round.
 */
function closeRound(draft: Draft): void {
  noteMissedUpdates(draft);
  letGoOfUpdates(draft);
  const { ledger, agreement, committee } = draft.context;
  // The log holds the model of each round since the last checkpoint.
  const every = hasLargeModel(draft.context) ? 1 : committee.checkpointEvery;
  const isTime = ledger.round % every === 0 || buggify(draft.dice, 'checkpoint each round');
  if (isTime && agreement.savingCheckpoint === null) {
    if (isLarge(draft.context) || ledger.workers.length > workersPerCheckpointMax) writeCheckpoint(draft);
    else adopt(draft, saveCheckpoint(agreement, ledger));
  }
  if (leads(draft.context)) leadOn(draft);
}

/** Proposes a command, while this member leads. */
export function proposeCommand(
  draft: Draft,
  decree: LogCommand,
  evidence: Evidence | null = null,
  model: BlobRef | null = null,
  server: ServerState = {},
): void {
  settle(draft, propose(draft.context.agreement, decree, evidence, model, server));
}

/** Whether a command that matches is in the log and not applied yet. */
export function isProposed(
  { agreement, ledger }: AggregatorContext,
  matches: (decree: LogCommand) => boolean,
): boolean {
  return entriesAfter(agreement, ledger.index, heldIndex(agreement)).some(({ decree }) => matches(decree));
}

// Actions of the chart.

/** Restores the Raft member from disk. */
export const restoreSeat = step((draft, event) => {
  if (event.type !== 'restored') return;
  const { agreement, committee } = draft.context;
  const { records, damaged, isDiskUnused } = event;
  settle(draft, restoreMember(agreement, records, damaged, { ...committee, isDiskUnused }, draft.nowUs));
});

/** A message of another member. */
export const hearCommittee = step((draft, event) => {
  if (!('from' in event)) return;
  const { agreement, committee } = draft.context;
  hearMember(draft, event.from, event.type);
  settle(draft, receive(agreement, event.from, event.message as RoundCommitMessage, committee, draft.nowUs));
});

export const standForElection = step((draft) => {
  const { agreement, abstainsUntilUs = 0 } = draft.context;
  if (draft.nowUs >= abstainsUntilUs) settle(draft, electionTimedOut(agreement));
});
export const askWhereAllStand = step((draft) => settle(draft, askStandings(draft.context.agreement)));

/** The probability per heartbeat. Heartbeats are frequent, so it is low to keep stepping down rare. */
const givingUpChance = 0.01;

export const beatAsLeader = step((draft) => {
  if (buggify(draft.dice, 'lead given up', givingUpChance)) {
    return settle(draft, giveUpLead(draft.context.agreement, 'buggify'));
  }
  const { agreement, committee } = draft.context;
  settle(draft, heartbeatDue(agreement, committee, draft.nowUs));
});

export const takeSave = step((draft, event) => {
  if (event.type !== 'saved') return;
  settle(draft, takeSaved(draft.context.agreement, event.key, event.ticket, draft.nowUs));
});

/** A list of workers was written or read. */
export const takeList = step((draft, event) => {
  if (event.type !== 'computed') return;
  const before = draft.context;
  placeList(draft, event.key, event.result);
  followDecided(draft, before);
});

export const noteFailedSave = step((draft, event) => {
  if (event.type !== 'saveFailed') return;
  patch(draft, { failedSaves: draft.context.failedSaves + 1 });
  settle(draft, takeSaveFailed(draft.context.agreement, event.key, event.ticket));
});

export const tryToSaveAgain = step((draft) => settle(draft, saveAgain(draft.context.agreement)));

// Guards of the chart.

export const { stands, isCommitteeSave } = seat;

/** Whether a message of the committee restarts the election timer (Figure 2, Followers). */
export const restartsElectionWait = ({ context, event }: AggregatorArguments): boolean => {
  if (!('from' in event) || !isRoundCommitKind(event.type)) return false;
  const { agreement, committee } = context;
  return receive(agreement, event.from, event.message as RoundCommitMessage, committee, event.mono).heard === true;
};
