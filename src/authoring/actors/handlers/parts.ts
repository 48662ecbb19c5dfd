/** The type of what an author gives to `role`. */
import type { HostEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Property } from '../../../kernel/properties.ts';
import type { RecoveryRule } from '../../../kernel/storage/recovery.ts';
import type { SignedFrame } from '../../protocols/signed-frames.ts';
import type { OperationDefinition, OperationDefinitions, RoleDefinition } from '../define.ts';
import type { JobEventsIn, JobRecordsIn } from '../jobs.ts';
import type { CallId, RoleNode, RoleTypes } from './node-types.ts';
import type { DataOf, SchemaFields, None, Protocol } from './protocol.ts';
import type { RestoredDisk, SavedRecord } from './records.ts';
import type { FieldsIn, InputIn, Protocols, ResultIn } from './role-types.ts';
import type { SchemaOrFields, TypeOfShape } from './shapes.ts';

/** Unlike `void` alone, this refuses a promise and a returned state. An arrow function may end with a `save`. */
type NoResult = void | { readonly thenSend: unknown };
type Nothing = NoResult | ResultOfChange;
/** What `draft.count += 1` or `draft.votes.add(id)` gives. */
type ResultOfChange = number | bigint | string | boolean | null | ReadonlySet<unknown> | ReadonlyMap<unknown, unknown>;

export const hostEvents = [
  'computed',
  'computeFailed',
  'linkUp',
  'linkDown',
  'sendRefused',
  'vaultDone',
  'vaultRefused',
  'openFailed',
  'operation',
  'deviceRead',
  'rosterChanged',
] as const;

/**
 * `session` is the session under which the message was sealed. `signed` is the frame of a signed kind, with its
 * signature.
 */
type Sender = { readonly from: NodeId; readonly session?: string; readonly signed?: SignedFrame };

/** An operation that a node's owner or a scenario can call. */
export interface OperationParts {
  /** The fields of the input; none by default. */
  readonly input?: SchemaFields | OperationDefinition['input'];
  /** A schema, or the fields of an object; any value by default. */
  readonly result?: SchemaOrFields;
  /** False for an operation that only reads. */
  readonly changes?: boolean;
  readonly about?: string;
}

export type OperationTable = Readonly<Record<string, OperationParts>>;
export type PayloadTable = Readonly<Record<string, SchemaOrFields>>;

/** Where all operations have the long form, the event is as general as a chart's. */
type OperationEvent<Operations> = Operations[keyof Operations] extends OperationDefinition
  ? Extract<HostEvent, { type: 'operation' }>
  : {
      [Name in keyof Operations]: {
        readonly type: 'operation';
        readonly id: CallId<ResultIn<Operations[Name]>>;
        readonly name: Name;
        readonly input: InputIn<Operations[Name]>;
      };
    }[keyof Operations];

type Servers<T extends RoleTypes, Operations> = {
  readonly [Name in keyof Operations]?: (
    input: InputIn<Operations[Name]>,
    node: RoleNode<T> & { readonly call: CallId<ResultIn<Operations[Name]>> },
  ) => NoResult;
};

/** `timer` is the whole name of the timer that has fired. */
type TimerNode<T extends RoleTypes> = RoleNode<T> & { readonly timer: T['timer'] | `${T['timer']}/${string}` };

/** Without a declared payload, the handler may state any type for it, which only a method allows. */
type TimerHandler<T extends RoleTypes, Name> = Name extends keyof T['payloads']
  ? (node: TimerNode<T>, payload: TypeOfShape<T['payloads'][Name]>) => Nothing
  : { handle(node: TimerNode<T>, payload?: unknown): Nothing }['handle'];

type Handlers<T extends RoleTypes> = {
  readonly [Kind in keyof T['messages']]?: (
    message: DataOf<T['messages'][Kind]>,
    node: RoleNode<T> & Sender,
  ) => Nothing;
} & {
  readonly [Type in (typeof hostEvents)[number]]?: (
    event: Type extends 'operation' ? OperationEvent<T['operations']> : Extract<HostEvent, { type: Type }>,
    node: RoleNode<T>,
  ) => Nothing;
} & {
  readonly saved?: (record: SavedRecord<T['disk']>, node: RoleNode<T>) => Nothing;
  readonly saveFailed?: (record: SavedRecord<T['disk']> & { readonly reason: string }, node: RoleNode<T>) => Nothing;
};

type JobHandlers<T extends RoleTypes, Events> = {
  readonly [Type in keyof Events]?: (data: Events[Type], node: RoleNode<T>) => Nothing;
};

export type TypesOf<
  P extends Protocols,
  State,
  Disk,
  Options extends SchemaFields,
  Known,
  Timer,
  Operations,
  Payloads,
> = {
  messages: FieldsIn<P, 'messages'>;
  observations: FieldsIn<P, 'observations'>;
  options: DataOf<FieldsIn<P, 'options'>> & DataOf<Options>;
  state: State;
  disk: Disk;
  known: Known;
  timer: Timer;
  operations: Operations;
  payloads: Payloads;
};

/** The second argument of `role`: state, options and handlers. */
export interface RoleParts<
  P extends Protocols,
  State extends object,
  Disk extends object,
  Options extends SchemaFields,
  Known extends string,
  Timer extends string,
  T extends RoleTypes = TypesOf<P, State, Disk, Options, Known, Timer, OperationDefinitions, None>,
  Operations extends OperationTable = OperationDefinitions,
  Payloads extends PayloadTable = None,
> extends Partial<
  Pick<RoleDefinition, 'about' | 'concludes' | 'tasks' | 'ticks' | 'adversaries' | 'acts' | 'ciphers'>
> {
  /** What the role speaks: one protocol, or a list. */
  readonly protocol: P;
  /** The roles whose nodes this role finds in `known`. */
  readonly knows?: readonly Known[];
  /**
   * What a scenario may set under the role's name. Handlers find it in `options`, beside the options of the protocol.
   */
  readonly options?: Options;
  /** The values with which every start begins. A crash loses the state. */
  readonly state?: State;
  /**
   * The records that the role saves. Each has the value that `start` gets while the disk lacks the record, or
   * `records()`.
   */
  readonly disk?: Disk;
  /** Promises that no handler changes bytes in place, which saves copying them. */
  readonly immutable?: boolean;
  readonly properties?: readonly Property[];
  /** How a node is restored from a backup. */
  readonly recovery?: RecoveryRule;
  /** Runs first, at every start and restart. `damaged` names the records that could not be read. */
  readonly start?: NoInfer<
    (node: RoleNode<T>, disk: RestoredDisk<Disk> & JobRecordsIn<P>, damaged: readonly string[]) => Nothing
  >;
  /** A message without a handler is ignored. */
  readonly on?: NoInfer<Handlers<T> & JobHandlers<T, JobEventsIn<P>>>;
  /** By name, what runs when a timer of `after` or `every` fires. */
  readonly timers?: { readonly [Name in Timer]: NoInfer<TimerHandler<T, Name>> };
  /** By the name of a timer, the schema or the fields of its payload. `after` and `every` then check it. */
  readonly payloads?: Payloads;
  /** By name, whether a label such as `leader` applies. Faults can aim at it, and the explorer shows it. */
  readonly labels?: NoInfer<
    Readonly<
      Record<string, (state: RoleNode<T>['state'], node: Pick<RoleNode<T>, 'self' | 'known' | 'options'>) => boolean>
    >
  >;
  /** The operations that a node's owner or a scenario can call. */
  readonly operations?: Operations;
  /** The handler of each operation. This handler or a later handler ends `node.call`. */
  readonly serve?: NoInfer<Servers<T, Operations>>;
  /** Runs when the node is told to leave the network. Its messages are still sent, and its saves complete. */
  readonly leave?: NoInfer<(node: RoleNode<T>) => Nothing>;
}

/** The parts of any role, with its protocols joined into one. */
export type AnyParts = RoleParts<
  Protocol,
  object,
  object,
  SchemaFields,
  string,
  string,
  RoleTypes,
  OperationTable,
  PayloadTable
>;
