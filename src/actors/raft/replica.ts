/**
 * A role that replicates a state machine across all its nodes.
 *
 * `replicaChart` makes its chart: it elects a leader, replicates commands, applies them, takes checkpoints and recovers
 * from crashes (protocols/raft). The role says which command a client's message asks for, and what the answer is. A
 * member that does not lead hands a client's message on to the leader. While there is none the message is lost, so
 * clients repeat what is not answered, and `apply` has to deduplicate a command that is committed twice.
 */
import { roleSetup, stampOf, type IssuedCommand, type RoleEvent } from '../../authoring/actors/define.ts';
import { retryDelayMs } from '../../authoring/actors/delays.ts';
import { stepActions, type EventOf } from '../../authoring/actors/step-actions.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Message, StartInput } from '../../kernel/contract.ts';
import { encodedSize } from '../../kernel/encoding/encoded-size.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { Step } from '../../kernel/step.ts';
import type { Outcome, RaftOptions } from '../../protocols/raft/member.ts';
import type { RaftMessage } from '../../protocols/raft/messages.ts';
import { committedAfter } from '../../protocols/raft/rules.ts';
import type { AppliedState, Replicated, ReplicaState } from '../../protocols/raft/state-machine.ts';
import { diskRegion, seatDelays, seatGuards, seatRegion } from './seat.ts';

export interface Replica<Command extends Value, State extends Value, Asked extends Message> {
  readonly machine: Replicated<Command, State>;
  /** The key of the section whose schema has raftOptionFields. */
  readonly section: string;
  /**
   * Maps each kind of client message to its command. The message must name its client, because a member may forward it.
   */
  readonly asks: { readonly [Kind in Asked['kind']]: (asked: Extract<Asked, { kind: Kind }>) => Command };
  /** The leader's response once a command is committed and applied. */
  answer(command: Command, state: State): readonly IssuedCommand[];
}

/** Client messages also arrive, but are not part of this type. */
type ReplicaEvent = RoleEvent<RaftMessage>;

interface ReplicaContext<Command, State> {
  readonly member: ReplicaState<Command, State>;
  /** The state after applying the committed commands. */
  readonly applied: AppliedState<State>;
  readonly options: RaftOptions;
  readonly failedSaves: number;
}

/** Entries between two checkpoints. */
const entriesPerCheckpoint = 64;
/** Canonical bytes of a command: with the rest of its entry it fits a record and a message. */
const commandBytesMax = 64 * 1_048_576;

/**
 * The chart of a role whose nodes replicate a state machine by Raft. `replica` is the short form.
 *
 * @example
 * ```ts
 * import { observe, replicaChart } from 'orrery';
 * import { total } from './replicated.ts'; // The example of `replicated`.
 *
 * export const machine = replicaChart<number, number, { kind: 'Add'; amount: number }>({
 *   machine: total,
 *   section: 'totals',
 *   asks: { Add: ({ amount }) => amount },
 *   answer: (_amount, sum) => [observe('added', { sum })],
 * });
 * ```
 */
export function replicaChart<Command extends Value, State extends Value, Asked extends Message>(
  replica: Replica<Command, State, Asked>,
) {
  type Context = ReplicaContext<Command, State>;
  const { stands, leadsNow, leadsNoMore, isCommitteeSave } = seatGuards<Context>(({ member }) => member);
  return roleSetup<Context, ReplicaEvent>()
    .extend({
      guards: {
        isReturning: stands('returning'),
        isFollower: stands('follower'),
        isAsking: stands('asking'),
        isCandidate: stands('candidate'),
        leadsNow,
        leadsNoMore,
        isCommitteeSave,
        restartsElectionWait: ({ context: { member, options }, event }) =>
          'from' in event &&
          replica.machine.raft.receive(member, event.from, event.message, options, event.mono).heard === true,
      },
      delays: {
        ...seatDelays<Context>(({ options }) => options),
        saveAgain: ({ context, event }) =>
          retryDelayMs(context.options.heartbeatEvery, context.failedSaves, event.dice),
      },
      actions: actionsOf(replica),
    })
    .createMachine({
      id: 'replica',
      type: 'parallel',
      context: ({ input }) => firstContext(replica, input),
      on: {
        saved: { guard: 'isCommitteeSave', actions: 'takeSave' },
        ...Object.fromEntries(Object.keys(replica.asks).map((kind) => [kind, { actions: 'hearClient' }])),
      },
      states: { seat: seatRegion, disk: diskRegion },
    });
}

function firstContext<Command extends Value, State extends Value>(
  { machine, section }: Pick<Replica<Command, State, never>, 'machine' | 'section'>,
  { self, incarnation, config }: StartInput,
): ReplicaContext<Command, State> {
  const known = config['known'] as { readonly [role: string]: readonly NodeId[] };
  const members = known[parseNodeId(self)!.role] ?? [];
  const member = machine.raft.firstMember(self, members, incarnation);
  return { member, applied: member.checkpoint, options: config[section] as unknown as RaftOptions, failedSaves: 0 };
}

function actionsOf<Command extends Value, State extends Value, Asked extends Message>(
  replica: Replica<Command, State, Asked>,
) {
  type Context = ReplicaContext<Command, State>;
  const { raft } = replica.machine;
  const { actions } = stepActions(
    (context: Context, event: ReplicaEvent) => new Step({ ...context }, stampOf(event)),
    (step) => applyCommitted(replica, step),
  );
  return actions({
    restoreSeat(step, { records, damaged, isDiskUnused }: EventOf<'restored'>) {
      const { member, options } = step.state;
      adopt(step, raft.restoreMember(member, records, damaged, { ...options, isDiskUnused }, step.mono));
    },
    hearCommittee(step, { from, message }: EventOf<RaftMessage['kind'], RaftMessage>) {
      adopt(step, raft.receive(step.state.member, from, message, step.state.options, step.mono));
    },
    standForElection: (step) => adopt(step, raft.electionTimedOut(step.state.member)),
    askWhereAllStand: (step) => adopt(step, raft.askStandings(step.state.member)),
    beatAsLeader: (step) => adopt(step, raft.heartbeatDue(step.state.member, step.state.options, step.mono)),
    takeSave(step, { key, ticket }: EventOf<'saved'>) {
      adopt(step, raft.takeSaved(step.state.member, key, ticket, step.mono));
    },
    noteFailedSave(step, { key, ticket }: EventOf<'saveFailed'>) {
      step.set({ failedSaves: step.state.failedSaves + 1 });
      adopt(step, raft.takeSaveFailed(step.state.member, key, ticket));
    },
    tryToSaveAgain: (step) => adopt(step, raft.saveAgain(step.state.member)),
    hearClient(step, event) {
      if (!('from' in event)) return;
      const { member } = step.state;
      const asked = event.message as unknown as Asked;
      const commandFor = replica.asks[asked.kind as Asked['kind']] as (message: Asked) => Command;
      const command = commandFor(asked);
      if (encodedSize(command) > commandBytesMax) return step.reject('requestTooLarge', event.from);
      if (member.standing === 'leader') return adopt(step, raft.propose(member, { command }));
      if (member.leader !== null && !member.members.includes(event.from)) step.send(member.leader, asked);
    },
  });
}

/** Takes over what Raft has decided. */
function adopt<Command extends Value, State extends Value>(
  step: Step<ReplicaContext<Command, State>>,
  { state, commands }: Outcome<ReplicaState<Command, State>>,
): void {
  step.set({ member: state });
  step.issue(...commands);
}

/** Applies the commands that a step has committed. The leader answers them. */
function applyCommitted<Command extends Value, State extends Value>(
  { machine, answer }: Pick<Replica<Command, State, never>, 'machine' | 'answer'>,
  step: Step<ReplicaContext<Command, State>>,
): void {
  const { member, applied: before } = step.state;
  // Commands covered by a leader's checkpoint are not answered here: other members have done that.
  let applied = member.checkpoint.index > before.index ? member.checkpoint : before;
  for (const entry of committedAfter(member, applied.index)) {
    applied = machine.applyEntry(applied, entry);
    if (entry.command !== null && member.standing === 'leader') step.issue(...answer(entry.command, applied.state));
  }
  step.set({ applied });
  const isCheckpointDue = applied.index >= member.checkpoint.index + entriesPerCheckpoint;
  if (isCheckpointDue) adopt(step, machine.raft.saveCheckpoint(member, applied));
}
