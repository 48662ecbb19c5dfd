/**
 * The contract between an actor and its world.
 *
 * An actor is a fold: (snapshot, Input) → (snapshot, Command[]). It holds no clock, no random
 * generator, no promise and no socket: it learns everything through events and acts only through
 * commands, and both are plain data. The simulator, the model checker and live nodes differ only in
 * who carries the commands out.
 */
import type { Value, ValueMap } from './codec.ts';
import type { Dice } from './draws.ts';
import type { NodeId } from './ids.ts';
import type { DeviceReading } from './node/device.ts';
import type { Micros } from './time.ts';
import type { VaultCommand, VaultEvent } from './vault.ts';

/** What a host stamps on every input. */
export interface Stamp {
  /** The node's wall clock in µs since the run's epoch: skew, drift and jumps show here. */
  readonly at: Micros;
  /** µs since this incarnation started. It is subject to drift, but not to jumps. Timers use this clock. */
  readonly mono: Micros;
  /** Randomness; read it only through choose, uniform and expand of kernel/draws. */
  readonly dice: Dice;
}

/** A message of a protocol: a plain object whose `kind` names its schema. */
export type Message = { readonly kind: string } & ValueMap;

/**
 * Events that the host generates. An actor also receives its timers, and messages as events whose type is their kind,
 * with `from` and `message`.
 */
export type HostEvent =
  | {
      readonly type: 'restored';
      readonly records: ValueMap;
      readonly damaged: readonly string[];
      /** The disk is empty because no save has reached it. See `RecoveryRule.asksIfDiskIsUnused`. */
      readonly isDiskUnused?: true;
    }
  | { readonly type: 'saved'; readonly key: string; readonly ticket: string }
  | { readonly type: 'saveFailed'; readonly key: string; readonly ticket: string; readonly reason: string }
  | { readonly type: 'computed'; readonly task: string; readonly key: string; readonly result: Value }
  | { readonly type: 'computeFailed'; readonly task: string; readonly key: string; readonly reason: string }
  | { readonly type: 'linkUp'; readonly peer: NodeId }
  | { readonly type: 'linkDown'; readonly peer: NodeId; readonly reason: string }
  | { readonly type: 'sendRefused'; readonly to: NodeId; readonly kind: string; readonly reason: string }
  /** For a role that `sensesDevice`: after `restored`, and then whenever the reading changes. */
  | { readonly type: 'deviceRead'; readonly device: DeviceReading }
  | RosterChanged
  | VaultEvent
  /** A sealed message was refused. `peer` and `session` are what its frame claimed. */
  | { readonly type: 'openFailed'; readonly peer: NodeId; readonly session: string; readonly reason: string }
  /** A request of the node's owner, which the actor ends with `answer` or `decline`. */
  | { readonly type: 'operation'; readonly id: string; readonly name: string; readonly input: ValueMap };

/** Who belongs to a network. Both lists are in id order, and a removed id is never used again. */
export type RosterState = {
  readonly version: number;
  readonly nodes: readonly NodeId[];
  readonly removed: readonly NodeId[];
  /**
   * In a network with a queue: the members that decline the running work. It is set once this list has changed during
   * that work.
   */
  readonly decliners?: readonly NodeId[];
};

/**
 * For a role that `followsRoster`, in a network whose roster can change: after `restored`, and then at each change.
 * Nodes get it at different times, and may skip versions. `publicKeys` has the roles of `knowsKeysOf`.
 */
export type RosterChanged = RosterState & {
  readonly type: 'rosterChanged';
  readonly publicKeys: { readonly [node: NodeId]: string };
};

/** One input of the fold. `start` opens an incarnation; timers carry the chart's own event type. */
export interface Input extends Stamp {
  readonly event: InputEvent;
}

export type InputEvent = { readonly type: string } & ValueMap;

/** What a role is given when an incarnation starts. */
export interface StartInput extends Stamp {
  readonly self: NodeId;
  readonly incarnation: number;
  /** The node's configuration, decoded by the schemas of its role and protocols. */
  readonly config: ValueMap;
}

/** Everything that an actor can ask for. */
export type Command =
  | SendCommand
  | ArmCommand
  | CancelCommand
  | ComputeCommand
  | SaveCommand
  | RecordCommand
  | RejectCommand
  | VaultCommand
  | AnswerCommand
  | DeclineCommand;

/** Sends a message. There is no acknowledgement, and a link that breaks loses the messages in flight. */
export interface SendCommand {
  readonly type: 'send';
  readonly to: NodeId;
  readonly message: Message;
  /** The host seals the message and its blobs under the vault's entry `sessionHandle(to, session)`. */
  readonly session?: string;
}

/** Arms a timer of the chart; arming an id again replaces it and raises its generation. */
export interface ArmCommand {
  readonly type: 'arm';
  readonly id: string;
  readonly generation: number;
  readonly delayUs: Micros;
  /** The event type that the chart awaits when the timer fires. */
  readonly event: string;
}

export interface CancelCommand {
  readonly type: 'cancel';
  readonly id: string;
}

/**
 * Runs a named task on its input. It is answered by `computed` or `computeFailed` with the same task and key. The
 * reason `deviceFailed` (see tasks.ts) means that a retry may succeed.
 */
export interface ComputeCommand {
  readonly type: 'compute';
  readonly task: string;
  /** Names this use of the task, such as by round and attempt. Two pending uses must not share a key. */
  readonly key: string;
  readonly input: Value;
}

/** The key of a record and its new value; null removes it. */
export type RecordChange = readonly [key: string, value: Value];

/** Stores a record durably; null removes it. Answered by `saved` or `saveFailed`, same ticket. */
export interface SaveCommand {
  readonly type: 'save';
  readonly key: string;
  readonly value: Value;
  readonly ticket: string;
  /** Set by `saveAll`: records with distinct keys that change as a unit. `key` then only names the save. */
  readonly changes?: readonly RecordChange[];
  /** Set by the host on a save that no disk accepts. The host drops the data, and `saveFailed` has this reason. */
  readonly refused?: string;
}

/** An observation for the judge and for people. No actor receives it, but it can trigger a scenario's fault. */
export interface RecordCommand {
  readonly type: 'record';
  readonly kind: string;
  readonly data: ValueMap;
}

/** An operating error: something from outside was refused. Counted by reason. */
export interface RejectCommand {
  readonly type: 'reject';
  readonly reason: string;
  readonly data: ValueMap;
}

/** Ends an operation. The owner gets the content of each `PrivateRef` in the result. */
export interface AnswerCommand {
  readonly type: 'answer';
  readonly id: string;
  readonly result: Value;
  /** If given, only references to these handles are revealed. Any other reference is treated as data. */
  readonly reveals?: readonly string[];
  /** @internal What the HTTP client of a program tells the scenario's caller. */
  readonly report?: ValueMap;
}

/** Ends an operation without a result. */
export interface DeclineCommand {
  readonly type: 'decline';
  readonly id: string;
  readonly reason: string;
  /** What is wrong and what to do, for a person. */
  readonly message?: string;
  /** @internal What the HTTP client of a program tells the scenario's caller. */
  readonly report?: ValueMap;
}
