/**
 * A role that replicates a state machine across all its nodes.
 *
 * `replicaChart` makes its chart: it elects a leader, replicates commands, applies them, takes checkpoints and recovers
 * from crashes (protocols/raft). The role says which command a client's message asks for, and what the answer is. A
 * member that does not lead hands a client's message on to the leader. While there is none the message is lost, so
 * clients repeat what is not answered, and `apply` has to deduplicate a command that is committed twice.
 */
import { encode, type Value } from '../../kernel/codec.ts';
import type { Message, StartInput } from '../../kernel/contract.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Outcome, RaftOptions } from '../../protocols/raft/member.ts';
import type { RaftMessage } from '../../protocols/raft/messages.ts';
import { committedAfter } from '../../protocols/raft/rules.ts';
import type { AppliedState, Replicated, ReplicaState } from '../../protocols/raft/state-machine.ts';
import { act, reject, roleSetup, send, stampOf, type IssuedCommand, type RoleEvent } from '../define.ts';
import { retryDelayMs } from '../delays.ts';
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
/** Canonical bytes of a command: with the rest of its entry it fits one record of 1 KiB. */
const commandBytesMax = 900;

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
  /** Makes an action from a Raft input. Commands that it commits are applied at once, and answered by the leader. */
  const step = (input: (context: Context, event: ReplicaEvent, nowUs: Micros) => Outcome<Context['member']>) =>
    act<Context, ReplicaEvent>(({ context, event }) => {
      const { state, commands } = input(context, event, stampOf(event).mono);
      const { applied, answers } = applyDecided(replica, state, context.applied);
      const isTime = applied.index >= state.checkpoint.index + entriesPerCheckpoint;
      const kept = isTime ? raft.saveCheckpoint(state, applied) : { state, commands: [] };
      const failedSaves = event.type === 'saveFailed' ? context.failedSaves + 1 : context.failedSaves;
      return {
        context: { member: kept.state, applied, failedSaves },
        commands: [...commands, ...answers, ...kept.commands],
      };
    });
  const unchanged = (state: Context['member'], commands: Outcome['commands'] = []) => ({ state, commands });
  return {
    restoreSeat: step(({ member, options }, event, nowUs) =>
      event.type === 'restored'
        ? raft.restoreMember(member, event.records, event.damaged, options, nowUs)
        : unchanged(member),
    ),
    hearCommittee: step(({ member, options }, event, nowUs) =>
      'from' in event ? raft.receive(member, event.from, event.message, options, nowUs) : unchanged(member),
    ),
    standForElection: step(({ member }) => raft.electionTimedOut(member)),
    askWhereAllStand: step(({ member }) => raft.askStandings(member)),
    beatAsLeader: step(({ member, options }, _, nowUs) => raft.heartbeatDue(member, options, nowUs)),
    takeSave: step(({ member }, event, nowUs) =>
      event.type === 'saved' ? raft.takeSaved(member, event.key, event.ticket, nowUs) : unchanged(member),
    ),
    noteFailedSave: step(({ member }, event) =>
      event.type === 'saveFailed' ? raft.takeSaveFailed(member, event.key, event.ticket) : unchanged(member),
    ),
    tryToSaveAgain: step(({ member }) => raft.saveAgain(member)),
    hearClient: step(({ member }, event) => {
      if (!('from' in event)) return unchanged(member);
      const asked = event.message as unknown as Asked;
      const commandFor = replica.asks[asked.kind as Asked['kind']] as (message: Asked) => Command;
      const command = commandFor(asked);
      if (encode(command).length > commandBytesMax)
        return unchanged(member, [reject('requestTooLarge', { from: event.from })]);
      if (member.standing === 'leader') return raft.propose(member, { command });
      const isHandedOn = member.leader !== null && !member.members.includes(event.from);
      return unchanged(member, isHandedOn ? [send(member.leader!, asked)] : []);
    }),
  };
}

function applyDecided<Command extends Value, State extends Value>(
  { machine, answer }: Pick<Replica<Command, State, never>, 'machine' | 'answer'>,
  member: ReplicaState<Command, State>,
  before: AppliedState<State>,
): { readonly applied: AppliedState<State>; readonly answers: readonly IssuedCommand[] } {
  // Commands covered by a leader's checkpoint are not answered here: other members have done that.
  let applied = member.checkpoint.index > before.index ? member.checkpoint : before;
  const answers: IssuedCommand[] = [];
  for (const entry of committedAfter(member, applied.index)) {
    applied = machine.applyEntry(applied, entry);
    if (entry.command !== null && member.standing === 'leader') answers.push(...answer(entry.command, applied.state));
  }
  return { applied, answers };
}
