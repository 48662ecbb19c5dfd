/** The type of the node that a handler of `role` gets. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import type { OperationDefinition } from '../role-definition.ts';
import type { DataArgument, Kinds } from './protocol.ts';
import type { RecordChanges, RecordKey, RecordPairs, RecordValue } from './records.ts';
import type { ResultIn } from './role-types.ts';
import type { TypeOfShape } from './shapes.ts';

/** A value that cannot be changed at any depth. */
export type Frozen<T> = T extends ArrayBufferView
  ? T
  : T extends ReadonlyMap<infer Key, infer Item>
    ? ReadonlyMap<Key, Frozen<Item>>
    : T extends ReadonlySet<infer Item>
      ? ReadonlySet<Frozen<Item>>
      : T extends object
        ? { readonly [Key in keyof T]: Frozen<T[Key]> }
        : T;

/** A duration with its unit, such as `'100ms'`. */
export type DurationText = `${number}${'us' | 'ms' | 's' | 'm' | 'h'}`;
/**
 * `'100ms'`, or computed microseconds, as a `Duration` option holds them. A literal number is refused: it shows no
 * unit.
 */
type Delay<Given> = DurationText | (number extends Given ? Given : never);

/** The types of one role. */
export interface RoleTypes {
  readonly messages: Kinds;
  readonly observations: Kinds;
  readonly options: object;
  readonly state: object;
  readonly disk: object;
  readonly known: string;
  readonly timer: string;
  readonly operations?: object;
  readonly payloads?: object;
}

/** The id of a call. Its type remembers what the result must be. */
export type CallId<Result> = string & { readonly resultType?: [Result] };

/** The result of any operation. Where all have the long form, any plain value is accepted too. */
type AnyResult<T extends RoleTypes> = T extends { readonly operations: infer Operations }
  ? ResultIn<Operations[keyof Operations]> | (Operations[keyof Operations] extends OperationDefinition ? Value : never)
  : Value;

type ResultFor<Id, Otherwise> = 'resultType' extends keyof Id
  ? Id extends CallId<infer Result>
    ? Result
    : never
  : Otherwise;

/** The name of a handler under `timers`, alone or followed by a slash and any text. */
type TimerName<T extends RoleTypes> = T['timer'] | `${T['timer']}/${string}`;
type HandlerOf<Name> = Name extends `${infer Handler}/${string}` ? Handler : Name;
type PayloadArgument<Payloads, Handler> = Handler extends keyof Payloads
  ? [payload: TypeOfShape<Payloads[Handler]>]
  : [payload?: unknown];

export interface Speaker<Messages extends Kinds, Observations extends Kinds> {
  /** Sends a message to one node or to each of a list. It may be lost. */
  send<Kind extends keyof Messages & string>(
    to: NodeId | readonly NodeId[],
    kind: Kind,
    ...data: DataArgument<Messages[Kind]>
  ): void;
  /** Tells properties and the trace what has happened. */
  observe<Kind extends keyof Observations & string>(kind: Kind, ...data: DataArgument<Observations[Kind]>): void;
}

/** What waits until a record is on the disk. It is dropped if the save fails or the node dies first. */
export interface AfterSave<Messages extends Kinds, Observations extends Kinds, Result = unknown> {
  thenAnswer<Id extends string>(call: Id, result: ResultFor<Id, Result>): this;
  thenSend<Kind extends keyof Messages & string>(
    to: NodeId | readonly NodeId[],
    kind: Kind,
    ...data: DataArgument<Messages[Kind]>
  ): this;
  thenObserve<Kind extends keyof Observations & string>(kind: Kind, ...data: DataArgument<Observations[Kind]>): this;
}

/** The node as a handler sees it. A handler reads and acts only through this object. */
export interface RoleNode<T extends RoleTypes> extends Speaker<T['messages'], T['observations']> {
  readonly self: NodeId;
  /** Rises with each restart. */
  readonly incarnation: number;
  /** Whether a scenario's `carry` uses the carrier that this role is. */
  readonly isCarrying: boolean;
  /** The nodes of each role that `knows` names, in id order. */
  readonly known: Readonly<Record<T['known'], readonly NodeId[]>>;
  readonly options: T['options'];
  /** The state as it is now. The value is read-only, and does not follow later changes. */
  readonly state: Frozen<T['state']>;
  /** The state as values that this step may change in place: `draft.term += 1`, `draft.log.push(entry)`. */
  readonly draft: T['state'];
  /** Replaces some fields of the state. */
  set(changes: Partial<Frozen<T['state']>>): void;
  /** Starts a timer, or starts it again, to fire once. `expire/7` runs the handler `expire`, with the payload. */
  after<Given extends number | string, Name extends TimerName<T> = TimerName<T>>(
    delay: Delay<Given>,
    timer: Name,
    ...payload: PayloadArgument<T['payloads'], HandlerOf<Name>>
  ): void;
  /** Starts a timer, or starts it again, to fire until it is cancelled. */
  every<Given extends number | string, Name extends TimerName<T> = TimerName<T>>(
    period: Delay<Given>,
    timer: Name,
    ...payload: PayloadArgument<T['payloads'], HandlerOf<Name>>
  ): void;
  cancel(timer: TimerName<T>): void;
  /**
   * Writes several records, all or none: a Map or a list of pairs, in which null removes a record. With no changes, it
   * waits for the saves under way, and what waits for it is dropped if any of those saves fails.
   */
  save(changes: RecordPairs<T['disk']>): AfterSave<T['messages'], T['observations'], AnyResult<T>>;
  /** Writes the fields of an object as records, all or none. Null removes. */
  save(changes: RecordChanges<T['disk']>): AfterSave<T['messages'], T['observations'], AnyResult<T>>;
  /** Writes a record, which `start` gets after a restart. Null removes it. */
  save<Key extends RecordKey<T['disk']>>(
    key: Key,
    value: RecordValue<T['disk'], Key>,
  ): AfterSave<T['messages'], T['observations'], AnyResult<T>>;
  /** Removes a record, if there is one. */
  remove(key: RecordKey<T['disk']>): AfterSave<T['messages'], T['observations'], AnyResult<T>>;
  /** Runs one of the role's `tasks`; `computed` or `computeFailed` follows, with the same key. */
  compute(task: string, key: string, input: Value | bigint | object): void;
  /**
   * Runs some of the role's `acts`, all or none. `vaultDone` or `vaultRefused` is the next input, with the same ticket.
   */
  vault(ticket: Value, ...calls: readonly VaultCall[]): void;
  /** Sends a message encrypted, under a session that an act has installed. */
  sendSealed<Kind extends keyof T['messages'] & string>(
    to: NodeId,
    session: string,
    kind: Kind,
    ...data: DataArgument<T['messages'][Kind]>
  ): void;
  /** Ends a call of an operation with its result. Only the first ending of a call counts. */
  answer<Id extends string>(call: Id, result: ResultFor<Id, AnyResult<T>>): void;
  /** Ends a call that has not taken effect, and never will. */
  decline(call: string, reason: string): void;
  /** Ends a call that may have taken effect, or still may. */
  abandon(call: string): void;
  /** Counts an input as refused. */
  reject(reason: string, data?: ValueMap): void;
  /** One of the items, by the run's seed. The checker tries each. */
  pick<Item>(items: readonly Item[]): Item;
  /** A number in [0, 1), by the run's seed. */
  random(): number;
  /** The node's wall clock, with its skew and jumps. */
  now(): Micros;
  /** The time since this start. Timers use this clock, and it never jumps. */
  mono(): Micros;
  /**
   * Ends the node's work: no handler runs again, but saves under way complete. The role has to say `concludes: true`.
   */
  finish(): void;
}
