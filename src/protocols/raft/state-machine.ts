/**
 * A user-defined replicated state machine: a schema of its commands, one of its state, and the function that applies a
 * command. actors/raft/replica.ts makes a role of it.
 *
 * The log then has `{ index, term, command }`, and a checkpoint `{ index, term, state }`. A command and a state name no
 * blobs, a command has at most 64 MiB, and a state 255 MiB, because it travels in one
 * message. For more, or for entries that members verify before accepting them, implement LogContents (contents.ts), as
 * round-commit does.
 */
import * as Schema from 'effect/Schema';
import type { MessageDefinition } from '../../authoring/protocols/message-definitions.ts';
import { assert } from '../../kernel/assert.ts';
import { decode, encode, type Value } from '../../kernel/codec.ts';
import { concatBytes, toHex } from '../../kernel/encoding/bytes.ts';
import { encodedSize } from '../../kernel/encoding/encoded-size.ts';
import { murmur128 } from '../../kernel/hashing/murmur.ts';
import { limits } from '../../kernel/limits.ts';
import type { LogContents } from './contents.ts';
import type { Checkpoint, HeldEntry, RaftState } from './member.ts';
import { raftMessages } from './messages.ts';
import { raftOf } from './raft.ts';

export interface StateMachine<Command extends Value, State extends Value> {
  readonly command: Schema.Constraint;
  readonly state: Schema.Constraint;
  /** The state before the first command. */
  readonly start: State;
  /** The state after a command: a pure function, since every member computes it for itself. */
  apply(state: State, command: Command): State;
}

/** An entry of its log; the command is null in a new leader's no-op entry. */
export type CommandEntry<Command> = HeldEntry & { readonly command: Command | null };
/** The state after applying the commands up to an entry. */
export type AppliedState<State> = Checkpoint & { readonly state: State };
export type ReplicaState<Command, State> = RaftState<CommandEntry<Command>, AppliedState<State>>;

/** A state machine with its members' inputs (raft.ts) and messages. */
export interface Replicated<Command extends Value, State extends Value> {
  readonly raft: ReturnType<typeof raftOf<ReplicaState<Command, State>>>;
  /** The messages between members, for the protocol of the roles that replicate it. */
  readonly messages: readonly MessageDefinition[];
  /** The state after one more committed entry. */
  applyEntry(before: AppliedState<State>, entry: CommandEntry<Command>): AppliedState<State>;
}

/**
 * Raft's rules and messages for a state machine. The role's protocol has to list the result's `messages`.
 *
 * @example
 * ```ts
 * import { Count, replicated } from 'orrery';
 *
 * export const total = replicated<number, number>({
 *   command: Count,
 *   state: Count,
 *   start: 0,
 *   apply: (sum, amount) => sum + amount,
 * });
 * ```
 */
export function replicated<Command extends Value, State extends Value>({
  command,
  state,
  start,
  apply,
}: StateMachine<Command, State>): Replicated<Command, State> {
  return {
    raft: raftOf(contentsOf<Command, State>(start)),
    messages: raftMessages({ entry: { command: Schema.NullOr(command) }, checkpoint: { state }, large: true }),
    applyEntry: (before, entry) => ({
      index: entry.index,
      term: entry.term,
      state: entry.command === null ? before.state : apply(before.state, entry.command),
    }),
  };
}

const commandOf = (entry: object) => ({ command: (entry as { readonly command: never }).command });
const nothing = () => ({});

/** Every member observes every command, so a large one is named by its hash. */
function describeCommand(command: Value): Value {
  const bytes = encodedSize(command);
  return bytes <= limits.frameBytesMax ? command : { bytes, hash: toHex(murmur128(encode(command))) };
}

function contentsOf<Command extends Value, State extends Value>(
  start: State,
): LogContents<ReplicaState<Command, State>> {
  return {
    beside: {},
    first: { index: 0, term: 0, state: start },
    nothing: { command: null },
    sent: commandOf,
    saved: commandOf,
    received: commandOf,
    restored: commandOf,
    mustVerify: () => false,
    announced: nothing,
    sentWith: nothing,
    heard: nothing,
    describe: ({ command }) => ({ command: describeCommand(command) }),
    describeCheckpoint: nothing,
    bytesOf: (held) => encodedSize('command' in held ? held.command : held.state),
    split: ({ state }) => ({ header: {}, rows: piecesOf(encode(state)) }),
    joined: (place, { rows }) => ({
      ...place,
      state: decode(concatBytes(...(rows as readonly Uint8Array[]))) as State,
    }),
  };
}

/** The size limit of a state: with the other fields it fits one message. */
const stateBytesMax = limits.messageBytesMax - 1_048_576;
/** Bytes of a state in one record. Pinned traces have the pieces of small states. */
const pieceBytesOf = (stateBytes: number): number => (stateBytes <= 60 * 1_024 ? 900 : 1_048_576);

function piecesOf(bytes: Uint8Array): readonly Uint8Array[] {
  assert(
    bytes.length <= stateBytesMax,
    () =>
      `a replicated state has ${bytes.length} bytes, and ${stateBytesMax} fit one message: keep less, or keep blobs (raft/contents.ts)`,
  );
  const pieceBytesMax = pieceBytesOf(bytes.length);
  const count = Math.ceil(bytes.length / pieceBytesMax);
  return Array.from({ length: count }, (_, place) => bytes.slice(place * pieceBytesMax, (place + 1) * pieceBytesMax));
}
