/**
 * A *seat* is the state of one member of a committee together with its disk, as a plain value.
 *
 * Each function here applies one input to a seat, and returns the next seat with what it has sent and observed.
 * protocols/learning/round-commit makes all decisions, and this file only simulates the disk and the application. That
 * application is minimal: it recomputes a model at once, and always finds it correct.
 */
import type { Value, ValueMap } from '../../../../kernel/codec.ts';
import { omitKey } from '../../../../kernel/collections/maps.ts';
import type { RejectCommand, SaveCommand } from '../../../../kernel/contract.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import {
  askStandings,
  firstMember,
  giveUpLead,
  heartbeatDue,
  proposeLogCommand,
  receive,
  restoreMember,
  saveAgain,
  takeSaved,
  takeSaveFailed,
  nextEntryToVerify,
  turnOf,
  confirmEntry,
  type CommitteeOutcome,
  type RoundCommitState,
} from '../../../../protocols/learning/round-commit/committee.ts';
import type { LogCommand, RoundCommitMessage } from '../../../../protocols/learning/round-commit/messages.ts';
import type { CommitteeOptions } from '../../../../protocols/learning/round-commit/options.ts';
import { foundersOf } from '../../../../protocols/raft/configurations.ts';
import { lifeIn } from '../../../../protocols/raft/crash-vectors.ts';
import { isVoteKey, newestVote, type VoteRecord } from '../../../../protocols/raft/disk-records.ts';
import { standForElection } from '../../../../protocols/raft/elections.ts';
import type { RaftCommand } from '../../../../protocols/raft/member.ts';

export interface Seat {
  readonly state: RoundCommitState;
  /** The records that are durable on the member's disk. */
  readonly records: ValueMap;
  /** The saves that the disk has not acknowledged, oldest first. */
  readonly pending: readonly SaveCommand[];
  readonly dead: boolean;
}

/** What a seat did with an input. */
export interface Reaction {
  readonly seat: Seat;
  readonly sent: readonly { readonly to: NodeId; readonly message: RoundCommitMessage }[];
  readonly recorded: readonly { readonly kind: string; readonly data: ValueMap }[];
  readonly rejected: readonly RejectCommand[];
}

/** Changes what the protocol decided, as a planted bug. */
export type Plant = (outcome: CommitteeOutcome, before: RoundCommitState) => CommitteeOutcome;

export type SeatOptions = CommitteeOptions & { readonly plant?: Plant };

export function firstSeat(self: NodeId, members: readonly NodeId[]): Seat {
  return { state: firstMember(self, members, 0), records: {}, pending: [], dead: false };
}

/** A model that is named by a number; its bytes are never looked at. */
export function modelNumber(number: number): { digest: string; bytes: number } {
  return { digest: number.toString(16).padStart(64, '0'), bytes: 8 };
}

export const blobOf = ({ digest, bytes }: { digest: string; bytes: number }) => ({ blob: digest, bytes });

/** The command that closes round 1 with a model. */
export function roundCommand(model: number, round = 1): LogCommand {
  return { kind: 'roundClosed', round, model: modelNumber(model), attendance: 1, admitted: 1 };
}

/** A disk after one more save. */
export function applySeatSave(records: ValueMap, { key, value }: SaveCommand): ValueMap {
  return value === null ? omitKey(records, key) : { ...records, [key]: value };
}

/** Applies one of the protocol's transitions to a seat, and then confirms every entry that awaits verification. */
export function decide(
  seat: Seat,
  input: (state: RoundCommitState) => CommitteeOutcome,
  options: SeatOptions,
): Reaction {
  const commands: RaftCommand[] = [];
  let { state } = seat;
  const applyTransition = (next: (before: RoundCommitState) => CommitteeOutcome) => {
    const outcome = next(state);
    const planted = options.plant?.(outcome, state) ?? outcome;
    commands.push(...planted.commands);
    state = planted.state;
  };
  applyTransition(input);
  for (
    let entry = nextEntryToVerify(state);
    entry !== undefined && entry.evidence?.kind === 'model';
    entry = nextEntryToVerify(state)
  ) {
    const { index, term, evidence } = entry;
    const { model } = evidence;
    applyTransition((before) => confirmEntry(before, index, term, model));
  }
  return {
    seat: { ...seat, state, pending: [...seat.pending, ...commands.filter((command) => command.type === 'save')] },
    sent: commands
      .filter((command) => command.type === 'send')
      .map(({ to, message }) => ({ to, message: message as unknown as RoundCommitMessage })),
    recorded: commands.filter((command) => command.type === 'record').map(({ kind, data }) => ({ kind, data })),
    rejected: commands.filter((command) => command.type === 'reject'),
  };
}

/** Delivers a message to a member. */
export function hear(seat: Seat, from: NodeId, message: RoundCommitMessage, options: SeatOptions, nowUs = 0): Reaction {
  return decide(seat, (state) => receive(state, from, message, options, nowUs), options);
}

/** The disk acknowledges its oldest save. */
export function acknowledgeSave(seat: Seat, options: SeatOptions, nowUs = 0): Reaction {
  const [save, ...pending] = seat.pending;
  if (save === undefined) return { seat, sent: [], recorded: [], rejected: [] };
  const saved = { ...seat, records: applySeatSave(seat.records, save), pending };
  return decide(saved, (state) => takeSaved(state, save.key, save.ticket, nowUs), options);
}

/** The disk refuses its oldest save. */
export function refuseSave(seat: Seat, options: SeatOptions): Reaction {
  const [save, ...pending] = seat.pending;
  if (save === undefined) return { seat, sent: [], recorded: [], rejected: [] };
  return decide({ ...seat, pending }, (state) => takeSaveFailed(state, save.key, save.ticket), options);
}

/** Repeats the saves that the disk refused. */
export function tryAgain(seat: Seat, options: SeatOptions): Reaction {
  return decide(seat, saveAgain, options);
}

/** Steps down, because the disk does not answer. */
export function resign(seat: Seat, options: SeatOptions): Reaction {
  return decide(seat, (state) => giveUpLead(state, 'diskStuck'), options);
}

/** Stands for election without asking for pre-votes. */
export function stand(seat: Seat, options: SeatOptions): Reaction {
  return decide(seat, (state) => turnOf(state, standForElection), options);
}

/** Fires a member's heartbeat timer. */
export function beat(seat: Seat, options: SeatOptions, nowUs = 0): Reaction {
  return decide(seat, (state) => heartbeatDue(state, options, nowUs), options);
}

/** Lets a member propose a command for the log. */
export function proposeTo(seat: Seat, decree: LogCommand, options: SeatOptions): Reaction {
  const model = 'model' in decree ? blobOf(decree.model) : null;
  return decide(seat, (state) => proposeLogCommand(state, decree, null, model), options);
}

/**
 * A crash after which the disk has the first `kept` of the pending saves. If `kept` is negative, the disk loses
 * everything.
 */
export function crash(seat: Seat, kept: number): Seat {
  if (kept < 0) return { ...seat, records: {}, pending: [], dead: true };
  const records = seat.pending.slice(0, kept).reduce<ValueMap>(applySeatSave, seat.records);
  return { ...seat, records, pending: [], dead: true };
}

/** Begins the next incarnation from the disk. A returning member at once asks all members for their standing. */
export function restart(seat: Seat, options: SeatOptions, damaged: readonly string[] = [], nowUs = 0): Reaction {
  const { self, life, membership } = seat.state;
  const first = firstMember(self, foundersOf(seat.state), life + 1);
  // The application requests its desired membership again in each incarnation.
  const restarted = { ...seat, state: membership === undefined ? first : { ...first, membership }, dead: false };
  const restored = decide(restarted, (state) => restoreMember(state, seat.records, damaged, options, nowUs), options);
  const asked = decide(restored.seat, (state) => askStandings(state), options);
  return { ...asked, sent: [...restored.sent, ...asked.sent], recorded: [...restored.recorded, ...asked.recorded] };
}

/**
 * Normalizes the parts of a member's state that cannot affect its behaviour:
 *
 * - `life` only needs to differ from the lives in which the member lost its memory, so it becomes the last such life.
 * - Evidence that is the model itself is dropped from a verified entry, because the member resends the model that it
 *   holds.
 * - Indices that other members store or report as committed have no effect up to the member's own `commitIndex`.
 * - How long the disk has been silent does not matter, because time stands still.
 */
export function plainState(state: RoundCommitState): RoundCommitState {
  const { standing, commitIndex } = state;
  const life = standing === 'returning' ? state.life : lifeIn(state, state.crashVector, state.self);
  const log = state.log.map((entry) =>
    entry.verified && entry.evidence?.kind === 'model' ? { ...entry, evidence: null } : entry,
  );
  const followers =
    standing === 'leader'
      ? state.followers
      : state.followers.map((follower) =>
          follower.matchIndex <= commitIndex ? { ...follower, matchIndex: 0 } : follower,
        );
  return {
    ...state,
    life,
    log,
    followers,
    knownCommitted: Math.max(state.knownCommitted, commitIndex),
    diskWait: null,
  };
}

/**
 * The canonical form of a seat, which is equal for seats that always behave alike:
 *
 * - Tickets are only compared for equality, so they are renumbered.
 * - Versions of the vote are only compared with each other, so they count from the version on disk.
 * - The older slot of the vote is dropped. It is read only if the newer slot is damaged, which is not explored.
 * - A follower's frame number is dropped, because the follower only repeats it in its answer.
 * - Of a dead member, only the disk and the number of its life remain.
 */
export function canonicalSeat({ state, records, pending, dead }: Seat): Value {
  const disk = canonicalDisk(records);
  if (dead) return { self: state.self, disk: disk.records, life: state.life };
  const order = state.owedSaves.map(({ ticket }) => ticket);
  const renamed = <S extends { key: string; value: Value; ticket: string }>(save: S) => ({
    ...recounted(save, disk.sequence),
    ticket: String(order.indexOf(save.ticket) + 1),
  });
  const fresh = {
    ...state,
    voteSequence: state.voteSequence - disk.sequence,
    voteStored: state.voteStored - disk.sequence,
    owedSaves: state.owedSaves.map(renamed),
    saveSequence: 0,
    sequence: state.standing === 'leader' ? state.sequence : 0,
  };
  return {
    disk: disk.records,
    pending: pending.map((save) => ({ ...renamed(save) })),
    state: fresh as unknown as Value,
  };
}

function canonicalDisk(records: ValueMap): { records: ValueMap; sequence: number } {
  const vote = newestVote(records);
  const otherRecords = Object.fromEntries(Object.entries(records).filter(([key]) => !isVoteKey(key)));
  if (vote === undefined) return { records: otherRecords, sequence: 0 };
  return { records: { ...otherRecords, vote: { ...vote, sequence: 0 } as unknown as Value }, sequence: vote.sequence };
}

function recounted<S extends { key: string; value: Value }>(save: S, sequence: number): S {
  if (!isVoteKey(save.key)) return save;
  const value = save.value as unknown as VoteRecord;
  return { ...save, key: 'vote', value: { ...value, sequence: value.sequence - sequence } };
}
