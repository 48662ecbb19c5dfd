/**
 * A member of the committee: a Raft member whose log entries hold commands.
 *
 * An entry that names a model is saved and acknowledged only after the application has recomputed that model from the
 * evidence that came with it. A leader also announces which members serve workers.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { accept, acceptPlain, advanceCommit, replaceEntry } from '../../raft/commitment.ts';
import type { FieldsOf, LogContents } from '../../raft/contents.ts';
import { sendToAll } from '../../raft/leading.ts';
import type { HeldEntry as RaftEntry, Outcome as RaftOutcome, RaftState } from '../../raft/member.ts';
import { raftOf } from '../../raft/raft.ts';
import { firstUnverified } from '../../raft/rules.ts';
import { change, note } from '../../raft/step.ts';
import { spendingOf } from '../private-training/spending.ts';
import { defined, serverStateOf, type ServerState } from './carried.ts';
import { firstLedger, splitWorkersIntoRecords, workersIn } from './ledger.ts';
import {
  namesModel,
  roundCommitMessages,
  type Bulletin,
  type CheckpointState,
  type LogCommand,
  type EntriesAppended,
  type SentEntry,
  type MergeEvidence,
} from './messages.ts';

/** An entry of the log as one member holds it; the strategy's state comes with the model. */
export type CommitteeEntry = RaftEntry &
  SentEntry &
  ServerState & {
    /** The inputs for recomputing the entry's model; null if none are needed or none were received. */
    readonly evidence: MergeEvidence | null;
    /** The model that the entry names, once this member holds it; null for entries that name none. */
    readonly model: BlobRef | null;
    /** Whether this member recomputed it and found something else; it is never verified then. */
    readonly disputed: boolean;
  };

export type RoundCommitState = RaftState<CommitteeEntry, CheckpointState> & { readonly bulletin: Bulletin };
export type CommitteeOutcome = RaftOutcome<RoundCommitState>;

const fieldsOf = (
  decree: LogCommand,
  evidence: MergeEvidence | null,
  model: BlobRef | null,
  server: ServerState = {},
): FieldsOf<CommitteeEntry> => ({ decree, evidence, model, disputed: false, ...serverStateOf(server) });

/**
 * The evidence sent with an entry, or the model itself if the evidence is gone or the entry is committed. Committed
 * entries need no recomputation, and sending only models keeps frames small for a member that lags far behind.
 */
function evidenceOf(entry: CommitteeEntry, commitIndex: number): EntriesAppended['evidence'] {
  const { index, decree, evidence, model } = entry;
  if (evidence !== null && (index > commitIndex || model === null)) return [{ index, evidence: asSent(evidence) }];
  return namesModel(decree) && model !== null
    ? [{ index, evidence: { kind: 'model', model, ...serverStateOf(entry) } }]
    : [];
}

/** Evidence without the rows that its lists hold. */
function asSent(evidence: MergeEvidence): MergeEvidence {
  if (evidence.kind === 'model' || evidence.kind === 'totals' || evidence.lists === undefined) return evidence;
  const { lists } = evidence;
  if (evidence.kind === 'updates') return { kind: 'updates', updates: [], lists };
  const { total, samples, parts } = evidence;
  return { kind: 'sums', total, samples, parts, counted: [], lists };
}

export const committeeLog: LogContents<RoundCommitState> = {
  beside: { bulletin: { version: 0, serving: [] } },
  first: firstLedger(),
  nothing: fieldsOf({ kind: 'termBegun' }, null, null),

  sent: ({ decree }) => ({ decree }),
  saved: (entry) => ({ decree: entry.decree, model: entry.model, ...serverStateOf(entry) }),
  received(entry, frame, held) {
    const { index, decree } = entry as SentEntry;
    const brought = (frame as EntriesAppended).evidence.find((one) => one.index === index)?.evidence ?? null;
    return held === undefined ? fieldsOf(decree, brought, null) : { evidence: held.evidence ?? brought };
  },
  restored(record) {
    const entry = record as unknown as CommitteeEntry;
    return fieldsOf(entry.decree, null, entry.model, entry);
  },
  mustVerify: ({ decree }) => namesModel(decree),

  announced: ({ bulletin }) => ({ bulletin }),
  sentWith: (entries, commitIndex) => ({
    evidence: entries.length === 0 ? [] : entries.flatMap((entry) => evidenceOf(entry, commitIndex)),
  }),
  heard({ leader, bulletin: known }, from, frame) {
    const { bulletin } = frame as EntriesAppended;
    // A heartbeat can overtake earlier frames, which then arrive with an older list of serving members.
    return { bulletin: leader === from && known.version > bulletin.version ? known : bulletin };
  },

  describe: ({ decree }): ValueMap => ({
    decree: decree.kind,
    ...('round' in decree ? { round: decree.round } : {}),
    ...('model' in decree ? { model: decree.model.digest } : {}),
  }),
  describeCheckpoint: ({ round }) => ({ round }),

  split({
    round,
    model,
    modelBefore,
    stopReason,
    stopAskedBy,
    workers,
    list,
    carried,
    selection,
    earlyEnd,
    evaluation,
    bestModel,
    lineage,
    ...rest
  }) {
    return {
      header: {
        round,
        model,
        modelBefore,
        stopReason,
        ...defined({ stopAskedBy, list, carried, selection, earlyEnd, evaluation, bestModel, lineage }),
        ...spendingOf(rest),
      },
      rows: splitWorkersIntoRecords(workers),
    };
  },
  joined(place, { header, rows }) {
    const {
      round,
      model,
      modelBefore,
      stopReason,
      stopAskedBy,
      list,
      carried,
      selection,
      earlyEnd,
      evaluation,
      bestModel,
      lineage,
    } = header as unknown as CheckpointState;
    const optional = defined({ stopAskedBy, list, carried, selection, earlyEnd, evaluation, bestModel, lineage });
    return {
      ...place,
      round,
      model,
      modelBefore,
      workers: workersIn(rows),
      stopReason,
      ...optional,
      ...spendingOf(header),
    };
  },
};

export const {
  turnOf,
  firstMember,
  restoreMember,
  receive,
  electionTimedOut,
  heartbeatDue,
  wishMembers,
  askStandings,
  giveUpLead,
  saveCheckpoint,
  takeSaved,
  takeSaveFailed,
  saveAgain,
  propose: proposeFields,
} = raftOf(committeeLog);

const kinds: ReadonlySet<string> = new Set(roundCommitMessages.map(({ kind }) => kind));

export function isRoundCommitKind(kind: string): boolean {
  return kinds.has(kind);
}

/** Proposes a command, while this member leads. `model` is the blob of the model that it names. */
export function proposeLogCommand(
  state: RoundCommitState,
  decree: LogCommand,
  evidence: MergeEvidence | null,
  model: BlobRef | null,
  server: ServerState = {},
): CommitteeOutcome {
  return proposeFields(state, fieldsOf(decree, evidence, model, server));
}

/** Gives an entry the evidence that it is sent with; a new leader holds models that others proposed. */
export function offerEvidence(state: RoundCommitState, index: number, evidence: MergeEvidence): RoundCommitState {
  return { ...state, log: state.log.map((entry) => (entry.index === index ? { ...entry, evidence } : entry)) };
}

/** Sends the list of serving members to all members immediately. */
export function publishBulletin(state: RoundCommitState, bulletin: Bulletin): CommitteeOutcome {
  return turnOf(state, (step) => {
    if (state.standing !== 'leader') return;
    change(step, { bulletin });
    sendToAll(step);
  });
}

/** The entry that the application should recompute next; undefined when there is none. */
export function nextEntryToVerify(state: RoundCommitState): CommitteeEntry | undefined {
  const entry = firstUnverified(state);
  return entry === undefined || entry.disputed ? undefined : entry;
}

/**
 * The application recomputed an entry and holds `model`, which is what the entry names. An entry that
 * was replaced in the meantime is left as it is.
 */
export function confirmEntry(
  state: RoundCommitState,
  index: number,
  term: number,
  model: BlobRef | null,
  server: ServerState = {},
): CommitteeOutcome {
  return turnOf(state, (step) => {
    const entry = nextEntryToVerify(state);
    if (entry === undefined || entry.index !== index || entry.term !== term) return;
    accept(step, { ...entry, model, ...serverStateOf(server) } as CommitteeEntry);
    acceptPlain(step);
    advanceCommit(step);
  });
}

/** The application computed a model that differs from the entry's, or none: the entry is never kept here. */
export function disputeEntry(state: RoundCommitState, index: number, term: number, reason: string): CommitteeOutcome {
  return turnOf(state, (step) => {
    const entry = state.log.find((held) => held.index === index && held.term === term);
    if (entry === undefined || entry.verified || entry.disputed) return;
    replaceEntry(step, { ...entry, disputed: true } as CommitteeEntry);
    const round = 'round' in entry.decree ? entry.decree.round : 0;
    note(step, 'result-disputed', { index, term, round, leader: state.leader ?? '', reason });
  });
}

/**
 * Drops a committed entry that the application lacks the inputs to recompute, and all later entries, as if their frame
 * had been lost. This is safe because they were never acknowledged. The leader notices and resends the committed entry
 * with the model itself.
 *
 * With `leaderLacksInputs`, an uncommitted entry of an earlier term is dropped too. A leader that has restarted holds
 * only its model, and may need this member to commit it.
 */
export function forgetUnverified(state: RoundCommitState, leaderLacksInputs: boolean = false): CommitteeOutcome {
  const entry = firstUnverified(state);
  if (entry === undefined || entry.disputed) return turnOf(state, () => {});
  const comesWithModel = entry.index <= state.knownCommitted || (leaderLacksInputs && entry.term < state.term);
  return comesWithModel ? forgetEntriesFrom(state, entry.index) : turnOf(state, () => {});
}

/** Drops the entries from an unverified one on, as if their frame had been lost. A leader keeps its log. */
export function forgetEntriesFrom(state: RoundCommitState, first: number): CommitteeOutcome {
  return turnOf(state, (step) => {
    if (state.standing === 'leader') return;
    const agreedIndex = Math.min(state.agreedIndex, first - 1);
    change(step, { log: state.log.filter(({ index }) => index < first), agreedIndex });
  });
}
